package workloads

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

// holdOp is a hold with the values that it found under the lock and the fenced key.
func holdOp(id, token int, lock, fenced string, from, to int) testOp {
	text := func(s string) string {
		if s == "" {
			return "null"
		}
		return `"` + s + `"`
	}
	return testOp{f: "hold", key: "lock0", arg: fmt.Sprint(id), from: from, to: to,
		answer: fmt.Sprintf(`{"token":%d,"lock":{"found":%s,"wrote":"%d:%d:99","outcome":"written"},`+
			`"fenced":{"found":%s,"wrote":"%d:%d","outcome":"written"},"released":{"found":`+
			`"%d:%d:99","wrote":"%d:%d:0","outcome":"written"}}`, token, text(lock), token, id,
			text(fenced), token, id, token, id, token, id)}
}

func TestLockChecker(t *testing.T) {
	first, second := holdOp(1, 1, "", "", 1, 2), holdOp(2, 2, "1:1:0", "1:1", 3, 4)
	read := func(key, value string, from, to int) testOp {
		return testOp{f: "read", key: key, answer: `"` + value + `"`, from: from, to: to}
	}
	open := testOp{f: "hold", key: "lock0", arg: "7", from: 1, to: 2, how: history.Info}
	runCheckerTests(t, lockChecker, []checkerTest{
		{name: "one after the other", want: check.Valid,
			ops: []testOp{first, second, read("lock0", "2:2:0", 5, 6), read("fenced0", "2:2", 5, 6)}},
		{name: "the acquisition has an unknown outcome", want: check.Valid,
			ops: []testOp{open, holdOp(2, 2, "1:7:99", "", 3, 4)}},
		{name: "one token for two", want: check.Invalid,
			classes: []string{"one token for two", "lost update", "lost update"},
			ops:     []testOp{first, holdOp(2, 1, "", "", 1, 4)}},
		{name: "an old token is accepted", want: check.Invalid,
			classes: []string{"old token accepted"},
			ops: []testOp{first, holdOp(2, 2, "1:1:0", "3:3", 1, 9),
				holdOp(3, 3, "2:2:0", "1:1", 1, 9)}},
		{name: "a lock is forgotten", want: check.Invalid, classes: []string{"G-single-realtime"},
			ops: []testOp{first, second, read("lock0", "1:1:0", 5, 6)}},
		{name: "a holder that never existed", want: check.Invalid, classes: []string{"phantom"},
			ops: []testOp{first, read("lock0", "5:5:5", 5, 6)}},
		{name: "no lock was taken", want: check.Unknown, reason: "no lock",
			ops: []testOp{{f: "read", key: "lock0", answer: "null", from: 1, to: 2}}},
	})
}

func TestUnfencedWritesAreOnlyCounted(t *testing.T) {
	d := testOp{f: "hold", key: "lock0", arg: "1", from: 1, to: 2, answer: `{"token":1,"lock":` +
		`{"found":null,"wrote":"1:1:99","outcome":"written"},"fenced":{"found":"2:2",` +
		`"outcome":"refused"},"open":{"found":"2:2","wrote":"1:1","outcome":"written"},` +
		`"lapsed":true}`}
	res := lockChecker.Check(t.Context(), &check.Input{History: historyOf(d)})
	want := `{"holds":1,"lapsed":1,"refused_by_token":1,"unprotected_overwrites":1}`
	if res.Validity != check.Valid || string(res.Details) != want {
		t.Errorf("got %v, %s", res.Validity, res.Details)
	}
}

func TestExpiredHolderIsFenced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newMapStore()
		late := make(chan history.Op)
		go func() {
			late <- Lock{}.Do(t.Context(), store, history.Op{F: "hold", Key: "lock0", Value: []byte("10")})
		}()
		synctest.Wait() // the client holds the lock and pauses
		now := history.Op{F: "hold", Key: "lock0", Value: []byte("1")}
		if op := (Lock{}).Do(t.Context(), store, now); op.Type != history.Fail {
			t.Errorf("a lock that is held was taken: %+v", op)
		}
		<-time.After(lockLease + 1)
		if op := (Lock{}).Do(t.Context(), store, now); op.Type != history.Ok {
			t.Errorf("a lock that has lapsed was not taken: %+v", op)
		}
		h, ok := decodeHoldResult((<-late).Value)
		if !ok || !h.Lapsed || h.Fenced.Outcome != "refused" || h.Unfenced.Outcome != "written" {
			t.Errorf("the late holder: %+v", h)
		}
	})
}
