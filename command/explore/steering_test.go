package explore

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
)

func TestMostRunsAvoidWhatFrequentFailuresNeed(t *testing.T) {
	const runs = 200
	s := Search{Space: testSpace(), Frequent: []Needs{{Faults: []string{"kill"}}},
		Request: func(in run.Plan) (run.Request, error) {
			return run.Request{Spec: run.Spec{Config: in.Config, Schedule: in.Schedule}}, nil
		}}
	steered, withKill := 0, 0
	s.Ended = func(r Run) {
		kills := slices.ContainsFunc(r.Steps(), func(s nemesis.Step) bool { return s.Fault == "kill" })
		switch {
		case slices.Equal(r.Row.Avoided, []string{"kill"}) && !kills:
			steered++
		case r.Row.Avoided != nil:
			t.Errorf("a run that avoided %q has the steps %v", r.Row.Avoided, r.Steps())
		case kills:
			withKill++
		}
	}
	for range runs {
		job, err := s.Next()
		if err != nil {
			t.Fatal(err)
		}
		job.Ended(run.Result{})
	}
	if steered < runs*2/3 || withKill == 0 {
		t.Errorf("%d of %d runs were steered, and %d had the fault", steered, runs, withKill)
	}
}

func TestARunAvoidsAWriteRatherThanAFault(t *testing.T) {
	s := Search{Space: testSpace(),
		Frequent: []Needs{{Writes: []string{"claim", "finish"}, Faults: []string{"kill"}}}}
	runs := map[string]int{}
	for s.Generated = range 100 {
		avoided := s.chooseAvoided()
		if len(avoided.Writes) > 1 || avoided.Faults != nil {
			t.Fatalf("got %+v", avoided)
		}
		for _, name := range avoided.Writes {
			runs[name]++
		}
	}
	if runs["claim"] < 20 || runs["finish"] < 20 {
		t.Errorf("got %v", runs)
	}
}
