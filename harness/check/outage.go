package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Outage says what did not work, and when, in the [Finding] of an outage.
type Outage struct {
	// Scope is "cluster", "node" or "key". The finding names the node or the key.
	Scope string `json:"scope"`
	// Functions are the functions that did not succeed; empty for all.
	Functions []string `json:"functions,omitempty"`
	// From and To bound the whole interval without a success. In contrast, [Finding.Time] and
	// [Finding.Until] leave out the parts that are exempt, such as time without a quorum.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Limit is the longest outage that was allowed, or 0 if the finding does not depend on it.
	Limit time.Duration `json:"limit_ns,omitempty"`
	// Status reports that the failed requests were those for a node's status.
	Status bool `json:"status,omitempty"`
	// State says what was wrong when the outage passed its limit, such as "no leader". If requests
	// were refused, Error is a typical error. Findings of earlier releases lack both.
	State string `json:"state,omitempty"`
	Error string `json:"error,omitempty"`
}

// interval is a span of time on the run's clock.
type interval = timeline.Interval

// outages returns the outage analysis of the run. It is built on first use and shared by all
// checkers.
func (in *Input) outages() *outage.Run {
	in.outageCache.once.Do(func() {
		in.outageCache.run = outage.New(in.History, &in.Promises, in.timeline())
	})
	return in.outageCache.run
}

// outageFinding returns a finding with the node, key and times of o. The caller sets Class and
// Text.
func outageFinding(o *outage.Outage) Finding {
	fields := &Outage{Scope: cause.ClusterScope, Functions: failedFunctions(o), From: o.Gap.From,
		To: o.Gap.To, Limit: o.Limit, Status: o.F == outage.Status}
	switch {
	case o.Node != "":
		fields.Scope = cause.NodeScope
	case o.Key != "":
		fields.Scope = cause.KeyScope
	}
	return Finding{Node: o.Node, Key: o.Key, Time: o.Counted.From, Until: o.Counted.To, Outage: fields}
}

// addState records what was wrong during the outage of f, with each node's status as evidence.
func (f *Finding) addState(d outage.Diagnosis) {
	f.Outage.State, f.Outage.Error = string(d.State), phrase.Truncate(d.Error, 1000)
	var statuses []string
	for _, n := range d.Nodes {
		statuses = append(statuses, n.String())
	}
	f.Text += quoteLines(fmt.Sprintf("The state at %s (%s)", phrase.Time(d.At), d.State), statuses...)
}

// failedFunctions returns the sorted names of the functions that failed during o, or nil if the
// outage is not limited to certain functions.
func failedFunctions(o *outage.Outage) (names []string) {
	if o.Access == "" && o.F != timeline.Watch {
		return nil
	}
	for _, r := range o.Requests {
		names = collect.AppendUnique(names, r.F)
	}
	slices.Sort(names)
	return names
}

// whatFailed returns the subject for the sentence "no ... succeeded", such as "cas or write" or
// "operation on node n2".
func whatFailed(o *outage.Outage) string {
	if o.F == outage.Status {
		return "status request to node " + o.Node
	}
	// A key may be long or contain line breaks.
	place := phrase.Truncate(strings.Join(strings.Fields(o.Place()), " "), 60)
	what := cmp.Or(strings.Join(failedFunctions(o), " or "), "operation")
	if len(failedFunctions(o)) > 2 { // too many for a summary, so say "read" or "write"
		what = strings.TrimSuffix(string(o.Access), "s")
	}
	return strings.TrimSpace(what + " " + place)
}

// roundSeconds formats a duration for a summary: "12 s", "2.5 s", "0.04 s".
func roundSeconds(d time.Duration) string {
	if d >= 10*time.Second {
		return fmt.Sprintf("%.0f s", d.Seconds())
	}
	return fmt.Sprintf("%.2g s", d.Round(time.Millisecond).Seconds())
}

// outageLength formats the length of the non-exempt part of o. It uses more digits if the rounded
// length would look equal to the limit.
func outageLength(o *outage.Outage) string {
	if text := roundSeconds(o.Counted.Length()); text != roundSeconds(o.Limit) {
		return text
	}
	return phrase.Time(o.Counted.Length())
}

// outageSummary returns the summary of a proved outage. whyRequired is a clause that says why the
// store had to serve.
func outageSummary(o *outage.Outage, whyRequired string) string {
	return fmt.Sprintf("No %s succeeded for %s although %s; the limit is %s.", whatFailed(o),
		outageLength(o), whyRequired, roundSeconds(o.Limit))
}

// describeOutageTimes returns a line of evidence with the times of the non-exempt part of o.
func describeOutageTimes(o *outage.Outage) string {
	return fmt.Sprintf("\nClients kept trying from %s to %s.", phrase.Time(o.Counted.From),
		phrase.Time(o.Counted.To))
}

// withVerdict returns the outages with one of the verdicts, the longest first.
func withVerdict(all []outage.Outage, verdicts ...outage.Verdict) []outage.Outage {
	all = slices.DeleteFunc(slices.Clone(all), func(o outage.Outage) bool {
		return !slices.Contains(verdicts, o.Verdict)
	})
	slices.SortStableFunc(all, func(a, b outage.Outage) int {
		return cmp.Or(cmp.Compare(b.Counted.Length(), a.Counted.Length()),
			cmp.Compare(b.Gap.Length(), a.Gap.Length()))
	})
	return all
}

// groupByExemption groups exempt or undecided outages by the exemption that decided their verdict.
func groupByExemption(all []outage.Outage) (groups [][]outage.Outage) {
	for _, o := range all {
		group := collect.FindOrAdd(&groups, nil, func(group []outage.Outage) bool {
			return group[0].Decisive().Name == o.Decisive().Name
		})
		*group = append(*group, o)
	}
	return groups
}

// describeGroup describes the first outage of a group of [groupByExemption], and counts the others.
func describeGroup(group []outage.Outage) string {
	if len(group) == 1 {
		return group[0].String()
	}
	return fmt.Sprintf("%s; the same applies to %s", &group[0],
		phrase.Count(len(group)-1, "other gap"))
}

// examplesOf returns the outages for [Result.Details]: the first few of each group of
// [groupByExemption].
func examplesOf(groups [][]outage.Outage) []outage.Outage {
	const perExemption = 10
	all := []outage.Outage{}
	for _, group := range groups {
		all = append(all, group[:min(len(group), perExemption)]...)
	}
	return all
}

// followersNeverServed reports whether followers received reads, but never served any request. That
// suggests a store in which only the leader serves clients. A node counts as a follower only if it
// still is one statusLag later, since statuses show an election late.
func followersNeverServed(in *Input) (gotReads bool) {
	t := in.timeline()
	for _, r := range in.outages().Requests {
		if !t.Follows(r.Node, r.From) || !t.Follows(r.Node, r.From+statusLag) {
			continue
		}
		if r.Succeeded && t.Follows(r.Node, r.To+statusLag) {
			return false
		}
		gotReads = gotReads || r.Access != servicelevel.Writes
	}
	return gotReads
}
