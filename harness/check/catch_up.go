package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// stuckMembers returns a finding for each member that lacked acknowledged writes at a checkpoint,
// and had stopped applying entries although no fault was active. If a member was behind, but
// the run does not prove that it was stuck, undecided holds the reason for an Unknown verdict.
func stuckMembers(ctx context.Context, in *Input) (found []Finding, undecided reason.Error) {
	if in.Promises.RecoveryLimit == 0 {
		return nil, undecided
	}
	t, limit := in.timeline(), timing.StallLimit(in.Promises.RecoveryLimit)
	for _, o := range timeline.Observed(in.History, timeline.Behind) {
		node := o.Op.Node
		healed := min(t.HealedBefore(o.Op.Time), o.Op.Time)
		from, to := max(o.Since, healed+t.BootTime()), o.Op.Time
		stalled := interval{From: from, To: to}
		switch {
		case slices.ContainsFunc(found, func(f Finding) bool { return f.Node == node }):
		case t.ProcessEnd(node, healed) <= to: // NodeHealth reports the exit
		case slices.Contains(undecidedVoters(in), node): // the node may have been removed
		case to-from < limit:
			undecided = stillCatchingUp(o)
		// A node that mostly waited for an overloaded machine had no chance to catch up.
		case in.HadBusyMachine(from, to):
			undecided = stalledOnBusyMachine(t, node, stalled)
		default:
			f := Finding{Class: string(class.NoProgress), Node: node, Time: o.Since, Until: to,
				Outage: &Outage{Scope: cause.NodeScope, From: o.Since, To: to, Limit: limit}}
			f.Text = fmt.Sprintf("%s never caught up: its applied index stayed at %d for %s with no "+
				"fault active, while %s reached %d.\nIt applied nothing from %s to %s.", node, o.Index,
				roundSeconds(to-from), o.Ahead, o.AheadIndex, phrase.Time(o.Since), phrase.Time(to)) +
				describeLastFault(in, node, from+1, false) + describeUnrestartedNodes(in, from)
			f.addState(in.outages().Diagnose(servicelevel.Scope{Node: node}, stalled, limit))
			f.addThreads(endedThreads(ctx, in, node))
			found = append(found, f)
		}
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(a.Time, b.Time) })
	return found, undecided
}
