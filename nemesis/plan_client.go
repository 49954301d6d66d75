package nemesis

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// FaultSteps returns a copy of the steps, without those of the client.
func (s Schedule) FaultSteps() []Step { return s.stored().Faults }

// HasClientSteps reports whether the schedule says which writes to send.
func (s Schedule) HasClientSteps() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return !step.IsFault() })
}

// IsWrite reports whether the step sends a write.
func (s Step) IsWrite() bool { return s.Client != nil && s.Client.Send != "" }

// Writes returns the number of steps that send a write.
func (s Schedule) Writes() (n int) {
	for _, step := range s.Steps {
		if step.IsWrite() {
			n++
		}
	}
	return n
}

// WithAccepted returns a copy of the schedule that expects its first writes to be accepted as often
// as in a run.
func (s Schedule) WithAccepted(writes []api.WriteOutcome) Schedule {
	s.Steps = slices.Clone(s.Steps)
	for i, step := range s.Steps {
		if step.IsWrite() && len(writes) > 0 {
			write := *step.Client
			write.Accepted, writes = new(writes[0].Accepted), writes[1:]
			s.Steps[i].Client = &write
		}
	}
	return s
}
