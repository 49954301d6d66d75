package workloads

import (
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/models"
)

func TestVersionsChecker(t *testing.T) {
	write := func(value int, version uint64, from, to int) testOp {
		return testOp{f: "write", key: "k", arg: strconv.Itoa(value), version: version,
			from: from, to: to}
	}
	read := func(value int, version uint64, from, to int) testOp {
		return testOp{f: "read", key: "k", answer: strconv.Itoa(value), version: version,
			from: from, to: to}
	}
	cas := func(arg string, version uint64, from, to int) testOp {
		return testOp{f: "cas", key: "k", arg: arg, answer: `{"swapped":true}`, version: version,
			from: from, to: to}
	}
	missed := func(found int, version uint64, from, to int) testOp {
		return testOp{f: "cas", key: "k", arg: "[90,91]", version: version, from: from, to: to,
			answer: `{"swapped":false,"found":` + strconv.Itoa(found) + `}`}
	}
	open := testOp{f: "write", key: "k", arg: "9", from: 1, to: 2, how: history.Info}
	runCheckerTests(t, models.Versions, []checkerTest{
		{name: "the store returns no versions", want: check.NotObservable, reason: "no versions",
			ops: []testOp{write(1, 0, 1, 2), read(1, 0, 3, 4)}},
		{name: "they count up", want: check.Valid, ops: []testOp{write(1, 3, 1, 2), read(1, 3, 3, 4),
			cas("[1,2]", 7, 5, 6), missed(2, 7, 7, 8), write(3, 8, 9, 10), read(3, 8, 11, 12)}},
		{name: "concurrent operations have any order", want: check.Valid,
			ops: []testOp{write(1, 5, 1, 9), write(2, 3, 2, 8), read(2, 3, 3, 7), read(1, 5, 4, 6)}},
		{name: "a write without an answer has taken one", want: check.Valid,
			ops: []testOp{open, write(1, 3, 3, 4), read(9, 4, 5, 6), cas("[9,2]", 5, 7, 8)}},
		{name: "an intervening write with an unknown version", want: check.Valid,
			ops: []testOp{open, write(1, 3, 3, 4), write(2, 4, 5, 9), cas("[9,3]", 6, 5, 9)}},
		{name: "each key has its own versions", want: check.Valid,
			ops: []testOp{write(1, 3, 1, 2), {f: "write", key: "l", arg: "2", version: 1, from: 3, to: 4}}},
		{name: "a value that clients write twice has two", want: check.Valid,
			ops: []testOp{write(1, 3, 1, 2), write(1, 4, 3, 4), read(1, 4, 5, 6)}},
		{name: "rewriting the current value keeps the version", want: check.Valid,
			ops: []testOp{write(1, 3, 1, 2), write(1, 3, 3, 4), read(1, 3, 5, 6), write(2, 4, 7, 8)}},
		{name: "a rewrite returns a version that no read sees", want: check.Invalid,
			classes: []string{"version went back"},
			ops:     []testOp{write(1, 3, 1, 2), write(1, 4, 3, 4), read(1, 3, 5, 6)}},
		{name: "a write was carried out twice", want: check.Invalid, classes: []string{"written twice"},
			contains: "appeared as version 3 and again as version 4",
			ops: []testOp{write(1, 3, 1, 2), read(1, 4, 3, 4), read(1, 5, 5, 6), cas("[1,2]",
				6, 7, 8)}},
		{name: "one version has two values", want: check.Invalid,
			classes: []string{"one version for two values"},
			ops:     []testOp{write(1, 3, 1, 3), write(2, 3, 2, 4)}},
		{name: "a read finds an older version", want: check.Invalid,
			classes: []string{"version went back"},
			ops:     []testOp{write(1, 3, 1, 2), write(2, 4, 3, 4), read(1, 3, 5, 6)}},
		{name: "a cas that does not swap finds an older version", want: check.Invalid,
			classes: []string{"version went back"},
			ops:     []testOp{write(1, 3, 1, 2), write(2, 4, 3, 4), missed(1, 3, 5, 6)}},
		{name: "a later write has an older version", want: check.Invalid,
			classes: []string{"version went back"},
			ops:     []testOp{write(1, 3, 1, 2), write(2, 2, 3, 4)}},
		{name: "a later write has the same version", want: check.Invalid,
			classes: []string{"one version for two values", "version did not grow"},
			ops:     []testOp{write(1, 3, 1, 2), write(2, 3, 3, 4)}},
		{name: "a cas replaces what had been replaced", want: check.Invalid,
			classes: []string{"lost update"},
			ops:     []testOp{write(1, 3, 1, 2), write(2, 4, 3, 9), cas("[1,3]", 5, 3, 9)}},
		{name: "a cas replaces what comes later", want: check.Invalid,
			classes: []string{"swapped before it was written"},
			ops:     []testOp{write(1, 5, 1, 9), cas("[1,3]", 4, 1, 9)}},
		{name: "an invalid argument", want: check.Unknown, reason: "operation 0: cas of",
			ops: []testOp{cas("7", 5, 1, 9)}},
	})
}
