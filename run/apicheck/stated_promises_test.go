package apicheck

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// statingCall is an operation whose response has a value for a promise.
type statingCall struct {
	begin, end, value int
	arg               string
}

// statingHistory returns a history in which three clients call f with a promise.
func statingHistory(rng *rand.Rand, f string, kind api.Promise) (*check.Input, []statingCall) {
	var r recorder
	var calls []statingCall
	pending := map[history.Process]*statingCall{}
	for i := range 14 {
		process := history.Process(rng.IntN(3))
		call, outcome := pending[process], history.Ok
		if call == nil {
			call = &statingCall{begin: i, value: i + rng.IntN(6), arg: fmt.Sprint(rng.IntN(2))}
			outcome = history.Invoke
		}
		result := api.Result{Request: api.Request{Name: "next", Args: map[string]json.RawMessage{
			"name": []byte(call.arg), api.UniquePool: fmt.Append(nil, call.begin)}}}
		if pending[process] = call; outcome == history.Ok {
			result.Stated = &api.Stated{Values: map[api.Promise][]json.RawMessage{
				kind: {fmt.Appendf(nil, `"%d"`, call.value)}}}
			call.end, pending[process] = i, nil
			calls = append(calls, *call)
		}
		value, _ := json.Marshal(result)
		r.add(history.Op{Process: process, Type: outcome, F: f, Key: api.Key, Value: value})
	}
	promises := check.Promises{APIPromises: map[string]map[string]string{"next": {kind: "n"}}}
	return &check.Input{History: &r.History, Promises: promises}, calls
}

func TestStatedPromisesMatchTheirDefinitions(t *testing.T) {
	follows := func(a, b statingCall) bool { return a.end < b.begin && a.arg == b.arg }
	for _, c := range []struct {
		f, kind string
		breaks  func(a, b statingCall) bool
	}{
		{api.Write, api.Unique, func(a, b statingCall) bool { return a != b && a.value == b.value }},
		{api.Write, api.Increases,
			func(a, b statingCall) bool { return follows(a, b) && b.value <= a.value }},
		{api.Read, api.Increases,
			func(a, b statingCall) bool { return follows(a, b) && b.value < a.value }},
	} {
		verdicts := map[check.Validity]int{}
		for seed := range uint64(500) {
			in, calls := statingHistory(rand.New(rand.NewPCG(seed, 0)), c.f, c.kind)
			want := check.Valid
			for _, a := range calls {
				for _, b := range calls {
					if c.breaks(a, b) {
						want = check.Invalid
					}
				}
			}
			got := StatedPromises{}.Check(t.Context(), in)
			if verdicts[got.Validity]++; got.Validity != want {
				t.Fatalf("%s of a %s, seed %d: got %+v for %v", c.kind, c.f, seed, got, calls)
			}
		}
		if len(verdicts) != 2 {
			t.Errorf("%s of a %s: the verdicts are %v", c.kind, c.f, verdicts)
		}
	}
}

func TestAPromiseNeedsEvidence(t *testing.T) {
	for _, c := range []struct {
		kind, stated string
		responses    int
		want         check.Validity
	}{
		{api.Always, `{"values": {"always": [true]}}`, 1, check.Valid},
		{api.Always, `{"values": {"always": [true, false]}}`, 1, check.Invalid},
		{api.Always, `{"error": "cannot add"}`, 1, check.Unknown},
		{api.Unique, `{"values": {"unique": [1, 2]}}`, 3, check.Valid}, // a read may be repeated
		{api.Unique, `{"values": {"unique": [1, 1]}}`, 1, check.Invalid},
		{api.Unique, `{"values": {"unique": [1, 2]}, "cut": "many"}`, 1, check.Valid},
		{api.Unique, `{}`, 2, check.NotObservable},
		{api.Unique, `{}`, minWrites, check.Unknown},
	} {
		var r recorder
		for range c.responses {
			r.observe("", api.ReadingObservation,
				`{"request": "list", "replies": [{"nodes": ["n1"], "stated": `+c.stated+`}]}`)
		}
		got := StatedPromises{}.Check(t.Context(), &check.Input{History: &r.History,
			Promises: check.Promises{APIPromises: map[string]map[string]string{"list": {c.kind: "n"}}}})
		if got.Validity != c.want {
			t.Errorf("%d times %s: got %+v, want %v", c.responses, c.stated, got, c.want)
		}
	}
}

func TestAPartOfAPromiseWithoutEvidenceIsUnknown(t *testing.T) {
	const (
		null      = `{"gaps": {"0": "", "1": "", "2": ".n was null"}}`
		vacuous   = `{"values": {"always": [true]}, "gaps": {"0": "", "1": ""}}`
		holds     = `{"values": {"always": [true]}, "gaps": {"0": "", "1": "", "2": ""}}`
		fails     = `{"values": {"always": [false]}, "gaps": {"0": "", "1": ""}}`
		failsNull = `{"values": {"always": [false]}, "gaps": {"0": "", "2": ".n was null"}}`
	)
	for _, c := range []struct {
		stated []string
		want   check.Validity
		reason string
	}{
		{[]string{null}, check.Unknown, ".n was null"},
		{[]string{vacuous, null}, check.Unknown, ".n was null"},
		{[]string{null, holds, null}, check.Valid, ""},
		{[]string{null, fails}, check.Invalid, ""},
		{[]string{failsNull}, check.Unknown, ".n was null"},
		{[]string{failsNull, holds}, check.Invalid, ""},
		{[]string{holds, `{"cut": "it is long"}`}, check.Unknown, "it is long"},
	} {
		var r recorder
		for _, stated := range c.stated {
			for _, outcome := range []history.Type{history.Invoke, history.Ok} {
				r.add(history.Op{Type: outcome, F: api.Write, Key: api.Key,
					Value: []byte(`{"request": "w", "stated": ` + stated + `}`)})
			}
		}
		got := StatedPromises{}.Check(t.Context(), &check.Input{History: &r.History,
			Promises: check.Promises{APIPromises: map[string]map[string]string{"w": {api.Always: "n"}}}})
		if got.Validity != c.want || !strings.Contains(got.Reason, c.reason) {
			t.Errorf("%s: got %+v, want %v", c.stated, got, c.want)
		}
	}
}
