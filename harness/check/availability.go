package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Availability checks that the cluster has no outage above the limit: of all requests, of its
// reads, of its writes or of one function. It notes each outage that is exempt, with the reason.
type Availability struct{}

// Name implements [Checker].
func (Availability) Name() string { return "availability" }

// Check implements [Checker].
func (Availability) Check(ctx context.Context, in *Input) Result {
	const property = "available while a majority can talk"
	if _, err := in.Calls(); err != nil {
		return unknown(property, "%v", err)
	}
	run, limit := in.outages(), in.Promises.AvailabilityLimit
	all := run.OfCluster(limit)
	unproved := withVerdict(all, outage.Undecided, outage.Exempt)
	groups := byExemption(unproved)
	longest, _ := run.Requests.ForCluster(in.History).LongestOutage()
	checked, worked := run.Checked(limit)
	exemptions := map[string]int{}
	var notes []string
	for _, group := range groups {
		exemptions[group[0].Decisive().Name], notes = len(group), append(notes, describeGroup(group))
	}
	res := Result{Property: property, Validity: Valid, Notes: notes,
		Summary: fmt.Sprintf("checked for %d %% of the time, with a limit of %.1f s",
			100*checked/max(worked, 1), limit.Seconds()),
		Details: details(map[string]any{"longest_ns": longest.Length(), "from_ns": longest.From,
			"checked_ns": checked, "worked_ns": worked, "exemptions": exemptions,
			"examples": examplesOf(groups)})}
	switch proved := withVerdict(all, outage.Proved); {
	case in.Promises.Attached.IsPassive():
		figures := res.Details
		res = passiveAvailability(in, all)
		res.Details = figures
	case limit == 0:
		res.Validity, res.Summary = NotObservable, "not checked, since there is no limit"
		res.Reason = fmt.Sprintf("no limit on outages was set: longest outage: %.3f s, at %s",
			longest.Length().Seconds(), phrase.Time(longest.From))
	case len(proved) > 0 && run.OwesFirstWrite() && proved[0].Access != service.Reads:
		res.Findings = []Finding{noWriteFinding(in, &proved[0])}
	case len(proved) > 0:
		threads := endedThreads(ctx, in, in.Promises.Nodes...)
		for _, o := range proved {
			res.Findings = append(res.Findings, unavailableFinding(in, &o, threads))
		}
	case len(unproved) > 0 && unproved[0].Verdict == outage.Undecided:
		why := outageUndecided(&unproved[0])
		res.Validity, res.Reason, res.Code = Unknown, why.Text, why.Code
	case len(run.Requests) == 0 || checked == 0 && worked > 0:
		res.Validity, res.Reason = NotObservable, "no operation ran while a majority could communicate"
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
		silentNodes(in, f.Until)
	f.addAttempts(in, o.Requests, o.Counted)
	f.addThreads(threads)
	f.Text += missedFailover(in, o.Counted) + outlivedDiskErrors(in, f.Until-1)
	return f
}

// whyAvailabilityWasRequired returns a clause about the nodes that worked during an outage.
func whyAvailabilityWasRequired(in *Input) string {
	if len(in.Promises.Kinds) == 0 {
		return "a quorum was healthy"
	}
	return "a quorum and enough nodes of each kind were healthy"
}

// missedFailover names the nodes that were out during an outage, and on which others may depend. It
// returns "" if there are none, or if the cluster has only voters.
func missedFailover(in *Input, during gap) string {
	var out []string
	t := in.timeline()
	for _, node := range t.Nodes {
		kind, s := in.Promises.Kinds.Of(node), t.At(node, during.From+during.Length()/2)
		if s.Cause >= 0 && (!kind.Votes || t.IsBehindGateways()) {
			out = append(out, fmt.Sprintf("%s (%s, %s)", node, kind.Name, s.State))
		}
	}
	if len(out) == 0 {
		return ""
	}
	return "\nThe other nodes did not take over from " + phrase.List(out) + "; if the store is " +
		`not meant to do so, raise "needed" of that kind in the system file.`
}

// silentNodes names the nodes that have not answered since their start, although they count as up
// at the end of an outage because their time to boot has passed.
func silentNodes(in *Input, end time.Duration) (text string) {
	for _, node := range in.timeline().Nodes {
		if s := in.timeline().At(node, end-1); s.State == timeline.Booting {
			text += fmt.Sprintf("\n%s had not responded since its start at %s.", node,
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
	return "\n" + phrase.List(nodes) + " kept running after a disk error and should have " +
		`recovered. If the store's manual demands a restart then, set "restart_after_disk_error: true".`
}
