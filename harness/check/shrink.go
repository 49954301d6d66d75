package check

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/limit"
)

// Prover is a [Checker] whose findings can name a complete proof: a set of operations that stays
// invalid whichever other operations are added.
type Prover interface {
	Checker
	// Proves reports whether the operations of a finding are such a proof.
	Proves(found Finding) bool
}

// Core reduces a history to the few operations that show a finding of c. In the reduced history c
// makes the same finding again, and no finding that the whole history does not show. If found is
// the first finding by [Finding.Compare], it is the first in the result too.
//
// The result is a proof about the whole history. Core first discards the outcomes of operations, as
// if their responses had been lost. A valid history stays valid without some responses, so if few
// known responses suffice for the finding, the finding holds with all other responses too. Then
// Core removes operations as long as c makes the same finding and no new one. It keeps, without
// their outcomes, the operations that the answered operations depend on; otherwise there would be a
// value without a write.
//
// Core keeps the faults that were active around the remaining operations.
func Core(
	ctx context.Context, h *history.History, c Checker, found Finding,
) (*history.History, error) {
	calls, err := h.Calls()
	if err != nil {
		return nil, err
	}
	z := &shrinker{ctx: ctx, original: h, checker: c, found: found, faults: h.Faults(),
		budget: limit.CoreOperations.Value()}
	for op := range h.Ops.Others() {
		if op.Process == history.Nemesis {
			z.nemesis = append(z.nemesis, op)
		} else if op.F == "phase" && string(op.Value) == `"final"` {
			z.final = &op
		}
	}
	var all, cited []history.Call
	among := map[int64]bool{}
	for _, i := range found.Ops {
		among[i] = true
	}
	whole := found.Key == "" // or the proof involves several keys
	for _, call := range calls {
		if among[int64(call.Invoke)] || call.Done >= 0 && among[int64(call.Done)] {
			cited = append(cited, call)
			whole = whole || h.Invocation(&call).Key == ""
		}
	}
	for _, call := range calls {
		if op := h.Invocation(&call); whole || op.Key == found.Key || op.Key == "" {
			all = append(all, call)
		}
	}
	if z.whole = z.findings(all, all); !slices.ContainsFunc(z.whole, z.isFound) {
		all = calls // transactions tie the key to other keys
		z.whole = z.findings(all, all)
	}
	if !slices.ContainsFunc(z.whole, z.isFound) {
		return nil, errors.New("the finding cannot be reproduced from the client operations alone")
	}
	if p, ok := c.(Prover); ok && p.Proves(found) && z.resemblesWhole(z.findings(cited, cited)) {
		return z.historyOf(z.opsOf(cited, cited)), nil
	}
	known := all
	if z.stillShows(all, cited, z.resemblesWhole) {
		known = cited
	}
	known = Fewest(known,
		func(few []history.Call) bool { return z.stillShows(all, few, z.resemblesWhole) })
	return z.historyOf(z.opsOf(z.withDependencies(all, known), known)), nil
}

// withDependencies returns the calls that prove a violation, with the calls that they depend on and
// the calls that determine the class of the violation: only other calls distinguish a stale read
// from a lost write.
func (z *shrinker) withDependencies(all, known []history.Call) []history.Call {
	among := make(map[int32]bool, len(known))
	for _, c := range known {
		among[c.Invoke] = true
	}
	rest := slices.DeleteFunc(slices.Clone(all), func(c history.Call) bool { return among[c.Invoke] })
	// Forgetting outcomes cannot make up a finding, but removing an operation can: a value without
	// its write. So each finding must have the text and the operations of a finding that the known
	// calls lead to.
	genuine := slices.Concat(z.whole, z.findings(all, known))
	shows := func(few []history.Call) bool {
		return z.stillShows(slices.Concat(known, few), known, func(found []Finding) bool {
			return z.resemblesWhole(found) && !slices.ContainsFunc(found, func(f Finding) bool {
				return !slices.ContainsFunc(genuine, func(o Finding) bool {
					return o.Text == f.Text && slices.Equal(o.Ops, f.Ops)
				})
			})
		})
	}
	return slices.Concat(known, Fewest(rest, shows))
}

// shrinker checks smaller and smaller parts of a history.
type shrinker struct {
	ctx      context.Context
	original *history.History
	checker  Checker
	found    Finding
	whole    []Finding // all findings in the operations of clients
	faults   []history.Fault
	nemesis  []history.Op // the operations of the nemesis
	final    *history.Op  // the beginning of the final reads, or nil
	budget   int          // the number of operations that may still be checked
}

// isFound reports whether f has the headline of the finding that is being shrunk.
func (z *shrinker) isFound(f Finding) bool { return f.Headline() == z.found.Headline() }

