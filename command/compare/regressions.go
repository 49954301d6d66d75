package compare

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/campaign/trial"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// The results of a regression file.
const (
	filePassed     = "passed"
	fileFailed     = "the failure is back"
	fileKnown      = "known issue"
	fileUnfinished = "not finished"
)

// regressionFile is a regression file, and what its runs on NEW have shown.
type regressionFile struct {
	File   string `json:"file"`
	Result string `json:"result"`
	// Passed counts the runs that could have shown the failure and did not. The file requires Needed
	// passes.
	Passed int `json:"passed"`
	Needed int `json:"needed"`
	// Run is the directory of a run in which the failure is back.
	Run string `json:"run,omitempty"`
	// Headline describes the failure in that run.
	Headline string `json:"headline,omitempty"`

	replay string       // the command that replays Run
	trial  *trial.Trial // makes and counts the runs of the file
}

// readRegressions reads the regression files, and prepares them for NEW.
func (g *gate) readRegressions() error {
	paths, err := g.findRegressions()
	if err != nil {
		return fmt.Errorf("--regressions: %w", err)
	}
	for _, path := range paths {
		err = errors.Join(err, g.readRegression(path))
	}
	if err != nil && g.opts.Regressions == nil {
		return exit.WithHint(err, "name other files with --regressions PATH, or pass --regressions none")
	}
	return err
}

// findRegressions returns the files that the user has named. Without any, it looks in the current
// directory, where shrink suggests keeping them, and beside NEW's system file.
func (g *gate) findRegressions() ([]string, error) {
	switch named, system := g.opts.Regressions, g.sides[newSide].cfg.System; {
	case slices.Equal(named, []string{"none"}):
		return nil, nil
	case named != nil:
		return regression.Find(named...)
	case catalog.IsFile(system):
		return regression.FindDefault(".", filepath.Dir(system))
	}
	return regression.FindDefault(".")
}

func (g *gate) readRegression(path string) error {
	cfg := g.sides[newSide].cfg
	t, err := regression.Read(path)
	if err != nil {
		return err
	}
	if !t.IsFor(cfg.System) {
		if g.opts.Regressions == nil { // several systems may share the default directory
			g.addNote(fmt.Sprintf("Left out: %s is for the system %s", path, t.Config.System))
			return nil
		}
		return fmt.Errorf("%s is for the system %s, but NEW is %s; pass --system, or choose other "+
			"regression files", path, t.Config.System, cfg.System)
	}
	t.Config.SystemOptions = changeOptions(t.Config.SystemOptions, g.sides[oldSide].cfg.SystemOptions,
		cfg.SystemOptions)
	if err := t.Prepare(g.env.Catalog, campaign.OptionsFor(cfg)); err != nil {
		return err
	}
	g.addRegression(filepath.ToSlash(filepath.Clean(path)), t.Trial(g.search.Request))
	return nil
}

// addRegression adds the trial of a regression file.
func (g *gate) addRegression(file string, t *trial.Trial) {
	f := &regressionFile{File: file, Result: fileUnfinished, Needed: t.Needed, trial: t}
	t.Row.System, t.Known, t.Interrupted = g.search.System, g.search.Known, g.discard
	t.Ended = func(r trial.Run) { g.regressionEnded(f, r) }
	g.files = append(g.files, f)
}

// nextRegression returns a run of the regression file that has had the fewest runs, or nil.
func (g *gate) nextRegression() *campaign.Job {
	var all []*trial.Trial
	for _, f := range g.files {
		all = append(all, f.trial)
	}
	job := trial.Next(g.campaign, all...)
	for _, t := range all {
		g.firstErr = cmp.Or(g.firstErr, t.Err)
	}
	return job
}

// regressionEnded records a run of a regression file. If the run shows a failure that the file is
// not about, that failure is replayed as if the search had found it.
func (g *gate) regressionEnded(f *regressionFile, r trial.Run) {
	f.Passed = f.trial.Status().Passes
	p := r.Request.Plan()
	g.recordIdentity(newSide, p, r.Result)
	switch shown := r.Row.Observed == failure.Shown; {
	case shown && f.Result == fileFailed:
		campaign.RemoveRun(r.Result)
		return
	case shown && g.isUpgrade(p) && r.Checked.FailedBeforeUpgrade():
		g.addNote("The file " + f.File + " cannot test NEW, since the build that it begins with " +
			"fails before the upgrade")
	case shown && !f.trial.Target.IsKnownIn(r.Evidence()):
		problem := problemOf(r.Evidence(), f.trial.Target)
		f.Result, f.Run, f.Headline = fileFailed, r.Dir, headlineOf(problem)
		f.replay = g.following(run.ReplayCommand(r.Dir), problem)
		g.printProgress("found  %s  %s", cmp.Or(failure.DisplayName(&problem), f.File), r.Dir)
		return
	case shown:
		f.Result = fileKnown
	case f.trial.Status().IsFixed():
		f.Result = filePassed
	}
	g.recordSingleRun(p, r.Result, r.Evidence())
}

// regressionsDir returns the directory for new regression files.
func (g *gate) regressionsDir() string {
	if len(g.files) > 0 {
		return filepath.Dir(g.files[0].File)
	}
	return regression.DefaultDir
}

// fileResult says what the runs of a file have shown.
func (g *gate) fileResult(f *regressionFile) result {
	r := result{part: filesPart, name: "regression file " + f.File, outcome: tolerated,
		label: f.Result, text: f.File + ": " + f.Result}
	switch f.Result {
	case filePassed:
		r.outcome = passed
		r.text += fmt.Sprintf(" (%d of %s)", f.Passed, phrase.Count(f.Needed, "run"))
	case fileFailed:
		r.outcome, r.reason = failed, "The failure of the regression file "+f.File+" is back in NEW"
		r.text += " (" + f.Run + ")"
		r.advice = fixBugAdvice(f.Headline, failure.PageOf(f.Run), f.replay)
	case fileUnfinished:
		r.outcome = undecided
		r.text += " (" + f.trial.Status().Shortfall() + ")"
		r.reason = "The regression file " + f.File + " did not finish: " + f.trial.Status().Shortfall()
		r.advice.text = "Check that the file's faults and workload can run on NEW, then compare again."
		if !f.trial.IsOver() && g.isWorse() { // the gate has ended early
			r.outcome = untested
		} else if !f.trial.IsOver() {
			r.advice.effort = g.opts.twiceTheBudget()
		}
	}
	return r
}
