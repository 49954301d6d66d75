package compare

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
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
	// Passed counts the runs that had a verdict and did not show the failure; it takes Needed.
	Passed int `json:"passed"`
	Needed int `json:"needed"`
	// Run is the directory of a run in which the failure is back.
	Run string `json:"run,omitempty"`

	test              *regression.Test
	begun, inProgress int
}

// readRegressions reads the regression files, and prepares them for NEW.
func (g *gate) readRegressions() error {
	paths, err := regression.Find(g.opts.Regressions...)
	if err != nil {
		return fmt.Errorf("--regressions: %w", err)
	}
	var errs []error
	for _, path := range paths {
		errs = append(errs, g.readRegression(path))
	}
	return errors.Join(errs...)
}

func (g *gate) readRegression(path string) error {
	cfg := g.sides[1].cfg
	t, err := regression.Read(path)
	if err != nil {
		return err
	}
	if !t.IsFor(cfg.System) {
		return fmt.Errorf("%s is for the system %s, but NEW is %s; pass --system, or other files", path,
			t.Config.System, cfg.System)
	}
	t.Config.SystemOptions = changeOptions(t.Config.SystemOptions, g.sides[0].cfg.SystemOptions,
		cfg.SystemOptions)
	g.files = append(g.files, &regressionFile{File: filepath.ToSlash(filepath.Clean(path)),
		Result: fileUnfinished, Needed: t.Runs, test: t})
	return t.Prepare(g.env.Catalog, campaign.OptionsFor(cfg))
}

// nextRegression returns a run of the regression file that has had the fewest, or nil. A run
// without a verdict is replaced, but the number of runs at most doubles.
func (g *gate) nextRegression() (*campaign.Job, error) {
	open := slices.DeleteFunc(slices.Clone(g.files), func(f *regressionFile) bool {
		return f.Result != fileUnfinished || f.Passed+f.inProgress >= f.Needed ||
			f.begun >= 2*(f.Needed+1) || !g.search.Campaign.Fits(f.test.Config.TimeLimit)
	})
	if len(open) == 0 {
		return nil, nil
	}
	f := slices.MinFunc(open, func(a, b *regressionFile) int { return a.begun - b.begun })
	f.begun++
	f.inProgress++
	cfg, schedule := f.test.Draw(f.begun)
	q, err := g.search.Request(cfg, schedule)
	return &campaign.Job{Request: q, Interrupted: g.cut, Ended: func(res run.Result) {
		f.inProgress--
		g.regressionEnded(f, plan{cfg, schedule}, res)
	}}, err
}

// regressionEnded records a run of a regression file. Other failures than that of the file are
// replayed like those of the search.
func (g *gate) regressionEnded(f *regressionFile, p plan, res run.Result) {
	row, wanted := g.row(res), f.test.Failure
	names := namesOf(row)
	shows := res.Outcome() == report.RunInvalid && (wanted == "" || campaign.Shows(res, wanted))
	isKnown := names == nil || !slices.Contains(names, wanted) &&
		slices.ContainsFunc(row.Problems, func(p report.Problem) bool { return p.Failure() == wanted })
	switch {
	case shows && f.Result == fileFailed:
		names = nil
	case shows && !isKnown:
		g.lap()
		f.Result, f.Run = fileFailed, res.Dir
		g.say("found  %s  %s", cmp.Or(wanted, names[0]), res.Dir)
		return
	case shows && wanted != "":
		f.Result = fileKnown
	case isComplete(res):
		if f.Passed++; f.Passed >= f.Needed && f.Result == fileUnfinished {
			f.Result = filePassed
		}
	}
	g.ended(p, res, names)
}
