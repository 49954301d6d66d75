package check

import (
	"cmp"
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// checkGroups runs c. If the history has several Raft groups, each finding names its group, and c
// runs once per group if its promise holds for each group by itself.
func checkGroups(ctx context.Context, in *Input, c Checker) Result {
	if len(in.groups()) == 0 {
		return c.Check(ctx, in)
	}
	if declared, ok := c.(builtIn); ok && declared.promise().perGroup {
		return checkEachGroup(ctx, in.groups(), c)
	}
	res := c.Check(ctx, in)
	for i := range res.Findings {
		res.Findings[i].setGroup(in.groupOf(&res.Findings[i]))
	}
	return res
}

// groups returns an input for each Raft group. If some operations belong to no single group, such
// as transactions, the list ends with in itself.
func (in *Input) groups() []*Input {
	if len(in.Promises.Groups) == 0 {
		return nil
	}
	cache := &in.groupCache
	cache.once.Do(func() {
		for _, h := range timeline.ByGroup(in.History) {
			p := in.Promises
			p.Sharded, p.Groups = h.Header.Sharded, h.Header.Groups
			p.Members = p.Kinds.WithNonVoters(p.Groups[0].Among(in.finalVoters()))
			cache.all = append(cache.all, &Input{History: h, Promises: p, Dir: in.Dir})
		}
		calls, _ := in.Calls() // checkers report the error
		hasNoGroup := func(c history.Call) bool { return in.History.Invocation(&c).Group == "" }
		if slices.ContainsFunc(calls, hasNoGroup) {
			cache.all = append(cache.all, in)
		}
	})
	return cache.all
}

// isUnusedGroup reports whether in is the input for a Raft group that has none of the run's keys.
func (in *Input) isUnusedGroup() bool {
	return timeline.GroupOf(in.History) != "" && len(in.outages().Requests) == 0
}

// groupHasMoved reports whether a group's members, as its final leader lists them, differ from its
// members at boot. in is the input for that group.
func (in *Input) groupHasMoved() bool {
	atBoot := in.Promises.Groups[0].Members
	for _, o := range timeline.Observed(in.History, "final_status") {
		if atBoot != nil && o.GroupMembers != "" && topology.Leads(o.Role) {
			members := collect.AppendUnique(strings.Fields(o.GroupMembers), o.Op.Node)
			slices.Sort(members)
			return !slices.Equal(slices.Compact(members), atBoot)
		}
	}
	return false
}

// groupOf returns the Raft group of the client operations that prove a finding, or else of its key.
// It returns "" unless there is exactly one such group.
func (in *Input) groupOf(f *Finding) string {
	var groups []string
	for _, index := range f.Ops {
		if op := in.History.Ops.At(int(index)); op.Process.IsClient() {
			groups = collect.AppendUnique(groups, op.Group)
		}
	}
	if len(groups) == 1 {
		return groups[0]
	}
	if len(groups) == 0 && f.Key != "" {
		for op := range in.History.Ops.All() {
			if op.Key == f.Key {
				return op.Group
			}
		}
	}
	return ""
}

// setGroup sets f.Group, and names the group in the summary.
func (f *Finding) setGroup(group string) {
	if group != "" {
		f.Group = group
		f.Text = phrase.Capitalize(labelGroup(group, f.Text))
	}
}

// labelGroup begins a sentence or a clause with the name of a group, if any.
func labelGroup(group, text string) string {
	if group == "" || text == "" {
		return text
	}
	if capitalizedWord.MatchString(text) {
		text = strings.ToLower(text[:1]) + text[1:]
	}
	return "in group " + group + ", " + text
}

var capitalizedWord = regexp.MustCompile(`^[A-Z][a-z]* `)

// checkEachGroup runs c on each input. It returns the worst result, with the findings of all
// results that have the same verdict.
func checkEachGroup(ctx context.Context, inputs []*Input, c Checker) Result {
	var results []Result
	var summaries, notes, unused []string
	for _, in := range inputs {
		res := c.Check(ctx, in)
		group := timeline.GroupOf(in.History)
		// A broken safety rule needs no knowledge of the members. All other verdicts do.
		brokeSafety := res.Validity == Invalid && KindOf(c.Name()) == Safety
		dependsOnMembers := !brokeSafety && res.Validity != NotObservable
		if group != "" && dependsOnMembers && in.groupHasMoved() {
			res = unknown(res.Property, "the members changed after the boot, but raftcheck supports only "+
				`fixed groups; let the status fail until all have joined, or set "sharded: true" instead`)
		}
		for i := range res.Findings {
			res.Findings[i].setGroup(group)
		}
		for _, note := range res.Notes {
			notes = append(notes, labelGroup(group, note))
		}
		if res.Validity == NotObservable {
			res.Summary = "not checked: " + res.Reason
		} else {
			res.Code = cmp.Or(res.Code, res.Reason)
			res.Reason = labelGroup(group, res.Reason)
		}
		if group != "" && res.Summary != "" {
			summaries = append(summaries, labelGroup(group, res.Summary))
		}
		if in.isUnusedGroup() {
			unused = append(unused, group)
		}
		results = append(results, res)
	}
	slices.SortStableFunc(results, func(a, b Result) int {
		return b.Validity.severity() - a.Validity.severity()
	})
	merged := results[0]
	for _, res := range results[1:] {
		merged.Include(res)
	}
	merged.Summary, merged.Notes = strings.Join(summaries, "; "), notes
	if merged.Details != nil {
		merged.Details = mergeOutageDetails(results, unused)
	}
	if merged.Validity == NotObservable {
		merged.Summary = ""
	}
	if len(merged.Findings) > 0 {
		merged.Code = ""
	}
	return merged
}

// outageDetails has the [Result.Details] of both [Availability] and [Recovery].
type outageDetails struct {
	Longest    time.Duration   `json:"longest_ns"`
	From       time.Duration   `json:"from_ns"`
	Checked    time.Duration   `json:"checked_ns"`
	Worked     time.Duration   `json:"worked_ns"`
	Slowest    time.Duration   `json:"slowest_ns"`
	Exemptions map[string]int  `json:"exemptions"`
	Examples   []outage.Outage `json:"examples"`
	// UnusedGroups names the Raft groups that had no requests of their own.
	UnusedGroups []string `json:"unused_groups,omitempty"`
}

// mergeOutageDetails returns the exempt outages of all groups, their longest outage and slowest
// recovery, and their average times.
func mergeOutageDetails(results []Result, unusedGroups []string) json.RawMessage {
	sum := outageDetails{Exemptions: map[string]int{}, Examples: []outage.Outage{},
		UnusedGroups: unusedGroups}
	for _, res := range results {
		var d outageDetails
		_ = json.Unmarshal(res.Details, &d) // a group that was not checked has no details
		if d.Longest > sum.Longest {
			sum.Longest, sum.From = d.Longest, d.From
		}
		sum.Checked += d.Checked / time.Duration(len(results))
		sum.Worked += d.Worked / time.Duration(len(results))
		sum.Slowest = max(sum.Slowest, d.Slowest)
		sum.Examples = append(sum.Examples, d.Examples...)
		for name, n := range d.Exemptions {
			sum.Exemptions[name] += n
		}
	}
	return encodeDetails(sum)
}
