package runreport

import (
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// reexecutionChecker is the name of the checker that compares responses with the Raft log.
const reexecutionChecker = "re-execution"

// logPosition is a line of a node's log, counted from 1.
type logPosition struct {
	node string
	line int
}

// addTimesOfQuotes sets [check.LogQuote.Time] for the log lines that findings cite, as far as the
// logs tell. It copies the findings, which belong to the caller of [Build].
func (r *Report) addTimesOfQuotes(dir fs.FS) {
	quotes := map[logPosition][]*check.LogQuote{}
	lastLine := map[string]int{} // by node
	for i := range r.Properties {
		row := &r.Properties[i]
		row.Findings = slices.Clone(row.Findings)
		for k, f := range row.Findings {
			quote := quoteOf(finding{Finding: f})
			if quote.Number == 0 || dir == nil {
				continue
			}
			row.Findings[k].Log = &quote
			p := logPosition{f.Node, quote.Number}
			quotes[p] = append(quotes[p], &quote)
			lastLine[p.node] = max(lastLine[p.node], p.line)
		}
	}
	for node, last := range lastLine {
		p := logPosition{node: node}
		for at := range r.timedLines(dir, node) {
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
func (r *Report) locator(h *history.History, exits []timeline.Exit) failure.Locator {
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
			s.Until = backAfter(exits, f.Node, s.To)
		}
		if checker == reexecutionChecker { // the log may have changed since the operation
			s.To = h.Ops.End()
		}
		s.Nodes, s.Keys = collect.Distinct(nodes), collect.Distinct(keys)
		if len(s.Nodes) == 0 {
			s.Nodes = r.Run.Nodes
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
