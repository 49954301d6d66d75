package harness

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// trackCrashes updates in.crashed from an observation. An exit marks the node as crashed, unless
// raftcheck requested the exit or a fault may have caused it. A status clears the mark.
func (in *interpreter) trackCrashes(op *history.Op) {
	switch op.F {
	case "status":
		delete(in.crashed, op.Node)
	case "exit":
		var exit struct{ Asked bool }
		in.crashed[op.Node] = json.Unmarshal(op.Value, &exit) == nil && !exit.Asked &&
			len(in.stepsAllowingExits) == 0
	}
}

// trackStepsAllowingExits updates in.stepsAllowingExits from an operation of the nemesis. Custom
// faults may end processes, and a member that is removed may exit. Such exits are not crashes, and
// healing the fault restarts the processes.
func (in *interpreter) trackStepsAllowingExits(op *history.Op) {
	var record timeline.FaultRecord
	switch {
	case !record.Decode(op.Value, &record.Step, &record.Action, &record.Outcome, &record.Harms,
		&record.Custom): // an unreadable record is ignored
	case op.F == "heal": // the final heal, which ends all steps
		in.stepsAllowingExits = nil
	case op.Type == history.Invoke && record.Action == "inject":
		if record.Custom && record.Harms.Any(history.EndsProcess|history.RestartsProcess) ||
			record.Harms.Any(history.ChangesMembers) {
			in.stepsAllowingExits = append(in.stepsAllowingExits, record.Step)
		}
	case record.Outcome == "healed" || record.Outcome == "skipped":
		in.stepsAllowingExits = slices.DeleteFunc(in.stepsAllowingExits,
			func(step int) bool { return step == record.Step })
	}
}

// crashedMembers implements [Site.Crashed].
func (in *interpreter) crashedMembers() (ids []sut.NodeID) {
	for _, n := range in.members {
		if in.crashed[string(n.ID)] {
			ids = append(ids, n.ID)
		}
	}
	return ids
}

// survivors returns the nodes that have not crashed. Nothing restarts a crashed node after the
// final heal, so the end of a run does not wait for it.
func (in *interpreter) survivors(nodes []sut.Node) []string {
	return slices.DeleteFunc(namesOf(nodes), func(n string) bool { return in.crashed[n] })
}

// tooManyCrashed reports whether crashes have left nothing to test. The final heal restarts crashed
// nodes, so until then the result is true only if all serving nodes have crashed. After the final
// heal, it is true if the survivors are too few to serve.
func (in *interpreter) tooManyCrashed() bool {
	if !in.healed {
		return len(in.survivors(in.serving)) == 0
	}
	return !in.survivorsSuffice()
}

// survivorsSuffice reports whether enough members to serve have not crashed.
func (in *interpreter) survivorsSuffice() bool {
	t := topology.Topology[string]{Voters: in.voterNames(), Kinds: in.kinds}
	return t.Suffice(in.survivors(in.members))
}
