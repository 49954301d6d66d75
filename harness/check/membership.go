package check

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Changes checks membership changes. A change must be in effect when a node reports that it is
// done; to test that, the same node is asked for the members right afterwards. An operator who
// relies on the report may otherwise stop nodes that are still needed. If nothing else is broken,
// each change must also succeed. At the end, every node must name the members that were asked for.
type Changes struct{}

// Name implements [Checker].
func (Changes) Name() string { return "membership-changes" }

// Check implements [Checker].
func (Changes) Check(_ context.Context, in *Input) Result {
	const property = "members change as requested, and only then"
	found, answered := judgeFinalMembers(in)
	asked := 0
	var before observation
	for _, s := range timeline.Observed(in.History, "membership") {
		if s.Change == "members" && before.Change == "set-members" && before.Type == "ok" &&
			before.Op.Node == s.Op.Node {
			asked++
			want := slices.Sorted(slices.Values(before.Members))
			have := slices.Sorted(slices.Values(s.Members))
			if !slices.Equal(want, have) {
				found.add(s.Op.Node, class.ChangeNotInForce,
					"%s acknowledged a change of the members to %s, but listed %s right afterwards.\n"+
						"It acknowledged the change at %s.",
					s.Op.Node, nodeSet(want), nodeSet(have), phrase.Time(before.Op.Time)).Time = s.Op.Time
			}
		}
		before = s
	}
	limit := in.Promises.AvailabilityLimit
	boot := in.timeline().BootTime() // of a new member
	if c := longestStalledChange(in); limit > 0 && c.Length() > limit+boot {
		asked++
		found.add("", class.ChangeNeverDone,
			"A change of the members to %s did not complete in %.0f s, although clients were served and "+
				"no fault prevented it.\n"+
				"The change was first requested at %s, and was still incomplete at %s.",
			nodeSet(c.want), c.Length().Seconds(), phrase.Time(c.From), phrase.Time(c.To)).Time = c.From
	}
	if asked+answered == 0 {
		return notObservable(property, "no membership change was reported as complete")
	}
	summary := phrase.Count(asked, "change")
	if answered > 0 {
		summary += ", final membership checked on " + phrase.Count(answered, "node")
	}
	return judged(property, summary, found)
}

// stalledChange is a time in which a node was asked to change the members, without success.
type stalledChange struct {
	gap
	want []string
}

const (
	// changePause is the longest time between two requests for the same change: the leader must be
	// found in between.
	changePause = 5 * time.Second
	// A change takes a few messages between nodes. changeLimit bounds the time with repeated requests,
	// requestLimit the time of a single request without a response.
	changeLimit, requestLimit = 15 * time.Second, 8 * time.Second
	// servedPause is the longest time without a success in which the cluster still counts as serving.
	servedPause = time.Second
)

// longestStalledChange finds the change that was requested for the longest time without success,
// while clients were served and nothing else was broken.
func longestStalledChange(in *Input) (worst stalledChange) {
	var now stalledChange
	var request *history.Op // the last request, if it is for the same change
	for _, s := range timeline.Observed(in.History, "membership") {
		if s.Change != "set-members" {
			continue
		}
		if s.Type == "invoke" {
			want := slices.Sorted(slices.Values(s.Members))
			if request == nil || !slices.Equal(want, now.want) || request.Node != s.Op.Node ||
				s.Op.Time-now.To > changePause {
				now = stalledChange{gap{From: s.Op.Time, To: s.Op.Time}, want}
			}
			request = s.Op
			continue
		}
		now.To = s.Op.Time
		if s.Type == "ok" || s.Deposed || request == nil {
			now = stalledChange{}
			continue
		}
		long := now
		if long.Length() <= changeLimit {
			long.From = request.Time
		}
		if long.Length() > max(worst.Length(), requestLimit) &&
			in.timeline().MustChangeMembers(long.gap) && servedThroughout(in, long.gap) {
			worst = long
		}
	}
	return worst
}

// servedThroughout reports whether no more than servedPause passed without a success during g.
func servedThroughout(in *Input, g gap) bool {
	served := []time.Duration{g.From, g.To}
	calls, _ := in.Calls() // without calls no client was served
	for i := range calls {
		if c := &calls[i]; c.Outcome == history.Ok && c.To > g.From && c.To < g.To {
			served = append(served, c.To)
		}
	}
	slices.Sort(served)
	for i, at := range served[1:] {
		if at-served[i] > servedPause {
			return false
		}
	}
	return true
}
