// Package payload defines the JSON arguments and returns of operations that both the clients of
// package workloads and the checkers of package models must understand.
package payload

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Step is a step of a transaction. In JSON it is a three-element list.
type Step struct {
	F, Key string
	Value  json.RawMessage // null for a read without a response
}

// MarshalJSON implements [json.Marshaler].
func (s Step) MarshalJSON() ([]byte, error) {
	if s.Value == nil {
		s.Value = json.RawMessage("null")
	}
	return json.Marshal([3]any{s.F, s.Key, s.Value})
}

// UnmarshalJSON implements [json.Unmarshaler].
func (s *Step) UnmarshalJSON(raw []byte) error {
	var parts []json.RawMessage
	err := json.Unmarshal(raw, &parts)
	if err == nil && len(parts) == 2 { // a read without a response
		parts = append(parts, json.RawMessage("null"))
	}
	if err == nil && len(parts) != 3 {
		err = fmt.Errorf("want [function,key,value]")
	}
	if err == nil {
		err = json.Unmarshal(parts[0], &s.F)
	}
	if err != nil {
		return fmt.Errorf("step %.60s: %w", raw, err)
	}
	s.F = strings.TrimPrefix(s.F, ":") // Jepsen writes keywords this way
	if json.Unmarshal(parts[1], &s.Key) != nil {
		s.Key = string(parts[1])
	}
	s.Value = parts[2]
	return nil
}

// StepIncrement is a step that increments the number under a key. It is used only on lists, where
// it must fail.
const StepIncrement = "count"

// StepDelete is a step that deletes a list. It is used only in transactions that must fail.
const StepDelete = "delete"

// MustFail reports whether the steps must fail on every store.
func MustFail(steps []Step) bool {
	return slices.ContainsFunc(steps, func(s Step) bool { return s.F == StepIncrement })
}

// CASResponse is the response to a compare-and-set.
type CASResponse struct {
	Swapped bool             `json:"swapped"`
	Found   *json.RawMessage `json:"found,omitempty"`
}

// InitialBalance is what each account of the bank workload holds at first.
const InitialBalance = 100

// Balance returns the balance in the value of an account.
func Balance(value json.RawMessage) (int, error) {
	var held *string
	if err := json.Unmarshal(value, &held); err != nil || held == nil {
		return InitialBalance, err
	}
	text, _, _ := strings.Cut(*held, ":")
	return strconv.Atoi(text)
}

// JSON encodes v, which must be encodable.
func JSON(v any) json.RawMessage {
	raw, err := json.Marshal(v)
	if err != nil {
		panic("workloads: a value that cannot be encoded as JSON: " + err.Error())
	}
	return raw
}
