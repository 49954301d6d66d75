package harness

import (
	"context"
	"slices"
	"testing"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

func TestRoamingClientsFollowTheLeaderAndPinnedOnesStay(t *testing.T) {
	for who, want := range map[Roaming]int{RoamNone: 0, "": 3, RoamHalf: 3, RoamAll: 6} {
		n := 0
		for i := range 6 {
			if who.roams(i, 6, 3) {
				n++
			}
		}
		if n != want {
			t.Errorf("%q: %d of 6 clients roam, want %d", who, n, want)
		}
	}
	in := &interpreter{}
	in.setNodes([]sut.Node{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}})
	for _, c := range []struct {
		name   string
		roams  bool
		end    history.Type
		leader sut.NodeID
		want   int
	}{
		{"after a success", true, history.Ok, "n1", 1},
		{"a node that names the leader", true, history.Fail, "n1", 0},
		{"a node that names none", true, history.Info, "", 2},
		{"a pinned client", false, history.Fail, "n1", 1},
	} {
		w := &worker{nodeIndex: 1, roams: c.roams}
		in.roam(w, clientdriver.Done{Op: history.Op{Type: c.end}, Leader: c.leader})
		if w.nodeIndex != c.want {
			t.Errorf("%s: went to node %d, want %d", c.name, w.nodeIndex, c.want)
		}
	}
}

// echoClients responds to each operation with itself.
type echoClients struct{ Clients }

func (echoClients) Do(_ context.Context, op history.Op) clientdriver.Done {
	return clientdriver.Done{Op: op}
}

// A run waits until every member responds, so some client must send requests to a new member.
func TestANewMemberGetsAReaderAndClients(t *testing.T) {
	nodes := []sut.Node{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}, {ID: "n4"}}
	test := &Test{Concurrency: 12, Readers: Readers{Rate: 1}}
	in := newInterpreter(test, nil, echoClients{}, nodes[:3], nil)
	in.lookupNodes = func(ids []sut.NodeID) []sut.Node { return nodes[:len(ids)] }
	in.onMembers = func(_, _ []sut.Node) {}
	defer in.start(t.Context())()
	in.setMembers([]sut.NodeID{"n1", "n2", "n3", "n4"})

	readers, pinned := make([]int, len(nodes)), make([]int, len(nodes))
	processes := map[history.Process]bool{}
	for i, w := range in.workers {
		processes[w.process] = true
		if w.readOnly {
			readers[w.nodeIndex]++
		} else if !w.roams {
			pinned[w.nodeIndex]++
		}
		w.queue <- history.Op{}
		if e := <-in.results; e.worker != i {
			t.Errorf("worker %d answered, want %d", e.worker, i)
		}
	}
	if !slices.Equal(readers, []int{1, 1, 1, 1}) || !slices.Equal(pinned, []int{2, 2, 1, 1}) {
		t.Errorf("the nodes have %v readers and %v other clients that stay", readers, pinned)
	}
	if len(processes) != len(in.workers) {
		t.Errorf("%d workers share %d processes", len(in.workers), len(processes))
	}
}
