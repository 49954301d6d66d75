package suitereport

import (
	"cmp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// controlLabel returns the result of a control as reports show it. A control is a run in which
// raftcheck injects misbehaviour on purpose, to verify that the test setup detects it.
func controlLabel(c night.Control) string {
	if c.Result == night.ControlMissed && c.Accepted {
		return "missed and accepted"
	}
	return string(cmp.Or(c.Result, night.ControlUndecided))
}

// controlFacts says which controls of a system were noticed, and why the others were not. It omits
// missed controls that the user has not accepted: they make the night's verdict unknown, and are
// reported with the next steps.
func (s *Suite) controlFacts(system string) (facts []render.Fact) {
	var noticed []string
	var others []render.Reason
	for _, c := range s.Controls {
		why := controlLabel(c) + render.Prefixed(": ", phrase.FirstLine(c.Text)) +
			render.Prefixed("; ", c.Advice)
		switch {
		case c.System != system, c.Result == night.ControlMissed && !c.Accepted:
		case c.Result == night.ControlAllowed, c.Result == night.ControlMissed,
			c.Result == night.ControlUndecided && c.Accepted:
			facts = append(facts, render.Fact{labelNotChecked, "control " + c.Name + " is " + why})
		case c.Result != night.ControlNoticed:
			others = render.AddReason(others, why, c.Name)
		case !c.Ran.IsZero() && c.Ran.Before(s.Began):
			noticed = append(noticed, c.Name+" ("+c.Ran.UTC().Format(time.DateOnly)+")")
		default:
			noticed = append(noticed, c.Name)
		}
	}
	for _, r := range others {
		facts = append(facts, render.Fact{labelNotObservable,
			render.Plural(len(r.Names), "control") + " " + render.List(r.Names) + " (" + r.Why + ")"})
	}
	return append(facts, render.Fact{labelControlsNoticed, render.List(noticed)})
}

// controlCase returns the JUnit case of a control. The case passes if the control was noticed, is
// an error if the control makes the night's verdict unknown, and is skipped otherwise. It never
// fails, because the misbehaviour is not the store's.
func controlCase(class string, c night.Control) render.JUnitCase {
	outcome, text := skippedCase, controlLabel(c)+render.Prefixed(": ", c.Text)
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
func (s *Suite) mergeControls(shard *Suite) {
	for _, c := range shard.Controls {
		kept := collect.FindOrAdd(&s.Controls, c, func(o night.Control) bool {
			return o.System == c.System && o.Name == c.Name
		})
		if c.Ran.After(kept.Ran) {
			*kept = c
		}
	}
}
