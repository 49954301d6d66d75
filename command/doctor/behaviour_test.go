package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/report/runreport"
)

// checkOf returns the check of a file with three nodes, before anything was seen.
func checkOf(t *testing.T, text string) *SystemCheck {
	t.Helper()
	file, err := yamldoc.Parse("f", text)
	if err != nil {
		t.Fatal(err)
	}
	sc := &SystemCheck{hasSystemFile: true, file: file}
	sc.Report = &runreport.Report{}
	sc.header.Nodes, sc.spec.Config.Nodes = []string{"n1", "n2", "n3"}, 3
	sc.header.AvailabilityLimit = minOutageLimit
	return sc
}

func TestElectionTimeout(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name, file, fault string
		current, took     time.Duration
		want              string
	}{
		{"the default fits", "a: b", "kill", s, s / 2, "[] []"},
		{"within the limit", "a: b", "kill", s, 4 * s, "[election_timeout: 4s # a failover"},
		{"beyond the limit", "a: b", "kill", s, 12 * s, "[election_timeout: 15s # TODO"},
		{"slower than declared", "election_timeout: 1s", "kill", s, 4 * s,
			"[election_timeout: 4s # TODO"},
		{"a kill is too easy", "a: b", "kill", 20 * s, 2 * s, "[] []"},
		{"faster than the default", "a: b", "partition-leader", 20 * s, 2 * s,
			"[election_timeout: 2s # a failover"},
		{"faster than declared", "election_timeout: 20s", "partition-leader", 20 * s, 2 * s, "[] []"},
		{"no failover", "a: b", "kill", s, 61 * s, "[] [n1 was killed"},
	} {
		sc := checkOf(t, c.file)
		sc.spec.Capabilities.ElectionTimeout = c.current
		sc.Report.Faults = []runreport.Fault{{Name: c.fault, Nodes: []string{"n1"}, To: time.Hour,
			Outcome: runreport.Installed, Scenario: failoverScenario, WriteOutage: c.took}}
		sc.statuses = []timedStatus{{sut.Status{ID: "n2", Role: "leader"}, c.took},
			{sut.Status{ID: "n1"}, time.Hour}}
		sc.diagnoseFailover()
		if got := fmt.Sprint(sc.edits, sc.findings); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestWrongReadsBeforeAndAfterAFault(t *testing.T) {
	for _, c := range []struct {
		class string
		fault runreport.Fault
		want  string
	}{
		{"stale read", runreport.Fault{Outcome: runreport.Skipped}, "stale without any fault"},
		{"stale read", runreport.Fault{Outcome: runreport.Installed}, "only after a fault"},
		{"phantom value", runreport.Fault{Outcome: runreport.Skipped}, "check get.value"},
		{"phantom value", runreport.Fault{Outcome: runreport.Installed}, "[] []"},
	} {
		sc := checkOf(t, "a: b")
		sc.Report.Faults = []runreport.Fault{c.fault}
		sc.Report.Properties = []check.Result{{Validity: check.Invalid,
			Findings: []check.Finding{{Class: c.class, Time: time.Second}}}}
		sc.diagnoseReads()
		if got := fmt.Sprint(sc.facts, sc.problems); !strings.Contains(got, c.want) {
			t.Errorf("%s, fault %s: got %s, want %s", c.class, c.fault.Outcome, got, c.want)
		}
	}
}

func TestHowAStoreNamesItsNodes(t *testing.T) {
	sc := checkOf(t, "a: b")
	sc.responses = map[string]string{}
	for i, node := range sc.header.Nodes {
		sc.responses[node] = fmt.Sprintf(`200 {"leader":"1f","self":{"id":"%df"}}`, i)
	}
	for _, c := range []struct {
		known map[string]string
		want  string
	}{
		{map[string]string{"n2": "1f"}, "print .JSON.self.id"},
		{map[string]string{"n2": "1"}, "printf `%d` (add .Node.Number -1)"},
		{map[string]string{"n2": "db-2"}, "printf `db-%d` (add .Node.Number 0)"},
		{map[string]string{"n1": ":71", "n3": ":73"}, "printf `:%d` (add .Node.Number 70)"},
		{map[string]string{"n2": "4711"}, ""},
		{map[string]string{"n1": "1", "n3": "2"}, ""},
		{nil, ""},
	} {
		if got, _ := sc.ownName(c.known); got != c.want {
			t.Errorf("%v: got %q, want %q", c.known, got, c.want)
		}
	}
}

func TestOnlyFollowersThatRefuseReadsNeedAKey(t *testing.T) {
	for followerReads, wantEdits := range map[bool]int{true: 0, false: 1} {
		sc := checkOf(t, "a: b")
		sc.reads = map[string]bool{"n1": true, "n2": followerReads}
		sc.writes = map[string]bool{"n1": true, "n2": false}
		sc.diagnoseServing()
		if len(sc.edits) != wantEdits {
			t.Errorf("%v: got %v, want %d edits", sc.facts, sc.edits, wantEdits)
		}
	}
}
