package faultrecord_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
)

type record = faultrecord.Record[history.Harms, history.Effect]

// jsonNames returns the JSON names of a struct's fields, by their names in Go.
func jsonNames[T any]() map[string]string {
	names := map[string]string{}
	for field := range reflect.TypeFor[T]().Fields() {
		names[field.Name], _, _ = strings.Cut(field.Tag.Get("json"), ",")
	}
	return names
}

func TestRecordHasTheFieldsThatTheNemesisWrites(t *testing.T) {
	want := jsonNames[nemesis.Value]()
	delete(want, "Chosen") // only replays read it, and they use nemesis.Value
	if d := cmp.Diff(jsonNames[record](), want); d != "" {
		t.Errorf("(-Record +nemesis.Value)\n%s", d)
	}
}

func TestRecordReadsTheTypesThatTheNemesisWrites(t *testing.T) {
	raw, err := json.Marshal(nemesis.Value{
		Step: 3, Action: "inject", Target: "leader", Scenario: "ending", Window: "election",
		Outcome: "installed", Reason: "late", Nodes: []sut.NodeID{"n1"}, Majority: new(true),
		Undecided: []sut.NodeID{"n3"},
		Members:   []sut.NodeID{"n1", "n2"}, Evidence: 7, Harms: history.PausesProcess, Custom: true,
		Stops: true, Checkpoint: "after", Meets: "leader",
		Effects: map[sut.NodeID]history.Effect{"n1": {Process: "paused"}},
		During:  map[sut.NodeID]history.Effect{"n2": {NoClients: true}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var got record
	if !got.Decode(raw) {
		t.Fatalf("cannot decode %s", raw)
	}
	want := record{
		Step: 3, Action: "inject", Target: "leader", Scenario: "ending", Window: "election",
		Outcome: "installed", Reason: "late", Nodes: []string{"n1"}, Majority: true,
		Undecided: []string{"n3"},
		Members:   []string{"n1", "n2"}, Evidence: json.RawMessage("7"), Harms: history.PausesProcess,
		Checkpoint: "after", Meets: "leader",
		Custom: true, Stops: true, Effects: map[string]history.Effect{"n1": {Process: "paused"}},
		During: json.RawMessage(`{"n2":{"no_clients":true}}`),
	}
	if d := cmp.Diff(got, want); d != "" {
		t.Errorf("(-got +want)\n%s", d)
	}
	for field, value := range reflect.ValueOf(got).Fields() {
		if value.IsZero() {
			t.Errorf("the test does not cover the field %s", field.Name)
		}
	}
}

func TestOnlyANeededFieldMakesARecordUnusable(t *testing.T) {
	for _, c := range []struct {
		why, raw string
		usable   bool
		nodes    []string
	}{
		{"an old history lacks fields", `{"nodes":["n1"]}`, true, []string{"n1"}},
		{"a later version adds a field", `{"new":1,"nodes":["n1"]}`, true, []string{"n1"}},
		{"other fields are malformed", `{"harms":1,"step":"x","nodes":["n1"]}`, true, []string{"n1"}},
		{"the needed field is malformed", `{"nodes":["n1",2]}`, false, nil},
		{"null has no fields", `null`, true, nil},
		{"another tool records a string", `"partition"`, false, nil},
		{"there is no value", ``, false, nil},
	} {
		r := record{Nodes: []string{"left over"}}
		usable := r.Decode(json.RawMessage(c.raw), &r.Nodes)
		if usable != c.usable || !slices.Equal(r.Nodes, c.nodes) {
			t.Errorf("%s: got %v, %q, want %v, %q", c.why, usable, r.Nodes, c.usable, c.nodes)
		}
	}
}
