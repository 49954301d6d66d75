package compare

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/shell"
)

// answer is the result of a comparison with a search. docs/NIGHTS.md describes its JSON.
type answer struct {
	*comparison
	// Answer says in one line whether NEW may ship, and Evidence lists the runs on which that rests.
	Answer      string            `json:"answer"`
	Evidence    string            `json:"evidence"`
	Seed        uint64            `json:"seed"`
	Search      runCount          `json:"search"`
	Upgrades    upgrades          `json:"upgrades"`
	Regressions []*regressionFile `json:"regressions,omitempty"`
	// Known names the known issues that occurred.
	Known []string `json:"known,omitempty"`
	Notes []string `json:"notes,omitempty"`
	// Coverage is nil unless NEW is instrumented.
	Coverage *newCoverage `json:"coverage,omitempty"`

	// parts has the result of each part of the comparison that was made, for JUnit.
	parts []report.Case
}

// result evaluates the runs.
func (g *gate) result(interrupted bool) *answer {
	searched := g.searched()
	a := &answer{comparison: g.speed(), Seed: g.sides[newSide].cfg.Seed,
		Upgrades: g.upgrades.result(), Search: runCount{searched.Made(), searched.Decided()},
		Regressions: g.files, Notes: append(g.findings.notesOnOld(), g.notes...)}
	speed, slower := a.Verdict, a.whatIsWorse()
	if a.Worse = nil; interrupted {
		a.Open = append(a.Open, "the comparison was interrupted")
	} else if g.trouble != nil {
		a.Open = append(a.Open, firstLine(g.trouble))
	}
	for _, f := range g.findings.inNew() {
		// A reason for no verdict may have seemed frequent only in the first runs.
		if !f.isReason || f.pairs.IsWorse() || g.recurs(f.name) {
			a.Failures = append(a.Failures, g.describe(f))
		}
	}
	a.addFailures()
	a.addRuns(searched, g.neededRuns(), g.opts.Budget)
	failover := g.failover.result(g.opts)
	switch {
	case failover.Verdict == worse:
		a.add("failover", report.RunInvalid, failover.text)
	case failover.Verdict == noWorse:
		a.add("failover", report.RunValid, failover.text)
	case failover.Verdict == tooFew && len(a.Worse) == 0:
		a.add("failover", report.RunUnknown, failover.text)
	}
	switch {
	case speed == worse:
		a.add("speed", report.RunInvalid, "slower: "+slower)
	case speed == noWorse:
		a.add("speed", report.RunValid, "speed: "+a.speedText())
	case len(a.Worse) == 0:
		a.add("speed", report.RunUnknown, "speed is undecided: "+a.whySpeedIsOpen()+" ("+
			g.speedAdvice(a.comparison)+")")
	}
	a.addFailover(failover)
	for i, f := range a.Figures {
		if !f.Worse {
			a.Figures[i].Runs = nil // they were removed
		}
	}
	for _, issue := range g.search.Known.Tally() {
		if !issue.Ended.IsZero() {
			a.Notes = append(a.Notes, "This known issue has expired: "+issue.Name)
		} else if issue.Seen > 0 {
			a.Known = append(a.Known, issue.Name)
		}
	}
	a.conclude()
	return a
}

// describe returns what is known about a finding, with the plan that shows it best.
func (g *gate) describe(f *finding) failureChange {
	p, old, inNew := f.bestExample(), f.pairs.Old(), f.pairs.New()
	c := failureChange{Name: f.name, OldShown: old.Failed, OldRuns: old.Runs, NewShown: inNew.Failed,
		NewRuns: inNew.Runs, Worse: f.pairs.IsWorse(), Origin: f.origin(), Found: f.found,
		Undecided: f.inconclusive, Run: p.example.Dir, Upgrade: p.cfg.UpgradeTo != "",
		isReason: f.isReason, whyOpen: f.whyOpen()}
	if c.Page = failure.PageOf(c.Run); c.Run != "" && !f.isReason {
		c.Keep = fmt.Sprintf("raftcheck shrink %s --keep-as %s", shell.Quote(c.Run),
			shell.Quote(filepath.Join(g.regressionsDir(), regression.NameFor(f.name)+".yaml")))
	}
	if f.inOld != nil && !c.Worse && !f.pairs.LooksWorse() {
		// An entry covers the symptoms of its example, which in a run of NEW might be new.
		c.Entry = g.search.Known.Entry(f.inOld.Run.System, f.name, []*report.Report{f.inOld}, time.Now())
	}
	return c
}

