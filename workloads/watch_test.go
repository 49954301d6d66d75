package workloads

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

func TestWatchChecker(t *testing.T) {
	write := func(value string, version, from, to int) testOp {
		return testOp{f: "write", key: "w1", arg: value, from: from, to: to,
			answer: fmt.Sprintf(`{"version":%d}`, version)}
	}
	watch := func(after int, events string, from, to int) testOp {
		return testOp{f: "watch", arg: fmt.Sprintf(`{"after":%d}`, after), from: from, to: to,
			answer: fmt.Sprintf(`{"after":%d,"events":[%s]}`, after, events)}
	}
	one, two, three := `["w1",1,5]`, `["w1",2,6]`, `["w1",3,7]`
	writes := []testOp{write("1", 5, 1, 2), write("2", 6, 3, 4), write("3", 7, 5, 6)}
	with := func(more ...testOp) []testOp { return append(writes[:3:3], more...) }
	gone := `["w1",null,8]`
	remove := testOp{f: "delete", key: "w1", from: 7, to: 8, answer: `{"version":8}`}
	unsure := remove
	unsure.how, unsure.answer = history.Info, ""
	absent := testOp{f: "read", key: "w1", answer: `["w1",null,0]`, from: 9, to: 10}
	readAt := func(version int, answer string) []testOp {
		return with(remove, watch(0, one+","+two+","+three+","+gone, 1, 20), testOp{f: "read",
			key: "w1", arg: fmt.Sprintf(`{"at":%d}`, version), answer: answer, from: 9, to: 10})
	}
	none, wrongOld := `["w1",null,0]`, []string{"wrong old version"}
	open := testOp{f: "write", key: "w1", arg: "9", from: 1, to: 2, how: history.Info}
	refused := open
	refused.how = history.Fail
	runCheckerTests(t, watchChecker, []checkerTest{
		{name: "all in order", want: check.Valid,
			ops: with(watch(0, one+","+two+","+three, 1, 20), watch(5, two+","+three, 1, 20))},
		{name: "one watcher receives only a prefix", want: check.Valid,
			ops: with(watch(0, one, 1, 3), watch(5, two+","+three, 1, 20))},
		{name: "a write without an answer is delivered", want: check.Valid,
			ops: with(open, watch(0, one+","+two+","+three+`,["w1",9,8]`, 1, 20))},
		{name: "a broken watch may be incomplete", want: check.Valid,
			ops: with(watch(0, one+","+two+","+three, 1, 20), testOp{f: "watch", arg: `{"after":5}`,
				answer: `{"after":5,"broken":"EOF"}`, from: 1, to: 9})},
		{name: "a delete is delivered", want: check.Valid,
			ops: with(remove, absent, watch(0, one+","+two+","+three+","+gone, 1, 20))},
		{name: "a delete without an answer is delivered", want: check.Valid,
			ops: with(unsure, absent, watch(0, one+","+two+","+three+","+gone, 1, 20))},
		{name: "a delete is left out", want: check.Invalid, classes: []string{"gap"},
			contains: "the delete of w1", ops: with(remove, write("4", 9, 9, 10),
				watch(0, one+","+two+","+three+`,["w1",4,9]`, 1, 20))},
		{name: "a delete that never happened is delivered", want: check.Invalid,
			classes: []string{"phantom"}, ops: with(watch(0, one+","+two+","+three+","+gone, 1, 20))},
		{name: "a key is absent although nobody deleted it", want: check.Invalid,
			classes: []string{"stale read"}, ops: with(absent, watch(0, one+","+two+","+three, 1, 20))},
		{name: "a read finds what was deleted", want: check.Invalid, classes: []string{"stale read"},
			ops: with(remove, watch(0, one+","+two+","+three+","+gone, 1, 20),
				testOp{f: "read", key: "w1", answer: three, from: 9, to: 10})},
		{name: "one is left out", want: check.Invalid, classes: []string{"gap"},
			contains: "(version 6)", ops: with(watch(0, one+","+three, 1, 20))},
		{name: "the first is left out", want: check.Invalid, classes: []string{"gap"},
			ops: with(watch(0, two+","+three, 1, 20))},
		{name: "an event that only another watcher received is missing", want: check.Invalid,
			classes: []string{"gap"}, ops: with(open,
				watch(0, one+","+two+","+three+`,["w1",9,8]`, 1, 20),
				write("4", 10, 21, 22), watch(7, `["w1",4,10]`, 21, 30))},
		{name: "one comes twice", want: check.Invalid, classes: []string{"told twice"},
			ops: with(watch(0, one+","+one+","+two+","+three, 1, 20))},
		{name: "one comes late", want: check.Invalid, classes: []string{"out of order"},
			ops: with(watch(0, one+","+three+","+two, 1, 20))},
		{name: "one is too old", want: check.Invalid, classes: []string{"too old"},
			ops: with(watch(6, two+","+three, 1, 20))},
		{name: "one was never written", want: check.Invalid, classes: []string{"phantom"},
			ops: with(watch(0, one+","+two+","+three+`,["w1",77,8]`, 1, 20))},
		{name: "one was refused", want: check.Invalid, classes: []string{"phantom"},
			ops: with(refused, watch(0, one+","+two+","+three+`,["w1",9,8]`, 1, 20))},
		{name: "two changes have one version", want: check.Invalid,
			classes: []string{"two changes"}, ops: with(open, watch(0, `["w1",9,5],`+two+","+three,
				1, 20))},
		{name: "one change has two versions", want: check.Invalid,
			classes: []string{"gap", "two versions"},
			ops:     with(watch(0, one+","+two+`,["w1",3,8]`, 1, 20))},
		{name: "versions contradict real time", want: check.Invalid,
			classes: []string{"versions out of order"}, ops: []testOp{write("1", 6, 1, 2),
				write("2", 5, 3, 4), watch(0, `["w1",2,5],["w1",1,6]`, 1, 20)}},
		{name: "a read finds the newest", want: check.Valid, ops: with(
			watch(0, one+","+two+","+three, 1, 20),
			testOp{f: "read", key: "w1", answer: three, from: 7, to: 8})},
		{name: "a read finds an old one", want: check.Invalid, classes: []string{"stale read"},
			ops: with(watch(0, one+","+two+","+three, 1, 20),
				testOp{f: "read", key: "w1", answer: two, from: 7, to: 8})},
		{name: "a read finds what was never written", want: check.Invalid,
			classes: []string{"phantom"}, ops: with(watch(0, one+","+two+","+three, 1, 20),
				testOp{f: "read", key: "w1", answer: `["w1",77,8]`, from: 7, to: 8})},
		{name: "an old version is read", want: check.Valid, ops: readAt(6, two)},
		{name: "a version before the first write is read", want: check.Valid, ops: readAt(4, none)},
		{name: "the version of a delete is read", want: check.Valid, ops: readAt(8, none)},
		{name: "an old version is gone", want: check.Valid, ops: readAt(6, `"compacted"`)},
		{name: "an old version has a newer value", want: check.Invalid, classes: wrongOld,
			ops: readAt(6, three)},
		{name: "an old version has an older value", want: check.Invalid, classes: wrongOld,
			ops: readAt(6, one)},
		{name: "an old version has lost its value", want: check.Invalid, classes: wrongOld,
			contains: "the write of 2 to w1 (version 6)", ops: readAt(6, none)},
		{name: "the changes after a compaction are delivered", want: check.Valid, ops: with(
			watch(0, one, 1, 3), testOp{f: "watch", arg: `{"after":0}`, from: 7, to: 20,
				answer: `{"after":6,"compacted":6,"events":[` + three + `]}`})},
		{name: "all changes are compacted", want: check.Valid, ops: with(
			watch(0, one, 1, 3), testOp{f: "watch", arg: `{"after":0}`, from: 7, to: 20,
				answer: `{"after":7,"compacted":7}`})},
		{name: "the last change is never delivered", want: check.Unknown, reason: "1 write that no",
			ops: with(watch(0, one+","+two, 1, 20))},
		{name: "nothing is delivered", want: check.Unknown, reason: "no watcher",
			ops: with(watch(0, "", 1, 20))},
	})
}

