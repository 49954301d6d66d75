package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Availability checks that no outage of the cluster lasts longer than the availability limit. An
// outage may affect all requests, all reads, all writes or a single function. An outage that is
// exempt, for example because no quorum was up, gets a note with the reason instead of a finding.
type Availability struct{}

// Name implements [Checker].
func (Availability) Name() string { return "availability" }

func (Availability) promise() Promise {
	return Promise{Term: "availability", SelfExplanatory: true, Kind: Liveness,
		Section: ServiceSection, Timed: true, perGroup: true}
}

// Needs returns the checker's [Evidence].
func (Availability) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (Availability) Check(ctx context.Context, in *Input) Result {
	const property = "available while a majority can talk"
	if _, err := in.Calls(); err != nil {
		return unknown(property, "%v", err)
	}
	run, limit := in.outages(), in.Promises.AvailabilityLimit
	all := run.OfCluster(limit)
	unproved := withVerdict(all, outage.Undecided, outage.Exempt)
	groups := groupByExemption(unproved)
	longest, _ := run.Requests.ForCluster(in.History).LongestOutage()
	// Clients were active for workTime. During checkedTime of that, no exemption applied.
	checkedTime, workTime := run.Checked(limit)
	exemptions := map[string]int{}
	var notes []string
	for _, group := range groups {
		exemptions[group[0].Decisive().Name] = len(group)
		notes = append(notes, describeGroup(group))
	}
	refused := timeline.Observed(in.History, outside.Observation)
	for _, o := range refused {
		notes = append(notes, o.Sentence())
	}
	res := Result{Property: property, Validity: Valid, Notes: notes,
		Summary: fmt.Sprintf("checked for %d %% of the time, with a limit of %.1f s",
			100*checkedTime/max(workTime, 1), limit.Seconds()),
		Details: encodeDetails(map[string]any{"longest_ns": longest.Length(), "from_ns": longest.From,
			"checked_ns": checkedTime, "worked_ns": workTime, "exemptions": exemptions,
			"examples": examplesOf(groups)})}
	proved := withVerdict(all, outage.Proved)
	neverWrote := len(proved) > 0 && run.OwesFirstWrite() && proved[0].Access != servicelevel.Reads
	alwaysExempt := checkedTime == 0 && workTime > 0
	switch {
	case in.Promises.Attached.IsPassive():
		metrics := res.Details
		res = passiveAvailability(in, all)
		res.Details = metrics
	case limit == 0:
		res.Summary = "not checked, since there is no limit"
		res.Skip("no limit on outages was set", fmt.Sprintf(": longest outage: %.3f s, at %s",
			longest.Length().Seconds(), phrase.Time(longest.From)))
	case neverWrote && len(refused) > 0:
		res.Validity, res.Reason = Unknown, "no write ever succeeded; "+outside.Remedy
	case neverWrote:
		res.Findings = []Finding{noWriteFinding(in, &proved[0])}
	case len(proved) > 0:
		threads := endedThreads(ctx, in, in.Promises.Nodes...)
		for _, o := range proved {
			res.Findings = append(res.Findings, unavailableFinding(in, &o, threads))
		}
	case len(unproved) > 0 && unproved[0].Verdict == outage.Undecided:
		why := outageUndecided(&unproved[0])
		res.Validity, res.Reason, res.Code = Unknown, why.Text, why.Code
	case len(run.Requests) == 0 || alwaysExempt:
		res.Skip("no operation ran while a majority could communicate", "")
	}
	if len(res.Findings) > 0 {
		res.Validity, res.Reason = Invalid, res.Findings[0].Summary()
	}
	return res
}

// unavailableFinding describes a proved outage of the cluster.
func unavailableFinding(in *Input, o *outage.Outage, threads []endedThread) Finding {
	f := outageFinding(o)
	f.Class = string(class.Unavailable)
	f.Text = outageSummary(o, whyAvailabilityWasRequired(in)) + describeOutageTimes(o) +
		describeUnresponsiveNodes(in, f.Until)
	f.addAttempts(in, o.Requests, o.Counted)
	f.addState(in.outages().Diagnose(o.Scope, o.Counted, o.Limit))
	f.addThreads(threads)
	f.Text += describeMissedFailover(in, o.Counted) + describeUnrestartedNodes(in, f.Until-1) +
		describeUnseenVoters(in, o.Counted)
	return f
}

// describeUnseenVoters returns a line of evidence if the quorum during an outage depends on who
// voted, and the store never said so. Otherwise it returns "".
func describeUnseenVoters(in *Input, during interval) string {
	t, key := in.timeline(), "members.list"
	failedWhenHealthy := slices.ContainsFunc(in.outages().Healthy(""), func(healthy interval) bool {
		return healthy.Intersect(during).Length() > in.Promises.AvailabilityLimit
	})
	if t.SawVoters() || in.Promises.Sharded || failedWhenHealthy || len(t.Affected(during)) == 0 {
		return ""
	}
	if timeline.GroupOf(in.History) != "" {
		key = "status.members"
	}
	return fmt.Sprintf("\nraftcheck could not see the voters, and assumed that they had not changed. "+
		"If the store demotes absent nodes, add %q to the system file.", key)
}

// whyAvailabilityWasRequired returns the clause that follows "although" in the summary of an
// outage.
func whyAvailabilityWasRequired(in *Input) string {
	if len(in.Promises.Kinds) == 0 {
		return "a quorum was healthy"
	}
	return "a quorum and enough nodes of each kind were healthy"
}

// describeMissedFailover returns a line of evidence about the nodes from which others should have
// taken over, or "". These are the non-voters, and the voters behind gateways, that had a fault at
// the midpoint of the outage.
func describeMissedFailover(in *Input, during interval) string {
	var faulty []string
	t := in.timeline()
	for _, node := range t.Nodes {
		kind := in.Promises.Kinds.Of(node)
		s := t.At(node, during.From+during.Length()/2)
		// A cause that is not negative is the index of a fault.
		if hasFault := s.Cause >= 0; hasFault && (!kind.Votes || t.IsBehindGateways()) {
			faulty = append(faulty, fmt.Sprintf("%s (%s, %s)", node, kind.Name, s.State))
		}
	}
	if len(faulty) == 0 {
		return ""
	}
	return "\nThe other nodes did not take over from " + phrase.List(faulty) + "; if the store is " +
		`not meant to do so, raise "needed" of that kind in the system file.`
}

// describeUnresponsiveNodes returns a line of evidence for each node that was still booting at the
// end of an outage. Such a node counts as up once its allowed startup time has passed, even though
// it has not responded.
func describeUnresponsiveNodes(in *Input, end time.Duration) (text string) {
	for _, node := range in.timeline().Nodes {
		if s := in.timeline().At(node, end-1); s.State == timeline.Booting {
			text += fmt.Sprintf("\n%s had not responded since its start at %s.", node,
				phrase.Time(s.From))
		}
	}
	return text
}

// describeUnrestartedNodes returns a line of evidence about the nodes that had a disk error before
// the given time and were not restarted, and so may be stuck. It returns "" if there are none.
func describeUnrestartedNodes(in *Input, at time.Duration) string {
	nodes := slices.DeleteFunc(slices.Clone(in.timeline().Nodes), func(node string) bool {
		_, ok := in.timeline().OutlivedDiskError(node, at)
		return !ok
	})
	if len(nodes) == 0 {
		return ""
	}
	return "\n" + phrase.List(nodes) + " kept running after a disk error and should have " +
		`recovered. If the store's manual demands a restart then, set "restart_after_disk_error: true".`
}
