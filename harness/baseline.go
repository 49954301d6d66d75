package harness

import (
	"context"
	"time"

	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
)

// served is what the nodes did for clients before the first fault, and what they have done since
// the last one came or went. It shows when a run has seen enough: when everything works again.
type served struct {
	before, now timeline.Work
	broken      bool          // there was a fault
	changed     time.Duration // when one last came or went
}

// change notes that a fault comes or goes. Where there was no time before the first one, what is
// served between the first ones has to do.
func (s *served) change(now time.Duration) {
	if s.before.IsEmpty() {
		return
	}
	s.broken, s.changed, s.now = true, now, timeline.Work{}
}

// add notes how an operation ended that a worker began at a time.
func (s *served) add(op *history.Op, began time.Duration) {
	switch {
	case !s.broken:
		s.before.Add(op.F, op.Node, op.Type)
	case began >= s.changed:
		s.now.Add(op.F, op.Node, op.Type)
	}
}

// works reports whether the cluster does again what it did before the first fault. If that was
// nothing, it works once it does something.
func (in *interpreter) works() bool {
	if !in.served.broken {
		return !in.served.before.IsEmpty()
	}
	return in.served.now.Includes(&in.served.before, nil)
}

// worksEverywhere reports whether each survivor does, too, as far as each node did.
func (in *interpreter) worksEverywhere() bool {
	return in.served.now.Includes(&in.served.before, in.survivors())
}

func (in *interpreter) memberNames() (names []string) {
	for _, n := range in.counts.Nodes {
		names = append(names, string(n.ID))
	}
	return names
}

// again lets clients work on once all faults are healed, until everything works that worked before
// the first one, or for long enough to show that it does not.
func (r *run) again(ctx context.Context, in *interpreter) error {
	if in.nemesis == nil {
		return nil
	}
	end := r.now() + r.retryLimit()
	enough := func() bool { return in.worksEverywhere() || in.nobodyLeft() || r.now() >= end }
	return in.run(ctx, generator.Unless(enough, r.Operations), true)
}
