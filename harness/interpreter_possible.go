package harness

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// possibleMembers tracks the nodes that may be voters. A membership change with an unknown outcome
// may take effect at any time, until a later change succeeds. Meanwhile any old or requested voter
// may be the only node that serves, so each is asked, but the run waits only for the members.
type possibleMembers struct {
	changing []sut.NodeID // the old and the requested voters of the request in progress
	ids      []sut.NodeID // includes members, and may have duplicates
}

// noteMembership updates the possible members from an observation. The checkers read the same
// observations to decide which nodes had to be asked.
func (in *interpreter) noteMembership(op *history.Op) {
	var v struct {
		Op, Type string
		Members  []sut.NodeID
		Leader   sut.NodeID
	}
	if op.F != "membership" && op.F != "status" || json.Unmarshal(op.Value, &v) != nil {
		return
	}
	if in.noteLeaderHint(v.Leader); v.Op != "set-members" {
		return
	}
	switch p := &in.possible; v.Type {
	case "invoke":
		p.changing = v.Members
		for _, n := range in.members {
			p.changing = append(p.changing, n.ID)
		}
	case "info":
		in.setPossible(slices.Concat(p.ids, p.changing, v.Members))
	case "ok":
		in.setPossible(nil)
		p.changing = nil
	}
}

// noteLeaderHint makes a newcomer a possible member if a node names it as the leader before the
// request to add it has ended.
func (in *interpreter) noteLeaderHint(id sut.NodeID) {
	p := &in.possible
	if slices.Contains(p.changing, id) && !slices.Contains(p.ids, id) && !hasNode(in.members, id) {
		in.setPossible(append(p.ids, id))
	}
}

func (in *interpreter) setPossible(ids []sut.NodeID) {
	if len(ids)+len(in.possible.ids) > 0 {
		in.possible.ids = ids
		in.spreadClients()
	}
}

// possibleNodes returns the nodes that may be members, without those that certainly are.
func (in *interpreter) possibleNodes() []sut.Node {
	if len(in.possible.ids) == 0 {
		return nil
	}
	return slices.DeleteFunc(in.lookupNodes(in.possible.ids),
		func(n sut.Node) bool { return hasNode(in.members, n.ID) })
}
