package reference

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Store is a fresh cluster without faults.
type Store interface {
	// Send returns the completion of an operation on the leader, or on a follower.
	Send(ctx context.Context, op history.Op, toFollower bool) history.Op
}

const (
	// catchUp is the time that a follower gets to apply all entries before it gets a write.
	catchUp = 500 * time.Millisecond
	// A read that differs is repeated after rereadPause until it is stable, up to maxRounds times.
	rereadPause, maxRounds = 100 * time.Millisecond, 5
	// stretch makes a paced run slower than the history, so that no object expires only there.
	stretch = 1.25
)

// execution is a run in progress.
type execution struct {
	*Run
	script          Script
	description     *api.Description
	store           Store
	likeness        *api.Likeness
	captured        map[string][]json.RawMessage // by pool, the IDs of the history so far
	wasDeclined     map[string]bool              // the writes that have gone to a follower
	firstDifference *Step
}

// errFailed wraps the errors after which another attempt may get further.
var errFailed = errors.New(string(RunFailed))

// Failed returns a run that could not begin.
func Failed(s Script, p Plan, err error) *Run {
	return &Run{Plan: p, End: s.Steps[0].Op, HasFailed: true,
		Why: fmt.Sprintf("%v: %s", errFailed, phrase.FirstLine(err.Error()))}
}

// Execute makes a reference run. d describes the requests of the script.
func Execute(ctx context.Context, s Script, p Plan, d *api.Description, store Store) *Run {
	e := &execution{script: s, description: d, store: store, likeness: api.NewLikeness(),
		Run:      &Run{Plan: p, Replies: map[int64]*Reply{}, Rules: map[string]api.Rules{}},
		captured: map[string][]json.RawMessage{}, wasDeclined: map[string]bool{}}
	began, next, isFutile := time.Now(), 0, false
	for next < p.Steps && !isFutile {
		step := &s.Steps[next]
		if p.IsPaced {
			at := step.Time
			if step.Kind == Read { // the history has the responses from the end of the checkpoint
				at = max(at, step.Ended)
			}
			due := time.Duration(float64(at-s.Steps[0].Time) * stretch)
			wait.Sleep(ctx, due-time.Since(began))
		}
		n, err := e.carryOut(ctx, s.Steps[next:])
		if err = cmp.Or(context.Cause(ctx), err); err != nil {
			e.Why, e.HasFailed = err.Error(), errors.Is(err, errFailed)
			break
		}
		for _, done := range s.Steps[next : next+n] {
			e.Rules[done.Name] = d.RulesOf(done.Name)
		}
		next += n
		isFutile = e.firstDifference != nil && slices.ContainsFunc(s.Steps[:p.Needed],
			func(needed Step) bool { return needed.Op == e.firstDifference.Op })
	}
	if next < len(s.Steps) {
		e.End = s.Steps[next].Op
	}
	return e.Run
}

// carryOut carries out the first of the steps, or all reads of its checkpoint. It returns their
// number.
func (e *execution) carryOut(ctx context.Context, steps []Step) (n int, err error) {
	s := &steps[0]
	if s.Kind == Read {
		reads := checkpointAt(steps)
		return len(reads), e.readUntilStable(ctx, reads)
	}
	isSent, isPlanned := e.Sends[s.Op]
	switch reads := checkpointAt(steps[1:]); {
	case s.Kind != Open, !isPlanned && !s.MetFault: // a calm cluster should do the same
		isSent = true
	case !isPlanned && len(reads) > 0 && e.firstDifference == nil:
		// Read first, since a write can be added, but not undone.
		differing, err := e.read(ctx, reads)
		if err != nil {
			return 0, err
		}
		isSent = len(differing) > 0
	}
	if isSent {
		var differs bool
		if differs, err = e.send(ctx, s); differs {
			e.firstDifference = cmp.Or(e.firstDifference, s)
		}
	}
	for pool, ids := range s.Captured {
		e.captured[pool] = append(e.captured[pool], ids...)
	}
	return 1, err
}

