package models

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Initials is like [guessInitials], but it also tries values that a client attempted to
// write. Tests of registers use few values, so a failed write may have the initial value by
// coincidence. This does not apply to collections: their elements are unique, so reading the
// element of a failed add is a violation.
func (m Model) Initials(ctx context.Context, h *history.History) []string {
	switch base, _, _ := strings.Cut(m.Name, "/"); base {
	case "register", "cas-register":
		return combineInitials(m.initialRegisters(ctx, h))
	case "rw-register", "multi-register", "list-append":
		return m.initialsOfTransactions(ctx, h, base == "list-append")
	case "set", "set-full":
		if m.Name == base { // a stale read contradicts no guess
			return initialSets(h)
		}
	case "kv", "counter", "eventual-counter":
		h = withoutFailed(h)
	}
	return guessInitials(h, m.Name)
}

// zero is the usual initial value of a register, so it is tried even if a client also wrote it.
const zero = "0"

// allowsInitial reports whether h is valid or undecided if it starts from the given state.
func (m Model) allowsInitial(ctx context.Context, h *history.History, initial string) bool {
	_, v := m.checkFrom(ctx, h, initial)
	return v.Validity != check.Invalid
}

// checkFrom returns h with an initial state, and its verdict. A state that does not fit the model
// is invalid.
func (m Model) checkFrom(
	ctx context.Context, h *history.History, initial string,
) (*history.History, *check.Verdict) {
	initialized, err := WithInitial(h, m.Name, initial)
	if err != nil {
		return h, &check.Verdict{Validity: check.Invalid}
	}
	in := &check.Input{History: initialized, Promises: check.PromisesOf(initialized)}
	return initialized, check.Judge(ctx, in, m.Checkers())
}

// initialSets returns the elements that sets may have had at first.
func initialSets(h *history.History) []string {
	byKey, evidence := map[string][]json.RawMessage{}, evidenceByKey(h, true)
	for key, found := range readBeforeWritten(h, true) {
		if found = slices.DeleteFunc(found, evidence[key].contradicts); len(found) > 0 {
			byKey[key] = []json.RawMessage{payload.JSON(found)}
		}
	}
	return combineInitials(byKey)
}

// initialRegisters returns an initial value for each register whose history is invalid without one.
// It prefers a value that removes the violation, and falls back to the first value that was read
// before any write of it began.
func (m Model) initialRegisters(
	ctx context.Context, h *history.History,
) map[string][]json.RawMessage {
	registers := map[string][]int{} // the positions of their operations
	for op := range h.Ops.All() {
		if op.Process.IsClient() {
			registers[op.Key] = append(registers[op.Key], int(op.Index))
		}
	}
	byKey := map[string][]json.RawMessage{}
	for key, positions := range registers {
		register := &history.History{Header: h.Header, Complete: h.Complete}
		for _, i := range positions {
			op := h.Ops.At(i)
			op.Key = ""
			register.Ops.Append(op)
		}
		values := unexplainedValues(register)
		if len(values) == 0 || m.allowsInitial(ctx, register, "null") && ctx.Err() == nil {
			continue
		}
		fits := func(value string) bool { return m.allowsInitial(ctx, register, value) }
		if i := slices.IndexFunc(values, fits); i >= 0 {
			byKey[key] = []json.RawMessage{json.RawMessage(values[i])}
		} else if found := readBeforeWritten(register, false)[""]; found != nil &&
			!evidenceByKey(register, false)[""].contradicts(found[0]) {
			byKey[key] = found[:1]
		}
	}
	return byKey
}

// unexplainedValues returns the first few values that were found in a register before a write of
// them began, and [zero] if it was found at all. A failed write does not count, and a cas counts
// only if it is known to have swapped.
func unexplainedValues(register *history.History) (values []string) {
	effective := selectOps(register, func(c *history.Call) bool {
		if register.Invocation(c).F != "cas" {
			return c.Outcome != history.Fail
		}
		var response payload.CASResponse
		return json.Unmarshal(register.Completion(c).Value, &response) == nil && response.Swapped
	})
	found := readBeforeWritten(effective, false)[""]
	for _, v := range found[:min(len(found), max(limit.InitialCounts.Value(), 1))] {
		values = append(values, string(v))
	}
	if !slices.Contains(values, zero) && readsZero(effective) {
		values = append(values, zero)
	}
	return values
}

// readsZero reports whether an operation found or expected [zero].
func readsZero(h *history.History) bool {
	for op := range h.Ops.All() {
		for _, s := range writesAndReads(&op, nil) {
			if s.F == "r" && string(s.Value) == zero {
				return true
			}
		}
	}
	return false
}

// withoutFailed returns a copy of h without the operations that did not happen.
func withoutFailed(h *history.History) *history.History {
	return selectOps(h, func(c *history.Call) bool { return c.Outcome != history.Fail })
}

// selectOps returns a copy of h with only the client operations that keep selects.
func selectOps(h *history.History, keep func(*history.Call) bool) *history.History {
	calls, _ := h.Calls() // empty if the history is malformed; checkers say why
	kept := map[int32]bool{}
	for i := range calls {
		if c := &calls[i]; keep(c) {
			kept[c.Invoke], kept[c.Done] = true, true
		}
	}
	out := &history.History{Header: h.Header, Complete: h.Complete}
	for op := range h.Ops.All() {
		if kept[int32(op.Index)] {
			out.Ops.Append(op)
		}
	}
	return out
}
