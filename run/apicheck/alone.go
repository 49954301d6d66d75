package apicheck

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// The reasons why the response of a follower may be that of the leader.
const (
	mayForward api.Reason = "followers may forward it"
	notAlone   api.Reason = "no follower accepted it without the leader"
	aloneWaits api.Reason = "a follower that was cut off was slow, as if it tried the leader first"
	// That is no finding, since such a follower may serve old state.
	aloneDiffers api.Reason = "a follower responded otherwise once it was cut off"
)

// aloneRecord is what a follower did with a read while it was cut off.
type aloneRecord struct {
	api.Alone
	node  string
	after *checkpoint // the latest before the partition, or nil
}

// minLeaderWait is less than a node waits for the leader before it answers from its own state.
const minLeaderWait = 100 * time.Millisecond

// findForwarded finds out which reads followers may forward at checkpoints. It is not enough that a
// follower answers when it is cut off, since it may use its own state only then.
func (t *table) findForwarded() {
	t.forwarded = map[string]api.Reason{}
	for _, r := range t.rows() {
		t.forwarded[r.Name] = mayForward
	}
	doubts := map[string]api.Reason{}
	for _, a := range t.alone {
		switch {
		case !a.Answered && t.forwarded[a.Name] != "":
			t.forwarded[a.Name] = notAlone
		case !a.Answered:
		case a.Differs:
			doubts[a.Name] = aloneDiffers
		case a.Latency > 3*t.usualLatency(a.Name)+minLeaderWait:
			doubts[a.Name] = cmp.Or(doubts[a.Name], aloneWaits)
		default:
			t.forwarded[a.Name] = ""
		}
		a.markRows()
	}
	maps.Copy(t.forwarded, doubts)
}

// markRows notes the responses of the latest checkpoint that the follower has given again.
func (a aloneRecord) markRows() {
	if a.after == nil {
		return
	}
	for _, r := range a.after.rows {
		if slices.ContainsFunc(a.Same, func(same api.Request) bool { return same.ID() == r.ID() }) {
			r.alone = append(r.alone, a.node)
		}
	}
}

// usualLatency returns the median latency of the successful reads with a name, or 0.
func (t *table) usualLatency(name string) time.Duration {
	var all []time.Duration
	for _, r := range named(name, t.reads) {
		if r.end.Type == history.Ok {
			all = append(all, r.end.Time-r.begin.Time)
		}
	}
	slices.Sort(all)
	return append(all, 0)[len(all)/2]
}
