package workloads

import (
	"strconv"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/models"
)

func TestSetChecker(t *testing.T) {
	add := func(value string, from, to int) testOp {
		return testOp{f: "add", key: "s", arg: value, from: from, to: to}
	}
	info := testOp{f: "add", key: "s", arg: "9", from: 1, to: 5, how: history.Info}
	refused := testOp{f: "add", key: "s", arg: "9", from: 1, to: 5, how: history.Fail}
	read := func(elements string, from, to int, node string) testOp {
		return testOp{f: "read", key: "s", answer: "[" + elements + "]", from: from, to: to, node: node}
	}
	runCheckerTests(t, models.Sets(""), []checkerTest{
		{name: "all is seen", want: check.Valid,
			ops: []testOp{add("1", 1, 2), add("2", 1, 3), read("1", 2, 3, "n1"), read("1,2", 4, 5, "n2")}},
		{name: "a read concurrent with the add may miss it", want: check.Valid,
			ops: []testOp{add("1", 1, 5), read("", 4, 6, "n1"), read("1", 7, 8, "n1")}},
		{name: "an add without answer may be seen late", want: check.Valid, ops: []testOp{
			info, add("1", 1, 2), read("1", 6, 7, "n1"), read("1,9", 50, 51, "n1")}},
		{name: "an add without answer may never be seen", want: check.Valid,
			ops: []testOp{info, add("1", 1, 2), read("1", 6, 7, "n1")}},
		{name: "the list may be in any order", want: check.Valid,
			ops: []testOp{add("1", 1, 2), add("2", 1, 2), read("2,1", 6, 7, "n1")}},
		{name: "an acknowledged element is lost", want: check.Invalid,
			classes: []string{"lost element"}, contains: "last read, at 2.005",
			ops: []testOp{add("1", 1, 2), read("", 3, 4, "n1"), read("", 2005, 2006, "n2")}},
		{name: "a follower lacks it 49 ms later", want: check.Invalid, classes: []string{"stale read"},
			ops: []testOp{add("1", 1, 2), read("1", 3, 4, "n1"), read("", 51, 52, "n2")}},
		{name: "it is lost after it was seen", want: check.Invalid,
			classes: []string{"lost element"},
			ops:     []testOp{add("1", 1, 2), read("1", 3, 4, "n1"), read("", 2005, 2006, "n1")}},
		{name: "it is lost on one node", want: check.Invalid, classes: []string{"lost on a node"},
			contains: "stayed missing on n1",
			ops:      []testOp{add("1", 1, 2), read("", 2003, 2004, "n1"), read("1", 5, 6, "n2")}},
		{name: "it was missed once", want: check.Invalid, classes: []string{"stale read"},
			ops: []testOp{add("1", 1, 2), read("", 3, 4, "n1"), read("1", 5, 6, "n1")}},
		{name: "what had no answer vanishes after it was seen", want: check.Invalid,
			classes: []string{"stale read"}, contains: "an earlier read had returned it",
			ops: []testOp{info, read("9", 6, 7, "n1"), read("", 8, 9, "n1"), read("9", 10, 11, "n1")}},
		{name: "it was seen while its add was under way, and then not", want: check.Invalid,
			classes: []string{"stale read"},
			ops: []testOp{add("1", 1, 20), read("1", 2, 3, "n1"), read("", 4, 5, "n2"),
				read("1", 22, 23, "n1")}},
		{name: "it comes from nowhere", want: check.Invalid, classes: []string{"phantom"},
			ops: []testOp{add("1", 1, 2), read("1,5", 3, 4, "n1")}},
		{name: "it is seen before it is added", want: check.Invalid, classes: []string{"phantom"},
			ops: []testOp{read("1", 1, 2, "n1"), add("1", 3, 4), read("1", 5, 6, "n1")}},
		{name: "it was refused and is there", want: check.Invalid,
			classes: []string{"refused but done"},
			ops:     []testOp{refused, add("1", 1, 2), read("1,9", 6, 7, "n1")}},
		{name: "it is there twice", want: check.Invalid, classes: []string{"duplicated"},
			ops: []testOp{add("1", 1, 2), read("1,1", 3, 4, "n1")}},
		{name: "garbage is there", want: check.Invalid, classes: []string{"phantom"},
			ops: []testOp{add("1", 1, 2), read(`1,"7=x"`, 3, 4, "n1")}},
		{name: "no read follows the acknowledgement", want: check.Unknown,
			reason: "had no later read", ops: []testOp{add("1", 1, 5), read("", 4, 6, "n1")}},
		{name: "only failed reads follow", want: check.Unknown, reason: "had no later read",
			ops: []testOp{add("1", 1, 5), {f: "read", key: "s", from: 6, to: 7, how: history.Fail}}},
		{name: "nothing was done", want: check.Unknown, reason: "no operations"},
		{name: "nothing was added", want: check.Unknown, reason: "no read returned",
			ops: []testOp{read("", 1, 2, "n1")}},
		{name: "an element is added twice", want: check.Unknown, reason: "have to be unique",
			ops: []testOp{add("1", 1, 5), add("1", 6, 7)}},
	})
}

