package workloads

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// transferOp is a transfer of 10 from b0 to b1 with the balances that it read and wrote.
func transferOp(id, foundFrom, foundTo, from, to string, begin, end int) testOp {
	return testOp{f: "transfer", arg: `{"id":` + id + `,"from":"b0","to":"b1","amount":10}`,
		answer: `[["r","b0",` + foundFrom + `],["r","b1",` + foundTo + `],["w","b0","` + from + ":" +
			id + `"],["w","b1","` + to + ":" + id + `"]]`, from: begin, to: end}
}

func balances(b0, b1 string, from, to int) testOp {
	return testOp{f: "read", arg: `[["r","b0",null],["r","b1",null]]`,
		answer: `[["r","b0",` + b0 + `],["r","b1",` + b1 + `]]`, from: from, to: to}
}

func TestBankSum(t *testing.T) {
	runCheckerTests(t, models.ConstantSum(false), []checkerTest{
		{name: "nothing has moved", want: check.Valid, ops: []testOp{balances("null", "null", 1, 2)}},
		{name: "something has moved", want: check.Valid,
			ops: []testOp{balances(`"90:1"`, `"110:1"`, 1, 2)}},
		{name: "half of a transfer is seen", want: check.Invalid, classes: []string{"wrong sum"},
			contains: "190", ops: []testOp{balances(`"90:1"`, "null", 1, 2)}},
		{name: "an account is overdrawn", want: check.Invalid, classes: []string{"overdrawn"},
			ops: []testOp{balances(`"-1:1"`, `"201:1"`, 1, 2)}},
		{name: "an account holds no number", want: check.Invalid, classes: []string{"garbage"},
			ops: []testOp{balances(`"x"`, `"201:1"`, 1, 2)}},
		{name: "no reads", want: check.Unknown, reason: "no read of all",
			ops: []testOp{transferOp("1", "null", "null", "90", "110", 1, 2)}},
	})
}

func TestBankSnapshotOrder(t *testing.T) {
	first := transferOp("1", "null", "null", "90", "110", 1, 2)
	second := transferOp("2", `"90:1"`, `"110:1"`, "80", "120", 3, 4)
	open := first
	open.how = history.Info
	never := first
	never.to = 0
	refused := first
	refused.how = history.Fail
	runCheckerTests(t, bankOrderChecker, []checkerTest{
		{name: "one after the other", want: check.Valid,
			ops: []testOp{first, second, balances(`"80:2"`, `"120:2"`, 5, 6)}},
		{name: "without an answer it may happen late", want: check.Valid, ops: []testOp{open,
			balances("null", "null", 3, 4), balances(`"90:1"`, `"110:1"`, 5, 6)}},
		{name: "the writes of an unfinished transfer are unknown", want: check.Valid, ops: []testOp{never,
			balances("null", "null", 3, 4), balances(`"90:1"`, `"110:1"`, 5, 6)}},
		{name: "it happens late, and is gone", want: check.Invalid,
			classes: []string{"G-single-realtime"}, ops: []testOp{open,
				balances(`"90:1"`, `"110:1"`, 3, 4), balances("null", "null", 5, 6)}},
		{name: "an old snapshot", want: check.Invalid, classes: []string{"G-single-realtime"},
			ops: []testOp{first, balances("null", "null", 3, 4)}},
		{name: "half of a transfer is seen", want: check.Invalid, classes: []string{"G-single"},
			ops: []testOp{first, balances(`"90:1"`, "null", 1, 4)}},
		{name: "a refused transfer is visible", want: check.Invalid, classes: []string{"G1a", "G1a"},
			ops: []testOp{refused, balances(`"90:1"`, `"110:1"`, 3, 4)}},
		{name: "two transfers from the same balances", want: check.Invalid,
			classes: []string{"lost update", "lost update"},
			ops:     []testOp{first, transferOp("2", "null", "null", "90", "110", 1, 4)}},
		{name: "a phantom transfer", want: check.Invalid, classes: []string{"phantom", "phantom"},
			ops: []testOp{balances(`"90:7"`, `"110:7"`, 1, 4)}},
		{name: "a single account is stale", want: check.Invalid,
			classes: []string{"G-single-realtime"},
			ops:     []testOp{first, {f: "balance", key: "b0", answer: "null", from: 3, to: 4}}},
		{name: "a single account is correct", want: check.Valid,
			ops: []testOp{first, {f: "balance", key: "b0", answer: `"90:1"`, from: 3, to: 4}}},
		{name: "nothing was done", want: check.Unknown, reason: "no transaction", ops: nil},
	})
}
