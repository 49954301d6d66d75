package compare

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/campaign"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run"
)

const (
	// maxErrorChecks is how many plans that showed an error on NEW are run on OLD.
	maxErrorChecks = 3
	// searchRunsPerErrorCheck limits the time for these runs, which change no verdict.
	searchRunsPerErrorCheck = 4
)

// persistentError is an error that nodes kept logging after a heal.
type persistentError struct {
	notice.Notice
	runs [2]int // the runs that showed it, by side
	dir  string // the first run of NEW that showed it
	// untried are plans that showed it on NEW, and wait for a run on OLD. checks counts the runs
	// on OLD that reached their end.
	untried []run.Plan
	checks  int
}

// recordNotices counts the persistent errors of a run, and reports whether to keep the run as an
// example.
func (g *gate) recordNotices(side int, p run.Plan, res run.Result) (keep bool) {
	if res.Report == nil || g.isUpgrade(p) { // in an upgrade, either build may have logged a line
		return false
	}
	for _, n := range res.Report.Notices {
		if n.Exemption != "" {
			continue
		}
		e := *collect.FindOrAdd(&g.persistentErrors, &persistentError{Notice: n},
			func(e *persistentError) bool { return e.Message == n.Message })
		if e.runs[side]++; e.runs[oldSide] > 0 {
			e.untried = nil
			continue
		}
		if e.runs[newSide] == 1 {
			e.dir, keep = res.Dir, true
		}
		if e.runs[newSide] <= maxErrorChecks {
			e.untried = append(e.untried, p)
		}
	}
	return keep
}

// nextErrorCheck returns a run that shows whether OLD has a persistent error of NEW too, or nil.
// The search itself runs only NEW.
func (g *gate) nextErrorCheck() *campaign.Job {
	i := slices.IndexFunc(g.persistentErrors,
		func(e *persistentError) bool { return len(e.untried) > 0 })
	if i < 0 || g.errorChecksBegun*searchRunsPerErrorCheck > g.searchRunsBegun {
		return nil
	}
	e := g.persistentErrors[i]
	p := e.untried[0]
	e.untried = e.untried[1:]
	q, err := g.requestOn(oldSide, p)
	if err != nil {
		return nil // the note says that OLD did not run the plan
	}
	g.errorChecksBegun++
	return &campaign.Job{Request: q, Interrupted: g.discard, Ended: func(res run.Result) {
		if isComplete(res) {
			e.checks++
		}
		g.recordNotices(oldSide, p, res)
		g.discard(res)
	}}
}

// notesOnErrors describes the persistent errors that only NEW has shown.
func (g *gate) notesOnErrors() (notes []string) {
	for _, e := range g.persistentErrors {
		if e.runs[oldSide] > 0 {
			continue
		}
		onOld := "OLD never did"
		if g.opts.Search {
			onOld = fmt.Sprintf("OLD ran %d of these plans and never did", e.checks)
		}
		notes = append(notes, fmt.Sprintf(`NEW kept logging "%s" after the heal in %s, such as %s; %s`,
			e.Example, phrase.Count(e.runs[newSide], "run"), e.dir, onOld))
	}
	return notes
}
