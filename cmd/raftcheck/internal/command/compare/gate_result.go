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

// gateResult is the result of the release gate, which is a comparison with --search.
// docs/REPORT_JSON.md describes its JSON.
//
// The gate checks several parts: regression files, failures, the search, upgrades, failover and
// speed. Each part has a line in the text output and a case in JUnit. A part that does not pass
// also has an [objection], which tells the user what to do next.
type gateResult struct {
	*comparison
	// Answer says in one line whether NEW may ship, and Evidence lists the runs that support it.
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
	Coverage *coverageOfNew `json:"coverage,omitempty"`

	// parts has the result of each part that was checked.
	parts []report.Case
	// searchPart and upgradePart say whether the search and the upgrade test had enough runs.
	searchPart, upgradePart report.Case
	// stopReason describes the interrupt or the error that ended the gate early, or is "".
	stopReason string
}

// result evaluates all runs, and decides whether NEW may ship.
func (g *gate) result(interrupted bool) *gateResult {
	searched := g.searchOutcomes()
	a := &gateResult{comparison: g.speedComparison(), Seed: g.sides[newSide].cfg.Seed,
		Upgrades: g.upgrades.result(), Search: runCount{searched.Made(), searched.Decided()},
		Regressions: g.files, Notes: append(g.findings.notesOnOld(), g.notes...)}
	speed, slower := a.Verdict, a.whatIsWorse()
	a.Worse = nil // addPart rebuilds the list, which so far covers only speed
	if interrupted {
		a.stopReason = "the comparison was interrupted"
		a.addObjection(interruptObjection(g.opts))
	} else if g.firstErr != nil {
		a.stopReason = withoutLog(g.firstErr)
		a.addObjection(objection{
			reason: "An error kept raftcheck from completing its work: " + a.stopReason,
			advice: "Correct the error, then compare the builds again."})
	}
	if a.stopReason != "" {
		a.Open = append(a.Open, a.stopReason)
	}
	for _, f := range g.findings.inNew() {
		// Leave out a reason for no verdict that seemed frequent in the first runs, but is rare in the
		// whole search.
		if !f.isNoVerdictReason || f.pairs.IsWorse() || g.recurs(f.name) {
			a.Failures = append(a.Failures, g.describe(f))
		}
	}
	failover := g.failover.result(g.opts)
	if g.isWorse() || speed == worse || failover.Verdict == worse {
		// Set the verdict early, so that the parts below do not advise a larger budget for a build that
		// is already rejected.
		a.Verdict = worse
	}
	a.addFailures(g.opts)
	a.addRunCountParts(searched, g.neededRuns(), g.opts)
	advice, needs := g.speedAdvice(a.comparison)
	a.addMetricObjections(speed, needs, failover, g.opts)
	a.addFailoverPart(failover, speed)
	switch {
	case speed == worse:
		a.addPart("speed", report.RunInvalid, "slower: "+slower)
	case speed == noWorse:
		a.addPart("speed", report.RunValid, "speed: "+a.speedText())
	case len(a.Worse) == 0:
		a.addPart("speed", report.RunUnknown,
			"speed is undecided: "+a.whySpeedIsUndecided()+" ("+advice+")")
	}
	a.addFailover(failover)
	for i, f := range a.Metrics {
		if !f.Worse {
			a.Metrics[i].Runs = nil // only the runs that show a slowdown are kept on disk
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
		NewRuns: inNew.Runs, Worse: f.pairs.IsWorse(), Origin: f.origin(), Found: f.timesFound,
		Undecided: f.inconclusive, Run: p.example.Dir, Upgrade: p.cfg.UpgradeTo != "",
		isNoVerdictReason: f.isNoVerdictReason, whyUndecided: f.whyUndecided(), status: f.status(),
		inUpgrade:   f.inUpgrade,
		DisplayName: f.displayName}
	c.setExample(p.problem, c.Run)
	if c.Page = failure.PageOf(c.Run); c.Run != "" && !f.isNoVerdictReason {
		c.KeepCommand = fmt.Sprintf("raftcheck shrink %s --keep-as %s", shell.Quote(c.Run),
			shell.Quote(filepath.Join(g.regressionsDir(), regression.NameFor(f.name)+".yaml")))
	}
	if f.oldReport != nil && !c.Worse && !f.pairs.LooksWorse() {
		// A known-issue entry accepts all symptoms of the run from which it is made. Make it from a run
		// of OLD, since a run of NEW may also have symptoms of a new bug.
		c.KnownEntry = g.search.Known.Entry(f.oldReport.Run.System, f.name, []*report.Report{f.oldReport},
			time.Now())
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

// addPart records the result of a part of the comparison.
func (a *gateResult) addPart(name string, outcome report.Outcome, text string) {
	a.parts = append(a.parts, report.Case{Name: name, Outcome: outcome, Text: text})
	if outcome == report.RunInvalid {
		a.Worse = append(a.Worse, text)
	} else if outcome != report.RunValid {
		a.Open = append(a.Open, text)
	}
}

// addFailoverPart adds the part for failover. An undecided result is left out if an earlier part
// has rejected NEW, and has no advice if speed rejects NEW.
func (a *gateResult) addFailoverPart(failover *failoverResult, speedVerdict string) {
	if failover.Verdict == notCompared || failover.Verdict == tooFew && len(a.Worse) > 0 {
		return
	}
	text := failover.text
	if failover.Verdict == tooFew && speedVerdict == worse {
		text = "failover is undecided: " + failover.whyUndecided
	}
	a.addPart("failover", outcomeOfVerdict[failover.Verdict], text)
}

// addPartWithObjection records the result of a part, and also o unless the part has passed.
func (a *gateResult) addPartWithObjection(
	name string, outcome report.Outcome, text string, o objection,
) {
	a.addPart(name, outcome, text)
	if outcome != report.RunValid {
		a.addObjection(o)
	}
}

// addFailures adds a part for each failure and each regression file.
func (a *gateResult) addFailures(opts Options) {
	outcomes := map[string]report.Outcome{
		newInBuild: report.RunInvalid, moreFrequent: report.RunInvalid, fileFailed: report.RunInvalid,
		inBoth: report.RunValid, filePassed: report.RunValid, fileKnown: report.RunValid,
		tooRare: report.RunUnknown, fileUnfinished: report.RunUnknown}
	for _, f := range a.Regressions {
		a.addPartWithObjection("regression file "+f.File, outcomes[f.Result], f.text(), f.objection(opts))
	}
	for _, f := range a.Failures {
		outcome := outcomes[f.Origin]
		if f.isNoVerdictReason && f.Worse { // runs without a verdict prove no bug
			outcome = report.RunUnknown
		}
		a.addPartWithObjection("failure: "+f.Name, outcome, a.failureText(f), f.objection(opts))
	}
}

// addRunCountParts adds the parts that say whether the search and the upgrades had enough runs.
func (a *gateResult) addRunCountParts(searched failure.Tally, neededRuns int, opts Options) {
	add := func(name, subject string, runs failure.Tally, needed int, enough string) report.Case {
		c := report.Case{Outcome: report.RunValid, Text: enough}
		advice := ""
		if runs.Shortfall(needed, opts.Budget) != "" {
			c = report.Case{Outcome: report.RunUnknown,
				Text: runCount{runs.Made(), runs.Decided()}.text()}
			o := objection{advice: "Find out why the runs had no verdict, for example with raftcheck " +
				"explore and the same settings. Then compare the builds again."}
			// A larger budget helps only if most runs have a verdict.
			if 2*runs.Decided() >= runs.Made() {
				c.Text = fmt.Sprintf("%d of %s had a verdict", runs.Decided(),
					phrase.Count(needed, "required run"))
				o.requiredEffort = opts.twiceTheBudget()
				if runs.Decided() > 0 {
					o.requiredEffort.budget = failure.BudgetFor(opts.Budget, runs.Decided(), needed)
				}
				if a.Verdict != worse {
					advice = " (" + failure.BudgetAdvice(opts.Budget, runs.Decided(), needed) + ")"
				}
			}
			o.reason = subject + " incomplete: " + c.Text
			a.addObjection(o)
		}
		a.addPart(name, c.Outcome, name+": "+c.Text+advice)
		return c
	}
	text := runCount{searched.Made(), searched.Decided()}.text()
	if searched.Decided() > 0 && searched[failure.Invalid] == 0 {
		text = searched.RuledOut()
	}
	a.searchPart = add("search", "The search for bugs in NEW is", searched, neededRuns, text)
	if u := a.Upgrades; u.Skipped == "" {
		a.upgradePart = add("upgrades", "The test of upgrades from OLD to NEW is",
			failure.Tally{failure.Valid: u.Decided, failure.Unknown: u.Runs - u.Decided}, 1, u.text())
	} else {
		a.Notes = append(a.Notes, "Upgrades were not tested: "+u.Skipped)
	}
}

// conclude sets the verdict, the first line and the evidence.
func (a *gateResult) conclude() {
	a.comparison.conclude()
	a.setDecision(map[string]string{worse: "DO NOT SHIP", tooFew: "NOT CLEARED to ship",
		noWorse: "MAY SHIP"})
	a.Answer, a.Evidence = a.Decision+": "+a.Reason, a.evidence()
	if more := len(a.decisiveObjections()) - 1; more > 0 {
		a.Answer += " (and " + phrase.Count(more, "more reason") + ")"
	}
}

// keptRuns returns the directories of the runs that show failures.
func (a *gateResult) keptRuns() (dirs []string) {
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
