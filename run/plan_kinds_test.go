package run

import (
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/systems/raftkv"
)

type behindGateway struct{ raftkv.System }

func (behindGateway) Kinds() []sut.Kind {
	return []sut.Kind{{Name: "server", Count: 5, Votes: true}, {Name: "gw", Count: 1, Serves: true}}
}

func TestGroupLeavesOutFaultsThatCannotHitItsTarget(t *testing.T) {
	s := Spec{Config: config.Default(), System: behindGateway{raftkv.Default()}}
	s.Config.Faults = []string{"default:target=one-gw", "membership-remove:target=one-gw"}
	var err error
	if s.Faults, err = (nemesis.Catalog{}).Select(s.Config.Faults, 5); err != nil {
		t.Fatal(err)
	}
	s.dropFaultsWithWrongTarget()
	for name, want := range map[string]bool{
		"kill": true, "membership-transfer": false, "membership-remove": true} {
		named := func(f nemesis.Fault) bool { return f.Name() == name }
		if got := slices.ContainsFunc(s.Faults, named); got != want {
			t.Errorf("%s stays: %v, want %v", name, got, want)
		}
	}
}
