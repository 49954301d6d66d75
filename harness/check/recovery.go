package check

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Recovery checks that service resumes within the recovery limit whenever all faults are healed.
// That applies to every node, to every key, and on each node to the functions that all nodes served
// before the first fault. A node that need not serve clients must respond to status requests. If
// nodes report an applied index, each member must also catch up with the others.
//
// If a key never responds again, the result is Unknown, since its state cannot be checked. If a
// node never responds again, the result is Invalid only if the node was running and failed requests
// for the whole recovery limit while other nodes served. Otherwise it is Unknown too. It is also
// Unknown if the final statuses are inconclusive; see [unparsedAtEnd] and [unusedGroupLacksLeader].
type Recovery struct{}

// Name implements [Checker].
func (Recovery) Name() string { return "recovery" }

func (Recovery) promise() Promise {
	return Promise{Term: "recovery after heal", SelfExplanatory: true, Kind: Liveness,
		Section: ServiceSection, Timed: true, perGroup: true}
}

// Needs returns the checker's [Evidence].
func (Recovery) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (Recovery) Check(ctx context.Context, in *Input) (res Result) {
	if in.Promises.Attached.IsPassive() {
		res = passiveRecovery(in)
	} else {
		res = checkActiveRecovery(ctx, in)
	}
	res.Notes = append(res.Notes, unparsedNotes(in)...)
	return res
}

func checkActiveRecovery(ctx context.Context, in *Input) Result {
	res := checkServiceResumed(ctx, in)
	if in.timeline().Lost != nil || in.timeline().Healed() == history.Never {
		return res
	}
	stuck, undecided := stuckMembers(ctx, in)
	undecided = cmp.Or(undecided, unparsedAtEnd(in), unusedGroupLacksLeader(in))
	switch {
	case len(stuck) > 0 && res.Validity == Invalid:
		res.Findings = append(res.Findings, stuck...)
	case len(stuck) > 0:
		res.Validity, res.Reason, res.Findings = Invalid, stuck[0].Summary(), stuck
		res.Code = ""
	case undecided.Text != "" && (res.Validity == Valid || res.Validity == NotObservable):
		res.Validity, res.Reason, res.Code = Unknown, undecided.Text, undecided.Code
		res.BlockedBy = undecided.BlockedBy
	}
	return res
}

const noFollowerServed = "no follower ever served a client; if only the leader does, the " +
	`system file needs "serves: leader"`

