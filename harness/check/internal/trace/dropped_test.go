package trace_test

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
)

func TestADroppedTraceIsUnknown(t *testing.T) {
	follows := func(name string) string { return events(name, "start", "become_follower term 1") }
	for _, c := range []struct {
		name, n1, n2 string
		declared     bool
		want         string // in the reason; "" if nothing is dropped
	}{
		{"the names are swapped", follows("n2"), follows("n1"), false, `n1 calls itself "n2"`},
		{"one node has another name", follows("n1"), follows("b"), false, `n2 calls itself "b"`},
		{"no node has the declared trace", "up\n", "up\n", true, "n1 printed no event"},
		{"one node lacks the declared trace", follows("n1"), "up\n", true, "n2 printed no event"},
		{"a field has the wrong type", follows("n1"),
			follows("n2") + `{"seq":3,"node":"n2","ev":"vote_granted","peer":1}`, true,
			"line 5 of its log, the field peer is a JSON number"},
		{"a kill cut an event short", follows("n1"), follows("n2") + `{"seq":3,"ev":"a`, true, ""},
		{"no trace is declared", follows("n1"), "up\n", false, ""},
		{"an ordinary log has similar fields", `{"seq":1,"node":"a","ev":"start"}`, "", false, ""},
	} {
		in := traceInput(map[string]string{"n1": c.n1, "n2": c.n2, "n3": ""}) // n3 is silent
		in.History.Header.Traced = c.declared
		for i, node := range []string{"n1", "n2"} {
			in.History.Ops.Append(history.Op{Index: int64(i), Process: history.Observer,
				Type: history.Info, F: "status", Node: node, Value: []byte("{}")})
		}
		for _, checker := range check.Traces() {
			res := checker.Check(t.Context(), in)
			if (res.Validity == check.Unknown) != (c.want != "") || !strings.Contains(res.Reason, c.want) {
				t.Errorf("%s, %s: got %v (%s), want %q", c.name, checker.Name(), res.Validity, res.Reason,
					c.want)
			}
		}
	}
}
