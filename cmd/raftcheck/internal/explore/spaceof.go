package explore

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/catalog"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/deploy"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/workloads"
)

// ampleTimeLimit is a time limit that is long enough for every kind of fault.
const ampleTimeLimit = time.Hour

// Defaults returns cfg with the defaults in which a search differs from a single run.
func Defaults(cfg config.Config) config.Config {
	cfg.TimeLimit, cfg.Faults = TimeLimit, []string{"all"}
	cfg.OnEvents = OnEvents // so that an event can be set without it
	return cfg
}

// SpaceOf returns what can be varied for the system in cfg. changed reports whether the user has
// set a flag.
func SpaceOf(
	c catalog.Catalog, cfg config.Config, changed func(flag string) bool,
) (Space, error) {
	switch {
	case cfg.Plan != "":
		return Space{}, hint.Add(errors.New("--plan: a search draws its plans"),
			"raftcheck replay runs one plan many times")
	case slices.Contains(cfg.Faults, run.ExternalFaults):
		return Space{}, hint.Add(errors.New("--faults external: a search draws its faults"),
			"raftcheck test --faults external")
	}
	all := cfg
	all.TimeLimit = ampleTimeLimit
	spec, err := run.Resolve(c, all, nil)
	if most := spec.Capabilities.MaxNodes; most > 0 && !changed("nodes") {
		cfg.Nodes = min(cfg.Nodes, most) // larger clusters are refused, and drawn again
		all.Nodes = cfg.Nodes
		spec, err = run.Resolve(c, all, nil)
	}
	if err != nil {
		return Space{}, err
	}
	cfg.SystemOptions, cfg.Secrets = spec.Config.SystemOptions, spec.Config.Secrets
	if deploy.Of(spec.System) != nil { // the Compose file sets the number of nodes
		given := changed
		changed = func(flag string) bool { return flag == "nodes" || given(flag) }
		cfg.Nodes = spec.Config.Nodes
	}
	space := Space{Base: cfg, Faults: spec.Faults, Events: nemesis.EventsOf(spec.System),
		Workloads: catalog.Names(workloadsOf(c, spec)), Catalog: c,
		System: spec.System, Lacks: lacking(spec), Quick: spec.Capabilities.Quick,
		Fixed: func(setting string) bool { return setting != "faults" && changed(setting) }}
	if changed("faults") { // with other options these faults may break promises
		return space, nil
	}
	for _, v := range spec.Capabilities.Variants() {
		if spec.Config.SystemSpec != "" { // the variants of a file name only the options they change
			v.Options, v.Quick = over(cfg.SystemOptions, v.Options), over(cfg.SystemOptions, v.Quick)
		}
		all.SystemOptions = v.Options
		if spec, err = run.Resolve(c, all, nil); err != nil {
			return Space{}, err
		}
		space.Variants = append(space.Variants, Variant{Options: v.Options, Quick: v.Quick,
			Faults: spec.Faults, Nodes: v.Nodes})
	}
	return space, nil
}

// Spec resolves the settings that all runs share, with all faults that they may have.
func (s *Space) Spec() (run.Spec, error) {
	all := s.Base
	all.TimeLimit = ampleTimeLimit
	return run.Resolve(s.Catalog, all, nil)
}

// DropUnsupported removes the faults that this machine cannot inject into these nodes, and prints
// them. Each run lists its faults by name, so a run would keep such a fault and end without a
// verdict.
func (s *Space) DropUnsupported(ctx context.Context, env run.Env) error {
	spec, err := s.Spec()
	if err != nil {
		return err
	}
	q := env.RequestFor(spec)
	missing, dropped := run.Probe(ctx, q), run.Dropped{}
	s.DropFaults(func(f nemesis.Fault) bool { return q.Drops(f, missing, &dropped) })
	for _, text := range dropped.Sentences() {
		fmt.Fprintln(env.Stderr, text)
	}
	return nil
}

// over returns the options with some changes, or nil if there are no changes.
func over(options, changes map[string]string) map[string]string {
	if len(changes) == 0 {
		return nil
	}
	all := map[string]string{}
	maps.Copy(all, options)
	maps.Copy(all, changes)
	return all
}

// workloadsOf returns the workloads of a search, each as often as it is to be drawn.
func workloadsOf(c catalog.Catalog, spec run.Spec) (all []workloads.Workload) {
	for _, w := range c.WorkloadsFor(spec.System) {
		traits := workloads.TraitsOf(w)
		if !traits.Control && workloads.CanJudge(w, spec.Promises) == nil {
			all = append(all, slices.Repeat([]workloads.Workload{w}, traits.Weight)...)
		}
	}
	return all
}