// checkServiceResumed checks whether every key and every node serves clients again.
func checkServiceResumed(ctx context.Context, in *Input) Result {
	const property = "back to work after heal"
	if _, err := in.Calls(); err != nil {
		return unknown(property, "%v", err)
	}
	if lost := in.timeline().Lost; lost != nil {
		if lost.Helper == timeline.CommandHelper {
			return unknown(property, "the run ended at %s, because a command of the system file failed",
				phrase.Time(lost.Op.Time))
		}
		return unknown(property, "raftcheck lost its own %s at %s, and could not observe the nodes "+
			"from then on", lost.Helper, phrase.Time(lost.Op.Time))
	}
	r := &recoveryCheck{in: in, healedAt: in.timeline().Healed(), threads: map[string][]endedThread{}}
	if r.healedAt == history.Never {
		return neverHealed(property)
	}
	r.afterHeal = in.outages().Requests.StartedIn(interval{From: r.healedAt, To: history.Never})
	r.anySucceeded = r.afterHeal.Where(servicelevel.Scope{}.Includes).FirstSuccess() != history.Never
	recoveries := r.recoveryTimes()
	outages := r.outages(recoveries)
	exempt := groupByExemption(withVerdict(outages, outage.Exempt))
	res := summarizeRecovery(recoveries, exempt)
	res.Property = property
	res.Findings = r.findings(ctx, recoveries, outages)
	isHarnessError := func(req servicelevel.Request) bool {
		return in.outages().Completion(req).IsOwnTrouble()
	}
	switch {
	case len(res.Findings) == 0 && r.healedAt == 0:
		res.Summary = ""
		res.Skip("no fault was recorded", nameExemptions(exempt))
		return res
	case len(res.Findings) == 0 && len(recoveries) == 0:
		return nothingToRecover(property)
	case len(res.Findings) == 0:
		res.Validity = Valid
		return res
	case slices.ContainsFunc(r.afterHeal, isHarnessError):
		return harnessFailedAfterHeal(property, r.healedAt)
	case r.anySucceeded && in.Promises.Serves != OnlyLeader && followersNeverServed(in):
		return unknown(property, noFollowerServed)
	case slices.ContainsFunc(res.Findings, violatesRecovery):
		// Every finding of an Invalid result counts as a failure of the store, so turn the unproved
		// findings into notes.
		res.Validity = Invalid
		res.Notes = append(res.Notes, unconfirmedNotes(res.Findings)...)
		res.Findings = slices.DeleteFunc(res.Findings,
			func(f Finding) bool { return !violatesRecovery(f) })
		for _, group := range groupByExemption(withVerdict(outages, outage.Undecided)) {
			res.Notes = append(res.Notes, describeGroup(group))
		}
	case !slices.ContainsFunc(res.Findings, isAboutBusyMachine):
		res.BlockedBy = cause.BlockedByOutage
	}
	slices.SortStableFunc(res.Findings, func(a, b Finding) int {
		// Classes sort in reverse alphabetical order, which puts Stuck before Slow, and Never before
		// BusyMachine. Findings about the whole cluster have no key or node, and so come first.
		return cmp.Or(cmp.Compare(b.Class, a.Class), cmp.Compare(a.Key, b.Key),
			cmp.Compare(a.Node, b.Node))
	})
	res.Reason = res.Findings[0].Summary()
	return res
}

func violatesRecovery(f Finding) bool {
	return f.Class == string(class.Slow) || f.Class == string(class.Stuck)
}

// unconfirmedNotes returns a note about the findings of the class [class.Never], if there are any.
func unconfirmedNotes(found []Finding) []string {
	found = slices.DeleteFunc(slices.Clone(found),
		func(f Finding) bool { return f.Class != string(class.Never) })
	if len(found) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("Recovery was not confirmed in %s. %s",
		phrase.Count(len(found), "case"), found[0].Summary())}
}

func isAboutBusyMachine(f Finding) bool { return f.Class == string(class.BusyMachine) }

// summarizeRecovery returns a result with the recovery metrics. Exempt outages get no note, since
// every run has some: a killed node does not serve, and many followers refuse writes.
func summarizeRecovery(recoveries []recoveryTime, exempt [][]outage.Outage) (res Result) {
	keys, slowest := 0, time.Duration(0)
	for _, rt := range recoveries {
		if rt.Key != "" {
			keys++
		}
		if rt.duration != history.Never {
			slowest = max(slowest, rt.duration)
		}
	}
	res.Summary = fmt.Sprintf("checked %s and %s after the heal; the slowest responded in %.3f s",
		phrase.Count(keys, "key"), phrase.Count(len(recoveries)-keys, "node"), slowest.Seconds())
	res.Details = encodeDetails(map[string]any{"slowest_ns": slowest, "examples": examplesOf(exempt)})
	res.Summary += nameExemptions(exempt)
	return res
}

// nameExemptions returns a clause that names the exemptions of groups of outages, or "".
func nameExemptions(groups [][]outage.Outage) string {
	if len(groups) == 0 {
		return ""
	}
	var names []string
	for _, group := range groups {
		names = append(names, group[0].Decisive().Name)
	}
	return "; single nodes or keys had exempt outages (" + strings.Join(names, ", ") + ")"
}

// recoveryCheck holds the state of [Recovery] for one history.
type recoveryCheck struct {
	in           *Input
	healedAt     time.Duration            // when the last fault was healed; 0 if there was no fault
	afterHeal    servicelevel.Requests    // the requests that began after healedAt
	anySucceeded bool                     // some request in afterHeal succeeded
	threads      map[string][]endedThread // caches [endedThreads], by node
}

