package workloads

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/generator"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// Mixed runs several workloads at once, each on its own keys, which begin with its own letters:
//
//	k      registers, a few of their values large
//	d      registers that are deleted as well
//	e      the same, with every change sent twice
//	w      registers whose current value is often written again
//	c      increments, each sent at least twice
//	s      sets whose elements are listed by their prefix
//	p      the same, listed in pages
//	v      keys that are watched, with [Load.AllParts]
//	l      keys with a lease, with [Load.AllParts]
//	a, r   appends, and transactions over lists and registers, some of which must fail
//
// The zero value has all these parts; [Mixed.For] leaves out what a system does not support.
// The store's own requests are not a part, since any of them may change these keys.
type Mixed struct{ system sut.System }

// part is one of the workloads of [Mixed].
type part struct {
	Workload
	letters string // the first letters of its keys
	share   int    // its weight among all operations
}

// parts returns the workloads that the system supports.
func (m Mixed) parts() (all []part) {
	// add appends the first of the given workloads that the system supports, if any.
	add := func(letters string, share int, first Workload, others ...Workload) {
		for _, w := range append([]Workload{first}, others...) {
			if m.system == nil || Fits(w, m.system) == nil {
				all = append(all, part{w, letters, share})
				return
			}
		}
	}
	add("k", 6, largeRegister{}, Register{})
	add("d", 2, deletedRegister{})
	add("e", 2, retriedRegister{})
	add("w", 1, rewrittenRegister{})
	add("c", 3, Retry{}, Counter{})
	add("s", 2, Set{})
	add("p", 1, pagedSet{})
	add("v", 5, Watch{inMixed: true, oldReads: m.system == nil || hasOldReads(m.system)})
	add("l", 4, fewLeases{})
	add("ar", 4, failingTxns{}, Append{})
	return all
}

// partsWith returns the parts of a run with this load.
func (m Mixed) partsWith(load Load) []part {
	return slices.DeleteFunc(m.parts(), func(p part) bool {
		isOptional := p.letters == "v" || p.letters == "l" // watches and leases
		return isOptional && !load.AllParts
	})
}

// Includes reports whether a run with this load has the operations of the named workload.
func (m Mixed) Includes(workload string, load Load) bool {
	return slices.ContainsFunc(m.partsWith(load), func(p part) bool {
		_, isRetry := p.Workload.(Retry) // a counter whose increments are sent again
		return p.Name() == workload || isRetry && workload == Counter{}.Name()
	})
}

// letterOf returns the key letter of the part that an operation belongs to. Watches and
// transactions may have no key, so they are recognized by their function.
func letterOf(op *history.Op) string {
	switch {
	case op.Key != "":
		return op.Key[:1]
	case op.F == "watch":
		return "v"
	}
	return "a"
}

// partOf returns the part that an operation belongs to, or the last part if no letter matches.
func partOf(parts []part, op *history.Op) *part {
	for i := range parts {
		if strings.Contains(parts[i].letters, letterOf(op)) {
			return &parts[i]
		}
	}
	return &parts[len(parts)-1]
}

// Traits returns the [Traits] of the workload: only the part "k" is checked during the run.
func (Mixed) Traits() Traits {
	return Traits{Live: func(op *history.Op) bool { return strings.HasPrefix(op.Key, "k") }}
}

// For implements [Fitted]. A system without registers gets the first workload that it supports.
func (Mixed) For(s sut.System) Workload {
	if len(sut.Missing(s, Mixed{}.Needs())) > 0 {
		for _, w := range allWithAPI() {
			if _, mixed := w.(Mixed); mixed || Fits(w, s) != nil {
				continue
			}
			if fitted, ok := w.(Fitted); ok {
				return fitted.For(s)
			}
			return w
		}
	}
	return Mixed{s}
}

// Name implements [Workload].
func (Mixed) Name() string { return "mixed" }

// Doc implements [Workload].
func (Mixed) Doc() string {
	return "registers, counters, sets, lists and transactions, if the system supports them"
}

// Model implements [Workload].
func (Mixed) Model() string { return "mixed" }

// Functions implements [Workload]. The checker of each part asks for its own evidence.
func (m Mixed) Functions() []string { return []string{"read", "write"} }

// Needs implements [Workload].
func (Mixed) Needs() []sut.Ability { return []sut.Ability{sut.AbleKV} }

// Do implements [Workload].
func (m Mixed) Do(ctx context.Context, conn sut.Conn, op history.Op) history.Op {
	return partOf(m.parts(), &op).Do(ctx, conn, op)
}

