package suite

import (
	"context"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/setup/provision"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/internal/triage/tested"
)

// nameOf returns the settings of a run that choose an input. Runs with the same name must test the
// same input.
func (r *suiteRun) nameOf(kind tested.Kind) string {
	cfg := r.spec.Config
	src := provision.SourceOf(
		sut.Source{Image: cfg.Image, Binary: cfg.Binary, Dockerfile: cfg.Dockerfile}, r.spec.System)
	by := []any{cfg.System, cfg.SystemOptions}
	switch {
	case kind == tested.Upgrade:
		by = []any{cfg.UpgradeTo}
	case kind == tested.Build && src != (sut.Source{}):
		by = []any{src}
	case kind == tested.Build && deploy.Of(r.spec.System) == nil, kind == tested.SystemFile,
		kind == tested.Client:
		by = []any{cfg.System}
	}
	return fmt.Sprintf("%q %q", cfg.Runtime, by)
}

// withGroups sets [tested.Input.Group] in the inputs of a run, and returns them.
func (s *suite) withGroups(r *suiteRun, inputs []tested.Input) []tested.Input {
	for i, in := range inputs {
		group, name := r.Group, r.nameOf(in.Kind)
		for _, other := range s.whole {
			if other.Group < group && other.nameOf(in.Kind) == name {
				group = other.Group
			}
		}
		inputs[i].Group = group
	}
	return inputs
}

// currentInputs caches what runs would test now, by the settings that choose it.
type currentInputs map[[3]string][]tested.Input

// changed returns an input of r that differs from what its earlier run tested, or "".
func (c currentInputs) changed(
	ctx context.Context, r *suiteRun, old *report.SuiteRun,
) (_ tested.Kind, err error) {
	key := [3]string{r.nameOf(tested.Build), r.nameOf(tested.Upgrade), r.nameOf(tested.Setup)}
	if c[key] == nil {
		if c[key], err = r.spec.Inputs(ctx); err != nil {
			return "", err
		}
	}
	now, before := c[key], old.Inputs
	if before == nil && r.spec.Config.SystemSpec == "" { // an earlier release saved only the builds
		before = tested.OfBuilds(old.Group, old.Builds)
		now = slices.DeleteFunc(slices.Clone(now),
			func(in tested.Input) bool { return in.Kind == tested.Setup })
	}
	for _, in := range slices.Concat(now, before) {
		same := func(o tested.Input) bool { return o.Kind == in.Kind && o.Digest == in.Digest }
		if !slices.ContainsFunc(now, same) || !slices.ContainsFunc(before, same) {
			return in.Kind, nil
		}
	}
	return "", nil
}
