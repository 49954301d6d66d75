package suite

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/command/reproduce"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// failureKey identifies a failure of a system.
type failureKey struct {
	system string
	name   cause.ID
}

// printNewFailures prints the failures of a run that are neither known issues nor printed already.
func (s *suite) printNewFailures(row *night.Run) {
	for _, p := range row.Causes() {
		if s.isUnseen(row.System, p) {
			s.printedFailures = append(s.printedFailures, failureKey{row.System, p.Failure()})
			fmt.Fprintf(s.env.Stderr, "found   %s  %s\n", render.Printable(night.ExampleOf(&p).Name),
				row.Dir)
		}
	}
}

// isUnseen reports whether a problem shows a failure that is neither known nor printed already.
func (s *suite) isUnseen(system string, p failure.Problem) bool {
	return p.Outcome == failure.Invalid && p.Known == "" &&
		!slices.Contains(s.printedFailures, failureKey{system, p.Failure()})
}

// variantsOf returns the variants of each failure of a run, by the name of the failure.
func variantsOf(r failure.Run) map[cause.ID][]string {
	all := map[cause.ID][]string{}
	for _, p := range r.Problems {
		if variants := r.Variants(p.Failure()); len(variants) > 0 {
			all[p.Failure()] = variants
		}
	}
	return all
}

// openNewFailures saves the unshrunk plan of each failure that has no plan yet. This needs no
// further runs, so it is done at once, and the failure stays open even if the process is killed.
func (s *suite) openNewFailures() {
	if !s.summary.TracksPlans() {
		return
	}
	night.AssignRuns(&s.summary.Results)
	for _, f := range s.summary.Failures() {
		if s.summary.NeedsPlan(f) && s.tracksPlansOf(f.System) {
			s.summary.Plans = append(s.summary.Plans,
				night.SavedPlan{System: f.System, Failure: f.Title, Evidence: f.Link})
			s.saveWholePlan(&s.summary.Plans[len(s.summary.Plans)-1], f)
		}
	}
	night.AssignRuns(&s.summary.Results) // again, with the new plans
}

// saveWholePlan makes the plan of a failure's run its plan p, without a replay.
func (s *suite) saveWholePlan(p *night.SavedPlan, f night.Failure) {
	ctx := context.Background()
	var kept reproduce.Kept
	k, err := reproduce.Keep(ctx, s.env, f.Dir, s.keepOptions(f))
	if err == nil {
		kept, err = k.Write(s.planPath(f))
	}
	if err != nil {
		s.noteUnsavedPlan(ctx, f, err)
		return
	}
	s.savePlan(ctx, p, f, kept)
}

// noteUnsavedPlan reports an error, after which a failure stays open with the plan that it had.
func (s *suite) noteUnsavedPlan(ctx context.Context, f night.Failure, err error) {
	if ctx.Err() == nil {
		s.addNote("could not save the plan of %s: %v", f.DisplayName(), err)
	}
}

// rememberRuns takes over the runs of a night that is resumed.
func (s *suite) rememberRuns() {
	for _, r := range s.summary.Runs {
		if r.Dir != "" && runsdir.IsOwn(r.Dir, s.opts.Store, store.ConfigFile, store.ScheduleFile) {
			s.ownRunDirs = append(s.ownRunDirs, r.Dir)
		}
		for _, p := range r.Causes() {
			s.printedFailures = collect.AppendUnique(s.printedFailures,
				failureKey{r.System, failure.NameInRun(&p)})
		}
	}
}

// hasMade reports whether the night has made the run in dir on this machine.
func (s *suite) hasMade(dir string) bool { return dir != "" && slices.Contains(s.ownRunDirs, dir) }

// planOf returns the saved plan of a failure, or nil.
func (s *suite) planOf(f night.Failure) *night.SavedPlan {
	tracked := f.Details().Plan
	for i := range s.summary.Plans {
		if p := &s.summary.Plans[i]; tracked != nil && p.System == f.System &&
			p.Failure == tracked.Failure {
			return p
		}
	}
	return nil
}

