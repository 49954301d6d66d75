package harness

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// possibleMembers tracks the nodes whose membership is uncertain. A membership change with an
// unknown outcome may take effect at any time, until a later change succeeds. Until then, any node
// of the old or the new configuration may be the only one that serves. So all of them get requests,
// although the run waits only for the known members to recover.
type possibleMembers struct {
	changing []sut.NodeID // the old and the requested voters of the request in progress
	// ids are the nodes that may be voters. The list may include known members and duplicates.
	ids []sut.NodeID
}

// trackMembership updates the possible members from an observation. The checkers read the same
// observations to decide which nodes had to be asked.
func (in *interpreter) trackMembership(op *history.Op) {
	var v struct {
		Op, Type string
		Members  []sut.NodeID
		Leader   sut.NodeID
	}
	if op.F != "membership" && op.F != "status" || json.Unmarshal(op.Value, &v) != nil {
		return
	}
	in.trackLeaderHint(v.Leader)
	if v.Op != "set-members" {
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

// trackLeaderHint handles a response that names id as the leader. If id is a joining node whose
// membership change is still in progress, it becomes a possible member.
func (in *interpreter) trackLeaderHint(id sut.NodeID) {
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

// possibleNodes returns the possible members that are not known members.
func (in *interpreter) possibleNodes() []sut.Node {
	if len(in.possible.ids) == 0 {
		return nil
	}
	return slices.DeleteFunc(in.lookupNodes(in.possible.ids),
		func(n sut.Node) bool { return hasNode(in.members, n.ID) })
}
