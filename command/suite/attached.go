package suite

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/command/explore"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/suitereport"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// admitRunningClusters allows the suite to attach to the already running clusters that its file
// names. It rejects options that need fresh nodes, such as a bisection.
func (s *suite) admitRunningClusters(file *suiteFile) (err error) {
	picks, _ := file.order()
	for _, pick := range picks {
		system := file.axes[0][pick[0]]
		cfg, _, _ := file.settingsOf(config.Default(), s.opts.Overrides, system,
			file.axes[1][pick[1]], file.axes[2][pick[2]]) // [suite.resolve] reports errors
		if catalog.RightsOf(cfg.System).CreatesNodes {
			continue
		}
		if s.opts.Bisect.Good != "" {
			return catalog.NeedsFreshNodes("--bisect-from", cfg.System)
		}
		if file.search != nil && len(file.seeds)+file.newSeeds == 0 {
			return exit.WithHint(catalog.NeedsFreshNodes("a search", cfg.System),
				"list workloads and faults in "+file.path)
		}
		if s.opts.SearchJobs, err = campaign.JobsFor(cfg.System, s.opts.Jobs); err != nil {
			return err
		}
		s.env.Catalog = s.env.Catalog.WithNamed(cfg.System, cfg.SystemOptions)
	}
	return nil
}

// allowMaintenance allows maintenance tasks on each system whose faults in the suite file include
// them. It returns an error if a regression file needs them on any other running cluster.
func (s *suite) allowMaintenance() error {
	for _, r := range s.allRuns {
		if r.test == nil && r.spec.UsesMaintenance() {
			s.env.Maintainable = collect.AppendUnique(s.env.Maintainable, r.spec.Config.System)
		}
	}
	for _, r := range s.allRuns {
		q := s.env.RequestFor(r.spec)
		if err := q.CheckMaintenance("to allow that, add maintenance to the suite's faults"); err != nil {
			return fmt.Errorf("%s: %w", r.Group, err)
		}
	}
	return nil
}

// canSearch reports whether a system of the suite allows a search. A running cluster does not.
func (s *suite) canSearch(system string) bool {
	return !slices.ContainsFunc(s.allRuns,
		func(r *suiteRun) bool { return r.System == system && r.Attached })
}

// tracksPlansOf reports whether the suite saves and repeats the plans of a system's failures.
func (s *suite) tracksPlansOf(system string) bool {
	return !s.canSearch(system) ||
		slices.ContainsFunc(s.allRuns, func(r *suiteRun) bool { return r.System == system && r.Search })
}

// addReplayers adds an entry to s.replayers for each running cluster. Such a cluster cannot be
// searched, but its saved plans are still replayed. On --resume, the completed replays are taken
// from last, which is the previous suite. Without --resume, last may be nil.
func (s *suite) addReplayers(last *suitereport.Suite) {
	for _, r := range s.allRuns {
		if !r.Attached || s.searchOf(r.System) != nil {
			continue
		}
		x := &search{night: s, placeholder: r, Search: explore.Search{System: r.System,
			Space:   explore.Space{System: r.spec.System, Faults: r.spec.Faults},
			Request: explore.Requests(s.env)}}
		for i := 0; s.opts.Resume && i < len(last.Runs); i++ {
			old := last.Runs[i]
			isFinishedReplay := !old.PlanOf.IsZero() && old.Outcome.HasVerdict()
			if old.System == r.System && isFinishedReplay {
				s.summary.Runs = append(s.summary.Runs, old)
				x.rowCount = s.opts.Shard.share(old.Number)
			}
		}
		s.replayers = append(s.replayers, x)
		s.addNote("%s is a running cluster, so the night runs no controls, search or shrinking for it, "+
			"and cannot tell when its build changes", r.System)
	}
}

// whyEnded says why a run was not made after a fatal error, see [campaign.IsFatal].
func whyEnded(fatal error) string {
	reason := "faults were not healed"
	if campaign.DiskFull(fatal) {
		reason = "a disk was full"
	}
	return "the suite ended before this run, because " + reason
}
