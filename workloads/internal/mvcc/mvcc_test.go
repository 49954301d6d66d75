package mvcc

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// object is a JSON object.
type object = map[string]any

// call is a request of a test history; response is nil if it got none.
type call struct {
	from, to        int64
	request, answer object
}

func historyOf(t *testing.T, calls []call) *history.History {
	t.Helper()
	type end struct {
		at int64
		op history.Op
	}
	var ends []end
	for i, c := range calls {
		request, err := json.Marshal(c.request)
		if err != nil {
			t.Fatal(err)
		}
		op := history.Op{Process: history.Process(i), Type: history.Invoke, F: Function, Value: request,
			Time: time.Duration(c.from)}
		ends = append(ends, end{2 * c.from, op})
		op.Time, op.Type, op.Value = time.Duration(c.to), history.Info, nil
		if c.answer != nil {
			op.Type = history.Ok
			if op.Value, err = json.Marshal(c.answer); err != nil {
				t.Fatal(err)
			}
		}
		ends = append(ends, end{2*c.to + 1, op})
	}
	slices.SortStableFunc(ends, func(a, b end) int { return int(a.at - b.at) })
	h := &history.History{Complete: true}
	for _, e := range ends {
		h.Ops.Append(e.op)
	}
	return h
}

func put(key, value string) object {
	return object{"Type": "put-operation", "Put": object{"Key": key, "Value": object{"Value": value}}}
}

func remove(key string) object {
	return object{"Type": "delete-operation", "Delete": object{"Key": key}}
}

func txn(steps ...object) object {
	return object{"Type": "txn", "Txn": object{"OperationsOnSuccess": steps}}
}

func changed(revision int, results ...object) object {
	return object{"Revision": revision, "Txn": object{"Results": append(results, object{})}}
}

func get(key string, revision int) object {
	return object{"Type": "range", "Range": object{"Start": key, "Revision": revision}}
}

func kv(key, value string, revision, version int) object {
	return object{"Key": key, "Value": object{"Value": value}, "ModRevision": revision,
		"Version": version}
}

func found(revision int, kvs ...object) object {
	return object{"Revision": revision, "Range": object{"KVs": kvs, "Count": len(kvs)}}
}

func sent(key, value string, revision int, create bool) object {
	return object{"Type": "put-operation", "Key": key, "Value": object{"Value": value},
		"Revision": revision, "IsCreate": create}
}

