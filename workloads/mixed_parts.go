package workloads

import (
	"context"
	"math/rand/v2"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// The workloads in this file are used only as parts of [Mixed].

// largeRegister is [Register] with a few values that are too large for many stores to keep in one
// block. If [Load.ValueBytes] is set, it decides the sizes instead.
type largeRegister struct{ Register }

const (
	// largeSize is the size of the large values, as a power of two: 32 KiB.
	largeSize = 15
	// One value in largeEvery is large.
	largeEvery = 40
	// hugeSize is the size of the huge values, close to the limit of most stores: 512 KiB.
	hugeSize = 19
	// One large value in hugeEvery is huge.
	hugeEvery = 10
)

// Needs implements [Workload].
func (largeRegister) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleText} }

// Operations implements [Workload].
func (largeRegister) Operations(rng *rand.Rand, load Load) Operations {
	g := newRegisterOps(rng, load)
	if load.ValueBytes == 0 {
		g.nextSize = func() int {
			switch {
			case rng.IntN(largeEvery) > 0:
				return 0
			case rng.IntN(hugeEvery) > 0:
				return largeSize
			}
			return hugeSize
		}
	}
	return beginWith(g, g.withNumber("write"), g.casAfter)
}

// deletedRegister is [Register] with keys that are deleted as well. A delete returns whether the
// key existed, or nothing if the store does not say.
type deletedRegister struct{ Register }

// Functions implements [Workload].
func (deletedRegister) Functions() []string { return []string{"read", "write", "cas", "delete"} }

// Needs implements [Workload].
func (deletedRegister) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV, sut.AbleDelete} }

// Operations implements [Workload].
func (deletedRegister) Operations(rng *rand.Rand, load Load) Operations {
	g := newRegisterOps(rng, load)
	g.prefix, g.deletes = "d", true
	return beginWith(g, g.withNumber("write"))
}

// Do implements [Workload].
func (d deletedRegister) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if op.F != "delete" {
		return d.Register.Do(ctx, conn, op)
	}
	existed, err := conn.(sut.Deleter).Delete(ctx, op.Key)
	if c, ok := conn.(interface{ DeletesBlindly() bool }); ok && c.DeletesBlindly() {
		return Complete(op, false, nil, err)
	}
	return Complete(op, false, existed, err)
}

// Deeds implements [Workload].
func (d deletedRegister) Deeds(
	begin, end *history.Op, outcome history.Type,
) ([]check.Effect, bool) {
	switch {
	case begin.F != "delete":
		return d.Register.Deeds(begin, end, outcome)
	case outcome == history.Ok && string(end.Value) == "false":
		return readEffect(begin.Key, ""), true
	case outcome == history.Ok && end.Value == nil:
		outcome = history.Info // there may have been nothing to remove
	}
	return writeEffect(begin.Key, "", check.Removed, outcome), true
}

// retriedRegister is [deletedRegister] with changes that are sent once more after they were
// answered. The second request must have no effect, whatever the key holds by then.
type retriedRegister struct{ deletedRegister }

// Needs implements [Workload].
func (r retriedRegister) Needs() []sut.Ability {
	return append(r.deletedRegister.Needs(), sut.AbleRetry)
}

// Operations implements [Workload].
func (retriedRegister) Operations(rng *rand.Rand, load Load) Operations {
	g := newRegisterOps(rng, load)
	g.prefix, g.deletes, g.eagerCAS = "e", true, true
	return beginWith(g, g.withNumber("write"))
}

// Do implements [Workload].
func (r retriedRegister) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if op.F == "read" {
		return r.deletedRegister.Do(ctx, conn, op)
	}
	return sendTwice(ctx, conn, op,
		func(retryConn sut.Conn) history.Op { return r.deletedRegister.Do(ctx, retryConn, op) })
}

// sendTwice executes op with send, which must make a single request, and sends that request again
// if it succeeded. conn is a [sut.Retrier], so the second request must have no effect.
func sendTwice(
	ctx context.Context, conn sut.Conn, op history.Op, send func(sut.Conn) history.Op,
) history.Op {
	retryConn, err := conn.(sut.Retrier).Once(ctx)
	if err != nil {
		return Complete(op, false, nil, sut.Failed(err))
	}
	done := send(retryConn)
	if done.Type == history.Ok {
		wait.Sleep(ctx, attemptTimeout/20) // gives other clients time to change the keys
		send(retryConn)
	}
	return done
}

// rewrittenRegister is [Register] with writes that repeat the current value. A store may count that
// as a change or not, but later operations must see at least the version that the write returned.
type rewrittenRegister struct{ Register }

// Needs implements [Workload].
func (r rewrittenRegister) Needs() []sut.Ability {
	return append(r.Register.Needs(), sut.AbleVersions)
}

// Operations implements [Workload].
func (rewrittenRegister) Operations(rng *rand.Rand, load Load) Operations {
	g := newRegisterOps(rng, load)
	g.prefix, g.rewrites = "w", true
	return beginWith(g, g.withNumber("write"))
}

// Deeds implements [Workload]. Equal writes cannot be matched with the changes in the log.
func (rewrittenRegister) Deeds(*history.Op, *history.Op, history.Type) ([]check.Effect, bool) {
	return nil, true
}

// pagedSet is [Set] with lists that are read in pages.
type pagedSet struct{ Set }

// pageSize is the number of elements on a page.
const pageSize = 10

// Needs implements [Workload].
func (p pagedSet) Needs() []sut.Ability { return append(p.Set.Needs(), sut.AblePages) }

// Operations implements [Workload].
func (pagedSet) Operations(rng *rand.Rand, load Load) Operations {
	g := newSetOps(rng, load)
	g.prefix = "p"
	return beginWith(g, g.firstAdd)
}

// Do implements [Workload].
func (p pagedSet) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	if op.F != "read" {
		return p.Set.Do(ctx, conn, op)
	}
	items, err := conn.(sut.Pager).Pages(ctx, op.Key+"/", pageSize)
	return Complete(op, true, setElements(op.Key+"/", items), err)
}

// failingTxns is [Append] with some transactions whose last step must fail, because it increments a
// list. None of their other steps may ever be visible.
type failingTxns struct{ Append }

// Needs implements [Workload].
func (f failingTxns) Needs() []sut.Ability { return append(f.Append.Needs(), sut.AbleTxnFail) }

// Operations implements [Workload].
func (failingTxns) Operations(rng *rand.Rand, load Load) Operations {
	g := newAppendOps(rng, load)
	g.withFailingSteps = true
	return beginWith(g, g.firstAppend, g.txnAfter)
}

// fewLeases is [Lease] with half as many leases. A part of [Mixed] gets only a share of the
// operations, which must be enough to renew all its leases in time.
type fewLeases struct{ Lease }

// Operations implements [Workload].
func (f fewLeases) Operations(rng *rand.Rand, load Load) Operations {
	load.Keys = leasesAtOnce / 2
	return f.Lease.Operations(rng, load)
}
