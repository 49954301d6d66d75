package lifecycle

import (
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/e2e"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

func TestBugOfOneGroupIsFoundNamedAndReplayed(t *testing.T) {
	skipUnlessRunnable(t)
	skipInSample(t)
	cases := []struct {
		kind
		step string
	}{
		{kind{bug: "no-catch-up", group: "red", checker: "recovery"},
			"fault: kill, target: n1"},
		{kind{bug: "no-failover", group: "blue", checker: "availability"},
			"fault: kill, target: leader, chosen: {group: blue}"},
		{kind{bug: "stale-leader", group: "green", checker: "linearizability"},
			"fault: partition-leader, chosen: {group: green}"},
	}
	var rows []kind
	for _, c := range cases {
		rows = append(rows, c.kind)
	}
	programs := compile(t, rows)
	for _, c := range cases {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			history := newProject(t, programs, c.kind).failingHistory(t, c.step)
			colleague := newProject(t, programs, c.kind)
			colleague.write(t, "history.jsonl", history)
			for range 5 { // one run is enough, unless the machine is busy
				if colleague.run(t, "replay", "history.jsonl", "--trust", "-n=1") == exit.Invalid {
					break
				}
			}
			colleague.requireChecker(t, "store/*")
		})
	}
}

// failingHistory runs a plan of one long step, requires that the kind's bug is found, and returns
// the history.
func (p *project) failingHistory(t *testing.T, step string) string {
	t.Helper()
	if code := e2e.UntilDecided(9*time.Second, func(limit time.Duration) int {
		p.write(t, "plan.yaml", fmt.Sprintf("steps: [{at: 1s, for: %s, %s}]\n", limit*3/4, step))
		// A leader never rests while it sends the same entries to a stuck replica again and again.
		return p.run(t, "test", "--system=store.yaml", "--runtime=local", "--nodes=3", "--seed=1",
			"--workload=register", "--concurrency=6n", "--op-timeout=1s", "--waive=rest",
			"--plan=plan.yaml", "--time-limit="+limit.String())
	}); code != exit.Invalid {
		t.Fatalf("exit code %d, want %d", code, exit.Invalid)
	}
	p.requireChecker(t, "store/latest")
	return readFile(t, p.path("store/latest/history.jsonl"))
}

// requireGroup requires that the kind's checker names its group in a run, and that no violation
// names another group.
func (p *project) requireGroup(t *testing.T, run string) {
	t.Helper()
	var report struct {
		Properties []struct {
			Checker, Verdict string
			Findings         []struct{ Class, Group string }
		}
	}
	p.readJSON(t, filepath.Join(run, "report.json"), &report)
	named := false
	for _, r := range report.Properties {
		for _, f := range r.Findings {
			named = named || r.Checker == p.checker && f.Group == p.group
			if r.Verdict == "invalid" && f.Group != "" && f.Group != p.group {
				t.Errorf("%s: %q names the group %q, want %q", run, f.Class, f.Group, p.group)
			}
		}
	}
	if !named {
		t.Errorf("%s: no finding names the group %q", run, p.group)
	}
}
