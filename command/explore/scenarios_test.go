package explore

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/command/explore/internal/scenario"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

func TestScenariosGetTheirShareOfTheTime(t *testing.T) {
	for _, share := range []float64{0, 0.25, 1} {
		s, inScenarios, all := Scenarios{TimeShare: share}, time.Duration(0), time.Duration(0)
		for range 200 {
			var r *scenario.Run
			took := 6 * time.Second
			if s.isDue() {
				r, took = &scenario.Run{}, 15*time.Second
				inScenarios += took
			}
			all += took
			s.trackRun(r, TimeLimit)(run.Result{Took: took})
		}
		if got := inScenarios.Seconds() / all.Seconds(); math.Abs(got-share) > 0.02 {
			t.Errorf("scenarios got %.2f of the time, want %v", got, share)
		}
	}
}

func TestRunsWithScenariosAreValid(t *testing.T) {
	s := Scenarios{}
	for n := range 40 {
		c, r := s.generate(testSpace())
		if err := c.Validate(); err != nil || r == nil {
			t.Fatalf("run %d: %v, scenarios %v", n, err, r)
		}
	}
}

func TestSettingsThatRuleOutScenariosAreNamed(t *testing.T) {
	for want, change := range map[string]func(*Space){
		"a search with --fault-interval makes only random runs": func(s *Space) {
			s.Fixed = func(setting string) bool { return setting == "fault-interval" }
		},
		"this machine cannot inject kill into these nodes": func(s *Space) {
			s.DropFaults(func(nemesis.Fault) bool { return true })
		},
		"--faults leaves out kill, or gives it parameters": func(s *Space) { s.Faults = nil },
		"a scenario needs at least three nodes": func(s *Space) {
			s.Base.Nodes, s.Fixed = 1, func(setting string) bool { return setting == "nodes" }
		},
	} {
		space, s := testSpace(), Scenarios{}
		change(&space)
		if _, r := s.generate(space); r != nil {
			t.Errorf("%s: got the plan %+v", want, r.Plan)
		}
		var reasons []string
		for _, cell := range s.Table(space.Cluster()) {
			reasons = append(reasons, cell.NotPossible)
		}
		if reasons[0] != want || slices.Contains(reasons, "") {
			t.Errorf("the table says %q, want %q and no possible scenario", reasons[0], want)
		}
	}
}
