// Package api defines how a store's own requests are generated, recorded and compared.
//
// A replicated state machine makes a promise that needs no model: whatever the commands were, all
// replicas have the same state, and keep it. So a run sends random writes from a [Description], and
// then makes a [Checkpoint]: clients stop, the cluster settles, and every read is sent to every
// node. docs/reference/WHOLE_API.md describes this for users.
package api

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

const (
	// Workload is the name of the workload that sends the requests.
	Workload = "whole-api"
	// Key is the key of all its operations. No key of another workload begins with a slash.
	Key = "/api"
	// Read and Write are the functions of its operations.
	Read, Write = "read", "write"
	// UniquePool is the built-in pool that gives a new number each time.
	UniquePool = "unique"
)

// Description lists the requests of a store, in the order of its system file. It is immutable.
type Description struct {
	// Pools has the named lists from which arguments are drawn, as the file gives them. A run also
	// draws IDs that it has captured from responses.
	Pools         map[string][]json.RawMessage
	Writes, Reads []Template
	// Settle is how long the state may change by itself after a write, as when an object expires.
	Settle time.Duration
	// InitSteps is the number of requests that set up the cluster first.
	InitSteps int
}

// AnsweredBy returns the nodes that answer the named read.
func (d *Description) AnsweredBy(name string) Responders { return d.templateOf(name).AnsweredBy }

// IsLeaderOnly reports whether the named read is declared as [OnlyLeader].
func (d *Description) IsLeaderOnly(name string) bool { return d.AnsweredBy(name) == OnlyLeader }

// RulesOf returns the [Template.Rules] of the named request.
func (d *Description) RulesOf(name string) Rules { return d.templateOf(name).Rules }

// ParamsOf returns the parameters of the named request.
func (d *Description) ParamsOf(name string) []Param { return d.templateOf(name).Params }

// Write returns the named write.
func (d *Description) Write(name string) (_ Template, found bool) {
	found = slices.ContainsFunc(d.Writes, func(t Template) bool { return t.Name == name })
	return d.templateOf(name), found
}

// WriteNames returns the names of the writes.
func (d *Description) WriteNames() (names []string) {
	for _, t := range d.Writes {
		names = append(names, t.Name)
	}
	return names
}

// templateOf returns the named write or read, or the zero value.
func (d *Description) templateOf(name string) Template {
	for _, all := range [][]Template{d.Writes, d.Reads} {
		if i := slices.IndexFunc(all, func(t Template) bool { return t.Name == name }); i >= 0 {
			return all[i]
		}
	}
	return Template{}
}

// Template is a kind of request.
type Template struct {
	Name   string
	Params []Param
	// Captures names the pools to which its responses add IDs.
	Captures []string
	// Weight is how often the request is sent, relative to the other requests.
	Weight     int
	AnsweredBy Responders
	// Rules have been applied to its responses: those of the section and its own.
	Rules Rules
	// Promises has the paths and the expressions of the promises that it states.
	Promises map[Promise]string
}

// Responders says which nodes answer a read from their own state.
type Responders int

const (
	// ServingNodes are the nodes that serve clients.
	ServingNodes Responders = iota
	// OnlyLeader answers the read, even if followers forward it.
	OnlyLeader
	// AllNodes answer the read, even if only the leader serves other requests.
	AllNodes
)

// HasFollowers reports whether followers answer the read.
func (r Responders) HasFollowers(onlyLeaderServes bool) bool {
	return r == AllNodes || r == ServingNodes && !onlyLeaderServes
}

// Param is a parameter of a request, whose arguments come from a pool.
type Param struct {
	Name, Pool string
	Optional   bool
}

// Request is the value of an invocation.
type Request struct {
	Name string `json:"request"`
	// Args has the arguments, by the name of their parameter. Optional arguments may be missing.
	Args map[string]json.RawMessage `json:"args,omitempty"`
}

