package harness

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

func TestOnlyAMemberThatLacksAnAcknowledgedWriteIsBehind(t *testing.T) {
	var a appliedIndexes
	all := map[sut.NodeID]sut.Status{}
	report := func(at time.Duration, indexes map[sut.NodeID]uint64) {
		for id, index := range indexes {
			all[id] = sut.Status{Applied: index}
			a.observe(id, sut.Status{Applied: index}, at)
		}
	}
	report(1, map[sut.NodeID]uint64{"n1": 100, "n2": 100, "n3": 28, "witness": 0})
	a.recordWrite(1, 2)
	a.recordWrite(1, 3) // it began before the index 100 was noted
	if got := a.behind(all); len(got) > 0 {
		t.Errorf("no write is known to follow index 100, but got %v", got)
	}
	a.recordWrite(3, 4)
	// After the last write, n1 alone counts an entry without data.
	report(5, map[sut.NodeID]uint64{"n1": 102, "n2": 101, "n3": 28})
	want := map[sut.NodeID]timeline.Lag{"n3": {Index: 28, Since: 1, Ahead: "n1", AheadIndex: 102}}
	if diff := cmp.Diff(a.behind(all), want); diff != "" {
		t.Errorf("members that are behind (-got +want):\n%s", diff)
	}
}

func TestOnlyANodeThatLacksAWriteIsStalled(t *testing.T) {
	var indexes appliedIndexes
	var stalls []time.Duration
	for now := time.Duration(0); now < 5*time.Second; now += watchInterval {
		// n1 and n2 apply writes for two seconds. n3 stops after the first.
		index := uint64(1 + min(now, 2*time.Second)/watchInterval)
		for id, applied := range map[sut.NodeID]uint64{"n1": index, "n2": index, "n3": 1} {
			indexes.observe(id, sut.Status{Applied: applied}, now)
			if lag, isStalled := indexes.newStall(id, now); isStalled && id == "n3" && lag.Index == 1 {
				stalls = append(stalls, now)
			} else if isStalled {
				t.Errorf("%s is stalled at %v: %+v", id, now, lag)
			}
		}
		if now < 2*time.Second {
			indexes.recordWrite(now, now)
		}
	}
	want := []time.Duration{time.Second, 2 * time.Second, 3 * time.Second, 4 * time.Second}
	if !slices.Equal(stalls, want) {
		t.Errorf("n3 is stalled at %v, want %v", stalls, want)
	}
}

func TestANodeWhoseIndexCannotBeParsedIsNotCalledStuck(t *testing.T) {
	for unparsed, wantLags := range map[string]int{"": 1, `applied "-1"`: 0} {
		var a appliedIndexes
		statuses := map[sut.NodeID]sut.Status{"n1": {Applied: 9}, "n2": {Unparsed: unparsed}}
		a.observe("n2", sut.Status{Applied: 3}, 1)
		for id, st := range statuses {
			a.observe(id, st, 2)
		}
		a.recordWrite(3, 4)
		a.recordWrite(5, 6)
		if lags := a.behind(statuses); len(lags) != wantLags {
			t.Errorf("with %q unparsed: got %v, want %d lags", unparsed, lags, wantLags)
		}
	}
}
