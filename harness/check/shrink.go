package check

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
)

// Prover is a [Checker] whose findings can name a complete proof: a set of operations that stays
// invalid whichever other operations are added.
type Prover interface {
	Checker
	// Proves reports whether the operations of a finding are such a proof.
	Proves(found Finding) bool
}

// Core shrinks a history to a minimal counterexample for target, a finding of c. On the reduced
// history, c reports target again, and reports nothing that it does not report on the whole
// history. If target is the first finding by [Finding.Compare], it remains the first.
//
// Core works in two steps, so that the result still proves that the whole history is invalid. First
// it discards the outcomes of operations, as if their responses had been lost. Losing responses
// cannot make a valid history invalid, so a finding that remains is real. Then it removes
// operations as long as c reports the same finding and no new finding. It keeps, without their
// outcomes, the operations that the others depend on; otherwise a read could return a value that
// nothing wrote.
//
// Core keeps the faults that were active around the remaining operations.
func Core(
	ctx context.Context, h *history.History, c Checker, target Finding,
) (*history.History, error) {
	calls, err := h.Calls()
	if err != nil {
		return nil, err
	}
	s := &shrinker{ctx: ctx, original: h, checker: c, target: target, faults: h.Faults(),
		budget: limit.CoreOperations.Value()}
	for op := range h.Ops.Others() {
		if op.Process == history.Nemesis {
			s.nemesis = append(s.nemesis, op)
		} else if op.F == "phase" && string(op.Value) == `"final"` {
			s.finalPhase = &op
		}
	}
	var all, cited []history.Call
	indices := map[int64]bool{}
	for _, i := range target.Ops {
		indices[i] = true
	}
	// One key suffices unless the finding, or an operation that it cites, has no single key.
	needsAllKeys := target.Key == ""
	for _, call := range calls {
		if indices[int64(call.Invoke)] || call.Done >= 0 && indices[int64(call.Done)] {
			cited = append(cited, call)
			needsAllKeys = needsAllKeys || h.Invocation(&call).Key == ""
		}
	}
	for _, call := range calls {
		if op := h.Invocation(&call); needsAllKeys || op.Key == target.Key || op.Key == "" {
			all = append(all, call)
		}
	}
	s.originalFindings = s.findings(all, all)
	if !slices.ContainsFunc(s.originalFindings, s.isTarget) {
		all = calls // transactions tie the key to other keys
		s.originalFindings = s.findings(all, all)
	}
	if !slices.ContainsFunc(s.originalFindings, s.isTarget) {
		return nil, errors.New("the finding cannot be reproduced from the client operations alone")
	}
	if p, ok := c.(Prover); ok && p.Proves(target) && s.matchesOriginal(s.findings(cited, cited)) {
		return s.historyOf(s.opsOf(cited, cited)), nil
	}
	// known holds the calls that keep their outcomes.
	known := all
	if s.reproduces(all, cited, s.matchesOriginal) {
		known = cited
	}
	known = Fewest(known,
		func(candidate []history.Call) bool { return s.reproduces(all, candidate, s.matchesOriginal) })
	return s.historyOf(s.opsOf(s.withDependencies(all, known), known)), nil
}

// withDependencies returns known, the calls whose outcomes prove a violation, together with the
// fewest other calls that reproduce the finding. These are the calls that known depends on, and the
// calls that determine the class, for example by distinguishing a stale read from a lost write.
func (s *shrinker) withDependencies(all, known []history.Call) []history.Call {
	indices := make(map[int32]bool, len(known))
	for _, c := range known {
		indices[c.Invoke] = true
	}
	rest := slices.DeleteFunc(slices.Clone(all), func(c history.Call) bool {
		return indices[c.Invoke]
	})
	// Discarding outcomes cannot create a false finding, but removing an operation can: a read may
	// lose the write of its value. So a candidate is accepted only if each of its findings also
	// occurs, with the same text and operations, when no operation is removed.
	genuine := slices.Concat(s.originalFindings, s.findings(all, known))
	suffices := func(candidate []history.Call) bool {
		return s.reproduces(slices.Concat(known, candidate), known, func(found []Finding) bool {
			return s.matchesOriginal(found) && !slices.ContainsFunc(found, func(f Finding) bool {
				return !slices.ContainsFunc(genuine, func(o Finding) bool {
					return o.Text == f.Text && slices.Equal(o.Ops, f.Ops)
				})
			})
		})
	}
	return slices.Concat(known, Fewest(rest, suffices))
}

