package run

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// doFollowing makes a run in virtual time that follows a failure.
func doFollowing(t *testing.T, target failure.Target, bug string, seed uint64) (res Result) {
	t.Helper()
	q := Request{Spec: fakeSpec(t, func(cfg *config.Config) {
		cfg.Fake, cfg.Workload, cfg.Seed = bug, "set", seed
		cfg.TimeLimit, cfg.Rate, cfg.Faults = 14*time.Second, 60, []string{"partition-leader"}
	})}
	q.Follow(target)
	synctest.Test(t, func(t *testing.T) { res = Do(t.Context(), q) })
	if res.Failure != nil {
		t.Fatal(res.Failure)
	}
	return res
}

func hadPhase(res Result, name string) bool {
	return slices.ContainsFunc(res.Phases, func(p timing.Phase) bool { return p.Name == name })
}

func TestAReplayStopsOnlyAtTheCrashThatItFollows(t *testing.T) {
	for seed := range uint64(3) {
		whole := doFollowing(t, failure.Target{}, "crash", seed).Evidence()
		crash := failure.TargetOf(whole, whole.Failures()[0])

		res := doFollowing(t, crash, "crash", seed)
		stopped := res.Evidence()
		if !slices.Equal(stopped.Failures(), whole.Failures()) || hadPhase(res, "final reads") {
			t.Errorf("seed %d: got %v after the phases %v", seed, stopped.Failures(), res.Phases)
		}
		for _, row := range stopped.Results {
			other := failure.Target{Name: cause.ParseID("other"), Checkers: []string{row.Checker}}
			needsWholeRun := row.Kind == check.Liveness || row.Kind == check.Conduct
			if o, _ := other.Observe(stopped); o == failure.Passed ||
				needsWholeRun && row.Validity == check.Valid {
				t.Errorf("seed %d: %s is %v, and the run counts as %s", seed, row.Checker, row.Validity, o)
			}
		}

		fixed := doFollowing(t, crash, "", seed)
		if o, why := crash.Observe(fixed.Evidence()); o != failure.Passed ||
			!hadPhase(fixed, "final reads") {
			t.Errorf("seed %d: a fixed store counts as %s (%s) after %v", seed, o, why, fixed.Phases)
		}
		crash.Name.Message = "another message"
		if res := doFollowing(t, crash, "crash", seed); !hadPhase(res, "final reads") {
			t.Errorf("seed %d: the run was stopped by %q", seed, res.EndedBy)
		}
	}
}

func TestAStoryHasAReferenceRunOnlyForAFailureThatNeedsOne(t *testing.T) {
	for checker, want := range map[string]bool{api.SameAsReference: true, api.SameResponses: false} {
		q := Request{Spec: storySpec(t, &listStore{}, "[{send: add}, compare]")}
		q.Follow(failure.Target{Name: cause.ParseID("a failure"), Checkers: []string{checker}})
		var res Result
		synctest.Test(t, func(t *testing.T) { res = Do(t.Context(), q) })
		isUnclaimed := resultNamed(res, api.SameAsReference).Validity == check.NotObservable
		if got := hadPhase(res, timing.ReferencePhase); got != want ||
			!want && (!isUnclaimed || res.Outcome() != failure.Valid) {
			t.Errorf("for %s, the run is %v, and had a reference run: %t", checker, res.Outcome(), got)
		}
	}
}
