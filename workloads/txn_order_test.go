package workloads

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// TestRepeatedValues checks histories in which a read does not show which write it saw.
func TestRepeatedValues(t *testing.T) {
	w := func(v string) string { return `["w","x",` + v + `]` }
	r := func(v string) string { return `["r","x",` + v + `]` }
	a := func(v string) string { return `["append","x",` + v + `]` }
	for name, c := range map[string]struct {
		model string
		steps []string
		want  check.Validity
	}{
		"a value comes again": {"rw-register",
			[]string{w("1"), r("1"), w("2"), w("1"), r("1")}, check.Valid},
		"a repeated value is not seen": {"rw-register",
			[]string{w("1"), w("2"), w("1"), r("2")}, check.Invalid},
		"an element is there twice": {"list-append",
			[]string{a("1"), a("1"), r("[1,1]")}, check.Valid},
		"once, although it was appended": {"list-append",
			[]string{a("1"), a("1"), r("[1]")}, check.Invalid},
		"not strictly serializable, which is not required": {"rw-register/serializable",
			[]string{w("1"), w("2"), w("1"), r("2")}, check.Valid},
		"blind writes, and a read that is late": {"rw-register/serializable",
			[]string{w("1"), w("2"), r("null")}, check.Valid},
		"not serializable": {"rw-register/serializable",
			[]string{w("1"), w("1"), r("1") + "," + w("2") + "," + `["r","y",1]`,
				`["r","x",2],["w","y",1]`}, check.Invalid},
		"not serializable, but only snapshots are required": {"rw-register/snapshot-isolation",
			[]string{w("1"), w("1"), r("1") + "," + w("2") + "," + `["r","y",1]`,
				`["r","x",2],["w","y",1]`}, check.Unknown},
		"blind writes of which one read sees half": {"rw-register/read-committed",
			[]string{w("1") + `,["w","y",1]`, w("2") + `,["w","y",2]`, `["r","x",1],["r","y",2]`,
				`["r","x",2],["r","y",1]`}, check.Valid},
		"a stale read is serializable": {"rw-register/serializable",
			[]string{`["r","x",null],` + w("1"), `["r","x",1],` + w("2"), r("1")}, check.Valid},
		"a stale read is not strictly serializable": {"rw-register",
			[]string{`["r","x",null],` + w("1"), `["r","x",1],` + w("2"), r("1")}, check.Invalid},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := models.ModelNamed(c.model)
			if err != nil {
				t.Fatal(err)
			}
			var ops []testOp
			for i, s := range c.steps {
				ops = append(ops, testOp{f: "txn", arg: "[" + s + "]", from: 2*i + 1, to: 2*i + 2})
			}
			res := m.Checkers()[0].Check(t.Context(), &check.Input{History: historyOf(ops...)})
			if res.Validity != c.want {
				t.Errorf("%v (%s), want %v", res.Validity, res.Reason, c.want)
			}
		})
	}
	if _, err := models.ModelNamed("cas-register/serializable"); err == nil ||
		!strings.Contains(err.Error(), "transactions") {
		t.Errorf("a register with a consistency of transactions: %v", err)
	}
}