// shrinker checks smaller and smaller parts of a history.
type shrinker struct {
	ctx              context.Context
	original         *history.History
	checker          Checker
	target           Finding   // the finding to reproduce
	originalFindings []Finding // the findings before shrinking
	faults           []history.Fault
	nemesis          []history.Op // the operations of the nemesis
	finalPhase       *history.Op  // the beginning of the final reads, or nil
	budget           int          // the number of operations that may still be checked
}

// isTarget reports whether f has the headline of the finding that is being shrunk.
func (s *shrinker) isTarget(f Finding) bool { return f.Headline() == s.target.Headline() }

// matchesOriginal reports whether part, the findings of a reduced history, is acceptable. Each
// finding must have the class and key of an original finding, the target must be among them, and
// the target must still come first if it originally did.
func (s *shrinker) matchesOriginal(part []Finding) bool {
	for _, f := range part {
		if !slices.ContainsFunc(s.originalFindings, func(o Finding) bool {
			return o.Class == f.Class && o.Key == f.Key
		}) {
			return false
		}
	}
	if !slices.ContainsFunc(part, s.isTarget) {
		return false
	}
	targetIsFirst := func(all []Finding) bool {
		return s.isTarget(slices.MinFunc(all, Finding.Compare))
	}
	return targetIsFirst(part) || !targetIsFirst(s.originalFindings)
}

// reproduces checks a history of calls, of which only those in known keep their outcomes, and
// reports whether accept approves the findings. It returns false once the budget is used up.
func (s *shrinker) reproduces(calls, known []history.Call, accept func([]Finding) bool) bool {
	if s.budget -= len(calls); s.budget < 0 || s.ctx.Err() != nil {
		return false
	}
	return accept(s.findings(calls, known))
}

// findings checks a part of the history. The findings cite operations by their indices in the whole
// history, so that findings of different parts can be compared.
func (s *shrinker) findings(calls, known []history.Call) []Finding {
	ops := s.opsOf(calls, known)
	h := s.historyOf(ops)
	res := s.checker.Check(s.ctx, &Input{History: h, Promises: h.Header})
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

// faultLeadTime is how long before the first remaining operation a fault may end and still be kept.
const faultLeadTime = 2 * time.Second

// historyOf returns a history of some operations of the original.
func (s *shrinker) historyOf(ops []history.Op) *history.History {
	out := &history.History{Header: s.original.Header, Ops: history.List(ops...), Complete: true}
	out.Header.Functions, out.Header.Faults, out.Header.Config, out.Header.Plan = nil, nil, nil, nil
	out.Header.Restart, out.Header.LeaderChange, out.Header.MinOps = false, false, 0
	out.Header.RecoveryLimit, out.Header.AvailabilityLimit = 0, 0
	out.Header.Checker = s.checker.Name()
	return out
}

// opsOf returns the operations of calls and of the faults around them. Only the calls in known keep
// their outcomes.
func (s *shrinker) opsOf(calls, known []history.Call) []history.Op {
	if len(calls) == 0 {
		return nil
	}
	first, last := history.Never, time.Duration(0)
	// keep has an entry for the index of each operation to return. The value is false for a
	// completion whose outcome is discarded.
	keep := map[int32]bool{}
	for _, c := range calls {
		keep[c.Invoke] = true
		if c.Done >= 0 {
			keep[c.Done] = false
			last = max(last, s.original.Completion(&c).Time)
		}
		first, last = min(first, c.From), max(last, c.From)
	}
	for _, c := range known {
		if c.Done >= 0 {
			keep[c.Done] = true
		}
	}
	for _, f := range s.faults {
		if f.From > last || f.To < first-faultLeadTime {
			continue
		}
		for i := range s.nemesis {
			if op := &s.nemesis[i]; op.F == f.Name && op.Time >= f.Asked && op.Time <= f.To {
				keep[int32(op.Index)] = true
			}
		}
	}
	// Checkers need the start of the final reads to distinguish a lost write from a stale read.
	if s.finalPhase != nil && s.finalPhase.Time <= last {
		keep[int32(s.finalPhase.Index)] = true
	}
	ops := make([]history.Op, 0, len(keep))
	for at, keepsOutcome := range keep {
		op := s.original.Ops.At(int(at))
		if !keepsOutcome {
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
		removedAny := false
		for at := 0; at < len(items); {
			rest := slices.Delete(slices.Clone(items), at, min(at+size, len(items)))
			if len(rest) > 0 && fails(rest) {
				items, removedAny = rest, true
				continue
			}
			at += size
		}
		if size > 1 {
			size = (size + 1) / 2
		} else if !removedAny {
			break
		}
	}
	return items
}
