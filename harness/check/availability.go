package check

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// Availability measures how long clients went without a success while the same majority of the
// nodes was up and connected, and checks that against the limit, for each function separately. The
// timer restarts when a fault hits the leader, since that costs an election, but not when a fault
// hits other nodes.
type Availability struct{}

// Name implements [Checker].
func (Availability) Name() string { return "availability" }

// Check implements [Checker].
func (Availability) Check(ctx context.Context, in *Input) Result {
	const property = "available while a majority can talk"
	calls, err := in.History.Calls()
	if err != nil {
		return unknown(property, "%v", err)
	}
	all, stretches := clusterAttempts(in, calls), in.timeline().Majorities()
	if len(all) == 0 || len(stretches) == 0 {
		return notObservable(property, "no operation ran while a majority could communicate")
	}
	limit := in.Promises.AvailabilityLimit
	if f, found := neverWrote(in, calls, all); found && limit > 0 {
		return Result{Property: property, Validity: Invalid, Reason: "the store accepted no write",
			Findings: []Finding{f}}
	}
	worst, what := longestOutage(in, all, stretches, limit, requireClusterOutage), "operation"
	if limit > 0 && worst.explained(limit) {
		one, of := longestOfFunctions(in, calls, all, stretches, limit)
		if of != "" && (worst.Length() <= limit || !one.explained(limit)) {
			worst, what = one, of
		}
	}
	res := Result{
		Property: property, Validity: Valid,
		Summary: fmt.Sprintf("longest outage: %.3f s, at %s",
			worst.Length().Seconds(), phrase.Time(worst.From)),
		Details: details(map[string]int64{
			"longest_ns": int64(worst.Length()), "from_ns": int64(worst.From)}),
	}
	switch {
	case limit == 0:
		res.Validity = NotObservable
		res.Reason = "no limit on outages was set: " + res.Summary
	case worst.Length() > limit:
		if worst.explained(limit) {
			return unknown(property, "for %.3f s from %s no %s succeeded although a majority could "+
				"communicate; %s",
				worst.Length().Seconds(), phrase.Time(worst.From), what, worst.explanation())
		}
		res.Validity = Invalid
		res.Reason = fmt.Sprintf("for %.3f s no %s succeeded although a majority could communicate; "+
			"the limit is %.3f s", worst.Length().Seconds(), what, limit.Seconds())
		res.Findings = []Finding{{
			Class: string(class.Unavailable), Time: worst.From, Until: worst.To,
			Text: fmt.Sprintf("From %s to %s no %s succeeded, although clients kept trying, and %s.",
				phrase.Time(worst.From), phrase.Time(worst.To), what, whyAvailabilityWasRequired(in)) +
				silentNodes(in, worst.To) + describeAttempts(in, all, worst.gap) +
				endedThreads(ctx, in, in.Promises.Nodes...) + missedFailover(in, worst.gap) +
				outlivedDiskErrors(in, worst.To-1),
		}}
	}
	return res
}

// whyAvailabilityWasRequired returns a clause about the nodes that worked during an outage.
func whyAvailabilityWasRequired(in *Input) string {
	if len(in.Promises.Kinds) == 0 {
		return "a majority of the nodes was up and could communicate"
	}
	return "a majority of the voters and the needed nodes of each kind were up and could communicate"
}

// missedFailover names the nodes that were out during an outage, and on which others may depend. It
// returns "" if there are none, or if the cluster has only voters.
func missedFailover(in *Input, outage gap) string {
	var out []string
	t := in.timeline()
	for _, node := range t.Nodes {
		kind, s := in.Promises.Kinds.Of(node), t.At(node, outage.From+outage.Length()/2)
		if s.Cause >= 0 && (!kind.Votes || t.IsBehindGateways()) {
			out = append(out, fmt.Sprintf("%s (%s, %s)", node, kind.Name, s.State))
		}
	}
	if len(out) == 0 {
		return ""
	}
	return "\n  The other nodes did not take over from " + phrase.List(out) + "; if the store is " +
		`not meant to do so, raise "needed" of that kind in the system file.`
}

// silentNodes names the nodes that have not answered since their start, although they count as up
// at the end of an outage because their time to boot has passed.
func silentNodes(in *Input, end time.Duration) (text string) {
	for _, node := range in.timeline().Nodes {
		if s := in.timeline().At(node, end-1); s.State == timeline.Booting {
			text += fmt.Sprintf(" %s had been started at %s, and had not answered since.", node,
				phrase.Time(s.From))
		}
	}
	return text
}

// outlivedDiskErrors returns a line about the nodes that may be stuck at a time because they were
// not restarted after errors of their disks; "" if there are none.
func outlivedDiskErrors(in *Input, at time.Duration) string {
	nodes := slices.DeleteFunc(slices.Clone(in.timeline().Nodes), func(node string) bool {
		_, ok := in.timeline().OutlivedDiskError(node, at)
		return !ok
	})
	if len(nodes) == 0 {
		return ""
	}
	return "\n  " + phrase.List(nodes) + " kept running after a disk error, and had to work again. " +
		`If the store's manual demands a restart then, set "restart_after_disk_error: true".`
}

// longestOfFunctions returns the longest outage of a function, and the names of all functions with
// an outage longer than limit: "cas or write".
func longestOfFunctions(
	in *Input, calls []history.Call, all []attempt, stretches []timeline.Stretch, limit time.Duration,
) (worst outage, names string) {
	of := byFunction(in, calls, all)
	var out []string
	for _, f := range slices.Sorted(maps.Keys(of)) {
		o := longestOutage(in, of[f], stretches, limit, requireClusterOutage)
		if o.Length() > limit && o.doubt == "" {
			out = append(out, f)
		}
		if o.worse(&worst, limit) {
			worst, names = o, f
		}
	}
	if worst.doubt != "" {
		return worst, names
	}
	return worst, strings.Join(out, " or ")
}

// byFunction returns the attempts of each function. A write that the store may refuse counts as a
// success.
func byFunction(in *Input, calls []history.Call, all []attempt) map[string][]attempt {
	of := map[string][]attempt{}
	for _, t := range all {
		begin := in.History.Invocation(&calls[t.call])
		t.succeeded = t.succeeded || !begin.OnlyReads() && in.timeline().MayRefuseWrites(t.gap)
		of[begin.F] = append(of[begin.F], t)
	}
	return of
}

// clusterAttempts returns the attempts that show whether the cluster serves clients. While a node
// is down, an attempt on that node says nothing about the other nodes. At the end every key is read
// on every node; if one node does not answer a read that other nodes answered, that is not an
// outage of the cluster.
func clusterAttempts(in *Input, calls []history.Call) []attempt {
	final := timeline.Phase(in.History, "final")
	all := clientAttempts(in, calls)
	first := map[[2]string]time.Duration{} // when each key was first read at the end
	about := func(t *attempt) [2]string {
		begin := in.History.Invocation(&calls[t.call])
		return [2]string{begin.F, begin.Key}
	}
	for i := range all {
		t := &all[i]
		if !t.succeeded {
			node := in.History.Invocation(&calls[t.call]).Node
			t.To = in.timeline().UpTo(node, t.gap)
			t.declined = t.declined && !in.timeline().Follows(node, t.From) // followers may refuse anything
		} else if t.From >= final {
			if at, known := first[about(t)]; !known || t.To < at {
				first[about(t)] = t.To
			}
		}
	}
	return slices.DeleteFunc(all, func(t attempt) bool {
		if t.succeeded {
			return false
		}
		at, known := first[about(&t)]
		return known && at <= t.To || t.To < t.From
	})
}
