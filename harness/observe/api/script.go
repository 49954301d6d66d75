package api

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Send is the function of a write that a [Script] sends. A script may send no write for a long
// time, so these writes do not count as the service that a run measures.
const Send = "send"

// IsScripted reports whether op is a write of a [Script].
func IsScripted(op *history.Op) bool { return op.F == Send && op.Key == Key }

// Follower is the value of [Step.To] for a write that goes to a follower.
const Follower = "follower"

// ManyWrites is the lowest [Step.Times] of a step whose purpose is to make nodes take a snapshot.
const ManyWrites = 20

// Step is what the client does at one point of a plan: it sends a write, or makes a checkpoint.
type Step struct {
	// At only orders the step among the injections and heals of the plan. The step waits for the
	// earlier actions to end, and the later actions wait for the step.
	At      time.Duration `json:"at_ns,omitempty"`
	Compare bool          `json:"compare,omitempty"`
	// Send names the write, and With has its arguments; see [Reference].
	Send string                     `json:"send,omitempty"`
	With map[string]json.RawMessage `json:"with,omitempty"`
	// As names the IDs that the response returns, in their order. Each name begins with its pool.
	As []string `json:"as,omitempty"`
	// To is [Follower], or "" for the leader.
	To string `json:"to,omitempty"`
	// Times is how often the write is sent; 0 means once.
	Times int `json:"times,omitempty"`
	// Accepted is how often the store accepted the write in a run that failed; nil means once.
	Accepted *int `json:"accepted,omitempty"`
}

// TimesAccepted returns [Step.Accepted], or its default.
func (s Step) TimesAccepted() int {
	if s.Accepted == nil {
		return 1
	}
	return *s.Accepted
}

// Reference returns "job1" for the argument "$job1", which stands for an ID that an earlier step
// has named in [Step.As]. For other arguments it returns "". A literal "$x" is written as "$$x".
func Reference(arg json.RawMessage) string {
	name, found := strings.CutPrefix(Text(arg), "$")
	if !found || strings.HasPrefix(name, "$") {
		return ""
	}
	return name
}

// Literal returns the argument of a [Step] that stands for value itself.
func Literal(value json.RawMessage) json.RawMessage {
	if text := Text(value); strings.HasPrefix(text, "$") {
		return Quote("$" + text)
	}
	return value
}

// PoolOf returns the longest of the pools with which a name begins, or "".
func PoolOf(name string, pools []string) (longest string) {
	for _, pool := range pools {
		if strings.HasPrefix(name, pool) && len(pool) > len(longest) {
			longest = pool
		}
	}
	return longest
}

// FaultAction is the injection or the heal of a step of a plan, at its planned time.
type FaultAction struct {
	Step  int
	Heals bool
	At    time.Duration
}

const (
	// warmUpReads come before the first step, so that the run knows how the nodes usually serve.
	// While no leader is known, the reads go on up to maxWarmUpReads.
	warmUpReads, maxWarmUpReads = 12, 200
	// afterWrites lets the nodes take a snapshot that is due. An injection or a heal waits this long
	// after any write, and a write waits this long after a step with [ManyWrites].
	afterWrites = 250 * time.Millisecond
	// retryPause is the time between two attempts of a write; see [Script.FaultEnded].
	retryPause = 100 * time.Millisecond
)

// Script sends the steps of a plan in place of random writes. It needs a single client, which reads
// while no step is due. One goroutine uses it. A nil Script has no steps.
type Script struct {
	steps      []Step        // the steps that are not done
	actions    []FaultAction // the actions that have not ended
	ids        map[string]json.RawMessage
	reads      int           // the number of reads that have ended
	sent       int           // how often the first of steps was sent
	accepted   int           // how often it was accepted
	refusal    string        // the status of its latest refusal, or ""
	lastWrite  time.Duration // when the latest write ended
	hasLeader  bool          // see [Script.LeaderFound]
	nextAt     time.Duration // the earliest time of the next write
	retryUntil time.Duration // see [Script.FaultEnded]
	outcome    ScriptOutcome
}

// NewScript returns a script of steps, which are sorted by their times.
func NewScript(steps []Step, actions []FaultAction) *Script {
	return &Script{steps: steps, actions: slices.Clone(actions), ids: map[string]json.RawMessage{}}
}

// IsDone reports whether no step is left.
func (s *Script) IsDone() bool { return s == nil || len(s.steps) == 0 }

// HoldsFaults reports whether the next injection or heal has to wait at the time now.
func (s *Script) HoldsFaults(now time.Duration) bool {
	return s != nil && (s.precedesFaults() || now < s.lastWrite+afterWrites)
}

