// Package faultrecord decodes the value that the nemesis records in a history when it injects or
// heals a fault. The nemesis writes it as a nemesis.Value, and harness/history/FORMAT.md describes
// it. The harness, the checkers and the reports cannot import the nemesis, so they use [Record].
package faultrecord

import (
	"encoding/json"
	"reflect"
	"slices"
)

// Record is the value of an operation of the nemesis. Its fields have the same meaning as the
// fields of nemesis.Value. A field that an older history lacks is zero.
//
// Harms and Effect stand for history.Harms and history.Effect. They are type parameters because
// package history imports this package.
type Record[Harms, Effect any] struct {
	Step       int               `json:"step"`
	Action     string            `json:"action"`
	Target     string            `json:"target"`
	Scenario   string            `json:"scenario"`
	Window     string            `json:"window"`
	Checkpoint string            `json:"checkpoint"`
	Meets      string            `json:"meets"`
	Outcome    string            `json:"outcome"`
	Reason     string            `json:"reason"`
	Nodes      []string          `json:"nodes"`
	Majority   bool              `json:"majority"`
	Members    []string          `json:"members"`
	Undecided  []string          `json:"undecided"`
	Effects    map[string]Effect `json:"effects"`
	Harms      Harms             `json:"harms"`
	Custom     bool              `json:"custom"`
	Stops      bool              `json:"stops"`
	// Evidence has a different form for each fault.
	Evidence json.RawMessage `json:"evidence"`
	// During stays undecoded, since readers only ask whether it is present.
	During json.RawMessage `json:"during"`
}

// Decode sets r to the record in raw, and reports whether the caller can use it: raw must be a JSON
// object or null, and the needed fields must be absent or well formed. needed holds pointers to
// fields of r. Any other malformed field is left zero, so that it does not hide the record from a
// caller that has no use for the field.
func (r *Record[Harms, Effect]) Decode(raw json.RawMessage, needed ...any) bool {
	*r = Record[Harms, Effect]{}
	if json.Unmarshal(raw, r) == nil {
		return true
	}
	*r = Record[Harms, Effect]{}
	var object map[string]json.RawMessage
	if json.Unmarshal(raw, &object) != nil {
		return false
	}
	usable := true
	for field, value := range reflect.ValueOf(r).Elem().Fields() {
		text, present := object[field.Tag.Get("json")]
		if ptr := value.Addr().Interface(); present && json.Unmarshal(text, ptr) != nil {
			value.SetZero()
			usable = usable && !slices.Contains(needed, ptr)
		}
	}
	return usable
}
