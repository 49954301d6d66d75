package runreport

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/report/render"
)

// OperationTable counts the operations of each function and of all together, with their latencies.
func OperationTable(f *Figures) render.Table {
	t := render.Table{Head: []string{"operations", "ok", "fail", "info", "p50", "p95", "p99", "max"}}
	for _, c := range append(slices.Clip(f.Functions), f.Total) {
		render.AddRow(&t, cmp.Or(c.Function, "all"), c.Ok, c.Fail, c.Info, c.P50, c.P95, c.P99, c.Max)
	}
	if f.Times != "" {
		const counts = 4 // columns without a latency
		t.Head = t.Head[:counts]
		for i := range t.Rows {
			t.Rows[i] = t.Rows[i][:counts]
		}
	}
	return t
}

// faultTable counts the faults of each kind.
func faultTable(f *Figures) render.Table {
	t := render.Table{Head: []string{"faults", "installed", "skipped", "indeterminate", "time active"}}
	for _, c := range f.Faults {
		render.AddRow(&t, c.Name, c.Installed, c.Skipped, c.Indeterminate, c.Total)
	}
	return t
}

// usageTable shows the resource usage of each node.
func usageTable(all []NodeUsage) render.Table {
	t := render.Table{Head: []string{"node", "CPU time", "peak CPUs", "memory: first", "last", "peak",
		"written", "syncs", "received", "sent"}}
	for _, u := range all {
		written, syncs := "–", "–"
		if u.Written != nil {
			written = render.Size(*u.Written)
		}
		if u.Syncs != nil {
			syncs = fmt.Sprint(*u.Syncs)
		}
		render.AddRow(&t, u.Node, u.CPU, fmt.Sprintf("%.2f", u.Processors), render.Size(u.FirstMemory),
			render.Size(u.LastMemory), render.Size(u.MostMemory), written, syncs, render.Size(u.Received),
			render.Size(u.Sent))
	}
	return t
}
