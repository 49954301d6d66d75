// Package op defines the handlers of the agent's operations (ops). The agent and the packages that
// implement its faults share these types.
package op

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// Handler performs one op. It returns after it has verified the effect, usually by reading it back
// from the kernel, and its result describes that effect.
type Handler func(ctx context.Context, args json.RawMessage) (any, error)

// Family is a group of related ops, such as all disk faults. Its handlers may run concurrently, and
// must guard the state that they share.
type Family struct {
	// Ops has the handlers by the names of their ops.
	Ops map[string]Handler
	// Capability names the capability that the family provides, and Needs lists the kernel features
	// and privileges that it requires. Probe checks that they are available, without affecting the
	// node. All three are zero if the family declares no capability.
	Capability, Needs string
	Probe             func() error
	// HangUp is called after the last request, and ends pending ops that have no timeout. It may be
	// nil.
	HangUp func()
	// Close undoes what the family installed, and nothing else. It may be called in any state; nil if
	// there is never anything to undo.
	Close func() error
}

// WithArgs returns a handler that decodes the arguments of an op and refuses unknown fields:
// ignoring a field would inject a fault that was not requested.
func WithArgs[Args any](do func(context.Context, Args) (any, error)) Handler {
	return func(ctx context.Context, raw json.RawMessage) (any, error) {
		var args Args
		dec := json.NewDecoder(bytes.NewReader(raw))
		dec.DisallowUnknownFields()
		if err := dec.Decode(&args); err != nil {
			return nil, wire.Errorf(wire.Refused, "arguments %.200q: %v", raw, err)
		}
		return do(ctx, args)
	}
}
