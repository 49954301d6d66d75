package explore

import (
	"slices"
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
	"github.com/raftcheck/raftcheck/triage/confidence"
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
	var fresh []string
	s := Search{Replays: 2, Outcomes: map[failure.Outcome]int{},
		Ended: func(r Run) {
			if r.New {
				fresh = append(fresh, r.FoundFailure.Name().String())
			}
		}}
	for _, res := range []run.Result{invalidRun("linearizability", "stale read"),
		invalidRun("set", "lost element"),
		invalidRun("linearizability", "non-monotonic read"),
		resultOf(check.Valid)} {
		s.recordRun(FoundFailure{}, Run{Result: res})
	}
	if diff := cmp.Diff([]string{"stale read", "lost update"}, fresh); diff != "" {
		t.Error(diff)
	}
	if len(s.replayQueue) != 4 || s.Outcomes[failure.Invalid] != 3 {
		t.Errorf("%d replays queued, outcomes %v", len(s.replayQueue), s.Outcomes)
	}
	for _, res := range []run.Result{invalidRun("linearizability", "version went back"),
		invalidRun("linearizability", "phantom value")} {
		s.recordReplay(s.Failures[0], res)
	}
	if runs := s.Failures[0].Replays; runs.Rate() != (confidence.Rate{Failed: 1, Runs: 2}) ||
		!slices.Equal(runs.Target.Others, []cause.ID{{Kind: "phantom value"}}) {
		t.Errorf("got the rate %v beside %q, want 1 of 2: a failure that may hide it lowers its rate",
			runs.Rate(), runs.Target.Others)
	}
}

// TestACrashDoesNotHideAnotherFailure has nodes that crash in each run.
func TestACrashDoesNotHideAnotherFailure(t *testing.T) {
	s := Search{Outcomes: map[failure.Outcome]int{}, Ended: func(Run) {}}
	crash := invalidRun("node-health", "node panicked")
	both := invalidRun("node-health", "node panicked", broken("linearizability", "stale read"))
	for _, res := range []run.Result{crash, both, crash} {
		s.recordRun(FoundFailure{}, Run{Result: res})
	}
	var names []string
	for _, f := range s.Failures {
		names = append(names, f.Name().String())
	}
	if diff := cmp.Diff([]string{"node crashed", "stale read"}, names); diff != "" {
		t.Error(diff)
	}
}

func TestFailFastGeneratesNothingAfterAFailure(t *testing.T) {
	s := Search{Space: testSpace(), Replays: 1, FailFast: true, Outcomes: map[failure.Outcome]int{},
		Ended: func(Run) {},
		Request: func(in run.Plan) (run.Request, error) {
			return run.Request{Spec: run.Spec{Config: in.Config}}, nil
		}}
	next := func() bool {
		t.Helper()
		job, err := s.Next()
		if err != nil {
			t.Fatal(err)
		}
		return job != nil
	}
	if !next() {
		t.Error("nothing was generated before there was a find")
	}
	s.recordRun(FoundFailure{}, Run{Result: invalidRun("linearizability", "stale read")})
	if !next() {
		t.Error("the failure was not repeated")
	}
	if next() {
		t.Error("a run was generated after the find")
	}
}

func TestFailFastWithoutReplaysInterruptsTheOtherRuns(t *testing.T) {
	for _, c := range []struct {
		why     string
		replays int
		found   run.Result
		want    bool
	}{
		{"a find", 0, invalidRun("linearizability", "stale read"), true},
		{"a failure that is to be repeated", 1, invalidRun("linearizability", "stale read"), false},
		{"a valid run", 0, resultOf(check.Valid), false},
	} {
		stopped := false
		s := Search{Replays: c.replays, FailFast: true, Outcomes: map[failure.Outcome]int{},
			Ended: func(Run) {}, stop: func() { stopped = true }}
		s.recordRun(FoundFailure{}, Run{Result: c.found})
		if stopped != c.want {
			t.Errorf("%s: stopped: got %v", c.why, stopped)
		}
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
		s.recordRun(FoundFailure{Plan: run.Plan{Config: cfg}},
			Run{Result: run.Result{Boot: c.boot}})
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
		s.recordRun(FoundFailure{}, Run{Result: res})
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

func TestFirstReplayOfAFailureGetsNewContainers(t *testing.T) {
	s := Search{Space: testSpace(), Replays: 2, Ended: func(Run) {},
		Request: func(run.Plan) (run.Request, error) {
			return run.Request{}, nil
		}}
	failed := invalidRun("linearizability", "stale read")
	failed.Checked.ReusedContainers = true
	s.recordRun(FoundFailure{}, Run{Result: failed})
	passed := resultOf(check.Valid, check.Result{Checker: "linearizability", Validity: check.Valid})
	for i, res := range []run.Result{passed, failed} {
		job, err := s.Next()
		if err != nil || job.Request.NewContainers != (i == 0) {
			t.Fatalf("replay %d: got new containers %v, %v", i+1, job.Request.NewContainers, err)
		}
		job.Ended(res)
	}
	if reuse := s.Failures[0].Reuse; reuse.New.Runs != 1 || reuse.Reused.Failed != 1 {
		t.Errorf("got %+v, want a pass in new containers and a failure in reused containers", reuse)
	}
}

func TestAFailureThatWasSeenIsKept(t *testing.T) {
	var kept []string
	s := Search{Ended: func(r Run) {
		if r.Keep && !r.Replay {
			kept = append(kept, r.FoundFailure.Name().String())
		}
	}}
	interrupted := invalidRun("linearizability", "stale read")
	interrupted.Interrupted = true
	job := s.job(run.Request{}, func(res run.Result) { s.recordRun(FoundFailure{}, Run{Result: res}) })
	job.Interrupted(run.Result{Interrupted: true})
	job.Interrupted(interrupted)
	if diff := cmp.Diff(map[failure.Outcome]int{failure.Invalid: 1}, s.Outcomes); diff != "" {
		t.Fatal(diff)
	}
	for range 2 {
		s.recordReplay(s.Failures[0], invalidRun("node-health", "node panicked"))
	}
	if diff := cmp.Diff([]string{"stale read", "node crashed"}, kept); diff != "" {
		t.Error(diff)
	}
}

func TestThePurestRunIsKeptAndReplayed(t *testing.T) {
	for replays, wantNumber := range []int{0, maxExamples} {
		var last Run
		s := Search{Replays: replays, Ended: func(r Run) { last = r }}
		for n := range maxExamples + 1 {
			res := invalidRun("linearizability", "stale read")
			if n < maxExamples {
				res = invalidRun("linearizability", "stale read", broken("versions", "phantom value"))
			}
			s.recordRun(FoundFailure{Number: n}, Run{Result: res})
		}
		if !last.Keep || s.Failures[0].Number != wantNumber ||
			len(s.replayQueue) != replays*len(s.Failures) {
			t.Errorf("with %d replays: kept is %v, and run %d has %d replays", replays, last.Keep,
				s.Failures[0].Number, len(s.replayQueue))
		}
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
