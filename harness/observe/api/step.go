package api

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Send is the function of the write of a [Step]. A plan may send no write for a long
// time, so these writes do not count as the service that a run measures.
const Send = "send"

// IsStep reports whether op is the write of a [Step].
func IsStep(op *history.Op) bool { return op.F == Send && op.Key == Key }

// Follower is the value of [Step.To] for a write that goes to a follower.
const Follower = "follower"

// ManyWrites is the lowest [Step.Times] of a step whose purpose is to make nodes take a snapshot.
const ManyWrites = 20

// AfterWrites lets the nodes take a snapshot that is due. An injection or a heal waits this long
// after the write of a step, and a write waits this long after a step with [ManyWrites].
const AfterWrites = 250 * time.Millisecond

// Step is what the client does at one point of a plan: it sends a write, or makes a checkpoint.
type Step struct {
	Compare bool `json:"compare,omitempty"`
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
	// WasRefused says that the store refused the write in the history that the step comes from.
	WasRefused bool `json:"-"`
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

// References returns the names of the IDs that the step needs.
func (s Step) References() (names []string) {
	for _, arg := range s.With {
		if name := Reference(arg); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// Request returns the write of a step, given the IDs of this run by their names. ok is false if it
// needs an ID that is missing.
func (s Step) Request(ids map[string]json.RawMessage) (r Request, ok bool) {
	r = Request{Name: s.Send, Args: map[string]json.RawMessage{}}
	for param, arg := range s.With {
		switch name := Reference(arg); {
		case name != "" && ids[name] == nil:
			return r, false
		case name != "":
			arg = ids[name]
		case arg == nil:
			arg = encode(nil)
		case strings.HasPrefix(Text(arg), "$$"):
			arg = Quote(Text(arg)[1:])
		}
		r.Args[param] = arg
	}
	return r, true
}
