package harness

import (
	"errors"
	"fmt"
	"testing"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
)

// accessStatuses returns a status for each letter: w for a writable node, r for a read-only node,
// and v for a leader that does not serve.
func accessStatuses(nodes string) map[sut.NodeID]sut.Status {
	all := map[sut.NodeID]sut.Status{}
	for i, letter := range nodes {
		id := sut.NodeID(fmt.Sprint("n", i+1))
		all[id] = map[rune]sut.Status{
			'w': {Role: topology.Leader, Leader: id, Access: topology.ReadWrite},
			'r': {Role: topology.Follower, Leader: "n1", Access: topology.ReadOnly},
			'v': {Role: topology.Leader, Leader: id},
		}[letter]
	}
	return all
}

func TestTheBootDecidesWhichNodesServe(t *testing.T) {
	alike := capability.Set{FindsStandbys: true, RolesByAccess: true}
	kinds := capability.Set{FindsStandbys: true, Kinds: capability.Of(tiered{}).Kinds}
	type outcome struct{ booted, onlyOne, leaderless, primary bool }
	for _, c := range []struct {
		name, nodes string
		system      capability.Set
		want        outcome
	}{
		{"standbys", "wrr", alike, outcome{booted: true, onlyOne: true}},
		{"all are writable", "www", alike, outcome{booted: true, leaderless: true}},
		{"a single node", "w", alike, outcome{booted: true, leaderless: true}},
		{"none is writable yet", "rrr", alike, outcome{}},
		{"one is not writable yet", "wwr", alike, outcome{}},
		{"a primary", "vrw", kinds, outcome{booted: true, onlyOne: true, primary: true}},
		{"no primary yet", "vrr", kinds, outcome{}},
		{"gateways", "vww", kinds, outcome{booted: true}},
		{"a split brain changes no decision", "www", alike.AfterBoot(true), outcome{}},
		{"nor does a read-only node", "wrr", alike.AfterBoot(false),
			outcome{booted: true, leaderless: true}},
	} {
		var got outcome
		if has, ok := bootAgreement(accessStatuses(c.nodes), len(c.nodes), c.system, ""); ok {
			got = outcome{true, has.OnlyLeader, has.Leaderless, has.HasPrimary()}
		}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}

func TestTheNewestClaimWithoutATermCounts(t *testing.T) {
	w := newWatcher(nil, capability.Set{}, nodesNamed([]sut.NodeID{"n1", "n2"}), nil)
	expect := func(want sut.NodeID) {
		t.Helper()
		if got, _ := w.latestLeader(""); got != want || w.latestPrimary() != want {
			t.Errorf("got the leader %q and the primary %q, want %q", got, w.latestPrimary(), want)
		}
	}
	all := accessStatuses("ww")
	for _, id := range []sut.NodeID{"n1", "n2", "n1"} {
		w.updateStatus(replica{node: id}, all[id])
	}
	expect("n2")
	w.statusErrs[replica{node: "n2"}] = errors.New("no response")
	expect("n1")
	w.forget("n1")
	expect("")
}

func TestAFailureImpliesTheKnownPrimary(t *testing.T) {
	in := &interpreter{onlyLeader: true, latestPrimary: func() sut.NodeID { return "n2" }}
	for _, c := range []struct {
		name, node string
		worker     worker
		end        history.Type
		want       sut.NodeID
	}{
		{"a standby refuses", "n3", worker{}, history.Fail, "n2"},
		{"a conflict throttles no client", "n2", worker{}, history.Fail, ""},
		{"a conflict moves no client", "n2", worker{roams: true}, history.Fail, "n2"},
		{"the primary hangs", "n2", worker{roams: true}, history.Info, ""},
		{"the status may be wrong", "n2", worker{roams: true, failures: maxFailuresAtLeader + 1},
			history.Fail, ""},
	} {
		if got := in.impliedLeader(&c.worker, &history.Op{Type: c.end, Node: c.node}); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
