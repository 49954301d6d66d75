package workloads

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Stale is the register workload with reads that return what a node has, even if it is not the
// newest value. It is a control: its reads are checked as if they were linearizable, so the result
// must be Invalid as soon as a follower is behind.
type Stale struct{ Register }

// Name implements [Workload].
func (Stale) Name() string { return "register-stale" }

// Doc implements [Workload].
func (Stale) Doc() string {
	return "the register with reads that may be stale: a run is expected to be invalid"
}

// Needs implements [Workload].
func (Stale) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleStale} }

// Traits returns the [Traits] of the workload.
func (s Stale) Traits() Traits {
	t := s.Register.Traits()
	t.Control = true
	return t
}

// Do implements [Workload].
func (s Stale) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if op.F != "read" {
		return s.Register.Do(ctx, conn, op)
	}
	v, err := conn.(sut.StaleReader).GetStale(ctx, op.Key)
	op.Version = v.Version
	return Complete(op, true, registerValue(v), err)
}
