package models

import (
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// guessInitials returns the possible initial states of the objects in a history: values that were
// read before any write of them began. Each is in the form that [WithInitial] takes. There are
// several if the history is ambiguous, as when a counter is read while others add to it, and no
// state if every value that was read had been written.
func guessInitials(h *history.History, model string) []string {
	byKey := map[string][]json.RawMessage{}
	switch base, _, _ := strings.Cut(model, "/"); {
	case strings.HasSuffix(base, "register"):
		for key, found := range readBeforeWritten(h, false) {
			byKey[key] = found[:1]
		}
	case strings.Contains(base, "set"), strings.HasSuffix(base, "queue"), base == "list-append":
		for key, found := range readBeforeWritten(h, true) {
			byKey[key] = []json.RawMessage{payload.JSON(found)}
		}
	case strings.HasSuffix(base, "counter"):
		byKey = initialCounts(h)
	case strings.HasSuffix(base, "mutex"):
		byKey = initiallyHeld(h)
	case base == "kv":
		byKey = initialTexts(h)
	}
	return combineInitials(byKey)
}

// combineInitials turns the candidate values of each key into initial states. State i has the i-th
// candidate of each key, or its last candidate if the key has fewer.
func combineInitials(byKey map[string][]json.RawMessage) (all []string) {
	stateCount := 0
	for _, values := range byKey {
		stateCount = max(stateCount, len(values))
	}
	for i := range stateCount {
		state := map[string]json.RawMessage{}
		for key, values := range byKey {
			state[key] = values[min(i, len(values)-1)]
		}
		value, hasEmptyKey := state[""]
		if !hasEmptyKey || len(state) > 1 {
			value = payload.JSON(state)
		}
		all = append(all, string(value))
	}
	return all
}

// readBeforeWritten returns, by key and in order of time, the values that were read before any
// write of them began. lists is true if reads return lists of values.
func readBeforeWritten(h *history.History, lists bool) map[string][]json.RawMessage {
	found := map[string][]json.RawMessage{}
	for key, e := range evidenceByKey(h, lists) {
		if e.early != nil {
			found[key] = e.early
		}
	}
	return found
}

// writesAndReads returns what an operation writes and what it found, as steps "w" and "r". For a
// completion, arg is the argument of its invocation.
func writesAndReads(op *history.Op, arg json.RawMessage) (steps []payload.Step) {
	switch op.F {
	case "read", "get", "dequeue":
		return []payload.Step{{F: "r", Key: op.Key, Value: op.Value}}
	case "write", "put", "add", "enqueue", "append":
		return []payload.Step{{F: "w", Key: op.Key, Value: op.Value}}
	case "cas":
		if op.Type == history.Invoke {
			arg = op.Value
		}
		var pair [2]json.RawMessage
		if json.Unmarshal(arg, &pair) != nil || strings.Contains(string(op.Value), "false") {
			return nil
		}
		return []payload.Step{{F: "r", Key: op.Key, Value: pair[0]},
			{F: "w", Key: op.Key, Value: pair[1]}}
	}
	if json.Unmarshal(op.Value, &steps) != nil {
		return nil
	}
	for i := range steps {
		if steps[i].F == "append" {
			steps[i].F = "w"
		}
	}
	return steps
}

// initialCounts returns the possible initial values of counters. A read returns at least the
// initial value plus all adds that had completed when it began, and at most the initial value plus
// all adds that had begun when it ended.
func initialCounts(h *history.History) map[string][]json.RawMessage {
	maxCandidates := limit.InitialCounts.Value()
	type sums struct{ up, down int64 }
	type counts struct {
		begun, ended sums
		least, most  int64 // of the initial value
	}
	byKey, pendingDelta, endedAtInvoke := map[string]*counts{}, map[history.Process]int64{},
		map[history.Process]sums{}
	for op := range h.Ops.All() {
		if !op.Process.IsClient() {
			continue
		}
		c := byKey[op.Key]
		if c == nil {
			c = &counts{least: 1, most: math.MaxInt64}
			byKey[op.Key] = c
		}
		n, err := strconv.ParseInt(string(op.Value), 10, 64)
		switch {
		case isRead(op.F) && op.Type == history.Invoke:
			endedAtInvoke[op.Process] = c.ended
		case isRead(op.F) && op.Type == history.Ok && err == nil:
			c.least = max(c.least, n-c.begun.up-endedAtInvoke[op.Process].down)
			c.most = min(c.most, n-c.begun.down-endedAtInvoke[op.Process].up)
		case isRead(op.F):
		case op.Type == history.Invoke:
			delta := counterDelta(&op)
			pendingDelta[op.Process] = delta
			c.begun = sums{c.begun.up + max(delta, 0), c.begun.down + min(delta, 0)}
		case op.Type == history.Ok:
			delta := pendingDelta[op.Process]
			c.ended = sums{c.ended.up + max(delta, 0), c.ended.down + min(delta, 0)}
		}
	}
	all := map[string][]json.RawMessage{}
	for key, c := range byKey {
		for n := c.least; n <= c.most && c.most < math.MaxInt64 && len(all[key]) < maxCandidates; n++ {
			all[key] = append(all[key], strconv.AppendInt(nil, n, 10))
		}
	}
	return all
}

// initialTexts returns the possible initial texts of each key: the first text that was read, and
// that text without each suffix that a client may have appended.
func initialTexts(h *history.History) map[string][]json.RawMessage {
	written, all, visited := map[string][]string{}, map[string][]json.RawMessage{}, map[string]bool{}
	for op := range h.Ops.All() {
		var text string
		switch {
		case !op.Process.IsClient() || json.Unmarshal(op.Value, &text) != nil || text == "":
		case op.Type == history.Invoke && op.F != "get":
			written[op.Key] = append(written[op.Key], text)
		case op.Type == history.Ok && op.F == "get" && !visited[op.Key]:
			visited[op.Key] = true
			var prefixes []json.RawMessage
			for at := 0; text != "" && at >= 0; {
				prefixes = append(prefixes, payload.JSON(text))
				at = slices.IndexFunc(written[op.Key], func(w string) bool {
					return strings.HasSuffix(text, w)
				})
				if at >= 0 {
					text = strings.TrimSuffix(text, written[op.Key][at])
				}
			}
			if text != "" {
				slices.Reverse(prefixes)
				all[op.Key] = prefixes
			}
		}
	}
	return all
}

// initiallyHeld returns "held" for the locks that were released before they were acquired.
func initiallyHeld(h *history.History) map[string][]json.RawMessage {
	all, visited := map[string][]json.RawMessage{}, map[string]bool{}
	for op := range h.Ops.All() {
		if !op.Process.IsClient() || op.Type != history.Ok || visited[op.Key] {
			continue
		}
		visited[op.Key] = true
		if op.F == "release" || op.F == "unlock" {
			all[op.Key] = []json.RawMessage{json.RawMessage(`"held"`)}
		}
	}
	return all
}
