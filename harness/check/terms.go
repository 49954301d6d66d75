package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// monotonicTerms checks that the terms in the statuses of a node never decrease. A follower may
// report a term before it has synced it, so only a term in which the node led must survive a
// restart. Statuses without a leader do not count: the node may still be loading its state, or
// report the term of a pre-vote.
type monotonicTerms struct{}

// Name implements [Checker].
func (monotonicTerms) Name() string { return "monotonic-terms" }

func (monotonicTerms) promise() Promise {
	return Promise{Term: "monotonic terms", Kind: Safety, Section: RaftSection, perGroup: true}
}

// Needs returns the checker's [Evidence].
func (monotonicTerms) Needs() Evidence { return AnyAnswer }

// settledAfter is how long a node must report a lower term before that is a finding. The fields of
// a status need not be read atomically, so a single poll proves nothing.
const settledAfter = 500 * time.Millisecond

// Check implements [Checker].
func (monotonicTerms) Check(_ context.Context, in *Input) Result {
	const property = "the term of a node never decreases"
	if in.Promises.Sharded {
		return notObservable(property, sharded)
	}
	if !in.rights().SoleUser {
		return notObservable(property, "other tools may replace the nodes of a running cluster")
	}
	all := timeline.Observed(in.History, "status", "exit")
	var found findings
	var notes []string
	for _, node := range in.timeline().Nodes {
		own := slices.DeleteFunc(slices.Clone(all), func(o observation) bool { return o.Op.Node != node })
		found = append(found, lowerTerm(in, own)...)
		notes = append(notes, lowerIndex(in, own)...)
	}
	res := notObservable(property, "no leader reported its term")
	if slices.ContainsFunc(all, func(o observation) bool { return o.Term > 0 && o.KnowsLeader() }) {
		res = resultOf(property, "", found)
	}
	res.Notes = notes
	return res
}

// lowerTerm returns a finding for the first decrease of a node's term, given the statuses and exits
// of that node.
func lowerTerm(in *Input, observed []observation) (found findings) {
	var highest observation // has the highest term that the node must know
	var led observation     // has the latest term in which the node led
	for i, o := range observed {
		until := in.History.Ops.End()
		if i+1 < len(observed) {
			until = observed[i+1].Op.Time
		}
		switch {
		case o.Op.F == "exit":
			highest = led
		case o.Term == 0 || !o.KnowsLeader(): // such a status does not count
		case o.Term >= highest.Term || mayHaveLostState(in, highest, o):
			highest = o
			if topology.Leads(o.Role) {
				led = o
			}
		case until-o.Op.Time >= settledAfter:
			kind, when := class.TermWentBack, "without a restart"
			hasRestarted := slices.ContainsFunc(observed[:i], func(x observation) bool {
				return x.Op.F == "exit" && x.Op.Index > highest.Op.Index
			})
			if hasRestarted {
				kind, when = class.TermForgotten, "after a restart, although it had led the higher term"
			}
			found.addPair(highest, o, kind, "The term of %s fell from %d to %d %s.\n"+
				"It reported these terms at %s and at %s. A node that forgets a term may vote twice in it.%s",
				o.Op.Node, highest.Term, o.Term, when, phrase.Time(highest.Op.Time), phrase.Time(o.Op.Time),
				describeLastFault(in, o.Op.Node, o.Op.Time, false))
			return found
		}
	}
	return nil
}

// lowerIndex returns a note on the first decrease of the commit or applied index in one process.
// Raft forbids that too, but it is no finding: a store may report another number as its index, such
// as the end of its log, or restart a child process unnoticed.
func lowerIndex(in *Input, observed []observation) (notes []string) {
	for i := 1; i < len(observed); i++ {
		a, b := observed[i-1], observed[i]
		name, from, to := "commit", a.Commit, b.Commit
		if to >= from {
			name, from, to = "applied", a.Applied, b.Applied
		}
		if 0 < to && to < from && !mayHaveLostState(in, a, b) {
			return []string{fmt.Sprintf("The %s index of %s fell from %d to %d at %s, without a restart.",
				name, b.Op.Node, from, to, phrase.Time(b.Op.Time))}
		}
	}
	return nil
}

// mayHaveLostState reports whether a node may have lost what it had synced between two of its
// statuses.
func mayHaveLostState(in *Input, before, after observation) bool {
	return in.timeline().MayHaveLostState(after.Op.Node,
		interval{From: before.Op.Time, To: after.Op.Time})
}
