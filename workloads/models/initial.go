package models

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// WithInitial returns the history with the initial state of the objects of a model. initial is
// JSON: one value for all keys, or an object with a value for each key. The initial values are
// written by [history.Initial] before the other operations, so that checkers need no special case.
func WithInitial(h *history.History, model, initial string) (*history.History, error) {
	var value any
	if err := json.Unmarshal([]byte(initial), &value); err != nil {
		return nil, fmt.Errorf("the initial value %.60s is not JSON: %w", initial, err)
	}
	m, err := ModelNamed(model)
	if err != nil {
		return nil, err
	}
	setupOps, err := m.initialOps(json.RawMessage(initial), keysOf(h))
	if err != nil {
		return nil, err
	}
	out := &history.History{Header: h.Header, Complete: h.Complete}
	now := time.Duration(0)
	for _, op := range setupOps {
		response := op.Value
		op.Process, op.Type = history.Initial, history.Invoke
		if op.F == "read" {
			op.Value = json.RawMessage("null")
		}
		for _, t := range []history.Type{history.Invoke, history.Ok} {
			op.Type, op.Time = t, now
			out.Ops.Append(op)
			op.Value = response
			now++
		}
	}
	for op := range h.Ops.All() {
		op.Time += now
		if op.Start != 0 {
			op.Start += now
		}
		out.Ops.Append(op)
	}
	return out, nil
}

// keysOf returns the keys that operations and steps of transactions use. It includes "" if there
// are operations without a key.
func keysOf(h *history.History) []string {
	keys := map[string]bool{}
	for op := range h.Ops.All() {
		if !op.Process.IsClient() {
			continue
		}
		var steps []payload.Step
		if len(op.Value) > 1 && op.Value[1] == '[' && json.Unmarshal(op.Value, &steps) == nil {
			for _, s := range steps {
				keys[s.Key] = true
			}
			continue
		}
		keys[op.Key] = true
	}
	return slices.Sorted(maps.Keys(keys))
}

// initialOps returns the operations that write the initial values.
func (m Model) initialOps(initial json.RawMessage, keys []string) (ops []history.Op, err error) {
	if strings.HasPrefix(m.Name, "bank") {
		if initial[0] != '{' {
			initial = json.RawMessage(fmt.Sprintf(`{"":%s}`, initial)) // the sum of all accounts
		}
		return []history.Op{{F: "read", Value: initial}}, nil
	}
	byKey := map[string]json.RawMessage{}
	if len(keys) == 1 && keys[0] == "" || json.Unmarshal(initial, &byKey) != nil {
		byKey = map[string]json.RawMessage{}
		for _, k := range keys {
			byKey[k] = initial
		}
	}
	matchedKeys := 0
	for _, k := range slices.Sorted(maps.Keys(byKey)) {
		key := k
		if slices.Contains(keys, ":"+k) {
			key = ":" + k // Jepsen writes keywords this way
		}
		if slices.Contains(keys, key) {
			matchedKeys++
		}
		more, err := m.initialOpsOfKey(key, byKey[k])
		if err != nil {
			return nil, err
		}
		ops = append(ops, more...)
	}
	if matchedKeys == 0 && len(byKey) > 0 && len(keys) > 0 {
		return nil, fmt.Errorf("the history has none of the keys of %.60s", initial)
	}
	return ops, nil
}

// initialOpsOfKey returns the operations that write the initial value of one key.
func (m Model) initialOpsOfKey(key string, value json.RawMessage) ([]history.Op, error) {
	if string(value) == "null" {
		return nil, nil
	}
	perElement := func(f string) (ops []history.Op, err error) {
		var elements []json.RawMessage
		if err := json.Unmarshal(value, &elements); err != nil {
			return nil, fmt.Errorf("the initial value %.60s of a %s is not a list", value, m.Name)
		}
		for _, e := range elements {
			ops = append(ops, history.Op{F: f, Key: key, Value: e})
		}
		return ops, nil
	}
	switch base, _, _ := strings.Cut(m.Name, "/"); base {
	case "cas-register", "register":
		return []history.Op{{F: "write", Key: key, Value: value}}, nil
	case "kv":
		if string(value) == `""` {
			return nil, nil // an absent key reads as ""
		}
		return []history.Op{{F: "put", Key: key, Value: value}}, nil
	case "counter", "eventual-counter":
		return []history.Op{{F: "add", Key: key, Value: value}}, nil
	case "multi-register", "rw-register":
		return []history.Op{{F: "txn",
			Value: payload.JSON([]payload.Step{{F: "w", Key: key, Value: value}})}}, nil
	case "list-append":
		ops, err := perElement("txn")
		for i := range ops {
			ops[i].Key, ops[i].Value = "",
				payload.JSON([]payload.Step{{F: "append", Key: key, Value: ops[i].Value}})
		}
		return ops, err
	case "set", "set-full", "eventual-set":
		return perElement("add")
	case "fifo-queue", "unordered-queue":
		return perElement("enqueue")
	case "semaphore":
		if n, err := strconv.Atoi(string(value)); err != nil || n < 0 {
			return nil, fmt.Errorf("the initial value %.60s of a semaphore is not a number of permits",
				value)
		}
		return []history.Op{{F: "permit", Key: key, Value: value}}, nil
	case "mutex", "reentrant-mutex":
		if string(value) == "true" || string(value) == `"held"` {
			return []history.Op{{F: "acquire", Key: key}}, nil
		}
		if string(value) == "false" || string(value) == `"free"` {
			return nil, nil
		}
		return nil, errors.New(`the initial value of a mutex is "free" or "held"`)
	}
	return nil, fmt.Errorf("a %s has no initial value", m.Name)
}
