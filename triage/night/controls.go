package night

import (
	"cmp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Control is the result of a positive control: a run in which raftcheck made the system appear to
// misbehave, to show that the setup would notice. A control is never a finding.
type Control struct {
	// System is the name of the system in the suite. Name says what was injected, such as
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
	// Accepted reports that the suite file accepts a miss of this control. A night also accepts it if
	// the misbehaviour was found, but matches a known issue. Known is the name of that issue.
	Accepted bool   `json:"accepted,omitempty"`
	Known    string `json:"known,omitempty"`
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

// ControlNeedsTime is the [Control.Advice] of a control for which the budget was too short.
const ControlNeedsTime = "raise --budget"

// ControlUncertainty says why a control makes the night's verdict unknown, and what to do, or
// returns "". This applies to missed controls, and also to undecided controls, since they have not
// shown that the setup can detect the bug.
func ControlUncertainty(c Control) string {
	u := uncertaintyAbout(c)
	if u.Text != "" && c.Advice != "" {
		u.Text += ". To do: " + u.ToDo
	}
	if u.Accept != "" {
		u.Text += ". " + u.Accept
	}
	return u.Text
}

func uncertaintyAbout(c Control) Uncertainty {
	u := Uncertainty{Text: "control " + c.Name,
		ToDo: cmp.Or(strings.TrimSuffix(c.Advice, "."), "find out why the control was missed")}
	switch {
	case c.Accepted:
		return Uncertainty{}
	case c.Result == ControlMissed:
		u.Text += " was missed"
		u.Accept = "To accept the miss, set controls: {accept: [" + c.Name + "]} in the suite file"
	case c.Result == ControlUndecided:
		u.Text += " is undecided"
		if c.Advice == "" {
			u.ToDo = "find out why a control (an injected bug that the setup must detect) had no result"
		}
	default:
		return Uncertainty{}
	}
	if c.System != "" {
		u.Text += " on " + c.System
	}
	if c.Text != "" {
		u.Text += ": " + strings.TrimSuffix(c.Text, ".")
	}
	return u
}

// controlUncertainties describes the controls that leave the night unknown. Controls that only
// lacked time share a sentence.
func (s *Results) controlUncertainties() (all []Uncertainty) {
	var undecided []string
	for _, c := range s.Controls {
		switch u := uncertaintyAbout(c); {
		case u.Text == "":
		case c.Result == ControlUndecided && (c.Ran.IsZero() || c.Advice == ControlNeedsTime):
			undecided = collect.AppendUnique(undecided, c.Name)
		case c.Result == ControlUndecided:
			all = append(all, u)
		default:
			u.Text = "this setup did not detect a bug that raftcheck injected; " + u.Text
			all = append(all, u)
		}
	}
	if undecided != nil {
		all = append(all, Uncertainty{ToDo: RaiseBudget, Text: "some controls (injected bugs that the " +
			"setup must detect) have no result yet: " + strings.Join(undecided, ", ") +
			"; the next night continues with them"})
	}
	return all
}