// resemblesWhole reports whether the findings in a part of the history resemble the findings in the
// whole history: each has a class and a key that the whole history has, and they lead to the same
// headline.
func (z *shrinker) resemblesWhole(part []Finding) bool {
	for _, f := range part {
		if !slices.ContainsFunc(z.whole, func(o Finding) bool {
			return o.Class == f.Class && o.Key == f.Key
		}) {
			return false
		}
	}
	if !slices.ContainsFunc(part, z.isFound) {
		return false
	}
	leads := func(all []Finding) bool { return z.isFound(slices.MinFunc(all, Finding.Compare)) }
	return leads(part) || !leads(z.whole)
}

// stillShows checks the calls in left, of which only the calls in known keep their outcomes, and
// reports whether like accepts the findings.
func (z *shrinker) stillShows(left, known []history.Call, like func([]Finding) bool) bool {
	if z.budget -= len(left); z.budget < 0 || z.ctx.Err() != nil {
		return false
	}
	return like(z.findings(left, known))
}

// findings checks a part of the history. The findings cite operations by their indices in the whole
// history, so that findings of different parts can be compared.
func (z *shrinker) findings(left, known []history.Call) []Finding {
	ops := z.opsOf(left, known)
	h := z.historyOf(ops)
	res := z.checker.Check(z.ctx, &Input{History: h, Promises: h.Header})
	if res.Validity != Invalid {
		return nil
	}
	found := slices.Clone(res.Findings)
	for i, f := range res.Findings {
		found[i].Ops, found[i].Wrong = nil, nil
		for _, at := range slices.Sorted(slices.Values(f.Ops)) {
			if 0 <= at && at < int64(len(ops)) {
				found[i].Ops = append(found[i].Ops, ops[at].Index)
			}
		}
	}
	return found
}

// forgottenOutcome is the error of an operation whose outcome a minimal counterexample omits.
const forgottenOutcome = "forgotten by shrink, since the proof does not depend on the outcome"

// faultLeadTime is the time before the first operation from which faults are kept.
const faultLeadTime = 2 * time.Second

// historyOf returns a history of some operations of the original.
func (z *shrinker) historyOf(ops []history.Op) *history.History {
	out := &history.History{Header: z.original.Header, Ops: history.List(ops...), Complete: true}
	out.Header.Functions, out.Header.Faults, out.Header.Config, out.Header.Plan = nil, nil, nil, nil
	out.Header.Restart, out.Header.LeaderChange, out.Header.MinOps = false, false, 0
	out.Header.RecoveryLimit, out.Header.AvailabilityLimit = 0, 0
	out.Header.Checker = z.checker.Name()
	return out
}

// opsOf returns the operations of the calls in left and of the faults around them. Only the calls
// in known keep their outcomes.
func (z *shrinker) opsOf(left, known []history.Call) []history.Op {
	if len(left) == 0 {
		return nil
	}
	first, last := history.Never, time.Duration(0)
	keep := map[int32]bool{} // by position, whether the outcome is kept
	for _, c := range left {
		keep[c.Invoke] = true
		if c.Done >= 0 {
			keep[c.Done] = false
			last = max(last, z.original.Completion(&c).Time)
		}
		first, last = min(first, c.From), max(last, c.From)
	}
	for _, c := range known {
		if c.Done >= 0 {
			keep[c.Done] = true
		}
	}
	for _, f := range z.faults {
		if f.From > last || f.To < first-faultLeadTime {
			continue
		}
		for i := range z.nemesis {
			if op := &z.nemesis[i]; op.F == f.Name && op.Time >= f.Asked && op.Time <= f.To {
				keep[int32(op.Index)] = true
			}
		}
	}
	if z.final != nil && z.final.Time <= last { // it tells a lost write from a stale read
		keep[int32(z.final.Index)] = true
	}
	ops := make([]history.Op, 0, len(keep))
	for at, whole := range keep {
		op := z.original.Ops.At(int(at))
		if !whole {
			op.Type, op.Value, op.Error, op.Start = history.Info, nil, forgottenOutcome, 0
		}
		ops = append(ops, op)
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return int(a.Index - b.Index) })
	return ops
}

// Fewest removes items as long as fails returns true for the rest, the largest parts first (delta
// debugging; Zeller and Hildebrandt, TSE 2002). fails must return true for items. It also returns
// true for the result, but not after any single item of the result is removed.
func Fewest[T any](items []T, fails func([]T) bool) []T {
	if len(items) == 0 || fails(nil) {
		return nil
	}
	for size := (len(items) + 1) / 2; size > 0; {
		smaller := false
		for at := 0; at < len(items); {
			rest := slices.Delete(slices.Clone(items), at, min(at+size, len(items)))
			if len(rest) > 0 && fails(rest) {
				items, smaller = rest, true
				continue
			}
			at += size
		}
		if size > 1 {
			size = (size + 1) / 2
		} else if !smaller {
			break
		}
	}
	return items
}
