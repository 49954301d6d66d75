package check

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Changes checks membership changes. A change must be in effect when a node reports that it is
// done; to test that, the same node is asked for the members right afterwards. An operator who
// relies on the report may otherwise stop nodes that are still needed. If nothing else is broken,
// each change must also succeed. At the end, every node must name the members that were asked for.
type Changes struct{}

// Name implements [Checker].
func (Changes) Name() string { return "membership-changes" }

func (Changes) promise() Promise {
	return Promise{Term: "membership changes", Kind: Liveness, Section: ServiceSection, Timed: true}
}

// Needs returns the checker's [Evidence].
func (Changes) Needs() Evidence { return AnyAnswer }

// Check implements [Checker].
func (Changes) Check(_ context.Context, in *Input) Result {
	const property = "members change as requested, and only then"
	found, responders := checkFinalMembers(in)
	changes := 0
	var previous observation
	for _, o := range timeline.Observed(in.History, "membership") {
		if o.Change == "members" && previous.Change == "set-members" && previous.Type == "ok" &&
			previous.Op.Node == o.Op.Node {
			changes++
			want := slices.Sorted(slices.Values(previous.Members))
			have := slices.Sorted(slices.Values(o.Members))
			if !slices.Equal(want, have) {
				found.add(o.Op.Node, class.ChangeNotInForce,
					"%s acknowledged a change of the members to %s, but listed %s right afterwards.\n"+
						"It acknowledged the change at %s.",
					o.Op.Node, formatNodes(want), formatNodes(have),
					phrase.Time(previous.Op.Time)).Time = o.Op.Time
			}
		}
		previous = o
	}
	limit := in.Promises.AvailabilityLimit
	bootTime := in.timeline().BootTime() // a joining node needs this long to start
	if c := longestStalledChange(in); limit > 0 && c.Length() > limit+bootTime {
		changes++
		found.add("", class.ChangeNeverDone,
			"A change of the members to %s did not complete in %.0f s, although clients were served and "+
				"no fault prevented it.\n"+
				"The change was first requested at %s, and was still incomplete at %s.",
			formatNodes(c.want), c.Length().Seconds(), phrase.Time(c.From), phrase.Time(c.To)).Time = c.From
	}
	if changes+responders == 0 {
		return notObservable(property, "no membership change was reported as complete")
	}
	summary := phrase.Count(changes, "change")
	if responders > 0 {
		summary += ", final membership checked on " + phrase.Count(responders, "node")
	}
	return resultOf(property, summary, found)
}

// stalledChange is an interval in which a node was asked, without success, to change the members to
// want.
type stalledChange struct {
	interval
	want []string
}

const (
	// maxRetryPause is the longest pause after which a request still counts as a retry of the same
	// change. It allows for finding the leader between two requests.
	maxRetryPause = 5 * time.Second
	// A change takes only a few messages between nodes. It counts as stalled if retries fail for
	// longer than changeLimit, or if a single request gets no response within requestLimit.
	changeLimit, requestLimit = 15 * time.Second, 8 * time.Second
	// maxServicePause is the longest time without a success in which the cluster still counts as
	// serving.
	maxServicePause = time.Second
)

// longestStalledChange finds the change that was requested for the longest time without success,
// while clients were served and nothing else was broken.
func longestStalledChange(in *Input) (longest stalledChange) {
	var current stalledChange
	var request *history.Op // the last request, if it is for the same change
	for _, o := range timeline.Observed(in.History, "membership") {
		if o.Change != "set-members" {
			continue
		}
		if o.Type == "invoke" {
			want := slices.Sorted(slices.Values(o.Members))
			if request == nil || !slices.Equal(want, current.want) || request.Node != o.Op.Node ||
				o.Op.Time-current.To > maxRetryPause {
				current = stalledChange{interval{From: o.Op.Time, To: o.Op.Time}, want}
			}
			request = o.Op
			continue
		}
		current.To = o.Op.Time
		if o.Type == "ok" || o.Deposed || request == nil {
			current = stalledChange{}
			continue
		}
		// If the retries together are within their limit, the last request may still exceed its own.
		candidate := current
		if candidate.Length() <= changeLimit {
			candidate.From = request.Time
		}
		if candidate.Length() > max(longest.Length(), requestLimit) &&
			in.timeline().MustChangeMembers(candidate.interval) && servedThroughout(in, candidate.interval) {
			longest = candidate
		}
	}
	return longest
}

// servedThroughout reports whether no more than maxServicePause passed without a success during g.
func servedThroughout(in *Input, g interval) bool {
	successTimes := []time.Duration{g.From, g.To}
	calls, _ := in.Calls() // without calls no client was served
	for i := range calls {
		if c := &calls[i]; c.Outcome == history.Ok && c.To > g.From && c.To < g.To {
			successTimes = append(successTimes, c.To)
		}
	}
	slices.Sort(successTimes)
	for i, at := range successTimes[1:] {
		if at-successTimes[i] > maxServicePause {
			return false
		}
	}
	return true
}
