package check

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// OneLeader checks that at most one node reported itself as the leader of each term.
type OneLeader struct{}

// Name implements [Checker].
func (OneLeader) Name() string { return "one-leader-per-term" }

func (OneLeader) promise() Promise {
	return Promise{Term: "election safety", Kind: Safety, Section: RaftSection, perGroup: true}
}

// Needs returns the checker's [Evidence].
func (OneLeader) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (OneLeader) Check(_ context.Context, in *Input) Result {
	const property = "at most one leader per term"
	if in.Promises.Sharded {
		return notObservable(property, sharded)
	}
	leaderByTerm := map[uint64]observation{}
	termByNode := map[string]uint64{} // the term of each node
	var regressions []observation     // statuses with a lower term than the node's previous status
	var found findings
	for _, s := range timeline.Observed(in.History, "status", "final_status") {
		if s.Term < termByNode[s.Op.Node] {
			regressions = append(regressions, s)
		}
		termByNode[s.Op.Node] = s.Term
		if !topology.Leads(s.Role) || s.Term == 0 {
			continue
		}
		first, known := leaderByTerm[s.Term]
		if !known {
			leaderByTerm[s.Term] = s
			continue
		}
		if first.Op.Node != s.Op.Node {
			found.addPair(first, s, class.TwoLeaders,
				"Both %s and %s reported being the leader of term %d. Raft allows at most one leader per "+
					"term.\n"+
					"%[1]s reported it at %[4]s, and %[2]s at %[5]s.%[6]s",
				first.Op.Node, s.Op.Node, s.Term, phrase.Time(first.Op.Time), phrase.Time(s.Op.Time),
				describeTermRegression(regressions, first))
		}
	}
	if len(leaderByTerm) == 0 {
		return notObservable(property, "no leader reported its term")
	}
	summary := phrase.Count(len(leaderByTerm), "term") + " with an observed leader"
	return resultOf(property, summary, found)
}

// describeTermRegression names the nodes whose term went back after an observation. Whether that
// alone is a finding is up to [monotonicTerms].
func describeTermRegression(regressions []observation, after observation) string {
	var nodes []string
	for _, s := range regressions {
		if s.Op.Index > after.Op.Index {
			nodes = append(nodes, s.Op.Node)
		}
	}
	if len(nodes) == 0 {
		return ""
	}
	slices.Sort(nodes)
	return fmt.Sprintf("\nIn between, %s fell back to a lower term. A term must never decrease, "+
		"even after a restart.", phrase.List(slices.Compact(nodes)))
}
