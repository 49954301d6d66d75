package explore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/workloads"
)

// ampleTimeLimit is a time limit that is long enough for every kind of fault.
const ampleTimeLimit = time.Hour

// Defaults returns cfg with the defaults in which a search differs from a single run.
func Defaults(cfg config.Config) config.Config {
	cfg.TimeLimit, cfg.Faults = TimeLimit, []string{"all"}
	cfg.OnEvents = OnEvents // so that --event works without --on-events
	return cfg
}

// SpaceOf returns what can be varied for the system in cfg. isSetByUser reports whether the user
// has set a flag.
func SpaceOf(
	c catalog.Catalog, cfg config.Config, isSetByUser func(flag string) bool,
) (Space, error) {
	switch {
	case cfg.Plan != "":
		return Space{}, exit.WithHint(errors.New("--plan: a search generates its own plans"),
			"raftcheck replay runs one plan many times")
	case slices.Contains(cfg.Faults, run.ExternalFaults):
		return Space{}, exit.WithHint(errors.New("--faults external: a search chooses its own faults"),
			"raftcheck test --faults external")
	}
	cfg.Load.Parts = cmp.Or(cfg.Load.Parts, "all")
	longCfg := cfg
	longCfg.TimeLimit = ampleTimeLimit
	spec, err := run.Resolve(c, longCfg)
	if maxNodes := spec.Capabilities.MaxNodes; maxNodes > 0 && !isSetByUser("nodes") {
		cfg.Nodes = min(cfg.Nodes, maxNodes)
		longCfg.Nodes = cfg.Nodes
		spec, err = run.Resolve(c, longCfg)
	}
	if err == nil && isSetByUser("nodes") {
		err = spec.CheckVoters(cfg.Nodes)
	}
	if err != nil {
		return Space{}, err
	}
	options := OptionsOf(spec, cfg.SystemOptions)
	cfg.SystemOptions, cfg.Secrets = spec.Config.SystemOptions, spec.Config.Secrets
	// A Compose file or a list of node kinds determines the size of the cluster.
	if deploy.Of(spec.System) != nil || len(spec.Capabilities.Kinds) > 0 {
		given := isSetByUser
		isSetByUser = func(flag string) bool { return flag == "nodes" || given(flag) }
		cfg.Nodes = spec.Config.Nodes
	}
	space := Space{Base: cfg, Fixed: isSetByUser, Options: options,
		Events:    nemesis.EventsOf(spec.System),
		Workloads: catalog.Names(workloadsOf(c, spec)), Catalog: c,
		System: spec.System, UnsupportedFaults: unsupportedFaults(spec)}
	longCfg.Secrets = cfg.Secrets
	resolve := func(options map[string]string) (run.Spec, error) {
		withOptions := longCfg
		withOptions.SystemOptions = options
		return run.Resolve(c, withOptions)
	}
	space.configure = func(options map[string]string) (configuredSystem, error) {
		other, err := resolve(options)
		if err != nil {
			return configuredSystem{}, err
		}
		return configuredSystem{other.System, allowedFaults(spec, other)}, nil
	}
	// The space has every fault that the system supports with at least one choice of options.
	listed := map[string]bool{}
	for _, values := range options.singleChanges() {
		other, err := resolve(values)
		// If the user has named faults, ignore the error: these options may rule out one of them.
		if err != nil && !isSetByUser("faults") {
			return Space{}, err
		}
		for _, f := range other.Faults {
			if !listed[nemesis.Spec(f)] {
				listed[nemesis.Spec(f)] = true
				space.Faults = append(space.Faults, f)
			}
		}
	}
	return space, nil
}

// allowedFaults returns the names of the faults that a run with random options may have. given has
// the user's options, and chosen the random options. A fault is ruled out if the store promises to
// survive it with the given options but not with the chosen options. This holds even if the user
// has named the fault.
func allowedFaults(given, chosen run.Spec) map[string]bool {
	names := map[string]bool{}
	for _, f := range chosen.Faults {
		name := f.Name()
		names[name] = !slices.Contains(chosen.Capabilities.Without, name) ||
			slices.Contains(given.Capabilities.Without, name)
	}
	return names
}

// Spec resolves the settings that all runs share, with all faults that they may have.
func (s *Space) Spec() (run.Spec, error) {
	longCfg := s.Base
	longCfg.TimeLimit = ampleTimeLimit
	return run.Resolve(s.Catalog, longCfg)
}

// DropUnsupported removes the faults that this machine cannot inject into these nodes, and prints
// them. A run never drops a fault that its settings name, so it would end without a verdict.
func (s *Space) DropUnsupported(ctx context.Context, env run.Env) error {
	spec, err := s.Spec()
	if err != nil {
		return err
	}
	q := env.RequestFor(spec)
	missing, dropped := run.Probe(ctx, q), run.DroppedFaults{}
	s.DropFaults(func(f nemesis.Fault) bool { return q.Drops(f, missing, &dropped) })
	for _, text := range append(spec.ComposeNotes(), dropped.Sentences()...) {
		fmt.Fprintln(env.Stderr, text)
	}
	return nil
}

// workloadsOf returns the workloads of a search, each repeated according to its weight.
func workloadsOf(c catalog.Catalog, spec run.Spec) (all []workloads.Workload) {
	for _, w := range c.WorkloadsFor(spec.System) {
		traits := workloads.TraitsOf(w)
		if !traits.Control && workloads.CanJudge(w, spec.Promises) == nil {
			all = append(all, slices.Repeat([]workloads.Workload{w}, traits.Weight)...)
		}
	}
	return all
}
