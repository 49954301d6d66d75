package check

import (
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// checkFinalMembers checks that each node lists the expected voters at the end of a run. It also
// returns the number of nodes that responded. A membership request without a response may take
// effect at any time: if it would add or remove a node, the nodes only have to agree with each
// other on whether that node is a voter.
func checkFinalMembers(in *Input) (found findings, responders int) {
	responses := timeline.Observed(in.History, history.FinalMembers)
	if len(responses) == 0 || in.timeline().Healed() == history.Never {
		return nil, 0
	}
	want, first, undecided := in.finalVoters(), responses[0], undecidedVoters(in)
	for _, o := range responses {
		mismatches := slices.DeleteFunc(symmetricDifference(o.Members, want), func(node string) bool {
			return slices.Contains(undecided, node)
		})
		switch {
		case len(mismatches) > 0:
			f := found.add(o.Op.Node, class.WrongMembers,
				"%s listed the voters %s at the end of the run. They should have been %s.\n"+
					"All faults had ended, and all nodes had caught up.",
				o.Op.Node, formatNodes(o.Members), formatNodes(want))
			f.Time, f.Ops = o.Op.Time, []int64{o.Op.Index}
		case len(found) == 0 && len(symmetricDifference(o.Members, first.Members)) > 0:
			found.addPair(first, o, class.WrongMembers,
				"The nodes disagreed about the voters at the end of the run: %s listed %s, but %s listed "+
					"%s.\n"+
					"All faults had ended, and all nodes had caught up.",
				first.Op.Node, formatNodes(first.Members), o.Op.Node, formatNodes(o.Members))
		}
	}
	return found, len(responses)
}

// undecidedVoters returns the nodes that a request without a response may have added or removed.
// As for the nemesis, a change that succeeds supersedes all earlier requests.
func undecidedVoters(in *Input) (nodes []string) {
	for _, o := range timeline.Observed(in.History, "membership") {
		switch {
		case o.Change != "set-members":
		case o.Type == "ok":
			nodes = nil
		case o.Type == "info":
			nodes = append(nodes, symmetricDifference(o.Members, in.finalVoters())...)
		}
	}
	for op := range in.History.Ops.Others() { // all operations but those of clients
		var v timeline.FaultRecord
		if op.Process == history.Nemesis && op.F == "heal" && v.Decode(op.Value, &v.Undecided) {
			nodes = append(nodes, v.Undecided...)
		}
	}
	return nodes
}

// formatNodes formats a configuration: "{n1, n2, n3}".
func formatNodes(nodes []string) string { return "{" + strings.Join(nodes, ", ") + "}" }

// symmetricDifference returns the nodes that are in a or in b, but not in both.
func symmetricDifference(a, b []string) []string {
	return slices.DeleteFunc(slices.Concat(a, b), func(node string) bool {
		return slices.Contains(a, node) && slices.Contains(b, node)
	})
}
