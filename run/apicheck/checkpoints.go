// Package apicheck checks the responses to the requests that a system file lists; see [api].
//
// One [table] says for each read with its arguments, each node and each checkpoint whether the
// response was the same, was different, or was not compared. The checkers only read that table.
package apicheck

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// recording is what a history has recorded about the store's own reads.
type recording struct {
	checkpoints []*checkpoint
	comparer    *api.Comparer
	empty       []*row        // from before the first write
	upgradedAt  time.Duration // when the first node was upgraded, or [history.Never]
	alone       []aloneRecord
}

// checkpoint is a time at which clients had stopped and the nodes were compared.
type checkpoint struct {
	api.Checkpoint
	ended    time.Duration
	rows     []*row
	previous *checkpoint // nil for the first checkpoint
	// applied has the highest applied index of each Raft group, if nodes report it.
	applied map[string]uint64
	// faults names the faults since the previous checkpoint, if no client wrote in between.
	faults []string
}

// readRecording reads and compares the checkpoints of a history.
func readRecording(h *history.History) (*recording, error) {
	rec := &recording{comparer: api.NewComparer(), upgradedAt: history.Never}
	next, bodies := &checkpoint{}, map[string]json.RawMessage{}
	var statuses []history.Op // since the previous checkpoint
	for op := range h.Ops.All() {
		var err error
		switch {
		case op.Process.IsClient():
			if result, ok := api.ResultOf(&op); ok && op.Type != history.Invoke {
				rec.comparer.Learn(&op, result, op.Time > rec.upgradedAt)
			}
		case op.F == faultname.Upgrade:
			rec.upgradedAt = min(rec.upgradedAt, op.Time)
		case op.F == "status", op.F == "final_status":
			statuses = append(statuses, op)
		case op.F == api.BodyObservation:
			var stored api.StoredBody
			err = json.Unmarshal(op.Value, &stored)
			bodies[stored.Digest] = stored.Body
		case op.F == api.AloneObservation:
			alone := aloneRecord{node: op.Node, after: next.previous}
			err = json.Unmarshal(op.Value, &alone.Alone)
			rec.alone = append(rec.alone, alone)
		case op.F == api.EmptyObservation:
			r := &row{Reading: &api.Reading{}, at: &checkpoint{}}
			err = json.Unmarshal(op.Value, r.Reading)
			rec.comparer.LearnReading(r.Reading)
			rec.empty = append(rec.empty, r)
		case op.F == api.ReadingObservation:
			r := &row{Reading: &api.Reading{}, at: next, index: op.Index}
			err = json.Unmarshal(op.Value, r.Reading)
			r.restoreBodies(bodies)
			next.rows = append(next.rows, r)
		case op.F == api.CheckpointObservation:
			err = json.Unmarshal(op.Value, &next.Checkpoint)
			next.ended, next.applied = op.Time, appliedSince(next.Began, statuses)
			next.compare(h, rec.comparer)
			rec.checkpoints = append(rec.checkpoints, next)
			next, statuses = &checkpoint{previous: next}, nil
		}
		if err != nil {
			return nil, fmt.Errorf("operation %d of the history: %w", op.Index, err)
		}
	}
	return rec, nil
}

// restoreBodies puts the stored bodies in place of their digests.
func (r *row) restoreBodies(bodies map[string]json.RawMessage) {
	for i := range r.Replies {
		if reply := &r.Replies[i]; bodies[reply.Digest] != nil {
			reply.Body, reply.Digest = bodies[reply.Digest], ""
		}
	}
}

// appliedSince returns the highest applied index of each group in the statuses from a time on.
func appliedSince(from time.Duration, statuses []history.Op) map[string]uint64 {
	applied := map[string]uint64{}
	for _, op := range statuses {
		var status struct{ Applied uint64 }
		if op.Time >= from && json.Unmarshal(op.Value, &status) == nil && status.Applied > 0 {
			applied[op.Group] = max(applied[op.Group], status.Applied)
		}
	}
	return applied
}

func (c *checkpoint) compare(h *history.History, comparer *api.Comparer) {
	comparer.Begin(c.Checkpoint)
	for _, r := range c.rows {
		comparer.Record(r.Reading)
	}
	for _, r := range c.rows {
		r.Comparisons = comparer.Compare(r.Reading)
	}
	if !c.NoWrites || c.previous == nil {
		return
	}
	for _, f := range h.Faults() {
		if f.Installed && f.Asked >= c.previous.ended && f.Asked <= c.Began {
			c.faults = collect.AppendUnique(c.faults, f.Name)
		}
	}
}

// Suspected returns the names of the failures that a history suggests. Unlike the checkers, it
// counts a wrong response at a checkpoint however briefly it lasted, and needs no paced reference.
func Suspected(h *history.History) (names []cause.ID) {
	rec, err := readRecording(h)
	if err != nil {
		return nil // a damaged history suggests nothing
	}
	for _, w := range suspectedByReference(h) {
		names = collect.AppendUnique(names, cause.NewID(string(class.UnlikeReference), w.Name))
	}
	for _, c := range rec.checkpoints {
		for _, r := range c.rows {
			for of, found := range map[class.Class]api.Comparison{class.ResponsesDiffer: r.Between,
				class.StateChanged: r.Across, class.RequestStoppedWorking: r.Errors} {
				if found.Differs() {
					names = collect.AppendUnique(names, cause.NewID(string(of), r.Name))
				}
			}
		}
	}
	return names
}

// Checkers returns the checkers of a run that has sent the store's own requests.
func Checkers(h history.Header) []check.Checker {
	all := []check.Checker{SameResponses{}, StateSurvives{}, RequestsWork{}, SameAsReference{}}
	if len(h.APIPromises) > 0 {
		all = append(all, StatedPromises{})
	}
	return all
}

// conclude sets the verdict of res from its findings and its reason.
func conclude(res check.Result) check.Result {
	switch {
	case len(res.Findings) > 0:
		if res.Reason != "" { // a known issue of one read must not make up for another read
			res.Unexamined = "some responses"
		}
		res.Validity, res.Reason, res.Code = check.Invalid, res.Findings[0].Summary(), ""
	case res.Reason == "":
		res.Validity = check.Valid
	}
	return res
}

// nodesOf returns the nodes that gave the replies.
func nodesOf(replies []api.Reply) (nodes []string) {
	for _, reply := range replies {
		nodes = append(nodes, reply.Nodes...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
