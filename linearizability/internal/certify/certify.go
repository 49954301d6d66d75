// Package certify verifies the results of the engines: it replays the order of a legal history, and
// has porcupine confirm an illegal one. It does not import any engine.
package certify

import "github.com/raftcheck/raftcheck/linearizability/register"

// Legal checks that order is a linearization of ops on a register: each operation finds the value
// that it reported. It takes linear time. See [Replay].
func Legal(ops []register.Op, order []int32) error {
	timed := func(i int32) Timed { return Timed{ops[i].Call, ops[i].Ret, ops[i].Maybe} }
	state := register.Absent
	return Replay(len(ops), timed, order, func(i int32) bool {
		next, ok := ops[i].Step(state)
		state = next
		return ok
	})
}
