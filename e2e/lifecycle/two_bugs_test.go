package lifecycle

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// earlierBug shows at the start of a run, and the other bug of a row after a restart.
const earlierBug, earlierFailure = "even-stale-read", "stale read"

var twoBugKinds = []kind{
	// The later failure is the headline.
	{bug: "crash", failure: "node crashed", withEarlierBug: true},
	// The earlier failure is the headline, and one checker finds both.
	{bug: "odd-phantom", failure: "phantom value", withEarlierBug: true},
}

var twoBugStages = [][]stage{{
	{"a night saves a plan for each", (*story).bothFound},
	{"one is known, and the other still fails", (*story).oneKnown},
	{"a night calls one fixed while the other remains", (*story).oneFixed},
}, {
	{"a replay answers for each alone", (*story).replaysEach},
}}

func (s *story) bothFound(t *testing.T) {
	decide(t, exit.Invalid, s.budget(3), func(budgetFlag string) int {
		code, result := s.night(t, budgetFlag)
		hasLater := false
		for _, plan := range result.Plans {
			hasLater = hasLater || strings.Contains(plan.Failure, s.failure)
			if plan.Failure == earlierFailure {
				s.knownIssues = "known:\n" + plan.Entry
			}
		}
		if !hasLater || s.knownIssues == "" { // a slow machine may need another night
			return exit.Unknown
		}
		return code
	})
}

func (s *story) oneKnown(t *testing.T) {
	s.write(t, "known.yaml", s.knownIssues)
	result := s.decidedNight(t, exit.Invalid, s.budget(1), "--known=known.yaml")
	if f := s.failureIn(result); f.State != "still failing" || f.Known != "" {
		t.Fatalf("got %+v, want %q still failing, and not known", result.Failures, s.failure)
	}
}

func (s *story) oneFixed(t *testing.T) {
	s.install(t, earlierBug)
	decide(t, exit.Invalid, s.budget(3), func(budgetFlag string) int {
		code, result := s.night(t, budgetFlag)
		if !slices.ContainsFunc(result.Failures, func(f nightFailure) bool {
			return f.Title == earlierFailure && f.State != "fixed"
		}) {
			t.Fatalf("got %+v, want %q to stay open", result.Failures, earlierFailure)
		}
		if s.failureIn(result).State != "fixed" {
			return exit.Unknown
		}
		return code
	})
}

func (s *story) replaysEach(t *testing.T) {
	p := newProject(t, s.programs, s.kind)
	p.write(t, "plan.yaml", "steps: [{at: 4s, for: 200ms, fault: kill, target: n1}]\n")
	p.write(t, "known.yaml",
		fmt.Sprintf("known: [{name: old, failure: %s, until: 2999-01-01}]\n", earlierFailure))
	if code := p.run(t, "test", "--system=store.yaml", "--runtime=local", "--workload=register",
		"--rate=50", "--concurrency=3", "--load=keys=2", "--plan=plan.yaml", "--time-limit=7s",
		"--nodes=1", "--seed=1"); code != exit.Invalid {
		t.Fatalf("exit code %d, want %d", code, exit.Invalid)
	}
	earlier, later := "--failure="+earlierFailure, "--failure="+s.failure
	for _, c := range []struct {
		build, flag string
		want        int
		line        string
	}{
		{s.build(), earlier, exit.Invalid, "proving a fix needs"},
		{earlierBug, earlier, exit.Invalid, "not fixed"},
		{s.bug, later, exit.Invalid, "not fixed"},
		{s.build(), later, exit.Invalid, "proving a fix needs"},
		{earlierBug, later, exit.Invalid, "fixed:"},
		{earlierBug, "--known=known.yaml", exit.Valid, "fixed:"},
		{s.bug, earlier, exit.Valid, "fixed:"}, // the runs end before the restart
	} {
		code, out := p.output(t, "replay", "store/latest", "--runs-dir=replays", "--jobs=3", c.flag,
			"--binary="+p.program(c.build))
		if code != c.want || !strings.Contains(out, "\n"+c.line) {
			t.Errorf("%s on %s: exit code %d, want %d and %q", c.flag, c.build, code, c.want, c.line)
		}
	}
}