// regressionsDir returns the directory for new regression files.
func (g *gate) regressionsDir() string {
	if len(g.files) > 0 {
		return filepath.Dir(g.files[0].File)
	}
	return "regressions"
}

// add records the result of a part of the comparison.
func (a *answer) add(name string, outcome report.Outcome, text string) {
	a.parts = append(a.parts, report.Case{Name: name, Outcome: outcome, Text: text})
	if outcome == report.RunInvalid {
		a.Worse = append(a.Worse, text)
	} else if outcome != report.RunValid {
		a.Open = append(a.Open, text)
	}
}

// addFailures adds a part for each failure and each regression file.
func (a *answer) addFailures() {
	outcomes := map[string]report.Outcome{
		newInBuild: report.RunInvalid, moreFrequent: report.RunInvalid, fileFailed: report.RunInvalid,
		inBoth: report.RunValid, filePassed: report.RunValid, fileKnown: report.RunValid,
		tooRare: report.RunUnknown, fileUnfinished: report.RunUnknown}
	for _, f := range a.Regressions {
		a.add("regression file "+f.File, outcomes[f.Result], f.text())
	}
	for _, f := range a.Failures {
		outcome := outcomes[f.Origin]
		if f.isReason && f.Worse { // runs without a verdict prove no bug
			outcome = report.RunUnknown
		}
		a.add("failure: "+f.Name, outcome, f.text())
	}
}

// addRuns adds the parts that say whether the search and the upgrades had enough runs.
func (a *answer) addRuns(searched failure.Tally, neededRuns int, budget time.Duration) {
	add := func(name string, runs failure.Tally, needed int, enough string) {
		if why := runs.Shortfall(needed, budget); why != "" {
			a.add(name, report.RunUnknown, name+": "+why)
		} else {
			a.add(name, report.RunValid, name+": "+enough)
		}
	}
	text := runCount{searched.Made(), searched.Decided()}.text()
	if searched.Decided() > 0 && searched[failure.Invalid] == 0 {
		text = searched.RuledOut()
	}
	add("search", searched, neededRuns, text)
	if u := a.Upgrades; u.Skipped == "" {
		add("upgrades", failure.Tally{failure.Valid: u.Decided, failure.Unknown: u.Runs - u.Decided}, 1,
			u.text())
	} else {
		a.Notes = append(a.Notes, "Upgrades were not tested: "+u.Skipped)
	}
}

// conclude sets the verdict, the first line and the evidence.
func (a *answer) conclude() {
	a.comparison.conclude()
	a.Evidence = a.evidence()
	switch a.Verdict {
	case worse:
		a.Answer = headline("DO NOT SHIP: ", a.Worse)
	case tooFew:
		a.Answer = headline("NOT CLEARED to ship: ", a.Open)
	default:
		a.Answer = "MAY SHIP: NEW is no worse than OLD"
		if len(a.Failures) > 0 {
			var shared []string
			for _, f := range a.Failures {
				shared = append(shared, f.Name)
			}
			a.Answer = headline(a.Answer+". Failing in both builds: ", shared)
		}
	}
}

// keptRuns returns the directories of the runs that show failures.
func (a *answer) keptRuns() (dirs []string) {
	for _, f := range a.Regressions {
		dirs = append(dirs, f.Run)
	}
	for _, f := range a.Failures {
		if f.Page != "" {
			dirs = append(dirs, f.Run)
		}
	}
	return dirs
}
