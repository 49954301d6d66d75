package suite

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/run/provision"
	"github.com/raftcheck/raftcheck/triage/night"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// inputKey returns a key made of the settings that select the run's input of this kind, such as its
// build. Runs with the same key must test the same input.
func (r *suiteRun) inputKey(kind runfacts.Kind) string {
	cfg := r.spec.Config
	src := provision.SourceOf(
		sut.Source{Image: cfg.Image, Binary: cfg.Binary, Dockerfile: cfg.Dockerfile}, r.spec.System)
	keyParts := []any{cfg.System, cfg.SystemOptions}
	switch {
	case kind == runfacts.Upgrade:
		keyParts = []any{cfg.UpgradeTo}
	case kind == runfacts.Build && src != (sut.Source{}):
		keyParts = []any{src}
	case kind == runfacts.Build && deploy.Of(r.spec.System) == nil, kind == runfacts.SystemFile,
		kind == runfacts.Client:
		keyParts = []any{cfg.System}
	}
	return fmt.Sprintf("%q %q", cfg.Runtime, keyParts)
}

// withGroups sets [runfacts.Input.Group] in the inputs of a run, and returns them.
func (s *suite) withGroups(r *suiteRun, inputs []runfacts.Input) []runfacts.Input {
	for i, in := range inputs {
		group, key := r.Group, r.inputKey(in.Kind)
		for _, other := range s.allRuns {
			if other.Group < group && other.inputKey(in.Kind) == key {
				group = other.Group
			}
		}
		inputs[i].Group = group
	}
	return inputs
}

// currentInputs caches the inputs that runs would test now, by the [suiteRun.inputKey] of their
// build, upgrade and setup.
type currentInputs map[[3]string][]runfacts.Input

// changedKind returns the kind of an input of r that has changed since the run old, or "" if no
// input has.
func (c currentInputs) changedKind(
	ctx context.Context, r *suiteRun, old *night.Run,
) (_ runfacts.Kind, err error) {
	key := [3]string{r.inputKey(runfacts.Build), r.inputKey(runfacts.Upgrade),
		r.inputKey(runfacts.Setup)}
	if c[key] == nil {
		if c[key], err = r.spec.Inputs(ctx); err != nil {
			return "", err
		}
	}
	now, before := c[key], old.Inputs
	if !slices.ContainsFunc(before, isSetup) && r.spec.Config.SystemSpec == "" {
		now = slices.DeleteFunc(slices.Clone(now), isSetup)
	}
	for _, in := range slices.Concat(now, before) {
		same := func(o runfacts.Input) bool { return o.Kind == in.Kind && o.Digest == in.Digest }
		if !slices.ContainsFunc(now, same) || !slices.ContainsFunc(before, same) {
			return in.Kind, nil
		}
	}
	return "", nil
}

// isSetup reports whether an input is the setup, which earlier releases did not record.
func isSetup(in runfacts.Input) bool { return in.Kind == runfacts.Setup }
