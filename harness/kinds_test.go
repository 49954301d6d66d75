package harness

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// tiered is a system with the voter n1 behind the gateways n2 and n3.
type tiered struct{ sut.System }

func (tiered) Kinds() []sut.Kind {
	return []sut.Kind{{Name: "server", Count: 1, Votes: true}, {Name: "gate", Count: 2, Serves: true}}
}

func nodesNamed(ids []sut.NodeID) (nodes []sut.Node) {
	for _, id := range slices.Sorted(slices.Values(ids)) {
		nodes = append(nodes, sut.Node{ID: id})
	}
	return nodes
}

func TestClientsStayWithNodesThatServe(t *testing.T) {
	test := &Test{Concurrency: 8, Readers: Readers{Rate: 1}, Spec: cluster.Spec{System: tiered{}}}
	in := newInterpreter(test, nil, nil, nodesNamed([]sut.NodeID{"n1", "n2", "n3"}), nil)
	var watched []string
	in.lookupNodes, in.onMembers = nodesNamed, func(nodes, _ []sut.Node) { watched = namesOf(nodes) }
	in.latestLeader = func(string) (sut.NodeID, uint64) { return "n4", 2 }
	in.setMembers([]sut.NodeID{"n4"})
	if want := []string{"n2", "n3", "n4"}; !slices.Equal(watched, want) {
		t.Errorf("the watcher asks %v, want %v", watched, want)
	}
	for i, w := range in.workers {
		in.roam(w, clientdriver.Done{Op: history.Op{Type: history.Fail}, Leader: "n4"})
		if at := in.serving[w.nodeIndex].ID; at != "n2" && at != "n3" {
			t.Errorf("worker %d is at %s, want a gateway", i, at)
		}
	}
	if got := in.servingLeader(""); got != "" {
		t.Errorf("servingLeader() = %s, which does not serve", got)
	}
	in.crashed["n2"], in.crashed["n3"] = true, true
	if !in.tooManyCrashed() {
		t.Error("the work goes on without a gateway")
	}
}

// allLead makes each node claim to be the leader.
type allLead struct{ Clients }

func (allLead) Status(_ context.Context, id sut.NodeID) (sut.Status, error) {
	return sut.Status{ID: id, Leader: id, Role: "leader", Term: 1}, nil
}

func TestOnlyVotersOfOneGroupMustAgree(t *testing.T) {
	for _, c := range []struct {
		name     string
		system   capability.Set
		agree    bool
		roleOfN2 string
	}{
		{"one group", capability.Set{}, false, "leader"},
		{"gateways", capability.Of(tiered{}), true, ""},
		{"several groups", capability.Set{Sharded: true}, true, "leader"},
	} {
		w := newWatcher(allLead{}, capability.Set{}, nodesNamed([]sut.NodeID{"n1", "n2", "n3"}),
			func() time.Duration { return 0 })

		w.system = c.system
		all := w.pollAll(t.Context(), "")
		agree, _ := agreement(all, 3, &c.system, "")
		if agree != c.agree || all["n2"].Role != c.roleOfN2 {
			t.Errorf("%s: got %v and %q, want %v and %q", c.name, agree, all["n2"].Role, c.agree, c.roleOfN2)
		}
	}
}
