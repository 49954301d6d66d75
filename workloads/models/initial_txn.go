package models

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// initialsOfTransactions returns an initial state with which h is not provably invalid. If there is
// none, the state has only values that no client wrote.
func (m Model) initialsOfTransactions(
	ctx context.Context, h *history.History, lists bool,
) []string {
	state, optional := map[string]json.RawMessage{}, map[string][]json.RawMessage{}
	for key, e := range evidenceByKey(h, lists) {
		if state[key], optional[key] = e.candidates(); state[key] == nil {
			delete(state, key)
		}
	}
	if extended := m.extendInitial(ctx, h, state, optional); extended != nil {
		state = extended
	}
	if len(state) == 0 {
		return nil
	}
	onlyZeros := true
	for _, v := range state {
		onlyZeros = onlyZeros && string(v) == zero
	}
	initial := string(payload.JSON(state))
	if onlyZeros && m.allowsInitial(ctx, h, initial) && m.allowsInitial(ctx, h, zero) {
		initial = zero
	}
	return []string{initial}
}

// extendInitial adds optional values to state until h is not provably invalid, and returns nil if
// that fails. It tries only values that the operations of a proof have read, so a proof that is
// independent of all guesses ends the search.
func (m Model) extendInitial(
	ctx context.Context, h *history.History, state map[string]json.RawMessage,
	optional map[string][]json.RawMessage,
) map[string]json.RawMessage {
	initialized, v := m.checkFrom(ctx, h, string(payload.JSON(state)))
	if v.Validity != check.Invalid {
		return state
	}
	var fewest []payload.Step
	for _, res := range v.Results {
		for i, f := range res.Findings {
			if guesses := guessesAgainst(initialized, f, optional); i == 0 || len(guesses) < len(fewest) {
				fewest = guesses
			}
		}
	}
	for _, guess := range fewest {
		state, optional := maps.Clone(state), maps.Clone(optional)
		state[guess.Key], optional[guess.Key] = guess.Value, nil
		if extended := m.extendInitial(ctx, h, state, optional); extended != nil {
			return extended
		}
	}
	return nil
}

// guessesAgainst returns the optional initial values that the operations of f may have read.
func guessesAgainst(
	h *history.History, f check.Finding, optional map[string][]json.RawMessage,
) (guesses []payload.Step) {
	calls, _ := h.Calls() // a history with findings is well formed
	seen := map[[2]string]bool{}
	for _, c := range calls {
		if c.Outcome != history.Ok || !slices.Contains(f.Ops, int64(c.Invoke)) {
			continue
		}
		for _, s := range writesAndReads(new(h.Completion(&c)), nil) {
			for _, v := range optional[s.Key] {
				id, isList := [2]string{s.Key, string(v)}, v[0] == '['
				if s.F == "r" && !seen[id] && (isList || bytes.Equal(s.Value, v)) {
					seen[id], guesses = true, append(guesses, payload.Step{Key: s.Key, Value: v})
				}
			}
		}
	}
	return guesses
}
