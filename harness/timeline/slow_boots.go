package timeline

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// WithSlowBoots returns the timeline in which each boot whose end was not seen lasts as long as it
// may have: until the node accepted a write, or else for the boot limit. It returns nil if there is
// no such boot. Only an attached cluster has them, if the status of a node never names a leader: no
// first boot shows how long that node needs, and it may respond long before it is ready.
func (t *Timeline) WithSlowBoots(h *history.History) *Timeline {
	if t.attached == nil {
		return nil
	}
	slow, found := *t, false
	slow.spans = maps.Clone(t.spans)
	for _, x := range t.Exits {
		node := x.Op.Node
		namesLeader := func(o Observation) bool { return o.Op.Node == node && o.KnowsLeader() }
		if x.BackAt == history.Never || slices.ContainsFunc(t.statuses, namesLeader) {
			continue
		}
		readyAt := min(t.restartTime(&x), x.BackAt) + t.rebootLimit
		boot := Span{State: Booting, From: x.BackAt, To: min(readyAt, firstWrite(h, node, x.BackAt)),
			Cause: x.Cause}
		if boot.From < boot.To {
			slow.spans[node], found = append(slices.Clone(slow.spans[node]), boot), true
			slices.SortStableFunc(slow.spans[node], func(a, b Span) int {
				return cmp.Compare(a.From, b.From)
			})
		}
	}
	if !found {
		return nil
	}
	return &slow
}

// firstWrite returns the end of the first write that a node accepted since a time, or
// [history.Never].
func firstWrite(h *history.History, node string, since time.Duration) time.Duration {
	calls, _ := h.Calls() // checkers report invalid calls
	for i := range calls {
		if c := &calls[i]; c.Outcome == history.Ok && c.From >= since {
			if op := h.Served(c); op.Node == node && !op.OnlyReads() && !h.Completion(c).FromRead {
				return c.To
			}
		}
	}
	return history.Never
}
