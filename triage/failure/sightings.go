package failure

import (
	"io/fs"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// logPosition is a line of a node's log, counted from 1.
type logPosition struct {
	node string
	line int
}

// addTimesOfQuotes sets [check.LogQuote.Time] for the log lines that findings cite, as far as the
// logs tell. It replaces the findings of the results with copies.
func addTimesOfQuotes(results []check.Result, dir fs.FS, runStart time.Time) {
	quotes := map[logPosition][]*check.LogQuote{}
	lastLine := map[string]int{} // by node
	for i := range results {
		row := &results[i]
		row.Findings = slices.Clone(row.Findings)
		for k, f := range row.Findings {
			if f.Log == nil || f.Log.Number == 0 {
				continue
			}
			quote := new(*f.Log)
			row.Findings[k].Log = quote
			p := logPosition{f.Node, quote.Number}
			quotes[p] = append(quotes[p], quote)
			lastLine[p.node] = max(lastLine[p.node], p.line)
		}
	}
	for node, last := range lastLine {
		p := logPosition{node: node}
		for at := range logtimes.Lines(dir, node, runStart) {
			p.line++
			for _, quote := range quotes[p] {
				quote.Time = at
			}
			if p.line == last {
				break
			}
		}
	}
}

// locator finds the time, the nodes and the keys of findings in the history and the logs.
func locator(h *history.History) Locator {
	exits := sync.OnceValue(func() []timeline.Exit { return timeline.New(h).Exits })
	return func(checker string, f check.Finding) (cause.Sighting, bool) {
		s := cause.Sighting{Checker: checker, Class: f.Class, From: f.Time, To: f.Time}
		if f.Time == 0 && f.Log != nil {
			s.From, s.To = f.Log.Time, f.Log.Time
		}
		nodes, keys := []string{f.Node}, []string{f.Key}
		for _, index := range f.Ops {
			if index >= 0 && index < int64(h.Ops.Len()) {
				op := h.Ops.At(int(index))
				s.From = min(s.From, op.Time)
				nodes = append(nodes, op.Node, op.ServedBy)
				keys = append(keys, op.Key)
			}
		}
		if o := f.Outage; o != nil {
			s.From, s.To = o.From, f.Time+o.Limit
		}
		if checker == (check.NodeHealth{}).Name() {
			s.Until = backAfter(exits(), f.Node, s.To)
		}
		if checker == check.ReexecutionName { // the log may have changed since the operation
			s.To = h.Ops.End()
		}
		s.Nodes, s.Keys = collect.Distinct(nodes), collect.Distinct(keys)
		if len(s.Nodes) == 0 {
			s.Nodes = h.Header.Nodes
		}
		// Findings about crash states have no time in the run: nodes start on them afterwards, alone.
		return s, s.To > 0 && checker != check.CrashStates{}.Name()
	}
}

// backAfter returns the first time after at when a node was back from an exit, or 0.
func backAfter(exits []timeline.Exit, node string, at time.Duration) time.Duration {
	for _, x := range exits {
		if x.Op.Node == node && x.BackAt > at && x.BackAt != history.Never {
			return x.BackAt
		}
	}
	return 0
}
