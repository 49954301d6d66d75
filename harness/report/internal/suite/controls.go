package suite

import (
	"cmp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/collect"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// Control is the result of a positive control: a run in which raftcheck made the system appear to
// misbehave, to show that the setup would notice. A control is never a finding.
type Control struct {
	// System is the name of the system in the suite. Name says what was planted, such as
	// "lost-write".
	System string        `json:"system,omitempty"`
	Name   string        `json:"name"`
	Result ControlResult `json:"result"`
	// Text is the finding of a noticed control, the cause of a missed control, and otherwise the
	// reason for the result. Advice names the line to change.
	Text   string `json:"text,omitempty"`
	Advice string `json:"advice,omitempty"`
	// Dir is the run directory, Link the link to it from the page of the suite.
	Dir  string `json:"dir,omitempty"`
	Link string `json:"link,omitempty"`
	// Accepted reports that the suite file accepts a miss of this control.
	Accepted bool `json:"accepted,omitempty"`
	// Ran is when the control was run, which may have been in an earlier night.
	Ran time.Time `json:"ran,omitzero"`
	// Setup is a digest of the setup for which the result holds.
	Setup string `json:"setup,omitempty"`
}

// ControlResult says whether a setup noticed a [Control].
type ControlResult string

// The results of a control.
const (
	ControlNoticed     ControlResult = "noticed"
	ControlAllowed     ControlResult = "allowed"
	ControlNotPossible ControlResult = "not possible"
	ControlMissed      ControlResult = "missed"
	ControlUndecided   ControlResult = "undecided"
)

// isUnacceptedMiss reports whether the control leaves the night unknown.
func (c *Control) isUnacceptedMiss() bool { return c.Result == ControlMissed && !c.Accepted }

// describeMiss says why the control was missed, and what to do.
func (c *Control) describeMiss() string {
	return "control " + c.Name + " was missed" + render.Prefixed(" on ", c.System) +
		render.Prefixed(": ", strings.TrimSuffix(c.Text, ".")) +
		render.Prefixed(". To do: ", strings.TrimSuffix(c.Advice, ".")) +
		". To accept the miss, set controls: {accept: [" + c.Name + "]} in the suite file"
}

// missedControls describes the controls that leave the night unknown.
func (s *Suite) missedControls() (all []string) {
	for _, c := range s.Controls {
		if c.isUnacceptedMiss() {
			all = append(all, c.describeMiss())
		}
	}
	return all
}

// label returns the result for people.
func (c *Control) label() string {
	if c.Result == ControlMissed && c.Accepted {
		return "missed and accepted"
	}
	return string(cmp.Or(c.Result, ControlUndecided))
}

// controlFacts says which controls of a system were noticed, and why the others were not. It leaves
// out those of [Suite.missedControls].
func (s *Suite) controlFacts(system string) (facts []render.Fact) {
	var noticed []string
	var others []render.Reason
	for _, c := range s.Controls {
		why := c.label() + render.Prefixed(": ", phrase.Truncate(c.Text, 200)) +
			render.Prefixed("; ", c.Advice)
		switch {
		case c.System != system, c.isUnacceptedMiss():
		case c.Result == ControlAllowed:
			facts = append(facts, render.Fact{notChecked, "control " + c.Name + " is " + why})
		case c.Result != ControlNoticed:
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

// junitCase returns a pass for a noticed control, an error for a miss that is not accepted, and
// otherwise a skipped case. It never returns a failure, since a control is not a finding.
func (c *Control) junitCase(class string) render.JUnitCase {
	outcome, text := failure.Known, c.label()+render.Prefixed(": ", c.Text)
	switch {
	case c.isUnacceptedMiss():
		outcome, text = failure.Unknown, c.describeMiss()
	case c.Result == ControlNoticed:
		outcome, text = failure.Valid, "planted by raftcheck, and "+text
	}
	return render.TextCase(class, strings.TrimSpace(c.System+" control "+c.Name), outcome, c.label(),
		text+render.Prefixed("\ndirectory: ", c.Dir))
}

// mergeControls adds the controls of a part. Of two results of a control, the later result counts.
func (s *Suite) mergeControls(p *Suite) {
	for _, c := range p.Controls {
		kept := collect.FindOrAdd(&s.Controls, c, func(o Control) bool {
			return o.System == c.System && o.Name == c.Name
		})
		if c.Ran.After(kept.Ran) {
			*kept = c
		}
	}
}
