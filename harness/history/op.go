// Package history records what happened in a run: operations, who did them, and when.
//
// A history is a list of [Op]s in the order in which the harness saw them. It has each client
// operation twice: as an [Invoke], and as a completion with its outcome. It also has the faults
// that the nemesis injected and what the harness observed of the nodes, so one file describes the
// whole run. FORMAT.md has the file format.
//
// The package is for the authors of workloads and checkers, and for programs that read saved runs.
// [ReadFile] reads a history, and [History.Calls] pairs each invocation with its completion.
package history

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"time"
)

// Process is a logical single-threaded client. It does one operation at a time. If the outcome of
// an operation is unknown, a new process replaces it. A process is not a node.
type Process int64

const (
	// Nemesis is the process that injects faults, "nemesis" in files.
	Nemesis Process = -1
	// Observer is the process for observations of the harness itself, such as the status of nodes and
	// exits; "observer" in files.
	Observer Process = -2
	// Initial is the client that writes the initial state, if a checker needs that as operations.
	// These operations never happened, so reports must not present them as those of a process.
	Initial Process = math.MaxInt32
)

// IsClient reports whether p is a client.
func (p Process) IsClient() bool { return p >= 0 }

func (p Process) String() string {
	switch p {
	case Nemesis:
		return "nemesis"
	case Observer:
		return "observer"
	case Initial:
		return "initial"
	}
	return strconv.FormatInt(int64(p), 10)
}

// MarshalJSON writes a number for a client, and a word for the nemesis and the observer.
func (p Process) MarshalJSON() ([]byte, error) {
	if p.IsClient() {
		return strconv.AppendInt(nil, int64(p), 10), nil
	}
	return []byte(`"` + p.String() + `"`), nil
}

// UnmarshalJSON reads what [Process.MarshalJSON] writes.
func (p *Process) UnmarshalJSON(b []byte) error {
	switch s := string(b); s {
	case `"nemesis"`:
		*p = Nemesis
	case `"observer"`:
		*p = Observer
	default:
		n, err := strconv.ParseInt(s, 10, 64)
		if err != nil || n < 0 {
			return fmt.Errorf("process %s: want a number from 0, \"nemesis\" or \"observer\"", s)
		}
		*p = Process(n)
	}
	return nil
}

// Type says whether an [Op] is an invocation or a completion, and with which outcome. The zero
// value is invalid.
type Type uint8

const (
	// Invoke says that the operation begins.
	Invoke Type = iota + 1
	// Ok says that it happened; Value is the response.
	Ok
	// Fail says that it certainly did not happen, and never will.
	Fail
	// Info says that the outcome is unknown. The operation may have happened, may happen later, or
	// never. Faults and observations also end in Info.
	Info
)

var typeNames = [...]string{Invoke: "invoke", Ok: "ok", Fail: "fail", Info: "info"}

func (t Type) String() string {
	if t < Invoke || t > Info {
		return fmt.Sprintf("Type(%d)", uint8(t))
	}
	return typeNames[t]
}

// ParseType is the inverse of [Type.String].
func ParseType(s string) (Type, error) {
	for t := Invoke; t <= Info; t++ {
		if typeNames[t] == s {
			return t, nil
		}
	}
	return 0, fmt.Errorf("op type %q: want invoke, ok, fail or info", s)
}

// MarshalText implements [encoding.TextMarshaler].
func (t Type) MarshalText() ([]byte, error) { return []byte(t.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (t *Type) UnmarshalText(b []byte) (err error) {
	*t, err = ParseType(string(b))
	return err
}

// Op is one line of a history: an operation that begins or ends.
type Op struct {
	// Index is the position in the history, from 0. The recorder assigns it.
	Index int64 `json:"index"`
	// Process did the operation.
	Process Process `json:"process"`
	// Type says whether the operation begins, or how it ended.
	Type Type `json:"type"`
	// F is the function: "read", "write", "cas"; for the nemesis, the name of a fault.
	F string `json:"f"`
	// Key is the object of the operation; empty if a workload has only one object.
	Key string `json:"key,omitempty"`
	// Value is the argument of an invocation and the response of an Ok. Only the workload decodes it.
	// JSON null differs from an absent Value: it means that the store had no value.
	Value json.RawMessage `json:"value,omitempty"`
	// Version, on an Ok, is the store's version number of the value that was written or read. It
	// grows with each change of the key. Zero means unknown.
	Version uint64 `json:"version,omitempty"`
	// Time is when the operation began or ended, on the monotonic clock of the run, which starts at
	// 0.
	Time time.Duration `json:"time_ns"`
	// Start, on a completion, is when the client really began, on the same clock. It is never before
	// the Time of the invocation, and narrows the interval in which the operation took effect. Zero
	// means unknown.
	Start time.Duration `json:"start_ns,omitempty"`
	// Node is the node that received the request, was hit by the fault, or was observed.
	Node string `json:"node,omitempty"`
	// Group is the Raft group that stores Key, at which the fault was aimed, or that was observed. It
	// is empty unless the header has [Header.Groups].
	Group string `json:"raft_group,omitempty"`
	// ServedBy, on an Ok, is the node that served the operation after a redirect. It is empty if Node
	// served the operation.
	ServedBy string `json:"served_by,omitempty"`
	// Redirects, on a completion, are the refusals after which the client sent the operation to
	// another node, in order.
	Redirects []Redirect `json:"redirects,omitempty"`
	// FromRead, on an Ok, says that a read decided the response and nothing was changed, as when a cas
	// first reads and finds another value. The response is only as strong as the store's reads.
	// On a Fail, it says that a read-only standby responded, and that Value is its result.
	FromRead bool `json:"from_read,omitempty"`
	// SilentEnd, on a read of a whole log, says that the read ended because the store sent nothing
	// more in time. The log may have further messages.
	SilentEnd bool `json:"silent_end,omitempty"`
	// Error says why the operation ended in Fail or Info.
	Error string `json:"error,omitempty"`
	// Extra has the fields that this version does not know. They are written as they were read.
	Extra map[string]json.RawMessage `json:"-"`
}

// Redirect is a refusal that named another node.
type Redirect struct {
	// From is the node that refused, To is the node that it named, and Error is its response.
	From  string `json:"from"`
	To    string `json:"to"`
	Error string `json:"error,omitempty"`
}

// OnlyReads reports whether operations with this function change nothing, in any workload.
func (op *Op) OnlyReads() bool { return op.F == "read" || op.F == "list" || op.F == "watch" }

// Describe names the operation by its function and key, for a message.
func (op *Op) Describe() string {
	if op.Key == "" {
		return op.F
	}
	return op.F + " of key " + op.Key
}

// IsLast reports whether op, the completion of a final read, is the last read that its key needs.
// That is true of any successful read, except that dequeues must be repeated until the queue is
// empty.
func (op *Op) IsLast() bool {
	return op.Type == Ok && (op.F != "dequeue" || string(op.Value) == "null")
}
