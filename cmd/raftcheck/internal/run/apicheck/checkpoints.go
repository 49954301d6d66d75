// Package apicheck checks the responses to the requests that a system file lists; see [api].
package apicheck

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// Checkers returns the checkers of a run that has sent the store's own requests.
func Checkers() []check.Checker {
	return []check.Checker{SameResponses{}, StateSurvives{}, RequestsWork{}}
}

// checkpoint is a time at which clients had stopped and the nodes were compared.
type checkpoint struct {
	api.Checkpoint
	ended    time.Duration
	readings []reading
	previous *checkpoint // nil for the first checkpoint
}

// reading holds the responses of the nodes to one read, and the result of comparing them.
type reading struct {
	*api.Reading
	index    int64 // in the history
	kind     api.Kind
	field    api.Field
	previous *api.Reading // see [api.Comparer.Previous]
	isNew    bool         // see [api.Comparer.IsNew]
}

// readCheckpoints returns the checkpoints of a history.
func readCheckpoints(h *history.History) (all []*checkpoint, err error) {
	var comparer api.Comparer
	next := &checkpoint{}
	for op := range h.Ops.Others() {
		switch op.F {
		case api.ReadingObservation:
			r := reading{Reading: &api.Reading{}, index: op.Index}
			err = json.Unmarshal(op.Value, r.Reading)
			next.readings = append(next.readings, r)
		case api.CheckpointObservation:
			err = json.Unmarshal(op.Value, &next.Checkpoint)
			next.ended = op.Time
			next.compare(&comparer)
			all = append(all, next)
			next = &checkpoint{previous: next}
		}
		if err != nil {
			return nil, fmt.Errorf("operation %d of the history: %w", op.Index, err)
		}
	}
	return all, nil
}

func (c *checkpoint) compare(comparer *api.Comparer) {
	comparer.Begin(c.NoWrites)
	for _, r := range c.readings {
		comparer.Record(r.Reading)
	}
	for i := range c.readings {
		r := &c.readings[i]
		r.kind, r.field = comparer.Compare(r.Reading)
		r.previous, r.isNew = comparer.Previous(r.Reading), comparer.IsNew(r.Reading)
	}
}

// Suspected returns the names of the failures that a history suggests. Unlike the checkers, it
// counts a wrong response at a checkpoint however briefly it lasted.
func Suspected(h *history.History) (names []string) {
	classes := map[api.Kind]class.Class{api.Differs: class.ResponsesDiffer,
		api.Changed: class.StateChanged, api.Fails: class.RequestStoppedWorking}
	checkpoints, _ := readCheckpoints(h) // a damaged history suggests nothing
	for _, c := range checkpoints {
		for kind, of := range classes {
			if i := slices.IndexFunc(c.readings, func(r reading) bool { return r.kind == kind }); i >= 0 {
				names = append(names, cause.NewID(string(of), c.readings[i].Name).String())
			}
		}
	}
	return names
}

// proved returns the readings of the given kind that stayed wrong for long enough to be a finding.
// If one was wrong for a shorter time, or while the machine was busy, it makes res undecided.
func (c *checkpoint) proved(in *check.Input, kind api.Kind, res *check.Result) (all []reading) {
	for _, r := range c.readings {
		if r.kind != kind {
			continue
		}
		isLasting := r.Unchanged >= timing.StallLimit(in.Promises.RecoveryLimit)
		switch {
		case !isLasting:
			markUnsettled(res, r)
		case in.HadBusyMachine(c.ended-r.Unchanged, c.ended):
			res.Code = "responses were wrong for a while, but the machine was busy"
			res.Reason = res.Code + "; repeat the run with less load on the machine"
		default:
			all = append(all, r)
		}
	}
	return all
}

// markUnsettled makes res undecided, because the checkpoint ended before the replies were stable.
func markUnsettled(res *check.Result, r reading) {
	if r.Changed == "" || r.Changed == api.OtherResponders {
		res.Code, res.BlockedBy = "nodes stopped responding during a checkpoint", cause.BlockedByOutage
		res.Reason = res.Code + "; check the node logs"
		return
	}
	res.Code, res.BlockedBy = "the response to "+r.Name+" never settled", ""
	res.Reason = fmt.Sprintf("%s: %s kept changing without writes. If it may change by itself, add "+
		"it to \"ignore\" in the section \"api\"", res.Code, phrase.Inline(r.Changed))
}

// conclude sets the verdict of res from its findings and its reason.
func conclude(res check.Result) check.Result {
	switch {
	case len(res.Findings) > 0:
		res.Validity, res.Reason, res.Code = check.Invalid, res.Findings[0].Summary(), ""
	case res.Reason == "":
		res.Validity = check.Valid
	}
	return res
}

// otherReads returns a sentence that names the reads of all but the first reading, or "".
func otherReads(all []reading) string {
	var names []string
	for _, r := range all {
		names = collect.AppendUnique(names, r.Name)
	}
	if len(names) < 2 {
		return ""
	}
	return "\nThe checkpoint also found this in " + phrase.List(names[1:]) + "."
}

// nodesOf returns the nodes that gave the replies.
func nodesOf(replies []api.Reply) (nodes []string) {
	for _, reply := range replies {
		nodes = append(nodes, reply.Nodes...)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
