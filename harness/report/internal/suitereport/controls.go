package suitereport

import (
	"cmp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// controlLabel returns the result for people.
func controlLabel(c night.Control) string {
	if c.Result == night.ControlMissed && c.Accepted {
		return "missed and accepted"
	}
	return string(cmp.Or(c.Result, night.ControlUndecided))
}

// controlFacts says which controls of a system were noticed, and why the others were not. It leaves
// out the misses that leave the night unknown.
func (s *Suite) controlFacts(system string) (facts []render.Fact) {
	var noticed []string
	var others []render.Reason
	for _, c := range s.Controls {
		why := controlLabel(c) + render.Prefixed(": ", phrase.FirstLine(c.Text)) +
			render.Prefixed("; ", c.Advice)
		switch {
		case c.System != system, c.Result == night.ControlMissed && !c.Accepted:
		case c.Result == night.ControlAllowed:
			facts = append(facts, render.Fact{notChecked, "control " + c.Name + " is " + why})
		case c.Result != night.ControlNoticed:
			others = render.ByReason(others, why, c.Name)
		case !c.Ran.IsZero() && c.Ran.Before(s.Began):
			noticed = append(noticed, c.Name+" ("+c.Ran.UTC().Format(time.DateOnly)+")")
		default:
			noticed = append(noticed, c.Name)
		}
	}
	for _, r := range others {
		facts = append(facts, render.Fact{notSeen,
			render.Plural(len(r.Names), "control") + " " + render.List(r.Names) + " (" + r.Why + ")"})
	}
	return append(facts, render.Fact{controlsNoticed, render.List(noticed)})
}

// controlCase returns a pass for a noticed control, an error if it leaves the night unknown, and
// otherwise a skipped case. It never returns a failure, since a control is not a finding.
func controlCase(class string, c night.Control) render.JUnitCase {
	outcome, text := failure.Known, controlLabel(c)+render.Prefixed(": ", c.Text)
	switch {
	case night.ControlUncertainty(c) != "":
		outcome, text = failure.Unknown, night.ControlUncertainty(c)
	case c.Result == night.ControlNoticed:
		outcome, text = failure.Valid, "injected by raftcheck, and "+text
	}
	return render.TextCase(class, strings.TrimSpace(c.System+" control "+c.Name), outcome,
		controlLabel(c),
		text+render.Prefixed("\ndirectory: ", c.Dir))
}

// mergeControls adds the controls of a shard. If a control has two results, the later result
// counts.
func (s *Suite) mergeControls(p *Suite) {
	for _, c := range p.Controls {
		kept := collect.FindOrAdd(&s.Controls, c, func(o night.Control) bool {
			return o.System == c.System && o.Name == c.Name
		})
		if c.Ran.After(kept.Ran) {
			*kept = c
		}
	}
}
