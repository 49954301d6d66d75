package lifecycle

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// story is a project with what its maintainer has kept of the failure.
type story struct {
	*project
	examples                   *examples
	name, history, knownIssues string
	// notes is a file that the maintainer added to the first failing run, and untouchedRun is a
	// failing run without such a file.
	notes, untouchedRun string
}

func (s *story) found(t *testing.T) {
	result := s.firstNight(t)
	f := s.failureIn(result)
	if f.Dir == "" || len(result.Plans) == 0 {
		t.Fatalf("got %+v, want %q with a run and a plan", result, s.failure)
	}
	s.requireChecker(t, f.Dir)
	s.name = f.Title
	s.history = readFile(t, s.path(filepath.Join(f.Dir, "history.jsonl")))
	s.notes = filepath.Join(f.Dir, "analysis.json")
	s.write(t, s.notes, "{}")
	for _, plan := range result.Plans {
		s.write(t, filepath.Join("kept", filepath.Base(plan.File)), readFile(t, s.path(plan.File)))
	}
}

// firstNight returns the first night that has found the failure, and any writes that it needs.
func (s *story) firstNight(t *testing.T) (result nightResult) {
	t.Helper()
	if s.needs == "" || strings.HasSuffix(s.failure, s.needs) { // its name lacks no write
		return s.decidedNight(t, exit.Invalid, s.budget(2))
	}
	decide(t, exit.Invalid, s.budget(4), func(budgetFlag string) (code int) {
		code, result = s.night(t, budgetFlag)
		isNotShrunk := func(f nightFailure) bool { return f.Title == s.failure }
		if slices.ContainsFunc(result.Failures, isNotShrunk) { // each shard shrinks its own story
			return exit.Unknown
		}
		return code
	})
	f := s.failureIn(result)
	if want := s.failure + " after " + s.needs; f.Title != want || len(result.Plans) != 1 {
		t.Fatalf("got %+v, want only %q", result, want)
	}
	if !strings.Contains(readFile(t, s.path(filepath.Join(f.Dir, "report.md"))), "curl -gL -X POST") {
		t.Errorf("the bug report in %s has no steps", f.Dir)
	}
	return result
}

func (s *story) stillFailing(t *testing.T) {
	result := s.decidedNight(t, exit.Invalid, s.budget(1))
	f := s.failureIn(result)
	if f.State != "still failing" {
		t.Fatalf("got %+v, want %q still failing", result.Failures, s.failure)
	}
	s.untouchedRun, s.knownIssues = f.Dir, "known:\n"
	for _, plan := range result.Plans {
		s.knownIssues += plan.Entry + "\n"
	}
}

func (s *story) replaysFromHistory(t *testing.T) {
	colleague := newProject(t, s.programs, s.kind)
	colleague.write(t, "history.jsonl", s.history)
	colleague.replayFails(t, "history.jsonl", "--trust", "-n=3", "--failure="+s.name)
}

func (s *story) regressionFileFails(t *testing.T) {
	s.replayFails(t, "kept", "--binary="+currentBuild)
}

// replayFails requires that a replay is invalid, by the checker of the project's kind.
func (p *project) replayFails(t *testing.T, args ...string) {
	t.Helper()
	args = append([]string{"replay", "--runs-dir=replays"}, args...)
	if code := p.run(t, args...); code != exit.Invalid {
		t.Fatalf("exit code %d, want %d", code, exit.Invalid)
	}
	p.requireChecker(t, "replays/*")
}

// requireChecker requires that the kind's checker said invalid in a run that matches a pattern.
func (p *project) requireChecker(t *testing.T, runs string) {
	t.Helper()
	paths, err := filepath.Glob(p.path(filepath.Join(runs, "verdict.json")))
	must(t, err)
	for _, path := range paths {
		var verdict check.Verdict
		p.readJSON(t, path, &verdict)
		if slices.ContainsFunc(verdict.Results, func(r check.Result) bool {
			return r.Checker == p.checker && r.Validity == check.Invalid
		}) {
			if p.group != "" {
				p.requireGroup(t, filepath.Dir(path))
			}
			return
		}
	}
	t.Errorf("the checker %s reported nothing in %s", p.checker, runs)
}

func (s *story) knownIssueHidesIt(t *testing.T) {
	s.write(t, "known.yaml", s.knownIssues)
	if s.secondFailure != "" {
		s.acceptSecondFailure(t)
	}
	decide(t, exit.Valid, s.budget(3), func(budgetFlag string) int {
		code, result := s.night(t, budgetFlag, "--known=known.yaml")
		f := s.failureIn(result)
		isHidden := f.Known != "" && f.State == "still failing"
		switch {
		case code == exit.Valid && (!isHidden || s.fatal):
			t.Errorf("the night is green, with the failures %+v", result.Failures)
		case code == exit.Unknown && isHidden && s.fatal:
			return exit.Valid
		}
		return code
	})
}