// checkpointAt returns the reads of the checkpoint with which steps begin, if any.
func checkpointAt(steps []Step) (reads []*Step) {
	for i := 0; i < len(steps) && steps[i].Kind == Read && steps[i].Time == steps[0].Time; i++ {
		reads = append(reads, &steps[i])
	}
	return reads
}

// read sends reads, and returns those whose responses differ from the history.
func (e *execution) read(ctx context.Context, reads []*Step) (differing []*Step, _ error) {
	for _, s := range reads {
		differs, err := e.send(ctx, s)
		if err != nil {
			return nil, err
		}
		if differs {
			differing = append(differing, s)
		}
	}
	return differing, nil
}

// readUntilStable gives a store time to show its writes in the reads of a checkpoint.
func (e *execution) readUntilStable(ctx context.Context, reads []*Step) error {
	pending, err := e.read(ctx, reads)
	for round := 1; round < maxRounds && len(pending) > 0 && err == nil; round++ {
		wait.Sleep(ctx, rereadPause)
		before := maps.Clone(e.Replies)
		pending, err = e.read(ctx, pending)
		pending = slices.DeleteFunc(pending, func(s *Step) bool {
			_, hasChanged := api.Diff(before[s.Op].Response, e.Replies[s.Op].Response)
			if !hasChanged {
				e.firstDifference = cmp.Or(e.firstDifference, s)
			}
			return !hasChanged
		})
	}
	return err
}

// send sends the request of a step with the IDs of this cluster, and records the reply. It leaves
// out a request that changed nothing if its IDs are unknown here.
func (e *execution) send(ctx context.Context, s *Step) (differs bool, _ error) {
	r, isForeign, ok := e.translate(s.Request)
	switch {
	case (isForeign || !ok) && (!s.isWrite() || s.Refused):
		return false, nil
	case !ok:
		return false, errors.New(Gap{ForeignID, s.Name}.String())
	}
	op := r.CheckpointOp()
	if s.isWrite() {
		op = r.Op(api.Write)
	}
	reply, done := &Reply{Op: s.Op, IsForeign: isForeign}, history.Op{Type: history.Fail}
	if s.Declined != nil && !e.wasDeclined[s.Name] {
		e.wasDeclined[s.Name] = true
		wait.Sleep(ctx, catchUp)
		done = e.store.Send(ctx, op, true)
		result, _ := api.ResultOf(&done)
		reply.WasDeclined = done.Type == history.Ok && result.Refused
	}
	if done.Type == history.Fail || reply.WasDeclined {
		done = e.store.Send(ctx, op, false)
	}
	result, _ := api.ResultOf(&done)
	reply.Response, reply.Captured = result.Limit(api.MaxCheckpointBody), result.Captured
	reply.Stated = nil // only the history has to keep promises
	if done.Type != history.Ok {
		reply.Error = cmp.Or(done.Error, "no response")
		if s.Kind != Open && s.Kind != Lookup {
			return false, fmt.Errorf("%w: %s got %s", errFailed, s.Name, phrase.FirstLine(reply.Error))
		}
	}
	differs = e.known.isNew(s, e.known.compare(e.likeness, s, reply.result(s)))
	if len(s.Body) > 0 && bytes.Equal(reply.Body, s.Body) {
		reply.Body, reply.IsSame = nil, true
	}
	e.Replies[s.Op] = reply
	return differs, nil
}

// translate returns a request with the IDs of this cluster. isForeign says that it has kept an ID
// which nothing has returned, although the clusters return different IDs. ok is false if an ID has
// no partner here, or is that of another object.
func (e *execution) translate(r api.Request) (_ api.Request, isForeign, ok bool) {
	r.Args, ok = maps.Clone(r.Args), true
	for _, p := range e.description.ParamsOf(r.Name) {
		arg, isGiven := r.Args[p.Name]
		switch partner, isSafe := e.likeness.Partner(p.Pool, arg); {
		case !isGiven:
		case partner != nil:
			r.Args[p.Name] = partner
		case e.likeness.IsTaken(p.Pool, arg), slices.ContainsFunc(e.captured[p.Pool],
			func(id json.RawMessage) bool { return bytes.Equal(id, arg) }):
			ok = false
		case !isSafe:
			isForeign = true
		}
	}
	return r, isForeign, ok
}
