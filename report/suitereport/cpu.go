package suitereport

import (
	_ "embed"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

//go:embed cpu.html
var cpuHTML string

// cpuTable shows how the CPU time of a search divides among phases (rows) and groups of processes
// (columns). The first row has the headings, and the last row has the totals.
type cpuTable struct {
	Total time.Duration
	Rows  [][]string
}

// cpuTableOf returns the table for phases, or nil if no CPU time was measured.
func cpuTableOf(phases []timing.Phase) *cpuTable {
	all := timing.Phase{Name: "total", CPU: timing.CPU(phases)}
	t := &cpuTable{Total: all.CPU.Total()}
	if t.Total == 0 {
		return nil
	}
	share := func(d time.Duration, isMeasured bool) string {
		if !isMeasured {
			return "–"
		}
		return fmt.Sprintf("%.1f %%", 100*d.Seconds()/t.Total.Seconds())
	}
	groups := []cputime.Group{cputime.Nodes, cputime.Agents, cputime.Clients, cputime.Raftcheck}
	headings := []string{"phase"}
	for _, g := range groups {
		headings = append(headings, string(g))
	}
	t.Rows = [][]string{append(headings, "total")}
	for _, p := range append(slices.Clip(phases), all) {
		row := []string{p.Name}
		for _, g := range groups {
			d, ok := p.CPU[g]
			row = append(row, share(d, ok))
		}
		t.Rows = append(t.Rows, append(row, share(p.CPU.Total(), len(p.CPU) > 0)))
	}
	return t
}
