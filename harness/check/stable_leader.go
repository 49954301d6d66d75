package check

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// stableLeader checks whether elections stop when no fault is active.
type stableLeader struct{}

// Name implements [Checker].
func (stableLeader) Name() string { return "stable-leader" }

func (stableLeader) promise() Promise {
	return Promise{Term: "stable leader", Kind: Liveness, Section: ServiceSection, Timed: true,
		perGroup: true}
}

// Needs returns the checker's [Evidence].
func (stableLeader) Needs() Evidence { return AnyAnswer }

// maxElectionsPerHeal is the number of elections that a heal may cause: a node that returns may
// depose the leader, and the new leader may hand over to a preferred node.
const maxElectionsPerHeal = 2

const tooBrief doubtReason = "they did not go on for long enough"

// Check implements [Checker].
func (stableLeader) Check(_ context.Context, in *Input) Result {
	const property = "elections stop when faults do"
	t, watchTime := in.timeline(), timing.WatchTime(in.Promises.RecoveryLimit)
	switch {
	case in.Promises.Sharded:
		return notObservable(property, sharded)
	case len(t.Reigns) == 0 || in.Promises.RecoveryLimit == 0:
		return notObservable(property, "no leader was seen, or there is no recovery limit")
	}
	var found []Finding
	var note string
	total, mostElections := 0, maxElectionsPerHeal
	for _, period := range faultFreePeriods(in) {
		elections := t.Elections(period)
		total += len(elections)
		if len(elections) <= maxElectionsPerHeal {
			continue
		}
		text := fmt.Sprintf("%d elections were seen from %.1f s to %.1f s, with no fault active",
			len(elections), period.From.Seconds(), period.To.Seconds())
		// Elections are a finding only if they persist: they must recur in both halves of the last
		// watchTime of the period.
		early := interval{From: period.To - watchTime, To: period.To - watchTime/2}
		late := interval{From: early.To, To: period.To}
		switch {
		case whyBusy(in, period) != "":
			text += "; not a finding, since " + string(whyBusy(in, period))
		case period.Length() < watchTime ||
			min(len(t.Elections(early)), len(t.Elections(late))) < maxElectionsPerHeal:
			text += "; not a finding, since " + string(tooBrief)
		default:
			found = append(found, Finding{Class: string(class.RepeatedElections), Time: elections[0].From,
				Until: elections[len(elections)-1].From,
				Text: fmt.Sprintf("The cluster held %d elections in %s although no fault was active; "+
					"it should have kept its leader.\nThat period lasted from %s to %s.", len(elections),
					roundSeconds(period.Length()), phrase.Time(period.From), phrase.Time(period.To))})
			continue
		}
		if len(elections) > mostElections {
			note, mostElections = text, len(elections)
		}
	}
	res := resultOf(property, phrase.Count(total, "election")+" with no fault active", found)
	if len(found) == 0 && note != "" {
		res = notObservable(property, "the leader changed often, but the run does not prove a bug")
		res.Notes = []string{note}
	}
	return res
}