// Op returns the operation that sends r. f is [Read], [Write] or [Send].
func (r Request) Op(f string) history.Op {
	return history.Op{F: f, Key: Key, Value: encode(r)}
}

// CheckpointOp returns the operation that sends r at a checkpoint.
func (r Request) CheckpointOp() history.Op {
	return history.Op{F: Read, Key: Key, Value: encode(Result{Request: r, AtCheckpoint: true})}
}

// String returns a text such as "submit queue=q-1 priority=5".
func (r Request) String() string {
	text := r.Name
	for _, name := range slices.Sorted(maps.Keys(r.Args)) {
		text += " " + name + "=" + Text(r.Args[name])
	}
	return text
}

// ID returns a text that is equal only for equal requests.
func (r Request) ID() string { return string(encode(r)) }

// Response is what a node responded. A refusal is a response too.
type Response struct {
	Status  int  `json:"status"`
	Refused bool `json:"refused,omitempty"`
	// Body is the result of [Rules.Normalize] and [WithHeaders]. It is nil if the body was larger than
	// the limit; Digest then stands for it.
	Body   json.RawMessage `json:"body,omitempty"`
	Digest string          `json:"digest,omitempty"`
	// Unread says why Body has only the first pages of a list, or is "".
	Unread Reason `json:"unread_pages,omitempty"`
	// Size is the size of the body that Digest stands for. The check of latency needs it.
	Size int `json:"size_bytes,omitempty"`
	// Stated is set if the request has promises, and has succeeded.
	Stated *Stated `json:"stated,omitempty"`
}

// Result is the value of a successful operation.
type Result struct {
	Request
	// AtCheckpoint, in an invocation, asks for a body of up to [MaxCheckpointBody] bytes.
	AtCheckpoint bool `json:"at_checkpoint,omitempty"`
	// Sent is the request as the node received it, such as "GET /jobs/7".
	Sent string `json:"sent,omitempty"`
	// HTTP is set if Sent is a whole HTTP request: its method, its path and its body.
	HTTP *HTTP `json:"http,omitempty"`
	Response
	// Captured has the IDs in the response, by the name of their pool.
	Captured map[string][]json.RawMessage `json:"captured,omitempty"`
}

// HTTP has the parts of an HTTP request that [Result.Sent] lacks.
type HTTP struct {
	Port uint16 `json:"port"`
	TLS  bool   `json:"tls,omitempty"`
	// SkipVerify says that any certificate was accepted.
	SkipVerify bool   `json:"skip_verify,omitempty"`
	Type       string `json:"type,omitempty"`
	// Headers has only the names of the headers, since their values may be secrets.
	Headers []string `json:"headers,omitempty"`
	// Arguments has the values of those Headers that carry arguments and have no template.
	Arguments map[string]string `json:"arguments,omitempty"`
	// Polled is the path that was polled after status 202. Until is the condition that ends the
	// polling, or "" for any other status.
	Polled string `json:"polled,omitempty"`
	Until  string `json:"until,omitempty"`
}

// Sender is a connection that can send the requests of a [Description].
type Sender interface {
	// SendRequest sends r once. An error means that there was no ordinary response; the result
	// may then still say what was sent.
	SendRequest(ctx context.Context, r Request) (Result, error)
}

// ResultOf decodes the value of an invocation or a completion. ok is false if op belongs to another
// workload. The Response is set only if the operation has succeeded.
func ResultOf(op *history.Op) (r Result, ok bool) {
	ok = op.Key == Key && json.Unmarshal(op.Value, &r) == nil
	return r, ok
}

// encode returns v as JSON. v consists of strings, numbers and valid JSON, so that cannot fail.
func encode(v any) json.RawMessage {
	var raw bytes.Buffer
	enc := json.NewEncoder(&raw)
	enc.SetEscapeHTML(false) // findings quote the result
	if err := enc.Encode(v); err != nil {
		panic("api: encode a value as JSON: " + err.Error())
	}
	return bytes.TrimSpace(raw.Bytes())
}