// recoveryTime says how long a node or a key took to respond after the last heal.
type recoveryTime struct {
	servicelevel.Scope
	duration time.Duration // [history.Never] if it did not respond
	requests servicelevel.Requests
}

// recoveryTimes returns the recovery time of each member, and of each key that clients used.
func (r *recoveryCheck) recoveryTimes() (all []recoveryTime) {
	if r.healedAt == 0 {
		return nil
	}
	in, finalStart := r.in, timeline.Phase(r.in.History, "final")
	add := func(scope servicelevel.Scope, requests servicelevel.Requests) {
		sinceHeal := interval{From: r.healedAt, To: history.Never}
		rt := recoveryTime{scope, history.Never, requests.StartedIn(sinceHeal)}
		if first := rt.requests.FirstSuccess(); first != history.Never {
			rt.duration = first - r.healedAt
			// Final reads visit the keys in turn. Do not count the time that this key waited for its
			// first read, which depends on the number of keys and not on the store.
			reads := rt.requests.StartedIn(interval{From: finalStart, To: first})
			if scope.Key != "" && len(reads) > 0 {
				rt.duration -= reads[0].From - finalStart
			}
		}
		all = append(all, rt)
	}
	cluster := in.timeline().Topology(in.finalMembers())
	cluster.OnlyLeaderServes = in.Promises.Serves == OnlyLeader
	for _, node := range in.finalMembers() {
		scope := servicelevel.Scope{Node: node}
		if cluster.MustServe(node) && !in.isUnusedGroup() {
			add(scope, r.afterHeal.Where(scope.Includes))
		} else if !in.Promises.Attached.Hides(node) {
			all = append(all, r.statusRecoveryTime(node))
		}
	}
	for scope, requests := range in.outages().Requests.GroupBy(servicelevel.ByKey) {
		wasUsed := requests.FirstSuccess() != history.Never ||
			requests[len(requests)-1].From >= r.healedAt
		if scope.Key != "" && wasUsed {
			add(scope, requests)
		}
	}
	return all
}

// statusRecoveryTime returns the recovery time of a node that does not have to serve clients,
// measured by its responses to status requests. The history always records the first status after
// each restart, and the final status.
func (r *recoveryCheck) statusRecoveryTime(node string) recoveryTime {
	rt := recoveryTime{Scope: servicelevel.Scope{Node: node, F: outage.Status},
		duration: history.Never}
	backAt := r.respondingSince(node)
	if backAt == history.Never {
		return rt
	}
	isSinceHeal := func(o observation) bool { return o.Op.Node == node && o.Op.Time >= r.healedAt }
	if slices.ContainsFunc(timeline.Observed(r.in.History, "status", "final_status"), isSinceHeal) {
		rt.duration = backAt - r.healedAt
	}
	return rt
}

// respondingSince returns when a node first responded after its last exit, or the time of the heal
// if that is later. It returns [history.Never] if the node did not come back.
func (r *recoveryCheck) respondingSince(node string) time.Duration {
	if x := r.in.timeline().LastExit(node); x != nil {
		return max(r.healedAt, x.BackAt)
	}
	return r.healedAt
}

// outages returns the outages of nodes and keys, and of functions that never worked again.
func (r *recoveryCheck) outages(recoveries []recoveryTime) []outage.Outage {
	run, limit := r.in.outages(), r.in.Promises.RecoveryLimit
	all := run.OfNodesAndKeys(limit)
	for _, rt := range recoveries {
		if rt.F == outage.Status && r.respondingSince(rt.Node) == history.Never {
			silent := interval{From: r.healedAt, To: r.in.History.Ops.End()}
			all = append(all, run.OfStatus(rt.Node, silent, limit)...)
		}
	}
	if r.healedAt > 0 && r.anySucceeded {
		all = append(all, run.LostFunctions(r.healedAt, limit)...)
	}
	return all
}
