package nemesis

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// The steps of the client run one at a time, in the order of the plan. Their times only order them
// among the injections and heals: a step waits for the earlier actions to end, and no action
// begins while a step is due.

// WithoutFaults returns the scheduler of a plan that has only steps of the client. Call only its
// methods for these steps.
func WithoutFaults(s Schedule) *Nemesis {
	return &Nemesis{agenda: agenda{clientSteps: s.Steps}}
}

// HasClientSteps reports whether a step of the client has not ended yet.
func (n *Nemesis) HasClientSteps() bool { return len(n.agenda.clientSteps) > 0 }

// ClientStep returns the step of the client that is due, or nil. That stays the same step until
// [Nemesis.EndClientStep]. faultsOver says that the caller will begin no further action.
func (n *Nemesis) ClientStep(faultsOver bool) *api.Step {
	if faultsOver && n.HasClientSteps() || n.agenda.isClientsTurn() {
		return n.agenda.clientSteps[0].Client
	}
	return nil
}

// EndClientStep records that the step which was due has ended, and whether it has sent a write.
func (n *Nemesis) EndClientStep(wrote bool) {
	n.agenda.clientSteps = n.agenda.clientSteps[1:]
	if wrote {
		n.agenda.lastWrite = time.Now()
	}
}

// isClientsTurn reports whether the next step of the client is due. It does not wait for retries.
func (a *agenda) isClientsTurn() bool {
	return len(a.clientSteps) > 0 && !slices.ContainsFunc(a.steps, func(s *stepState) bool {
		return s.stage != finished && !s.isRetry() && s.plannedTime() < a.clientSteps[0].At
	})
}

// waitsForClient reports whether all injections and heals have to wait for the client.
func (a *agenda) waitsForClient() bool {
	return a.isClientsTurn() || time.Since(a.lastWrite) < api.AfterWrites
}
