package check

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/limit"
)

// Prover is a [Checker] whose findings can name a complete proof: no additional operations make it
// valid.
type Prover interface {
	Checker
	// Proves reports whether the operations of a finding are such a proof.
	Proves(found Finding) bool
}

// Core reduces a history to the few operations that show a finding of c. In the result c finds the
// same again, and nothing that the whole history does not show. If found is the first finding by
// [Finding.Compare], it is the first in the result too.
//
// The result is a proof about the whole history. Core first forgets the outcomes of operations, as
// if their answers had been lost. A valid history stays valid without some answers, so if few known
// answers suffice for the finding, it holds with all others too. Then Core removes operations as
// long as c finds the same and nothing new. It keeps those that the known ones depend on, without
// their outcome, or there would be a value without a write.
//
// Core keeps the faults that were in force around the remaining operations.
func Core(
	ctx context.Context, h *history.History, c Checker, found Finding,
) (*history.History, error) {
	calls, err := h.Calls()
	if err != nil {
		return nil, err
	}
	z := &shrinker{ctx: ctx, from: h, checker: c, found: found, faults: h.Faults(),
		left: limit.CoreOperations.Value()}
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
	z.whole = z.findings(all, all)
	if !slices.ContainsFunc(z.whole, z.isFound) {
		return nil, errors.New("what was found does not show in what clients did alone")
	}
	if p, ok := c.(Prover); ok && p.Proves(found) && z.alike(z.findings(cited, cited)) {
		return z.cut(cited, cited), nil
	}
	known := all
	if z.shows(all, cited, z.alike) {
		known = cited
	}
	known = Fewest(known, func(few []history.Call) bool { return z.shows(all, few, z.alike) })
	return z.cut(z.supported(all, known), known), nil
}

// supported adds to the calls that prove a violation those that they depend on, and those that
// determine its class: only other calls distinguish a stale read from a lost write.
func (z *shrinker) supported(all, known []history.Call) []history.Call {
	among := make(map[int32]bool, len(known))
	for _, c := range known {
		among[c.Invoke] = true
	}
	rest := slices.DeleteFunc(slices.Clone(all), func(c history.Call) bool { return among[c.Invoke] })
	// Forgetting outcomes cannot make up a finding, but removing an operation can: a value without
	// its write. So each finding must remain word for word one that the known calls lead to.
	genuine := slices.Concat(z.whole, z.findings(all, known))
	shows := func(few []history.Call) bool {
		return z.shows(slices.Concat(known, few), known, func(found []Finding) bool {
			return z.alike(found) && !slices.ContainsFunc(found, func(f Finding) bool {
				return !slices.ContainsFunc(genuine, func(o Finding) bool { return o.Text == f.Text })
			})
		})
	}
	return slices.Concat(known, Fewest(rest, shows))
}

// shrinker judges smaller and smaller parts of a history.
type shrinker struct {
	ctx     context.Context
	from    *history.History
	checker Checker
	found   Finding
	whole   []Finding // all findings in the operations of clients
	faults  []history.Fault
	nemesis []history.Op // the operations of the nemesis
	final   *history.Op  // the beginning of the final reads, or nil
	left    int          // the number of operations that may still be judged
}

// isFound reports whether f has the headline of the finding that is being shrunk.
func (z *shrinker) isFound(f Finding) bool { return f.Headline() == z.found.Headline() }

// alike reports whether the findings in a part of the history resemble those in the whole: each has
// a class and a key that the whole has, and they lead to the same headline.
func (z *shrinker) alike(part []Finding) bool {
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

// shows judges the remaining calls; only the outcomes of those in known are known.
func (z *shrinker) shows(left, known []history.Call, like func([]Finding) bool) bool {
	if z.left -= len(left); z.left < 0 || z.ctx.Err() != nil {
		return false
	}
	return like(z.findings(left, known))
}

func (z *shrinker) findings(left, known []history.Call) []Finding {
	h := z.cut(left, known)
	res := z.checker.Check(z.ctx, &Input{History: h, Promises: h.Header})
	if res.Validity != Invalid {
		return nil
	}
	return res.Findings
}

// forgottenOutcome is the error of an operation whose outcome a core leaves out.
const forgottenOutcome = "forgotten by shrink, since the proof does not depend on the outcome"

// around is the time before the first operation from which faults are kept.
const around = 2 * time.Second

// cut returns a history of the remaining calls.
func (z *shrinker) cut(left, known []history.Call) *history.History {
	out := &history.History{Header: z.from.Header, Complete: true}
	out.Header.Functions, out.Header.Faults, out.Header.Config = nil, nil, nil
	out.Header.Restart, out.Header.LeaderChange, out.Header.MinOps = false, false, 0
	out.Header.RecoveryLimit, out.Header.AvailabilityLimit = 0, 0
	out.Header.Checker = z.checker.Name()
	if len(left) == 0 {
		return out
	}
	first, last := history.Never, time.Duration(0)
	keep := map[int32]bool{} // by position, whether the outcome is kept
	for _, c := range left {
		keep[c.Invoke] = true
		if c.Done >= 0 {
			keep[c.Done] = false
			last = max(last, z.from.Completion(&c).Time)
		}
		first, last = min(first, c.From), max(last, c.From)
	}
	for _, c := range known {
		if c.Done >= 0 {
			keep[c.Done] = true
		}
	}
	for _, f := range z.faults {
		if f.From > last || f.To < first-around {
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
		op := z.from.Ops.At(int(at))
		if !whole {
			op.Type, op.Value, op.Error, op.Start = history.Info, nil, forgottenOutcome, 0
		}
		ops = append(ops, op)
	}
	slices.SortFunc(ops, func(a, b history.Op) int { return int(a.Index - b.Index) })
	out.Ops = history.List(ops...)
	return out
}

// Fewest removes items as long as fails returns true for the rest, the largest parts first (delta
// debugging; Zeller and Hildebrandt, TSE 2002). fails must return true for items. It does so for
// the result, from which no single item can be removed.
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
