package apicheck

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// changedReads says, by name, whether a read has had different responses, once a write had been
// accepted. It has no entry for a read that was always refused. Empty replicas always agree, and so
// do responses whose changing parts are all ignored.
func (t *table) changedReads() map[string]bool {
	captured := map[string]bool{}
	for _, r := range slices.Concat(t.writes, t.reads) {
		for _, ids := range r.Captured {
			for _, id := range ids {
				captured[string(id)] = true
			}
		}
	}
	// A new object could not be read before its write, so its response counts as a change of the
	// responses for other objects. For any other argument that would be no sign of a write.
	first, changed, accepted := map[string]api.Response{}, map[string]bool{}, map[string]bool{}
	add := func(r api.Request, response api.Response, at time.Duration) {
		r.Args = maps.Clone(r.Args)
		for param, arg := range r.Args {
			if captured[string(arg)] {
				delete(r.Args, param)
			}
		}
		response = response.Limit(api.MaxOperationBody)
		id := fmt.Sprint(r.ID(), at > t.upgradedAt) // an upgrade may change a response without a write
		if _, seen := first[id]; !seen {
			first[id] = response
		}
		_, differs := api.Diff(first[id], response)
		changed[r.Name] = changed[r.Name] || differs
		accepted[r.Name] = accepted[r.Name] || !response.Refused
	}
	for _, r := range slices.Concat(t.empty, t.rows()) {
		for _, reply := range r.Responses() {
			add(r.Request, reply.Response, r.at.ended)
		}
	}
	for _, r := range t.reads {
		if r.end.Type == history.Ok && !r.metFault && r.Unread == "" {
			add(r.Request, r.Response, r.end.Time)
		}
	}
	hasWritten := slices.ContainsFunc(t.writes, request.accepted)
	for name := range changed {
		if changed[name] = changed[name] && hasWritten; !accepted[name] {
			delete(changed, name)
		}
	}
	return changed
}

// explainChange says what else than a fault may have changed the state between c and the previous
// checkpoint, or returns "".
func (t *table) explainChange(c *checkpoint) api.Reason {
	switch {
	case t.mayHaveLateWrite(c):
		return api.LateWrite
	case t.drift() > c.previous.Settle:
		return drifts
	}
	return ""
}

// drift returns the longest time after a write at which a response was seen to change by itself.
func (t *table) drift() (longest time.Duration) {
	for _, r := range t.rows() {
		if r.Unchanged > 0 { // a response that never settles says nothing about the state
			longest = max(longest, r.Drift)
		}
	}
	return longest
}

// timeoutLatency is the latency from which a write without a known outcome may have timed out.
const timeoutLatency = time.Second

// mayHaveLateWrite reports whether a write may have taken effect between c and the previous
// checkpoint. Such a write has an unknown outcome, and a fault or a slow node may have held it up.
// It does not count if the applied index has not moved. Once a later write has been accepted, or
// all nodes have been restarted, it counts only if a response now shows it.
func (t *table) mayHaveLateWrite(c *checkpoint) bool {
	knowsIndex := len(c.applied) > 0 && !t.in.Promises.Sharded
	if knowsIndex && maps.Equal(c.applied, c.previous.applied) {
		return false
	}
	var overtakenUntil time.Duration // when the latest accepted write, or restart, began
	for _, w := range t.writes {
		if w.accepted() && w.end.Time < c.Began {
			overtakenUntil = w.begin.Time
		}
	}
	for _, f := range t.in.History.Faults() {
		endsAll := slices.Contains([]string{faultname.KillAll, faultname.DiskPower}, f.Name) &&
			len(f.Nodes) >= len(t.in.Promises.Members)
		if endsAll && f.Installed && f.Asked < c.Began {
			overtakenUntil = max(overtakenUntil, f.Asked)
		}
	}
	return slices.ContainsFunc(t.writes, func(w request) bool {
		wasHeldUp := w.metFault || w.end.Time-w.begin.Time >= timeoutLatency
		return w.end.Type == history.Info && wasHeldUp && w.begin.Time < c.Began &&
			(w.end.Time > overtakenUntil || c.beginsToShow(w))
	})
}

// beginsToShow reports whether a response has gained the unique number of a write since the
// previous checkpoint.
func (c *checkpoint) beginsToShow(w request) bool {
	unique := w.Args[api.UniquePool]
	if unique == nil {
		return false
	}
	number := regexp.MustCompile(`(^|\D)` + regexp.QuoteMeta(api.Text(unique)) + `(\D|$)`)
	count := func(r *api.Reading, leader string) int {
		reply, _ := r.ResponseOf(leader)
		return len(number.FindAll(reply.Body, -1))
	}
	return slices.ContainsFunc(c.rows, func(r *row) bool {
		return r.Previous != nil && count(r.Reading, c.Leader) > count(r.Previous, c.previous.Leader)
	})
}
