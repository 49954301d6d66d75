package suite

import "time"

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
