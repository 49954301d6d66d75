package runreport

import (
	"fmt"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
)

// events returns raftcheck's actions and observations between two times, as lines for the merged
// log: faults, leaders, exits, membership changes, and the operations that prove the first finding.
func (r *Report) events(h *history.History, from, to time.Duration) (all []logLine) {
	add := func(at time.Duration, format string, args ...any) {
		if from <= at && at <= to {
			all = append(all, logLine{Time: at, Text: fmt.Sprintf(format, args...)})
		}
	}
	for _, f := range r.Faults {
		if f.Outcome == Skipped {
			continue
		}
		add(f.From, "fault begins: %s", f.label())
		if f.Healed {
			add(f.To, "fault is healed: %s", f.label())
		}
	}
	for _, l := range r.Leaders {
		add(l.From, "%s reports that it is the leader%s", l.Node, inGroupAndTerm(l))
		if l.From < from && from <= l.To {
			add(from, "%s has been the leader%s since %s", l.Node, inGroupAndTerm(l), phrase.Time(l.From))
		}
	}
	for _, o := range timeline.Observed(h, "exit", "membership") {
		switch {
		case o.Op.F == "exit" && !o.Asked:
			add(o.Op.Time, "%s exits by itself with code %d", o.Op.Node, o.Code)
		case o.Change == "set-members" && o.Type != "invoke":
			add(o.Op.Time, "%s was asked to change the voters to %s; the result is %s", o.Op.Node,
				strings.Join(o.Members, ", "), o.Type)
		}
	}
	if fs := r.findings(); len(fs) > 0 {
		for _, c := range r.proofOf(fs[0]) {
			add(c.From, "evidence begins: process %s%s: %s", c.Process,
				render.Prefixed(" on ", c.firstNode()), phrase.Truncate(c.Text, maxCallText))
		}
	}
	return all
}

// label returns the name of the fault with its nodes.
func (f Fault) label() string { return f.Name + render.Prefixed(" on ", render.List(f.Nodes)) }
