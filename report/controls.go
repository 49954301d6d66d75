package report

import "github.com/raftcheck/raftcheck/triage/night"

// Control is the result of a positive control: a run in which raftcheck made the system appear to
// misbehave, to show that the setup would notice.
type Control = night.Control

// ControlResult says whether the test setup detected the misbehaviour of a [Control].
type ControlResult = night.ControlResult

// The results of a control.
const (
	ControlNoticed     = night.ControlNoticed     // a checker reported the misbehaviour
	ControlAllowed     = night.ControlAllowed     // the system's promises permit it
	ControlNotPossible = night.ControlNotPossible // it cannot be injected in this system
	ControlMissed      = night.ControlMissed      // no checker reported it
	ControlUndecided   = night.ControlUndecided   // there was no time, or raftcheck failed
)
