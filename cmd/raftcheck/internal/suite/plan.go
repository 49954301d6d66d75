package suite

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/exit"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// suiteRun is one planned run of a suite, with its row in the report.
type suiteRun struct {
	report.SuiteRun
	spec run.Spec
}

// drawSeeds draws n new seeds that are short enough to type.
func drawSeeds(seed uint64, n int) []uint64 {
	rng := rand.New(rand.NewPCG(seed, 0))
	all := make([]uint64, n)
	for i := range all {
		all[i] = uint64(rng.Uint32())
	}
	return all
}

// plan sets the list of runs: the most informative first, or the remaining ones of last if the
// suite is resumed.
func (s *suite) plan(path string, all []*suiteRun, last *report.Suite) error {
	s.sum = &report.Suite{Schema: report.Schema, File: path, Shard: s.opts.Shard.String(),
		Seed: s.opts.Seed, Began: s.began, BudgetOK: s.opts.BudgetExhausted == "ok"}
	if s.opts.Resume {
		return s.planRest(path, all, last)
	}
	if last != nil {
		s.sum.Remember(last)
		follow(s.sum, s.opts.Out, s.opts.Out) // runs may have been removed since
	}
	s.arrange(all)
	s.todo = all
	for _, r := range all {
		s.sum.Runs = append(s.sum.Runs, r.SuiteRun)
	}
	return nil
}

// planRest continues an interrupted suite, and repeats the runs in which raftcheck failed. It
// applies the known issues to the saved runs again, since their file may have changed.
func (s *suite) planRest(path string, all []*suiteRun, last *report.Suite) error {
	s.sum.Began, s.sum.Nights = last.Began, last.Nights
	for _, r := range all {
		i := slices.IndexFunc(last.Runs, func(old report.SuiteRun) bool { return old.Name == r.Name })
		if i < 0 {
			return exit.Usagef("omit --resume to start over",
				"%s has changed since the suite began, when it had no run %q", path, r.Name)
		}
		old := last.Runs[i]
		if old.Outcome == report.NotRun || old.Outcome == report.RunFailed {
			r.Place = cmp.Or(old.Place, r.Place)
			old = r.SuiteRun
			s.todo = append(s.todo, r)
		} else if err := s.reapplyKnown(&old); err != nil {
			return err
		}
		s.sum.Runs = append(s.sum.Runs, old)
	}
	if len(s.todo) == 0 && s.opts.Known == "" {
		return exit.Usagef("omit --resume to start over", "the suite in %s is complete", s.opts.Out)
	}
	return nil
}

// reapplyKnown applies the known issues to a saved run. Without its report the row does not change.
func (s *suite) reapplyKnown(old *report.SuiteRun) error {
	if old.Link == "" {
		return nil
	}
	var rep report.Report
	path := filepath.Join(s.opts.Out, filepath.FromSlash(old.Link), store.ReportJSON)
	if err := output.ReadState(path, &rep); err != nil || rep.Schema == 0 {
		return err
	}
	old.Tell(&rep)
	s.known.apply(old, &rep)
	return nil
}

// arrange sorts the runs: those that failed the last time, then those for which there was no time
// last night, then the others in the order of the file.
func (s *suite) arrange(all []*suiteRun) {
	rank := map[string]int{}
	for _, r := range all {
		last, day := s.sum.LastRun(r.Group)
		switch worst := last.Worst(); {
		case worst == report.RunInvalid, worst == report.RunFailed:
			// Only the combination is remembered. Its seeds may have been others.
			r.Place = fmt.Sprintf("a run of this combination %s on %s",
				map[report.Outcome]string{report.RunInvalid: "was invalid",
					report.RunFailed: "could not be completed"}[worst], day.UTC().Format(time.DateOnly))
		case s.sum.LeftOut(r.Group):
			rank[r.Group] = 1
			r.Place = "this combination was not run last night"
		default:
			rank[r.Group] = 2
		}
	}
	slices.SortStableFunc(all, func(a, b *suiteRun) int {
		return cmp.Compare(rank[a.Group], rank[b.Group])
	})
}

// maxOverhead bounds the estimate of the time that a run takes in addition to its clients' work, if
// it is based on runs of other groups: these may have had to build a system.
const maxOverhead = 30 * time.Second

// expected estimates how long a run takes.
func (s *suite) expected(r *suiteRun) time.Duration {
	beside := s.sum.Beside(r.Group)
	if beside == 0 {
		for i := range s.sum.Runs {
			beside = max(beside, min(s.sum.Runs[i].Beside(), maxOverhead))
		}
	}
	return r.TimeLimit + beside
}
