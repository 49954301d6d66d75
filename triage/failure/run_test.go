package failure

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

func TestAReleasedOutageIsNamedByItsExtent(t *testing.T) {
	cluster := func(what string) check.Finding {
		return check.Finding{Class: "unavailable",
			Text: "From 1.000 s to 9.000 s no " + what + " succeeded, although clients kept trying."}
	}
	node := func(what, node string) check.Finding {
		return check.Finding{Class: "stuck", Node: node,
			Text: "No " + what + " on node " + node + " succeeded after the heal at 3.000 s."}
	}
	key := check.Finding{Class: "slow", Key: "k1",
		Text: "From 3.000 s to 9.000 s no operation on key k1 succeeded, although nothing was broken."}
	status := check.Finding{Class: "stuck", Node: "n2",
		Text: "No request for the status of node n2 succeeded after the heal at 3.000 s."}
	type findings = []check.Finding
	for name, c := range map[string]struct {
		found findings
		want  string
	}{
		"writes of any workload": {findings{cluster("add or cas")}, "no writes in the cluster"},
		"reads of any workload":  {findings{cluster("list or read")}, "no reads in the cluster"},
		"reads and writes":       {findings{cluster("cas or read")}, "no service in the cluster"},
		"a key":                  {findings{key}, "no service for a key"},
		"a node without clients": {findings{status}, "no service on a node"},
		"writes on two nodes":    {findings{node("add", "n1"), node("cas", "n2")}, "no writes on a node"},
		"a node and its functions": {findings{node("read", "n1"), node("operation", "n1")},
			"no service on a node"},
		"a follower that makes no progress": {findings{{Class: "no progress", Node: "n1"}, status},
			"no service on a node"},
		"every node": {findings{node("add", "n1"), node("add", "n2"), node("cas", "n3"), key},
			"no writes in the cluster"},
		"the cluster includes nodes and keys": {findings{node("read", "n1"), key, cluster("operation")},
			"no service in the cluster"},
		"a node is worse than the cluster": {findings{cluster("write"), node("operation", "n1")},
			"no writes in the cluster; no service on a node"},
		"two nodes differ": {findings{node("read", "n1"), node("write", "n2")},
			"no reads on a node; no writes on a node"},
	} {
		rows := []check.Result{{Checker: "availability"}, {Checker: "recovery"}}
		for _, f := range c.found {
			row := &rows[1]
			if f.Class == "unavailable" {
				row = &rows[0]
			}
			row.Validity, row.Findings = check.Invalid, append(row.Findings, f)
		}
		(&check.Verdict{Results: rows}).Upgrade()
		r := NewRun(check.Invalid, rows, []string{"n1", "n2", "n3"}, "")
		var got []string
		for _, p := range Causes(r.Problems) {
			got = append(got, strings.TrimPrefix(p.Failure().String(), "unavailable: "))
			if !HasName(&p, cause.ParseID("unavailable")) {
				t.Errorf("%s: the name without an extent does not cover %q", name, p.Failure())
			}
		}
		if got := strings.Join(got, "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
