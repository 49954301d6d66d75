package explore

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// broken returns the result of a checker that reported a finding.
func broken(checker, class string) check.Result {
	return check.Result{Checker: checker, Validity: check.Invalid,
		Findings: []check.Finding{{Class: class}}}
}

// resultOf returns the result of a run with this verdict.
func resultOf(verdict check.Validity, results ...check.Result) run.Result {
	return runtest.Result(run.Request{}, &runreport.Report{Verdict: verdict, Properties: results})
}

// invalidRun returns the result of a run in which a checker reported a finding.
func invalidRun(checker, class string, more ...check.Result) run.Result {
	return resultOf(check.Invalid, append([]check.Result{broken(checker, class)}, more...)...)
}

func TestFailuresAreGroupedByCause(t *testing.T) {
	var isNew []bool
	s := Search{Ended: func(r Run) { isNew = append(isNew, r.New) }}
	for _, res := range []run.Result{invalidRun("linearizability", "stale read"),
		invalidRun("set", "lost element"),
		invalidRun("linearizability", "non-monotonic read"),
		resultOf(check.Valid)} {
		s.recordRun(Run{Result: res})
	}
	want := []cause.ID{{Kind: "stale read"}, {Kind: "lost update"}}
	if diff := cmp.Diff(want, s.Failures); diff != "" {
		t.Error(diff)
	}
	if !cmp.Equal(isNew, []bool{true, true, false, false}) || s.Outcomes[failure.Invalid] != 3 {
		t.Errorf("the new runs are %v, and the outcomes %v", isNew, s.Outcomes)
	}
}

// TestACrashDoesNotHideAnotherFailure has nodes that crash in each run.
func TestACrashDoesNotHideAnotherFailure(t *testing.T) {
	s := Search{Outcomes: map[failure.Outcome]int{}, Ended: func(Run) {}}
	crash := invalidRun("node-health", "node panicked")
	both := invalidRun("node-health", "node panicked", broken("linearizability", "stale read"))
	for _, res := range []run.Result{crash, both, crash} {
		s.recordRun(Run{Result: res})
	}
	var names []string
	for _, f := range s.Failures {
		names = append(names, f.String())
	}
	if diff := cmp.Diff([]string{"node crashed", "stale read"}, names); diff != "" {
		t.Error(diff)
	}
}

func TestSettingsThatPreventBootAreDropped(t *testing.T) {
	var refused string
	s := Search{Space: testSpace(), Ended: func(r Run) { refused = r.RefusedSettings }}
	fast := map[string]string{"args": "--fast"}
	exited, silent := &harness.BootError{Ended: true}, &harness.BootError{}
	for i, c := range []struct {
		nodes   int
		options map[string]string
		boot    *harness.BootError
		want    string
	}{
		{3, nil, exited, ""}, {3, fast, silent, ""},
		{1, fast, exited, "--nodes 1"}, {1, nil, silent, "--nodes 1"},
		{2, nil, silent, "--nodes 2"}, {2, nil, nil, ""}, {2, nil, silent, ""},
		{3, fast, exited, "the options args=--fast"},
	} {
		cfg := config.Config{Nodes: c.nodes, SystemOptions: c.options}
		s.recordRun(Run{Plan: run.Plan{Config: cfg}, Result: run.Result{Boot: c.boot}})
		if refused != c.want {
			t.Errorf("run %d: refused %q, want %q", i, refused, c.want)
		}
	}
	seen := map[int]bool{}
	for _, r := range generateRuns(t, s.Space, 200) {
		if seen[r.Nodes] = true; len(r.SystemOptions) > 0 {
			t.Fatalf("chose the options %v", r.SystemOptions)
		}
	}
	if seen[1] || !seen[2] || failure.Tally(s.Outcomes).Made() != 4 {
		t.Errorf("chose the sizes %v, and counted %v", seen, s.Outcomes)
	}
}

func TestAFrequentFailureDoesNotHideARareSymptom(t *testing.T) {
	var kept []bool
	s := Search{Ended: func(r Run) { kept = append(kept, r.Keep) }}
	frequent := invalidRun("leaders", "two leaders")
	both := invalidRun("leaders", "two leaders", broken("set", "lost element"))
	for _, res := range []run.Result{frequent, frequent, frequent, frequent, both} {
		s.recordRun(Run{Result: res})
	}
	if len(s.Failures) != 1 {
		t.Fatalf("got %d failures, want two leaders to explain the loss", len(s.Failures))
	}
	if diff := cmp.Diff([]bool{true, true, true, false, true}, kept); diff != "" {
		t.Error(diff)
	}
}

func TestRunsStartUntilTheDeadlineUnlessTimeIsReserved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := Search{Space: testSpace(), Generated: 1}
		s.Campaign.Until = time.Now().Add(s.Space.Base.TimeLimit / 2)
		if !s.hasTime() {
			t.Error("no run starts that would be cut")
		}
		if s.ReservedTime = time.Second; s.hasTime() {
			t.Error("a run starts that would take the reserve")
		}
	})
}

func TestAFailureThatWasSeenIsKept(t *testing.T) {
	var kept []string
	s := Search{Ended: func(r Run) {
		if r.Keep {
			kept = append(kept, r.Row.Causes()[0].Failure().String())
		}
	}}
	interrupted := invalidRun("linearizability", "stale read")
	interrupted.Interrupted = true
	job := s.job(run.Request{}, func(res run.Result) { s.recordRun(Run{Result: res}) })
	job.Interrupted(run.Result{Interrupted: true})
	job.Interrupted(interrupted)
	if diff := cmp.Diff(map[failure.Outcome]int{failure.Invalid: 1}, s.Outcomes); diff != "" {
		t.Fatal(diff)
	}
	for range 2 {
		s.Adopt(Run{Result: invalidRun("node-health", "node panicked")})
	}
	if diff := cmp.Diff([]string{"stale read", "node crashed"}, kept); diff != "" {
		t.Error(diff)
	}
}

func TestAPurerRunIsKept(t *testing.T) {
	var last Run
	s := Search{Ended: func(r Run) { last = r }}
	for n := range maxExamples + 1 {
		res := invalidRun("linearizability", "stale read")
		if n < maxExamples {
			res = invalidRun("linearizability", "stale read", broken("versions", "phantom value"))
		}
		s.recordRun(Run{Result: res})
	}
	if !last.Keep {
		t.Error("the only run without the other failure is not kept")
	}
}

func TestTheBootLimitFollowsTheSlowestBoot(t *testing.T) {
	var limit time.Duration
	s := Search{Request: func(in run.Plan) (run.Request, error) {
		limit = in.Config.BootLimit
		return run.Request{}, nil
	}}
	s.Space.Base = config.Default()
	for _, step := range []struct{ boot, want time.Duration }{
		{0, 5 * time.Minute}, {2 * time.Second, time.Minute}, {18 * time.Second, 3 * time.Minute},
		{time.Second, 3 * time.Minute}, {time.Minute, 5 * time.Minute},
	} {
		phases := []timing.Phase{{Name: "boot", Took: step.boot}}
		s.learnFromStart(s.Space.Base, run.Result{Phases: phases})
		if _, _ = s.request(run.Plan{Config: s.Space.Base}); limit != step.want {
			t.Errorf("after a boot of %v, the limit is %v, want %v", step.boot, limit, step.want)
		}
	}
}
