package workloads

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestEveryCheckerDeclaresItsEvidence(t *testing.T) {
	all := slices.Concat(check.Stock(), check.Traces())
	for _, w := range All() {
		all = slices.Concat(all, CheckersFor(w, ""), CheckersFor(w, sut.Eventual))
	}
	for _, c := range all {
		if needs := check.EvidenceOf(c); needs == nil || needs(runOf()) == "" {
			t.Errorf("%s (%T) needs no evidence", c.Name(), c)
		}
	}
}

// runOf returns the history of a run whose final reads begin at 100 ms.
func runOf(ops ...testOp) *history.History {
	h := historyOf(ops...)
	for i, phase := range []string{`"work"`, `"final"`} {
		h.Ops.Append(history.Op{Index: int64(h.Ops.Len()), Process: history.Observer, F: "phase",
			Type: history.Info, Value: []byte(phase), Time: time.Duration(i) * 100 * time.Millisecond})
	}
	return h
}

func TestPromiseWithoutEvidenceIsUnknown(t *testing.T) {
	write := testOp{f: "write", key: "k0", arg: "1", from: 1, to: 2}
	other := testOp{f: "write", key: "k1", arg: "2", from: 1, to: 2}
	early := testOp{f: "read", key: "k0", answer: "1", from: 3, to: 4}
	final := testOp{f: "read", key: "k0", answer: "1", from: 101, to: 102}
	absent := testOp{f: "read", key: "k0", answer: "null", from: 101, to: 102}
	refused := testOp{f: "read", key: "k0", node: "n2", from: 103, to: 104, how: history.Fail}
	for name, c := range map[string]struct {
		h      *history.History
		want   check.Validity
		reason string
	}{
		"one node answers":       {runOf(write, final, refused), check.Valid, ""},
		"another tool's history": {historyOf(write, early), check.Valid, ""},
		"no final read is sent":  {runOf(write, early), check.Unknown, "no final read succeeded"},
		"no node answers":        {runOf(write, early, refused), check.Unknown, "no final read"},
		"a key is not read":      {runOf(write, other, final), check.Unknown, `1 key, such as "k1"`},
		"nothing is written":     {runOf(absent), check.Unknown, "raise --time-limit or --rate"},
		"a violation stays":      {runOf(write, other, absent), check.Invalid, ""},
		"a part is not read": {
			runOf(write, final, testOp{f: "add", key: "c0", answer: "1", from: 1, to: 2}),
			check.Unknown, "counter: no final read"},
	} {
		for _, reads := range []sut.Reads{"", sut.Eventual} {
			promises := check.Promises{Reads: string(reads), Waived: []string{"liveness", "coverage"}}
			in := &check.Input{History: c.h, Promises: promises}
			v := check.Judge(t.Context(), in, CheckersFor(Mixed{}, reads))
			if v.Validity != c.want || !strings.Contains(v.Reason, c.reason) {
				t.Errorf("%s, reads %q: got %v (%s), want %v (%s)", name, reads, v.Validity, v.Reason,
					c.want, c.reason)
			}
		}
	}
}