func TestHistories(t *testing.T) {
	empty := call{1, 2, get("a", 0), found(1)}
	first := call{3, 4, txn(put("a", "1")), changed(2)}
	second := call{5, 6, txn(put("a", "2")), changed(3)}
	lost := call{5, 6, txn(put("a", "2")), nil}
	watch := func(responses ...object) call {
		return call{9, 10, object{"Type": "watch", "Watch": object{"Key": "a", "Revision": 2}},
			object{"Watch": responses}}
	}
	one, two := sent("a", "1", 2, true), sent("a", "2", 3, false)
	for _, tc := range []struct {
		name  string
		calls []call
		want  string // the class of the finding
	}{
		{"all is well", []call{empty, first, second, {7, 8, get("a", 0), found(3, kv("a", "2", 3, 2))}},
			""},
		{"a revision that no request created", []call{empty, {3, 4, txn(put("a", "1")), changed(3)}},
			"skipped revision"},
		{"a change that raises no revision", []call{empty, {3, 4, txn(put("a", "1")), changed(1)}},
			"wrong revision"},
		{"two changes of one revision", []call{empty, first, {5, 6, txn(put("b", "2")), changed(2)}},
			"one revision for two changes"},
		{"a revision that went back", []call{empty, first, {5, 6, get("a", 0), found(1)}},
			"revision went back"},
		{"an old value at a new revision", []call{empty, first, second,
			{7, 8, get("a", 0), found(3, kv("a", "1", 2, 1))}}, "stale read"},
		{"a read of an old revision", []call{empty, first, second,
			{7, 8, get("a", 2), found(3, kv("a", "1", 2, 1))}}, ""},
		{"a wrong read of an old revision", []call{empty, first, second,
			{7, 8, get("a", 2), found(3, kv("a", "2", 3, 2))}}, "wrong answer"},
		{"a lost change that took effect", []call{empty, first, lost,
			{7, 8, get("a", 0), found(3, kv("a", "2", 3, 2))}}, ""},
		{"a lost change that did not", []call{empty, first, lost,
			{7, 8, get("a", 0), found(2, kv("a", "1", 2, 1))}}, ""},
		{"a lost change that took effect later", []call{empty, first, lost,
			{7, 8, get("a", 0), found(2, kv("a", "1", 2, 1))},
			{9, 10, get("a", 0), found(3, kv("a", "2", 3, 2))}}, ""},
		{"a watch", []call{empty, first, second, watch(object{"Events": []object{one}},
			object{"Events": []object{two}}, object{"IsProgressNotify": true, "Revision": 3})}, ""},
		{"a watch that lacks an event", []call{empty, first, second,
			watch(object{"Events": []object{two}})}, "wrong event"},
		{"a watch that gets an event twice", []call{empty, first, second,
			watch(object{"Events": []object{one, one}})}, "wrong event"},
		{"a progress notification ahead of the events", []call{empty, first, second,
			watch(object{"Events": []object{one}}, object{"IsProgressNotify": true, "Revision": 3})},
			"wrong event"},
		{"a watch that alone saw a lost change", []call{empty, first, lost,
			watch(object{"Events": []object{one, two}})}, ""},
		{"a watch that reveals the order of lost deletes", []call{empty, first,
			{3, 4, txn(put("b", "1")), changed(3)}, {5, 6, txn(remove("a")), nil},
			{5, 6, txn(remove("b")), nil}, {7, 8, get("a", 0), found(5)},
			{9, 10, object{"Watch": object{"Revision": 4, "WithPrefix": true}},
				object{"Watch": []object{{"Events": []object{
					{"Type": "delete-operation", "Key": "b", "Revision": 4},
					{"Type": "delete-operation", "Key": "a", "Revision": 5}}}}}}}, ""},
		{"a compaction of a future revision", []call{empty,
			{2, 3, object{"Compact": object{"Revision": 2}}, object{"Revision": -1}},
			{4, 5, txn(put("a", "1")), changed(2)}}, "wrong compaction"},
		{"a put with a lease that was revoked", []call{empty,
			{3, 4, object{"LeaseGrant": object{"LeaseID": 7}}, object{"Revision": 1}},
			{5, 6, object{"LeaseRevoke": object{"LeaseID": 7}}, object{"Revision": 1}},
			{7, 8, txn(object{"Type": "put-operation", "Put": object{"Key": "a", "LeaseID": 7}}),
				changed(2)}}, "wrong revision"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			res := Checker{}.Check(t.Context(), &check.Input{History: historyOf(t, tc.calls)})
			got := ""
			if len(res.Findings) > 0 {
				got = res.Findings[0].Class
			}
			if got != tc.want || (res.Validity == check.Valid) != (got == "") {
				t.Errorf("%v (%s): %+v; want %q", res.Validity, res.Reason, res.Findings, tc.want)
			}
		})
	}
}

func TestNonEmptyStoreIsUnknown(t *testing.T) {
	calls := []call{{1, 2, get("a", 0), found(70, kv("a", "1", 60, 3))}}
	res := Checker{}.Check(t.Context(), &check.Input{History: historyOf(t, calls)})
	if res.Validity != check.Unknown || !strings.Contains(res.Reason, "not empty") {
		t.Errorf("%v: %s", res.Validity, res.Reason)
	}
}

// naiveStore is a minimal store: a map that is copied for each change.
type naiveStore struct {
	revision int
	keys     map[string]object
}