// acceptSecondFailure requires that the known issue of one request leaves the other request that
// shows the bug open, and adds the entry that the night offers for it.
func (s *story) acceptSecondFailure(t *testing.T) {
	t.Helper()
	result := s.decidedNight(t, exit.Invalid, s.budget(3), "--known=known.yaml")
	for _, f := range result.Failures {
		if (f.Known == "") != strings.HasPrefix(f.Title, s.secondFailure) {
			t.Fatalf("got %+v, want all but %q known", result.Failures, s.secondFailure)
		}
	}
	for _, plan := range result.Plans {
		if strings.HasPrefix(plan.Failure, s.secondFailure) {
			s.knownIssues += plan.Entry
		}
	}
	s.write(t, "known.yaml", s.knownIssues)
}

func (s *story) knownIssueHidesNoOtherKind(t *testing.T) {
	var checks sync.WaitGroup
	defer checks.Wait()
	for _, k := range kinds {
		if k.setup = namespaces; k.failure == s.failure {
			continue
		}
		checks.Go(func() {
			t.Run(k.bug, func(t *testing.T) {
				other := newProject(t, s.programs, k)
				other.write(t, "known.yaml", s.knownIssues)
				other.write(t, "history.jsonl", s.examples.historyOf(t, other))
				if code := other.run(t, "check", "history.jsonl", "--known=known.yaml"); code != exit.Invalid {
					t.Errorf("exit code %d, want %d", code, exit.Invalid)
				}
			})
		})
	}
}

// examples has the history of a failing run of each kind, for all rows.
type examples struct{ byBug sync.Map }

// historyOf returns the history for the kind of a project, which runs a night if there is none yet.
func (e *examples) historyOf(t *testing.T, p *project) string {
	t.Helper()
	history, _ := e.byBug.LoadOrStore(p.bug, sync.OnceValue(func() string {
		f := p.failureIn(p.decidedNight(t, exit.Invalid, p.budget(1), "--jobs=1", "--fail-fast"))
		return readFile(t, p.path(filepath.Join(f.Dir, "history.jsonl")))
	}))
	return history.(func() string)()
}

// gate compares two builds, requires an exit code, and returns the failures of NEW.
func (s *story) gate(
	t *testing.T, old, candidate string, want int, budget time.Duration, args ...string,
) []string {
	t.Helper()
	decide(t, want, budget, func(budgetFlag string) int {
		// The tolerance is wide, since other tests disturb the measurement of speed.
		return s.run(t, slices.Concat([]string{"compare", s.program(old), s.program(candidate),
			"--search", "--system=store.yaml", "--seed=1", "--tolerance=900%", "--runs-dir=" + candidate,
			jobsFlag, budgetFlag}, s.flags(), args)...)
	})
	var result struct{ Failures []struct{ Failure string } }
	s.readJSON(t, candidate+"/compare/compare.json", &result)
	var names []string
	for _, f := range result.Failures {
		names = append(names, f.Failure)
	}
	return names
}

func (s *story) gateRejectsBug(t *testing.T) {
	failures := s.gate(t, release, s.bug, exit.Invalid, s.budget(6))
	if !strings.Contains(strings.Join(failures, "\n"), s.failure) {
		t.Errorf("NEW has the failures %q, want %q", failures, s.failure)
	}
}

func (s *story) gateClearsFix(t *testing.T) {
	old := s.bug
	if s.unreleasable {
		old = release
	}
	forSpeed := 3 * time.Minute
	if s.store() == "groups" { // three nodes add pairs for failover, and reference runs
		forSpeed = 12 * time.Minute
	}
	failures := s.gate(t, old, fix, exit.Valid, forSpeed+s.budget(4), "--regressions=kept")
	if len(failures) > 0 {
		t.Errorf("NEW has the failures %q, want none", failures)
	}
}

func (s *story) fixed(t *testing.T) {
	s.install(t, fix)
	fixed := false
	decide(t, exit.Valid, s.budget(3), func(budgetFlag string) int {
		code, result := s.night(t, budgetFlag)
		fixed = fixed || s.failureIn(result).State == "fixed"
		if code == exit.Valid && result.Verdict != "valid" {
			t.Errorf("the exit code is 0, but suite.json says %q", result.Verdict)
		}
		return code
	})
	if !fixed {
		t.Errorf("the night is green, but %q was never called fixed", s.failure)
	}
	if s.setup == retention {
		readFile(t, s.path(s.notes))
		if _, err := os.Stat(s.path(s.untouchedRun)); err == nil {
			t.Errorf("retention kept %s", s.untouchedRun)
		}
	}
}
