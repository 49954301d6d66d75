package run

import (
	"context"
	"log/slog"

	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// Inputs returns the [Result.Inputs] that a run would have now. It builds what the run would build,
// but starts no node.
func (s *Spec) Inputs(ctx context.Context) (_ []runfacts.Input, err error) {
	r := &running{Request: Request{Spec: *s}, log: slog.New(slog.DiscardHandler)}
	r.Faults = nil // so that the machine is not probed
	if r.nodes, err = r.provide(ctx); err != nil {
		return nil, err
	}
	defer r.nodes.Close()
	return r.identify(ctx)
}

// identify returns the inputs of a run whose nodes have been provided.
func (r *running) identify(ctx context.Context) ([]runfacts.Input, error) {
	return r.nodes.Inputs(ctx, r.Config, r.System, newFilter(r.secretOptions()...).Bytes)
}
