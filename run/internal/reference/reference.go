// Package reference uses a store as its own model. A reference run sends the writes of a history to
// the leader of a fresh cluster without faults, which must give the same responses. That shows bugs
// on which all replicas agree. docs/reference/WHOLE_API.md describes it for users.
//
// An [Analysis] says which reference runs to make, and what they prove. It needs only the history,
// which records them, so the checker repeats it.
package reference

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Script is the part of a history that a reference run repeats.
type Script struct {
	// Started is when the cluster of the history started, and Booted how long it took to serve.
	Started time.Time
	Booted  time.Duration
	Steps   []Step
	// Cut says why the later requests of the history are no steps, if there are any.
	Cut Gap
	// ChangesByItself says that the state is known to change without writes, as when objects expire.
	ChangesByItself bool
}

// Gap says why something was not compared. Detail names a request, a fault or an error, or is "".
type Gap struct {
	Reason api.Reason
	Detail string
}

// String completes the sentence "... since".
func (g Gap) String() string {
	if g.Detail == "" {
		return string(g.Reason)
	}
	return fmt.Sprintf("%s (%s)", g.Reason, g.Detail)
}

// Kind says what a [Step] is.
type Kind int

const (
	// Write is a write with a response.
	Write Kind = iota
	// Open is a write that may or may not have taken effect.
	Open
	// Read is a read of a checkpoint.
	Read
	// Lookup is another read, which has captured a new ID. Its response is not compared.
	Lookup
)

// Step is a request of a history, with its response.
type Step struct {
	api.Result
	Kind Kind
	// Op is its index in the history, Node has responded, and Time is when it or its checkpoint began.
	Op   int64
	Node string
	Time time.Duration
	// Ended is when the response or the error of a write came, or when the checkpoint ended.
	Ended time.Duration
	// ViaFollower says that Node did not lead, and MetFault that a fault was active or just over.
	ViaFollower, MetFault bool
	// Overlaps says that another write was pending meanwhile, as when a run probes an outage.
	Overlaps bool
	// LandsBy is set if an [Open] write was held up. It may take effect until then, even after later
	// writes.
	LandsBy time.Duration
	// Diverged names a read in which nodes have differed, if this step may depend on their states.
	Diverged string
	// Declined is set if a follower had just refused the write, which the leader then accepted.
	Declined *Step
}

func (s *Step) isWrite() bool { return s.Kind == Write || s.Kind == Open }

// Plan says how to make a reference run.
type Plan struct {
	// Changes is how often the leader changes before the first request, and if it is not 0, the leader
	// also changes before the setup. That shifts terms and indexes, and can lose nothing. NotLeader
	// must not lead afterwards.
	Changes   int    `json:"leader_changes,omitempty"`
	NotLeader string `json:"-"`
	// IsShifted sets the clocks of the nodes back to before the history began. A field that shows the
	// time in any form, and has changed since the history, then differs from that of the other runs.
	IsShifted bool `json:"shifted_clocks,omitempty"`
	// IsPaced makes the run take as long as the history did, so that the same objects expire.
	IsPaced bool `json:"paced,omitempty"`
	// Steps is the number of steps to carry out. A difference within the first Needed ends the run.
	Steps  int `json:"-"`
	Needed int `json:"-"`
	// Sends says, by [Step.Op], whether to send an [Open] write. The run decides about the others.
	Sends map[int64]bool `json:"-"`
	// known has the differences that need no explanation.
	known known
}

// The functions of the observations that record reference runs. Each [Run] follows its replies.
const (
	ReplyObservation = "reference_response"
	RunObservation   = "reference"
)

// Run is a reference run that has ended.
type Run struct {
	Plan
	// Leader got the requests.
	Leader string `json:"leader,omitempty"`
	// End is the [Step.Op] of the first step that it did not carry out, or 0. Why then gives the
	// reason, unless the plan ended there. HasFailed says that another attempt may get further.
	End       int64  `json:"end,omitempty"`
	Why       string `json:"why,omitempty"`
	HasFailed bool   `json:"failed,omitempty"`
	// IsSkipped marks the only record of a history that gets no reference run, for the reason Why.
	IsSkipped bool `json:"skipped,omitempty"`
	// Rules are those of the system file, by request.
	Rules   map[string]api.Rules `json:"rules,omitempty"`
	Replies map[int64]*Reply     `json:"-"` // by [Step.Op]
}

// Reply is the response of a reference run to a step.
type Reply struct {
	Op int64 `json:"op"`
	api.Response
	Captured map[string][]json.RawMessage `json:"captured,omitempty"`
	// IsSame stands for a body that equals that of the step.
	IsSame bool `json:"same,omitempty"`
	// Error is set if an [Open] write got no response here either.
	Error string `json:"error,omitempty"`
	// IsForeign says that the request had an ID which may mean something else to this cluster.
	IsForeign bool `json:"foreign,omitempty"`
	// WasDeclined says that a follower of this cluster has refused the write too; see [Step.Declined].
	WasDeclined bool `json:"declined,omitempty"`
}

func (r *Reply) isAccepted() bool { return r != nil && r.Error == "" && !r.Refused }

// result returns the reply as the result of its step.
func (r *Reply) result(s *Step) api.Result {
	result := api.Result{Request: s.Request, Response: r.Response, Captured: r.Captured}
	if r.IsSame {
		result.Body = s.Body
	}
	return result
}

// Record passes the run to observe, as the values of observations.
func (r *Run) Record(observe func(f string, value any) error) error {
	for _, op := range slices.Sorted(maps.Keys(r.Replies)) {
		if err := observe(ReplyObservation, r.Replies[op]); err != nil {
			return err
		}
	}
	return observe(RunObservation, r)
}

// RunsOf returns the reference runs that a history records.
func RunsOf(h *history.History) (all []*Run, err error) {
	next := &Run{Replies: map[int64]*Reply{}}
	for op := range h.Ops.Others() {
		switch op.F {
		case ReplyObservation:
			reply := &Reply{}
			err = json.Unmarshal(op.Value, reply)
			next.Replies[reply.Op] = reply
		case RunObservation:
			err = json.Unmarshal(op.Value, next)
			all, next = append(all, next), &Run{Replies: map[int64]*Reply{}}
		}
		if err != nil {
			return nil, fmt.Errorf("operation %d of the history: %w", op.Index, err)
		}
	}
	return all, nil
}
