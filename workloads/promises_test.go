package workloads

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestWorkloadsUnderIsolationLevels(t *testing.T) {
	for _, c := range []struct {
		w           Workload
		level, want string
	}{
		{Append{}, "read-committed", "<nil>"},
		{Append{}, "", "--reads linearizable"},
		{Bank{}, "serializable", "<nil>"},
		{Bank{}, "snapshot-isolation", "<nil>"},
		{Bank{}, "read-committed", "needs snapshot isolation"},
		{Bank{}, "strict-serializable", "--reads linearizable"},
		{Lock{}, "serializable", "needs strictly serializable"},
	} {
		err := CanJudge(c.w, sut.Promises{Reads: sut.Eventual, Consistency: c.level})
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s at %q: got %v, want %s", c.w.Name(), c.level, err, c.want)
		}
	}
}

// The times of final reads, in milliseconds: before and after the recovery limit.
const earlyRound, lastRound = 100, 9000

// checkRounds returns the verdict with the classes of its findings. Each operation from earlyRound
// on begins a round of final reads.
func checkRounds(t *testing.T, w Workload, header history.Header, ops []testOp) string {
	t.Helper()
	header.RecoveryLimit = 5 * time.Second
	h := &history.History{Header: header, Complete: true}
	for op := range historyOf(ops...).Ops.All() {
		if op.Type == history.Invoke && op.Time >= earlyRound*time.Millisecond {
			h.Ops.Append(history.Op{Process: history.Observer, Type: history.Info, F: "phase",
				Value: []byte(`"final"`), Time: op.Time})
		}
		h.Ops.Append(op)
	}
	checkers := slices.DeleteFunc(CheckersFor(w, sut.Reads(header.Reads)),
		func(c check.Checker) bool { return c.Name() == "reads" }) // of the other parts of mixed
	v := check.Judge(t.Context(), &check.Input{History: h, Promises: header}, checkers)
	got := fmt.Sprint(v.Validity)
	for i, res := range v.Results {
		for _, f := range res.Findings {
			got += ", " + f.Class
			checkCore(t, checkers[i], h, res.Findings)
		}
	}
	return got
}

func TestNoIsolationLevelAllowsLostWrites(t *testing.T) {
	const lost = "invalid, lost write"
	read := func(key, answer string, at int) testOp {
		return testOp{f: "read", key: key, answer: answer, from: at, to: at + 1}
	}
	update := func(from, to string) testOp {
		return testOp{f: "txn", arg: `[["r","r0",` + from + `],["w","r0",` + to + `]]`, from: 1, to: 2}
	}
	added := testOp{f: "append", key: "a0", arg: "1", from: 1, to: 2}
	open := testOp{f: "append", key: "a0", arg: "2", from: 1, to: 2, how: history.Info}
	first, second, rival := update("null", "1"), update("1", "2"), update("1", "3")
	for name, c := range map[string]struct {
		ops  []testOp
		want string
	}{
		"an append is gone":  {[]testOp{added, read("a0", "[]", lastRound)}, lost},
		"it had no response": {[]testOp{added, open, read("a0", "[1]", lastRound)}, "valid"},
		"it may yet arrive":  {[]testOp{added, read("a0", "[]", earlyRound)}, "unknown"},
		"it arrives late": {
			[]testOp{added, read("a0", "[]", earlyRound), read("a0", "[1]", lastRound)}, "valid"},
		"a register is gone":    {[]testOp{first, read("r0", "null", lastRound)}, lost},
		"a register went back":  {[]testOp{first, second, read("r0", "1", lastRound)}, lost},
		"either update may win": {[]testOp{first, second, rival, read("r0", "2", lastRound)}, "valid"},
	} {
		for _, w := range []Workload{Append{}, Mixed{}} {
			for _, reads := range []string{"", "eventual"} {
				h := history.Header{Workload: w.Name(), Consistency: "read-committed", Reads: reads}
				if got := checkRounds(t, w, h, c.ops); got != c.want {
					t.Errorf("%s, %s, reads %q: got %s, want %s", name, w.Name(), reads, got, c.want)
				}
				h.Workload = ""
				if got := checkRounds(t, w, h, c.ops); got != "valid" {
					t.Errorf("%s, in a history of another tool: got %s, want valid", name, got)
				}
			}
		}
	}
}

func TestBankUnderSnapshotIsolation(t *testing.T) {
	first := transferOp("1", "null", "null", "90", "110", 1, 2)
	open := transferOp("2", `"90:1"`, `"110:1"`, "80", "120", 3, 4)
	open.how = history.Info
	third := transferOp("3", `"80:2"`, `"120:2"`, "70", "130", 5, 6)
	old := balances("null", "null", 7, 8)
	final := testOp{f: "balance", key: "b0", answer: `"90:1"`, from: lastRound, to: lastRound + 1}
	h := history.Header{Workload: "bank", Consistency: "snapshot-isolation", Reads: "eventual"}
	for want, ops := range map[string][]testOp{
		"valid":                        {first, open, old, final},
		"invalid, lost write":          {first, open, third, old, final},
		"invalid, wrong sum, G-single": {first, balances(`"90:1"`, "null", 7, 8), final},
	} {
		if got := checkRounds(t, Bank{}, h, ops); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
