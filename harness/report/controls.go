package report

import "github.com/raftcheck/raftcheck/harness/report/internal/suite"

// Control is the result of a positive control: a run in which raftcheck made the system appear to
// misbehave, to show that the setup would notice.
type Control = suite.Control

// ControlResult says whether a setup noticed a [Control].
type ControlResult = suite.ControlResult

// The results of a control.
const (
	ControlNoticed     = suite.ControlNoticed     // a finding concerns what was planted
	ControlAllowed     = suite.ControlAllowed     // the system does not promise otherwise
	ControlNotPossible = suite.ControlNotPossible // it cannot be planted in this system
	ControlMissed      = suite.ControlMissed      // the setup is blind to it
	ControlUndecided   = suite.ControlUndecided   // there was no time, or raftcheck failed
)
