package suite

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/reproduce"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/results"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
)

// newFailures returns the failures of the system that are still to be followed up. A failure
// whose plan has not failed in a replay gets another plan when it shows again.
func (x *search) newFailures() []report.Failure {
	return slices.DeleteFunc(x.night.summary.Sum(), func(f report.Failure) bool {
		p := x.night.planOf(f)
		unproven := p != nil && p.ReplaysFailed == 0 && f.Dir != "" && f.Known == ""
		return f.System != x.System || !x.night.summary.NeedsPlan(f) && !unproven ||
			slices.Contains(x.followedUp, f.Title)
	})
}

// planOf returns the saved plan of a failure, or nil.
func (s *suite) planOf(f report.Failure) *report.SavedPlan {
	for i := range s.summary.Plans {
		if p := &s.summary.Plans[i]; p.System == f.System && p.Failure == f.Title {
			return p
		}
	}
	return nil
}

// setReserve keeps a third of the search's time for shrinking new failures, if there are any, and
// another third for bisecting them.
func (x *search) setReserve() {
	if x.Reserve = 0; len(x.newFailures()) > 0 {
		x.Reserve = x.Campaign.Until.Sub(x.began) / 3 * time.Duration(x.followUpSteps())
	}
}

// followUpSteps returns 2 if new failures are shrunk and bisected, and 1 if they are only shrunk.
func (x *search) followUpSteps() int {
	if x.night.opts.Bisect.Good != "" {
		return 2
	}
	return 1
}

// followUp saves a plan for each new failure of the system, and looks for the commits that
// introduced the failures. It reports whether there were any.
func (x *search) followUp(ctx context.Context, until time.Time) bool {
	s, all := x.night, x.newFailures()
	shrinkUntil := slice(until, x.followUpSteps())
	if x.noShrinking {
		shrinkUntil = time.Now()
	}
	for i, f := range all {
		x.followedUp = append(x.followedUp, f.Title)
		err := x.savePlan(ctx, f, slice(shrinkUntil, len(all)-i))
		if ctx.Err() != nil {
			return false
		}
		if err != nil {
			s.note("could not save the plan of %s: %v", f.Name(), err)
		}
		s.saveProgress()
	}
	s.bisectNewFailures(ctx, all, until)
	return len(all) > 0
}

// savePlan shrinks the plan of a failure to a regression file, and adds it to the results.
func (x *search) savePlan(ctx context.Context, f report.Failure, until time.Time) error {
	s, cfg := x.night, x.Space.Base
	var replayed regression.Rate
	for _, found := range x.Failures {
		if found.Name() == f.Failure() && found.Tried > 0 {
			f.Dir, replayed = found.First.Dir, regression.Rate{Failed: found.Reproduced, Runs: found.Tried}
		}
	}
	path := s.planPath(f.System, f.Title, f.Dir)
	if left := time.Until(until).Round(time.Second); left > 0 {
		fmt.Fprintf(s.env.Stderr, "replaying and shrinking for up to %v: %s\n", left,
			report.Printable(f.Name()))
	}
	kept, err := reproduce.Keep(ctx, s.env, f.Dir, reproduce.KeepOptions{
		Options: campaign.Options{Store: cfg.Store, Jobs: s.opts.SearchJobs, Fake: cfg.Fake},
		Failure: f.Failure(), Path: path, Replayed: replayed,
		OneIn: f.Ran / max(f.Shown, 1), Until: until})
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	s.shrunk = append(s.shrunk, f.Dir)
	if s.planOf(f) == nil {
		s.summary.Plans = append(s.summary.Plans, report.SavedPlan{System: f.System, Failure: f.Title})
	}
	p := s.planOf(f)
	p.Text, p.File, p.Link = string(text), path, results.RelativeLink(s.opts.Out, path)
	p.Shrunk, p.Needed = kept.Shrunk, kept.Rate.RunsNeeded()
	p.ReplaysFailed, p.Replays = kept.Replayed.Failed, kept.Replayed.Runs
	return nil
}

// updateEntries drafts the known issues of open failures from all of tonight's runs.
func (x *search) updateEntries() {
	for _, f := range x.night.summary.Sum() {
		if p := x.night.planOf(f); p != nil && f.System == x.System && f.Known == "" {
			p.Entry = cmp.Or(x.entryFor(f), p.Entry)
		}
	}
}

// entryFor returns the known issue for a failure. It uses the system's own name, which the release
// gate knows too, unless only the names in the suite tell its systems apart.
func (x *search) entryFor(f report.Failure) string {
	s, name := x.night, x.Space.System.Name()
	if slices.ContainsFunc(s.whole, func(r *suiteRun) bool {
		return r.System != x.System && r.spec.System.Name() == name
	}) {
		name = x.System
	}
	return s.known.Entry(name, f.Title, s.reportsOf(f), s.began)
}

// reportsOf returns the reports of the kept runs that show a failure.
func (s *suite) reportsOf(f report.Failure) (all []*report.Report) {
	for i := range s.summary.Runs {
		if r := &s.summary.Runs[i]; r.Link != "" && slices.Contains(f.Runs, r.Name) {
			var rep report.Report
			if output.ReadState(filepath.Join(r.Dir, store.ReportJSON), &rep) == nil && rep.Schema != 0 {
				all = append(all, &rep)
			}
		}
	}
	return all
}

// planPath returns the path for the regression file of a failure that the run in dir shows. The
// name is unique, so that a copy of the file never replaces the file of an earlier bug.
func (s *suite) planPath(system, failure, dir string) string {
	sum := sha256.Sum256([]byte(system + failure + dir))
	name := fmt.Sprintf("%s-%x.yaml", regression.NameFor(failure), sum[:3])
	return filepath.Join(s.opts.Out, plansFolder, name)
}
