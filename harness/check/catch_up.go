package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/cause"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/phrase"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// stuckMembers returns a finding for each member that lacked acknowledged writes at the end of the
// run, and had stopped applying entries although nothing hindered it. If a member was behind but is
// not proved to be stuck, doubt says so.
func stuckMembers(ctx context.Context, in *Input) (found []Finding, doubt string) {
	if in.Promises.RecoveryLimit == 0 {
		return nil, ""
	}
	t, limit := in.timeline(), timing.StallLimit(in.Promises.RecoveryLimit)
	for _, o := range timeline.Observed(in.History, timeline.Behind) {
		node, from, to := o.Op.Node, max(o.Since, t.Healed()+t.BootTime()), o.Op.Time
		switch {
		case t.EndedSince(node, t.Healed()): // NodeHealth reports that
		case slices.Contains(undecidedVoters(in), node): // it may not be a member
		case to-from < limit:
			doubt = fmt.Sprintf("%s was still catching up when the run ended: it had applied index %d, "+
				"and %s %d", node, o.Index, o.Ahead, o.AheadIndex)
		case t.WaitedMost(from, to) > (to-from)/2:
			doubt = fmt.Sprintf("%s applied nothing from %s to %s, but %s", node, phrase.Time(from),
				phrase.Time(to), outage.DescribeBusyMachine(t, gap{From: from, To: to}))
		default:
			found = append(found, Finding{Class: string(class.NoProgress), Node: node, Time: o.Since,
				Outage: &Outage{Scope: cause.NodeScope, From: o.Since, To: to},
				Until:  to, Text: fmt.Sprintf("%s never caught up: its applied index stayed at %d from %s to "+
					"%s, while %s reached %d. No fault was in force for the last %.0f s of that time.", node,
					o.Index, phrase.Time(o.Since), phrase.Time(to), o.Ahead, o.AheadIndex,
					(to-from).Seconds()) + describeLastFault(in, node, from+1, false) +
					endedThreads(ctx, in, node) + outlivedDiskErrors(in, from)})
		}
	}
	slices.SortStableFunc(found, func(a, b Finding) int { return cmp.Compare(a.Time, b.Time) })
	return found, doubt
}