// precedesFaults reports whether the next step comes before the next injection or heal.
func (s *Script) precedesFaults() bool {
	return !s.IsDone() &&
		!slices.ContainsFunc(s.actions, func(a FaultAction) bool { return a.At < s.steps[0].At })
}

// IsPaused reports whether the next write has to wait at the time now.
func (s *Script) IsPaused(now time.Duration) bool { return now < s.nextAt }

// IsDue reports whether the next step may begin.
func (s *Script) IsDue() bool { return s.precedesFaults() && s.isWarmedUp() }

func (s *Script) isWarmedUp() bool {
	return s.hasLeader && s.reads >= warmUpReads || s.reads >= maxWarmUpReads
}

// LeaderFound records that the run knows the leader, or never will.
func (s *Script) LeaderFound() { s.hasLeader = true }

// TakeCheckpoint moves past the next step if that is a checkpoint and is due. It reports whether
// the caller has to make that checkpoint.
func (s *Script) TakeCheckpoint(isFaultFree bool) bool {
	if !s.IsDue() || !s.steps[0].Compare {
		return false
	}
	if !isFaultFree {
		s.outcome.NotCompared = append(s.outcome.NotCompared, s.outcome.Steps)
	}
	s.advance()
	return isFaultFree
}

// FaultEnded records that an injection or a heal has ended. The next write may meet an election, so
// it is sent again until a node serves it, or until the time retryUntil.
func (s *Script) FaultEnded(step int, heals bool, retryUntil time.Duration) {
	s.actions = slices.DeleteFunc(s.actions,
		func(a FaultAction) bool { return a.Step == step && a.Heals == heals })
	s.retryUntil = retryUntil
}

// FaultsEnded records that no further injection or heal will come.
func (s *Script) FaultsEnded() { s.actions = nil }

// Stop drops the steps that are left, and returns what became of the others.
func (s *Script) Stop() ScriptOutcome {
	s.steps = nil
	return s.outcome
}

func (s *Script) advance() {
	s.outcome.add(s.steps[0], s.accepted, s.refusal)
	s.steps = s.steps[1:]
	s.sent, s.accepted, s.refusal = 0, 0, ""
}

// next returns the write that is due, if any. Its Node is [Step.To]. A write is skipped if it needs
// an ID that no response has returned.
func (s *Script) next(now time.Duration) (_ history.Op, ok bool) {
	for ; s.IsDue() && !s.steps[0].Compare && !s.IsPaused(now); s.advance() {
		if r, ok := s.resolve(s.steps[0]); ok {
			op := r.Op(Send)
			op.Node = s.steps[0].To
			return op, true
		}
		if s.steps[0].TimesAccepted() > 0 {
			s.outcome.Skipped = append(s.outcome.Skipped, s.outcome.Steps)
		}
	}
	return history.Op{}, false
}

// resolve returns the request of a step, with the IDs of this run.
func (s *Script) resolve(step Step) (r Request, ok bool) {
	r = Request{Name: step.Send, Args: map[string]json.RawMessage{}}
	for param, arg := range step.With {
		switch name := Reference(arg); {
		case name != "" && s.ids[name] == nil:
			return r, false
		case name != "":
			arg = s.ids[name]
		case arg == nil:
			arg = encode(nil)
		case strings.HasPrefix(Text(arg), "$$"):
			arg = Quote(Text(arg)[1:])
		}
		r.Args[param] = arg
	}
	return r, true
}

// update learns from a completed operation. pools is the [Template.Captures] of its request.
func (s *Script) update(done history.Op, result Result, pools []string) {
	if done.F != Send || s.IsDone() {
		s.reads++
		return
	}
	s.lastWrite = done.Time
	mayRetry := done.Time < s.retryUntil && s.steps[0].To != Follower
	if done.Type != history.Ok && mayRetry {
		s.nextAt = done.Time + retryPause
		return
	}
	used := map[string]int{} // by pool, the number of IDs that have got a name
	for _, name := range s.steps[0].As {
		pool := PoolOf(name, pools)
		if ids := result.Captured[pool]; used[pool] < len(ids) && s.sent == 0 {
			s.ids[name] = ids[used[pool]]
		}
		used[pool]++
	}
	if done.Type == history.Ok {
		s.retryUntil = 0
	}
	if result.Refused {
		s.refusal = fmt.Sprintf("status %d", result.Status)
	} else if done.Type == history.Ok {
		s.accepted++
	}
	s.sent++
	if s.sent < s.steps[0].Times {
		return
	}
	if s.sent >= ManyWrites {
		s.nextAt = done.Time + afterWrites
	}
	s.advance()
}