// Deeds implements [Workload].
func (m Mixed) Deeds(begin, end *history.Op, outcome history.Type) ([]check.Effect, bool) {
	if begin.Key == api.Key { // in stored histories, the store's own requests may be a part
		return nil, false
	}
	return partOf(m.parts(), begin).Deeds(begin, end, outcome)
}

// Checkers implements [Workload].
func (m Mixed) Checkers() []check.Checker {
	return []check.Checker{
		partChecker{models.WithOwnWrites(newRegisterChecker()), "kdew"},
		partChecker{models.Versions, "kw"}, // versions may restart after a delete
		partChecker{models.WithOwnWrites(counterChecker), "c"},
		partChecker{models.WithOwnWrites(models.Sets("p")), "sp"},
		partChecker{models.WithOwnWrites(models.Transactions{}), "ar"},
		partChecker{watchChecker, "v"}, partChecker{leaseChecker, "l"},
	}
}

// Operations implements [Workload].
func (m Mixed) Operations(rng *rand.Rand, load Load) Operations {
	g := &mixedOps{rng: rng, parts: m.partsWith(load)}
	for i := range g.parts {
		g.generators = append(g.generators, g.parts[i].Operations(rng, load).(*requiredFirst))
		if load.Focus != "" && strings.Contains(g.parts[i].letters, load.Focus) {
			g.parts[i].share = focusShare
		}
		for range g.parts[i].share {
			g.weightedParts = append(g.weightedParts, i)
		}
	}
	return g
}

// focusShare is the weight of the part with [Load.Focus]. It gets about four operations in five.
const focusShare = 100

// mixedOps interleaves the operations of the parts of [Mixed].
type mixedOps struct {
	rng           *rand.Rand
	parts         []part
	generators    []*requiredFirst // the generator of each part
	weightedParts []int            // indexes of parts, each as often as its share
	next          int              // the part that is asked first for a required operation
}

// HasRequired reports whether the next operation is required; see [Operations].
func (g *mixedOps) HasRequired() bool {
	return slices.ContainsFunc(g.generators, (*requiredFirst).HasRequired)
}

// Next implements [generator.Generator]. Parts with required operations take turns.
func (g *mixedOps) Next(now time.Duration, idle int) (history.Op, generator.State) {
	for range g.generators {
		ops := g.generators[g.next]
		g.next = (g.next + 1) % len(g.generators)
		if ops.isDue(now) {
			return ops.Next(now, idle)
		}
	}
	return g.generators[g.weightedParts[g.rng.IntN(len(g.weightedParts))]].Next(now, idle)
}

// Update implements [generator.Generator].
func (g *mixedOps) Update(done history.Op) {
	opPart := partOf(g.parts, &done)
	for i := range g.parts {
		if opPart == &g.parts[i] {
			g.generators[i].Update(done)
		}
	}
}

// Final implements [Operations].
func (g *mixedOps) Final() (ops []history.Op) {
	for _, o := range g.generators {
		ops = append(ops, o.Final()...)
	}
	return ops
}

// partChecker applies a checker only to the operations whose key begins with one of letters.
type partChecker struct {
	check.Checker
	letters string
}

// part returns the checker's part of a history.
func (p partChecker) part(h *history.History) (*history.History, error) {
	return h.Part(func(begin *history.Op) bool {
		return strings.Contains(p.letters, letterOf(begin))
	})
}

// Needs returns the checker's [check.Evidence], which must come from its own part.
func (p partChecker) Needs() check.Evidence {
	return func(h *history.History) string {
		part, err := p.part(h)
		if err != nil {
			return err.Error()
		}
		return check.EvidenceOf(p.Checker)(part)
	}
}

// Check implements [check.Checker]. A part that the system does not support has no operations, and
// its result is [check.NotObservable]. So is the result of watches if compactions left them nothing
// to deliver.
func (p partChecker) Check(ctx context.Context, in *check.Input) check.Result {
	part, err := p.part(in.History)
	if err != nil {
		return check.Result{Reason: err.Error()}
	}
	res := p.Checker.Check(ctx, &check.Input{History: part, Promises: in.Promises, Dir: in.Dir})
	if calls, _ := part.Calls(); len(calls) == 0 {
		res.Code = ""
		res.Skip("the run has no operations for this part of the workload", "")
	}
	if res.Reason == watchesCompacted {
		res.Skip(watchesCompacted, "")
	}
	return res
}
