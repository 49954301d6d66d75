package focus

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/run"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run/runtest"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// failedRun returns a run with three faults before the sighting, and a fault after it.
func failedRun(t *testing.T, checker string) *campaign.Plan {
	t.Helper()
	run := &campaign.Plan{Config: config.Default(), Schedule: nemesis.Schedule{Steps: []nemesis.Step{
		{Fault: "membership-step", At: 1000 * ms, For: 500 * ms, Target: nemesis.Leader,
			Params: nemesis.Params{"do": "remove", "when": "in-turn"}},
		{Fault: "pause", At: 5000 * ms, For: 4000 * ms, Target: nemesis.Leader},
		{Fault: "membership-transfer", At: 20000 * ms, For: 500 * ms, Target: "subject"},
		{Fault: "kill-all", At: 30000 * ms, For: 500 * ms},
	}}.Number()}
	run.Config.Workload, run.Config.Load.ValueBytes = "mixed", 4096
	var err error
	run.Target = failure.Named(cause.ParseID("stale read"))
	if run.History, err = history.Read(bytes.NewReader(runtest.History(run.Schedule))); err != nil {
		t.Fatal(err)
	}
	run.Evidence = *failure.SavedRun(check.Invalid, nil, nil, "", []failure.Failure{{
		Problems: []failure.Problem{{Class: "stale read", Outcome: failure.Invalid}},
		Sightings: []cause.Sighting{
			{Checker: checker, From: 20100 * ms, To: 20200 * ms, Keys: []string{"k7"}}},
	}})
	return run
}

func TestCandidatesRepeatTheFaultsBeforeTheFailure(t *testing.T) {
	byName := map[string]run.Plan{}
	for _, c := range SuspectsOf(failedRun(t, "linearizability")).Candidates(30 * time.Second) {
		if byName[c.Outline()] = c; strings.Contains(c.Outline(), "kill-all") {
			t.Errorf("%v has a fault that came after the failure", c)
		}
	}
	dense := byName["membership-transfer, 30 times"]
	if load := dense.Config.Load; load.Focus != "k" || load.Keys != 1 || load.ValueBytes != 0 ||
		dense.Steps()[0].Target != nemesis.Follower {
		t.Errorf("the dense transfers are %+v with the load %v", dense.Steps(), load)
	}
	if long := byName["pause, 6 times"]; long.Config.Load.ValueBytes != 4096 {
		t.Errorf("no plan keeps the long pause and the large values: %v", byName)
	}
	if _, ok := byName["membership-remove + membership-transfer, 15 times"]; !ok {
		t.Errorf("no plan repeats the removal: %v", byName)
	}
}

func TestRoundsWaitForRecoveryOnlyIfTheFailureIsAnOutage(t *testing.T) {
	for checker, want := range map[string]string{"availability": timing.Focused, "node-health": ""} {
		for _, c := range SuspectsOf(failedRun(t, checker)).Candidates(30 * time.Second) {
			if got := c.Steps()[0].Scenario; got != want || c.Config.Load.Focus != "" {
				t.Errorf("%s: %v has the scenario %q and the load %v", checker, c, got, c.Config.Load)
			}
		}
	}
}

func TestTheLastStepsIncludeThoseStillInForce(t *testing.T) {
	got := lastSteps([]nemesis.Step{{Fault: "long", For: 5000 * ms},
		{Fault: "over", At: 1000 * ms, For: 1000 * ms}, {Fault: "last", At: 3000 * ms, For: ms}}, 1)
	if d := cmp.Diff([]string{"long 0s ", "last 3s "}, summary(got)); d != "" {
		t.Errorf("(-want +got)\n%s", d)
	}
}

func TestAFaultAtAnElectionWaitsForIt(t *testing.T) {
	steps := []nemesis.Step{{Fault: "pause", Target: nemesis.Leader, At: 1000 * ms, For: 2000 * ms},
		{Fault: "kill", Target: nemesis.Leader, At: 2000 * ms, For: 500 * ms}}
	got, ok := tieToElections(steps, []time.Duration{1900 * ms})
	if d := cmp.Diff([]string{"pause 1s ", "kill 1.2s leader_changed"}, summary(got)); d != "" ||
		!ok || got[1].Target != nemesis.Struck {
		t.Errorf("got %v and the target %s; steps (-want +got)\n%s", ok, got[1].Target, d)
	}
	if _, ok := tieToElections(steps, []time.Duration{1100 * ms}); ok {
		t.Error("a fault is tied to an election that was long over")
	}
}

func TestAClusterWithOtherUsersKeepsTheRecordedLoad(t *testing.T) {
	run := failedRun(t, "linearizability")
	run.Config.Runtime = "attach"
	candidates := SuspectsOf(run).Candidates(30 * time.Second)
	if len(candidates) == 0 {
		t.Fatal("got no candidates")
	}
	for _, c := range candidates {
		if c.Config.Load != run.Config.Load {
			t.Errorf("%v has the load %v, want %v", c, c.Config.Load, run.Config.Load)
		}
	}
}
