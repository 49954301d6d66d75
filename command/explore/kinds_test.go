package explore

import (
	"strings"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

type layered struct{ raftkv.System }

func (layered) Kinds() []sut.Kind {
	return []sut.Kind{{Name: "server", Count: 3, Votes: true},
		{Name: "gateway", Count: 2, Serves: true}, {Name: "storage", Count: 2, Needed: 2}}
}

func TestSearchHitsEveryKindOfNode(t *testing.T) {
	s := testSpace()
	s.System = layered{raftkv.Default()}
	s.Base.Nodes, s.Base.UpgradeTo, s.Fixed = 3, "next", fixing("nodes")
	seen := map[string]bool{}
	var scenarios Scenarios
	for n := range 60 {
		random := s.Generate(n).Schedule
		_, constructed := scenarios.generate(s)
		for _, step := range append(random.Steps, constructed.Plan.Steps...) {
			part := "lane"
			switch {
			case step.Fault == nemesis.UpgradeFault:
				part = "walk"
			case step.Scenario == timing.Ending:
				part = "ending"
			case step.Scenario != "":
				part = "scenario"
			}
			for target := range strings.SplitSeq(string(step.Target), "+") {
				seen[part+" "+target] = true
			}
		}
	}
	for what, want := range map[string]bool{
		"lane one-gateway": true, "lane all-storage": true, "walk one-gateway": true,
		"scenario one-storage": true, "ending one-gateway": true,
		// The liveness phase demands service.
		"ending all-gateway": false, "ending one-storage": false, "ending all-storage": false,
	} {
		if seen[what] != want {
			t.Errorf("%s: generated is %v, want %v", what, seen[what], want)
		}
	}
}
