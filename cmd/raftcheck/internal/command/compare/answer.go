package compare

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/command/regression"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// answer is the result of a comparison with a search. docs/RELEASE_GATE.md describes its JSON.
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
	// search and upgrade say whether these parts had enough runs.
	search, upgrade report.Case
	// stopped describes an interrupt or an error, or is "".
	stopped string
}

// result evaluates the runs.
func (g *gate) result(interrupted bool) *answer {
	searched := g.searched()
	a := &answer{comparison: g.speed(), Seed: g.sides[newSide].cfg.Seed,
		Upgrades: g.upgrades.result(), Search: runCount{searched.Made(), searched.Decided()},
		Regressions: g.files, Notes: append(g.findings.notesOnOld(), g.notes...)}
	speed, slower := a.Verdict, a.whatIsWorse()
	if a.Worse = nil; interrupted {
		a.stopped = "the comparison was interrupted"
		a.object(interruption(g.opts))
	} else if g.trouble != nil {
		a.stopped = withoutLog(g.trouble)
		a.object(objection{reason: "An error kept raftcheck from completing its work: " + a.stopped,
			advice: "Correct the error, then compare the builds again."})
	}
	if a.stopped != "" {
		a.Open = append(a.Open, a.stopped)
	}
	for _, f := range g.findings.inNew() {
		// A reason for no verdict may have seemed frequent only in the first runs.
		if !f.isReason || f.pairs.IsWorse() || g.recurs(f.name) {
			a.Failures = append(a.Failures, g.describe(f))
		}
	}
	failover := g.failover.result(g.opts)
	if g.isWorse() || speed == worse || failover.Verdict == worse {
		a.Verdict = worse // the parts below then advise no larger budget
	}
	a.addFailures(g.opts)
	a.addRuns(searched, g.neededRuns(), g.opts)
	advice, needs := g.speedAdvice(a.comparison)
	a.objectToFigures(speed, needs, failover, g.opts)
	switch {
	case failover.Verdict == worse:
		a.add("failover", report.RunInvalid, failover.text)
	case failover.Verdict == noWorse:
		a.add("failover", report.RunValid, failover.text)
	case failover.Verdict == tooFew && len(a.Worse) == 0 && speed == worse:
		a.add("failover", report.RunUnknown, "failover is undecided: "+failover.whyOpen)
	case failover.Verdict == tooFew && len(a.Worse) == 0:
		a.add("failover", report.RunUnknown, failover.text)
	}
	switch {
	case speed == worse:
		a.add("speed", report.RunInvalid, "slower: "+slower)
	case speed == noWorse:
		a.add("speed", report.RunValid, "speed: "+a.speedText())
	case len(a.Worse) == 0:
		a.add("speed", report.RunUnknown, "speed is undecided: "+a.whySpeedIsOpen()+" ("+advice+")")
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
		isReason: f.isReason, whyOpen: f.whyOpen(), status: f.status(), inUpgrade: f.inUpgrade,
		DisplayName: f.displayName}
	c.setExample(p.problem, c.Run)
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
func (a *answer) addFailures(opts Options) {
	outcomes := map[string]report.Outcome{
		newInBuild: report.RunInvalid, moreFrequent: report.RunInvalid, fileFailed: report.RunInvalid,
		inBoth: report.RunValid, filePassed: report.RunValid, fileKnown: report.RunValid,
		tooRare: report.RunUnknown, fileUnfinished: report.RunUnknown}
	for _, f := range a.Regressions {
		a.add("regression file "+f.File, outcomes[f.Result], f.text())
		if outcomes[f.Result] != report.RunValid {
			a.object(f.objection(opts))
		}
	}
	for _, f := range a.Failures {
		outcome := outcomes[f.Origin]
		if f.isReason && f.Worse { // runs without a verdict prove no bug
			outcome = report.RunUnknown
		}
		a.add("failure: "+f.Name, outcome, a.failureText(f))
		if outcome != report.RunValid {
			a.object(f.objection(opts))
		}
	}
}

// addRuns adds the parts that say whether the search and the upgrades had enough runs.
func (a *answer) addRuns(searched failure.Tally, neededRuns int, opts Options) {
	add := func(name, subject string, runs failure.Tally, needed int, enough string) report.Case {
		c := report.Case{Outcome: report.RunValid, Text: enough}
		advice := ""
		if runs.Shortfall(needed, opts.Budget) != "" {
			c = report.Case{Outcome: report.RunUnknown,
				Text: runCount{runs.Made(), runs.Decided()}.text()}
			o := objection{advice: "Find out why the runs had no verdict, for example with raftcheck " +
				"explore and the same settings. Then compare the builds again."}
			if 2*runs.Decided() >= runs.Made() {
				c.Text = fmt.Sprintf("%d of %s had a verdict", runs.Decided(),
					phrase.Count(needed, "required run"))
				o.needs = opts.twiceTheBudget()
				if runs.Decided() > 0 {
					o.needs.budget = failure.BudgetFor(opts.Budget, runs.Decided(), needed)
				}
				if a.Verdict != worse {
					advice = " (" + failure.BudgetAdvice(opts.Budget, runs.Decided(), needed) + ")"
				}
			}
			o.reason = subject + " incomplete: " + c.Text
			a.object(o)
		}
		a.add(name, c.Outcome, name+": "+c.Text+advice)
		return c
	}
	text := runCount{searched.Made(), searched.Decided()}.text()
	if searched.Decided() > 0 && searched[failure.Invalid] == 0 {
		text = searched.RuledOut()
	}
	a.search = add("search", "The search for bugs in NEW is", searched, neededRuns, text)
	if u := a.Upgrades; u.Skipped == "" {
		a.upgrade = add("upgrades", "The test of upgrades from OLD to NEW is",
			failure.Tally{failure.Valid: u.Decided, failure.Unknown: u.Runs - u.Decided}, 1, u.text())
	} else {
		a.Notes = append(a.Notes, "Upgrades were not tested: "+u.Skipped)
	}
}

// conclude sets the verdict, the first line and the evidence.
func (a *answer) conclude() {
	a.comparison.conclude()
	a.explain(map[string]string{worse: "DO NOT SHIP", tooFew: "NOT CLEARED to ship",
		noWorse: "MAY SHIP"})
	a.Answer, a.Evidence = a.Decision+": "+a.Reason, a.evidence()
	if more := len(a.decisive()) - 1; more > 0 {
		a.Answer += " (and " + phrase.Count(more, "more reason") + ")"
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
