package catalog

import (
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/nats"
)

// A majority of five nodes may lack a majority of the stream's three replicas. Unless the stream is
// a Raft group, its outage would then be a false alarm.
func TestNATSKnowsTheSizeOfItsCluster(t *testing.T) {
	for nodes, want := range map[int]int{3: 0, 5: 1} {
		system, err := Catalog{}.OpenSystem(sut.Ref{Name: nats.Name, Nodes: nodes})
		if err != nil {
			t.Fatal(err)
		}
		if got := system.(sut.Grouped).Groups(); len(got) != want {
			t.Errorf("%d nodes: got the groups %q, want %d groups", nodes, got, want)
		}
	}
}
