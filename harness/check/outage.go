package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/outage"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Outage says what did not work, and when, in the [Finding] of an outage.
type Outage struct {
	// Scope is "cluster", "node" or "key". The finding names the node or the key.
	Scope string `json:"scope"`
	// Functions are the functions that did not succeed; empty for all.
	Functions []string `json:"functions,omitempty"`
	// From and To bound the whole time without a success. The times of the finding leave out the parts
	// that are exempt.
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
	// Limit is the longest outage that was allowed, or 0 if the finding does not depend on it.
	Limit time.Duration `json:"limit_ns,omitempty"`
	// Status reports that the failed requests were those for a node's status.
	Status bool `json:"status,omitempty"`
}

// gap is a time without a success.
type gap = timeline.Interval

// outages returns the requests of the run, and finds their outages. Checkers share it.
func (in *Input) outages() *outage.Run {
	in.service.once.Do(func() { in.service.run = outage.New(in.History, &in.Promises, in.timeline()) })
	return in.service.run
}

// outageFinding returns a finding with the place and the times of o, but without class and text.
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

// failedFunctions returns [Outage.Functions].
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

// whatFailed completes "no ... succeeded": "cas or write", or "operation on node n2".
func whatFailed(o *outage.Outage) string {
	if o.F == outage.Status {
		return "status request to node " + o.Node
	}
	place := phrase.Truncate(strings.Join(strings.Fields(o.Place()), " "), 60) // keys are any text
	what := cmp.Or(strings.Join(failedFunctions(o), " or "), "operation")
	if len(failedFunctions(o)) > 2 { // the evidence lists them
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

// outageLength formats the part of an outage that counts, precisely enough to exceed the limit.
func outageLength(o *outage.Outage) string {
	if text := roundSeconds(o.Counted.Length()); text != roundSeconds(o.Limit) {
		return text
	}
	return phrase.Time(o.Counted.Length())
}

// outageSummary returns the summary of a proved outage. although says why the store had to serve.
func outageSummary(o *outage.Outage, although string) string {
	return fmt.Sprintf("No %s succeeded for %s although %s; the limit is %s.", whatFailed(o),
		outageLength(o), although, roundSeconds(o.Limit))
}

// describeOutageTimes returns a line of evidence with the part of an outage that counts.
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

// byExemption groups outages that are not proved by the exemption that decided them.
func byExemption(all []outage.Outage) (groups [][]outage.Outage) {
	for _, o := range all {
		group := collect.FindOrAdd(&groups, nil, func(group []outage.Outage) bool {
			return group[0].Decisive().Name == o.Decisive().Name
		})
		*group = append(*group, o)
	}
	return groups
}

// describeGroup describes the first outage of a group of [byExemption], and counts the others.
func describeGroup(group []outage.Outage) string {
	if len(group) == 1 {
		return group[0].String()
	}
	return fmt.Sprintf("%s; the same applies to %s", &group[0],
		phrase.Count(len(group)-1, "other gap"))
}

// examplesOf returns the outages for [Result.Details]: the first few of each group of
// [byExemption].
func examplesOf(groups [][]outage.Outage) []outage.Outage {
	const perExemption = 10
	all := []outage.Outage{}
	for _, group := range groups {
		all = append(all, group[:min(len(group), perExemption)]...)
	}
	return all
}

// followersRefuse reports whether followers were asked to read, and never served any request.
func followersRefuse(in *Input) (asked bool) {
	t := in.timeline()
	for _, r := range in.outages().Requests {
		if !t.Follows(r.Node, r.From) || !t.Follows(r.Node, r.From+statusLag) {
			continue
		}
		if r.Succeeded && t.Follows(r.Node, r.To+statusLag) {
			return false
		}
		asked = asked || r.Access != service.Writes
	}
	return asked
}
