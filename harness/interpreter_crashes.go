package harness

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
)

// noteCrash updates in.crashed from an observation: an exit that raftcheck did not ask for marks
// the node as crashed, unless a fault may have caused the exit. A status clears the mark.
func (in *interpreter) noteCrash(op *history.Op) {
	switch op.F {
	case "status":
		delete(in.crashed, op.Node)
	case "exit":
		var how struct{ Asked bool }
		in.crashed[op.Node] = json.Unmarshal(op.Value, &how) == nil && !how.Asked &&
			len(in.stepsThatExcuseExits) == 0
	}
}

// noteFaultThatExcusesExits updates in.stepsThatExcuseExits from an operation of the nemesis.
// Custom faults may end processes, and a member that is removed may exit. The heal of such a fault
// starts them again.
func (in *interpreter) noteFaultThatExcusesExits(op *history.Op) {
	var v timeline.FaultRecord
	switch {
	case !v.Decode(op.Value, &v.Step, &v.Action, &v.Outcome, &v.Harms, &v.Custom):
	case op.F == "heal":
		in.stepsThatExcuseExits = nil
	case op.Type == history.Invoke && v.Action == "inject":
		if v.Custom && v.Harms.Any(history.EndsProcess|history.RestartsProcess) ||
			v.Harms.Any(history.ChangesMembers) {
			in.stepsThatExcuseExits = append(in.stepsThatExcuseExits, v.Step)
		}
	case v.Outcome == "healed" || v.Outcome == "skipped":
		in.stepsThatExcuseExits = slices.DeleteFunc(in.stepsThatExcuseExits,
			func(step int) bool { return step == v.Step })
	}
}

// survivors returns the nodes that have not crashed. Nothing restarts a crashed node after the
// final heal, so the end of a run does not wait for it.
func (in *interpreter) survivors(nodes []sut.Node) []string {
	return slices.DeleteFunc(namesOf(nodes), func(n string) bool { return in.crashed[n] })
}

// tooManyCrashed reports whether all nodes that serve have crashed, or, after the final heal, so
// many nodes that the others cannot serve. Then there is nothing left to test.
func (in *interpreter) tooManyCrashed() bool {
	if !in.healed {
		return len(in.survivors(in.serving)) == 0
	}
	t := topology.Topology[string]{Voters: in.voterNames(), Kinds: in.kinds}
	return !t.Suffice(in.survivors(in.members))
}