// do executes a request and returns the new state and the response.
func (p naiveStore) do(request object) (naiveStore, object) {
	if r, ok := request["Range"].(object); ok {
		var all []object
		if now, there := p.keys[r["Start"].(string)]; there {
			all = append(all, now)
		}
		return p, found(p.revision, all...)
	}
	do := request["Txn"].(object)
	next, failed := naiveStore{p.revision, maps.Clone(p.keys)}, false
	for _, c := range do["Conditions"].([]object) {
		now := 0
		if old, there := p.keys[c["Key"].(string)]; there {
			now = old["ModRevision"].(int)
		}
		failed = now != c["ExpectedRevision"].(int)
	}
	steps := do["OperationsOnSuccess"].([]object)
	if failed {
		steps = nil
	}
	results := []object{}
	for _, s := range steps {
		result := object{}
		if d, ok := s["Delete"].(object); ok {
			if _, there := next.keys[d["Key"].(string)]; there {
				result["Deleted"], next.revision = 1, p.revision+1
				delete(next.keys, d["Key"].(string))
			}
		} else {
			what := s["Put"].(object)
			version := 1
			if old, there := next.keys[what["Key"].(string)]; there {
				version += old["Version"].(int)
			}
			next.revision = p.revision + 1
			next.keys[what["Key"].(string)] = kv(what["Key"].(string),
				what["Value"].(object)["Value"].(string), next.revision, version)
		}
		results = append(results, result)
	}
	return next, object{"Revision": next.revision,
		"Txn": object{"Failure": failed, "Results": results}}
}

// model returns naiveStore as a porcupine model.
func model() porcupine.Model {
	return (&porcupine.NondeterministicModel{
		Init: func() []any { return []any{naiveStore{1, map[string]object{}}} },
		Step: func(state, in, out any) []any {
			next, answer := state.(naiveStore).do(in.(object))
			switch {
			case out.(object) == nil:
				return []any{state, next}
			case fmt.Sprint(answer) != fmt.Sprint(out):
				return nil
			}
			return []any{next}
		},
		Equal: func(a, b any) bool { return fmt.Sprint(a) == fmt.Sprint(b) },
	}).ToModel()
}

// randomCalls simulates clients of a store, and occasionally corrupts a response.
func randomCalls(rng *rand.Rand) (calls []call) {
	state := naiveStore{1, map[string]object{}}
	now := int64(1)
	for i := range 4 + rng.IntN(8) {
		key := string(rune('a' + rng.IntN(2)))
		request := get(key, 0)
		delete(request["Range"].(object), "Revision")
		if i > 0 && rng.IntN(3) > 0 {
			conditions := []object{}
			if rng.IntN(2) == 0 {
				conditions = append(conditions, object{"Key": key, "ExpectedRevision": rng.IntN(4)})
			}
			step := put(key, fmt.Sprint(rng.IntN(3)))
			if rng.IntN(4) == 0 {
				step = remove(key)
			}
			request = txn(step)
			request["Txn"].(object)["Conditions"] = conditions
		}
		now += 10
		c := call{from: now - rng.Int64N(25), to: now + 1 + rng.Int64N(25), request: request}
		next, answer := state.do(request)
		if rng.IntN(4) > 0 || request["Txn"] == nil {
			c.answer = answer
		}
		if c.answer != nil || rng.IntN(2) == 0 {
			state = next
		}
		if c.answer != nil && rng.IntN(12) == 0 {
			c.answer["Revision"] = max(1, c.answer["Revision"].(int)+rng.IntN(3)-1)
		}
		calls = append(calls, c)
	}
	return calls
}

// TestAgreesWithPorcupine compares the checker with porcupine on random histories.
func TestAgreesWithPorcupine(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	counts := map[check.Validity]int{}
	for range 4000 {
		calls := randomCalls(rng)
		var ops []porcupine.Operation
		for i, c := range calls {
			o := porcupine.Operation{ClientId: i, Input: c.request, Output: c.answer, Call: c.from,
				Return: c.to}
			if c.answer == nil {
				o.Return = math.MaxInt64
			}
			ops = append(ops, o)
		}
		want := check.Invalid
		if porcupine.CheckOperations(model(), ops) {
			want = check.Valid
		}
		res := Checker{}.Check(t.Context(), &check.Input{History: historyOf(t, calls)})
		counts[res.Validity]++
		if res.Validity == check.Unknown { // no operation created the first observed revision
			continue
		}
		if res.Validity != want {
			raw, _ := json.MarshalIndent(ops, "", " ")
			t.Fatalf("%v (%s), want %v:\n%s", res.Validity, res.Reason, want, raw)
		}
	}
	if counts[check.Valid] < 500 || counts[check.Invalid] < 500 {
		t.Errorf("too few valid or invalid histories: %v", counts)
	}
}