func TestSetReadsAreSnapshots(t *testing.T) {
	add := func(value string, from, to int) testOp {
		return testOp{f: "add", key: "s", arg: value, from: from, to: to}
	}
	read := func(elements string, from, to int) testOp {
		return testOp{f: "read", key: "s", answer: "[" + elements + "]", from: from, to: to, node: "n1"}
	}
	atomic := check.Promises{AtomicRanges: true}
	missed := []testOp{add("1", 2, 3), add("2", 4, 5), read("2", 1, 6), read("1,2", 7, 8)}
	crossed := []testOp{add("1", 1, 9), add("2", 1, 9), read("1", 2, 5), read("2", 2, 5),
		read("1,2", 10, 11)}
	runCheckerTests(t, models.Sets(""), []checkerTest{
		{name: "it has the later one alone", want: check.Invalid, classes: []string{"torn read"},
			contains: "1 was there by 0.003 s", ops: missed, promises: atomic},
		{name: "the adds overlap", want: check.Valid, promises: atomic,
			ops: []testOp{add("1", 2, 5), add("2", 4, 5), read("2", 1, 6), read("1,2", 7, 8)}},
		{name: "each of two reads has an element that the other lacks", want: check.Invalid,
			classes: []string{"torn read"}, contains: "cannot both be snapshots", ops: crossed,
			promises: atomic},
		{name: "one has all that the other has", want: check.Valid, promises: atomic,
			ops: []testOp{add("1", 1, 9), add("2", 1, 9), read("1", 2, 5), read("", 2, 5),
				read("1,2", 2, 5), read("1,2", 10, 11)}},
		{name: "a lost element is reported once", want: check.Invalid,
			classes: []string{"lost element"}, promises: atomic,
			ops: []testOp{add("1", 1, 2), add("2", 3, 4), read("2", 2005, 2006)}},
		{name: "each key is read at a different time", want: check.Valid, ops: missed},
		{name: "non-atomic reads need not contain each other", want: check.Valid, ops: crossed},
	})
}

func TestSetElementsAreUniqueAndSpread(t *testing.T) {
	seen := map[int64]bool{}
	fronts := map[byte]int{}
	for n := int64(1); n <= 20_000; n++ {
		value := scatter(n)
		if seen[value] {
			t.Fatalf("%d is given twice, to element %d as well", value, n)
		}
		seen[value] = true
		fronts[strconv.FormatInt(value, 10)[0]]++
	}
	if len(fronts) != 9 {
		t.Errorf("%d first digits, want all 9", len(fronts))
	}
	for digit, n := range fronts { // otherwise consecutive elements would be adjacent
		if n < 2_000 || n > 2_500 {
			t.Errorf("%d elements begin with %c, want a ninth of all", n, digit)
		}
	}
}