// compactedConn has compacted all changes up to version 6, and has one change since.
type compactedConn struct{ sut.Conn }

func (compactedConn) Watch(
	_ context.Context, _ string, after uint64, ready func(), each func(sut.Event),
) error {
	if after < 6 {
		return sut.CompactedError{Version: 6}
	}
	ready()
	each(sut.Event{Item: sut.Item{Key: "w1", Value: sut.Value{Data: "3", Present: true, Version: 7}}})
	return nil
}

func TestWatchResumesAfterCompaction(t *testing.T) {
	op := history.Op{F: "watch", Value: payload.JSON(watchPayload{After: 2})}
	got := Watch{}.Do(t.Context(), compactedConn{}, op)
	if want := `{"after":6,"events":[["w1",3,7]],"compacted":6}`; string(got.Value) != want {
		t.Errorf("got %s, want %s", got.Value, want)
	}
}

func TestOldVersionsAreReadOnlyIfTheSystemKeepsThem(t *testing.T) {
	for _, keeps := range []bool{false, true} {
		system := systemWith{can: Watch{}.Needs()}
		if keeps {
			system.can = append(system.can, sut.AbleOldRead)
		}
		ops := Watch{}.For(system).Operations(rand.New(rand.NewPCG(1, 2)), Load{})
		ops.Update(history.Op{F: "write", Type: history.Ok, Value: []byte(`{"version":500}`)})
		reads := 0
		for range 1000 {
			if op, _ := ops.Next(0, 0); op.F == "read" {
				var r oldRead
				if reads++; json.Unmarshal(op.Value, &r) != nil || r.At < 1 || r.At > 500 {
					t.Fatalf("a read of %s in a store at version 500", op.Value)
				}
			}
		}
		if reads > 0 != keeps {
			t.Errorf("the system keeps old versions: %v; got %d reads", keeps, reads)
		}
	}
}
