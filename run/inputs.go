package run

import (
	"context"
	"log/slog"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Inputs returns the [Result.Inputs] that a run would have now. It builds what the run would build,
// but starts no node.
func (s *Spec) Inputs(ctx context.Context) (_ []runfacts.Input, err error) {
	r := &activeRun{Request: Request{Spec: *s}, log: slog.New(slog.DiscardHandler)}
	r.Faults = nil // so that the machine is not probed
	if r.nodes, err = r.provisionNodes(ctx); err != nil {
		return nil, err
	}
	defer r.nodes.Close()
	return r.identifyInputs(ctx)
}

// identifyInputs returns the digests of everything that the run tests. r.nodes must be set.
func (r *activeRun) identifyInputs(ctx context.Context) ([]runfacts.Input, error) {
	return r.nodes.Inputs(ctx, r.Config, r.System, newSecretFilter(r.secretOptions()...).Bytes)
}

// SetupDigest returns the digest that the history of a run would have now as its setup.
func SetupDigest(cfg config.Config, system sut.System) (string, error) {
	s := Spec{Config: cfg, System: system}
	return provision.SetupDigest(cfg, system, newSecretFilter(s.secretValues()...).Bytes)
}