// keepOptions returns the options that write the regression file of a failure without any run.
func (s *suite) keepOptions(f night.Failure) reproduce.KeepOptions {
	return reproduce.KeepOptions{
		Options: campaign.Options{Store: s.opts.Store, FakeBugs: s.opts.Fake, Failure: f.Failure()},
		OneIn:   f.Ran / max(f.Shown, 1)}
}

// savePlan makes the result of a follow-up the plan p of a failure.
func (s *suite) savePlan(
	ctx context.Context, p *night.SavedPlan, f night.Failure, kept reproduce.Kept,
) {
	text, err := os.ReadFile(kept.Path)
	if err != nil {
		s.noteUnsavedPlan(ctx, f, err)
		return
	}
	s.recordPlanFile(kept.Path)
	if filepath.Base(p.File) != filepath.Base(kept.Path) {
		s.removePlanFile(p.File)
	}
	p.Text, p.File, p.Link = string(text), kept.Path, resultfiles.RelativeLink(s.opts.Out, kept.Path)
	p.Shrunk, p.Story, p.Blocked = kept.Shrunk, kept.Story, ""
	p.Writes, p.Faults = kept.Needs, nil
	if kept.Shrunk && !kept.Unfinished && kept.Best.Replayed.Failed > 0 {
		p.Faults = campaign.KindsOf(kept.Best.Steps())
	}
	var inputs ledger.Inputs
	i := slices.IndexFunc(s.summary.Runs, func(r night.Run) bool { return r.Dir == f.Dir })
	if i >= 0 {
		r := &s.summary.Runs[i]
		p.Group, inputs = cmp.Or(s.groupOf(r), p.Group), r.TestedInputs()
	}
	p.Record = p.WithNewPlan(kept.Rate, inputs)
	p.ReplaysFailed, p.Replays = kept.Best.Replayed.Failed, kept.Best.Replayed.Runs
	p.Reuse = nil
	if kept.Reuse.Warning() != "" {
		p.Reuse = &kept.Reuse
	}
}

// groupOf returns the combination whose settings a run had, or "".
func (s *suite) groupOf(r *night.Run) string {
	if r.PlanOf.IsZero() {
		return r.Group
	}
	for _, p := range s.summary.Plans {
		if p.System == r.System && p.Failure == r.PlanOf {
			return p.Group
		}
	}
	return ""
}

// updateEntries drafts the known issues of open failures.
func (x *search) updateEntries() {
	for _, f := range x.night.summary.Failures() {
		if p := x.night.planOf(f); p != nil && f.System == x.System && f.Known == "" {
			p.EntryFields = p.EntryFields.With(f.SeenFields()...)
			p.Entry = x.entryFor(f, p.EntryFields.Paths())
		}
	}
}

// entryFor returns the suggested known issue for a failure. It refers to the system by its own
// name, so that the entry also works in the release gate. If several systems of the suite share
// that name, it uses the name from the suite file.
func (x *search) entryFor(f night.Failure, fields []string) string {
	s, name := x.night, x.Space.System.Name()
	nameClash := func(r *suiteRun) bool { return r.System != x.System && r.spec.System.Name() == name }
	if slices.ContainsFunc(s.allRuns, nameClash) {
		name = x.System
	}
	return knownissue.Entry(name, f.Title, s.began, fields...)
}

// planPath returns the path for the regression file of a failure. The name has a hash of its run,
// so that a copy of the file never replaces the file of an earlier bug. The hash is varied if
// a renamed failure has that name, or a replayed plan, which may be the better one.
func (s *suite) planPath(f night.Failure) string {
	title := f.Title
	for key := f.System + title.String() + f.Dir; ; key += "+" {
		sum := sha256.Sum256([]byte(key))
		path := s.freePlanPath(fmt.Sprintf("%s-%x.yaml", regression.NameFor(title.String()), sum[:3]), "")
		isTaken := slices.ContainsFunc(s.summary.Plans, func(p night.SavedPlan) bool {
			return (p.Failure != title || p.Replays > 0) && planName(p.File) == planName(path)
		})
		if !isTaken {
			return path
		}
	}
}
