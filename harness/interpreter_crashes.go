package harness

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/topology"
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
	var v timeline.FaultRecord
	switch {
	case !v.Decode(op.Value, &v.Step, &v.Action, &v.Outcome, &v.Harms, &v.Custom):
	case op.F == "heal":
		in.stepsAllowingExits = nil
	case op.Type == history.Invoke && v.Action == "inject":
		if v.Custom && v.Harms.Any(history.EndsProcess|history.RestartsProcess) ||
			v.Harms.Any(history.ChangesMembers) {
			in.stepsAllowingExits = append(in.stepsAllowingExits, v.Step)
		}
	case v.Outcome == "healed" || v.Outcome == "skipped":
		in.stepsAllowingExits = slices.DeleteFunc(in.stepsAllowingExits,
			func(step int) bool { return step == v.Step })
	}
}

// survivors returns the nodes that have not crashed. Nothing restarts a crashed node after the
// final heal, so the end of a run does not wait for it.
func (in *interpreter) survivors(nodes []sut.Node) []string {
	return slices.DeleteFunc(namesOf(nodes), func(n string) bool { return in.crashed[n] })
}

// tooManyCrashed reports whether crashes have left nothing to test. Before the final heal, which
// restarts nodes, that means that all serving nodes have crashed. After it, it means that the
// survivors are too few to serve.
func (in *interpreter) tooManyCrashed() bool {
	if !in.healed {
		return len(in.survivors(in.serving)) == 0
	}
	t := topology.Topology[string]{Voters: in.voterNames(), Kinds: in.kinds}
	return !t.Suffice(in.survivors(in.members))
}
