package run

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Inputs returns the [Result.Inputs] that a run would have now. It builds what the run would build,
// but starts no node.
func (s *Spec) Inputs(ctx context.Context) ([]runfacts.Input, error) {
	q := Request{Spec: *s}
	q.Faults = nil // so that the machine is not probed
	nodes, err := q.provisionNodes(ctx, newNarrator(s, q.LogLevel, nil))
	if err != nil {
		return nil, err
	}
	defer nodes.Close()
	return q.identifyInputs(ctx, nodes)
}

// identifyInputs returns the digests of everything that the run tests.
func (s *Spec) identifyInputs(
	ctx context.Context, nodes *provision.Ready,
) ([]runfacts.Input, error) {
	return nodes.Inputs(ctx, s.Config, s.System, newSecretFilter(s.secretOptions()...).Bytes)
}

// SetupDigest returns the digest that the history of a run would have now as its setup.
func SetupDigest(cfg config.Config, system sut.System) (string, error) {
	s := Spec{Config: cfg, System: system}
	return provision.SetupDigest(cfg, system, newSecretFilter(s.secretValues()...).Bytes)
}
