package compare

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/campaign/knownissue"
	"github.com/raftcheck/raftcheck/command/regression"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// evaluate turns the runs into a list of results, and decides whether NEW may ship.
func (g *gate) evaluate(interrupted bool) *comparison {
	r := g.speedComparison()
	r.Failover = g.failover.result(g.opts)
	r.Promises = g.promises()
	r.Notes = slices.Concat(g.notesOnErrors(), g.notes)
	if interrupted {
		r.add(result{name: "completion", outcome: undecided, text: "the comparison was interrupted",
			reason: "The comparison was interrupted",
			advice: advice{effort: effort{g.opts.Budget, g.opts.MaxPairs}}})
	} else if g.firstErr != nil {
		r.add(result{name: "completion", outcome: undecided, text: withoutLog(g.firstErr),
			reason: "An error kept raftcheck from completing its work: " + withoutLog(g.firstErr),
			advice: advice{text: "Correct the error, then compare the builds again."}})
	}
	for _, f := range g.files {
		r.add(g.fileResult(f))
	}
	g.addFailures(r)
	if g.opts.Search {
		g.addSearch(r)
	} else {
		g.addPlainRuns(r)
	}
	if !g.isWorse() { // a failure may be the reason
		g.addGaps(r)
	}
	g.addWorkloads(r)
	g.addMetrics(r)
	r.conclude()
	r.next = g.nextStep(r.objections())
	return r
}

func (r *comparison) add(res result) { r.results = append(r.results, res) }

// addFailures adds a result for each finding, and for each known issue that occurred.
func (g *gate) addFailures(r *comparison) {
	for _, f := range g.findings {
		// A reason for no verdict may seem frequent in the first runs, but be rare in the whole search.
		isBadLuck := f.isNoVerdictReason && !f.isWorse() && !g.recurs(f.name)
		if g.opts.Search && (!f.isInNew() || isBadLuck) || f.isExcusedField() {
			continue
		}
		res := g.failureResult(f)
		r.Failures = append(r.Failures, *res.failure)
		r.add(res)
	}
	for _, issue := range g.search.Known.Tally() {
		if !issue.Ended.IsZero() {
			r.Notes = append(r.Notes, "This known issue has expired: "+issue.Name)
		} else if issue.Seen > 0 && !slices.Contains(r.Known, issue.Name) {
			r.Known = append(r.Known, issue.Name)
			r.add(result{part: failuresPart, name: "known issue: " + issue.Name, outcome: tolerated,
				label: "known issue", subject: "known issue", text: issue.Name + " (rates not compared)"})
		}
	}
}

// describe returns what is known about a finding, with the run that shows it best.
func (g *gate) describe(f *finding) *failureChange {
	c := &failureChange{Name: f.name, DisplayName: f.displayName, Field: f.field, Worse: f.isWorse(),
		isNoVerdictReason: f.isNoVerdictReason, whyUndecided: f.whyUndecided(), status: f.status()}
	oldName := f.oldProblem.Failure()
	if failure.ProbablySame(oldName, f.name) {
		c.OldMessage, c.NewMessage = failure.DisplayName(&f.oldProblem), f.displayName
	}
	isInBoth := f.isInNew() && f.oldReport != nil
	mayBeWorse := c.Worse || f.pairs.LooksWorse()
	if isInBoth && !mayBeWorse {
		c.KnownEntry = knownissue.Entry(f.oldReport.Run.System, f.name, time.Now(),
			f.oldFields.Paths()...)
		if c.OldMessage != "" && f.oldProblem.Known == "" { // upgrades and runs of OLD show it too
			c.KnownEntry += knownissue.Entry(f.oldReport.Run.System, oldName, time.Now())
		}
	}
	if !g.opts.Search {
		g.countRuns(c, f)
		return c
	}
	best, onOld, onNew := f.plans.best(), f.pairs.Old(), f.pairs.New()
	p := f.plans.examples[best]
	c.OldShown, c.OldRuns, c.NewShown, c.NewRuns = onOld.Failed, onOld.Runs, onNew.Failed, onNew.Runs
	c.Origin, c.Found, c.Undecided = f.origin(), f.timesFound, f.inconclusive
	c.Run, c.Page = p.Dir, failure.PageOf(p.Dir)
	c.Upgrade = best.Config.UpgradeTo != ""
	g.setExample(c, p.problem, c.Run)
	if c.Run != "" && !f.isNoVerdictReason {
		file := filepath.Join(g.regressionsDir(), regression.NameFor(f.name.String())+".yaml")
		c.KeepCommand = g.following("raftcheck shrink "+shell.Quote(c.Run), p.problem) +
			" --keep-as " + shell.Quote(file)
	}
	return c
}

// failureResult says which builds have a finding, and how often each build showed it.
func (g *gate) failureResult(found *finding) result {
	f := g.describe(found)
	counts := "no pair of runs was conclusive"
	if f.NewRuns > 0 {
		counts = fmt.Sprintf("NEW showed it in %d of %s, OLD in %d of %d", f.NewShown,
			phrase.Count(f.NewRuns, "run"), f.OldShown, f.OldRuns)
	}
	r := result{part: failuresPart, inUpgrade: found.inUpgrade, name: "failure: " + f.Name.String(),
		outcome: undecided, label: f.status, subject: f.status, failure: f,
		text:   fmt.Sprintf("%s (%s%s)", f.title(), counts, f.remark()),
		advice: fixBugAdvice(f.Headline, f.Page, f.Replay)}
	if found.field != "" {
		r.name += " in the field " + found.field
	}
	switch {
	case f.status == onlyInOld:
		r.outcome = passed
	case f.status == inBoth:
		r.outcome, r.label = tolerated, "in both builds"
	case f.isNoVerdictReason: // runs without a verdict prove no bug
		r.reason = "Runs of NEW keep ending without a verdict: " + f.DisplayName
		r.advice.text = "Remove the cause, then compare the builds again. Replay such a run with:"
	case f.status == newInBuild:
		r.outcome, r.reason = failed, "NEW has a failure that OLD never showed: "+f.title()+". "+counts
	case f.Worse:
		r.outcome, r.reason = failed, "A failure is more frequent in NEW: "+f.title()+". "+counts
	default:
		r.reason = "NEW has a failure that may be a regression: " + f.title()
		if f.NewRuns > 0 {
			r.reason += ". On the same plans, " + counts + "; that is too few to decide"
		}
		r.advice.text = "Find out whether this failure should stop the release. Replay the failing " +
			"run with:"
		if g.opts.Search && f.whyUndecided == "" {
			r.advice.effort = g.opts.twiceTheBudget()
		}
	}
	return r
}

// addSearch adds the results that say whether the search and the upgrades had enough runs.
func (g *gate) addSearch(r *comparison) {
	runs, u := g.searchOutcomes(), g.upgrades.result()
	r.searchSummary = &searchSummary{Seed: g.sides[newSide].cfg.Seed, Upgrades: u,
		Search: runCount{runs.Made(), runs.Decided()}, Regressions: g.files}
	r.Notes = append(r.Notes, g.findings.notesOnOld()...)
	if len(g.randomPairs) > 0 && g.coverage.isOneSided() {
		r.Notes = append(r.Notes, "Only one build counts code coverage, which costs CPU time; to "+
			"compare their speed, build both in the same way")
	}
	search := result{part: failuresPart, name: "search", outcome: passed,
		label: "none in the search", subject: "search", text: r.Search.text()}
	if runs.Decided() > 0 && runs[failure.Invalid] == 0 {
		search.text = runs.RuledOut()
	}
	r.add(g.requireRuns(search, "The search for bugs in NEW", runs, g.neededRuns()))

	if u.Skipped != "" {
		r.add(result{part: upgradesPart, outcome: untested, label: "not tested",
			subject: "Upgrades were not tested", text: u.Skipped})
		return
	}
	upgrade := result{part: upgradesPart, name: "upgrades", outcome: passed, label: "passed",
		subject: "upgrades", text: u.text()}
	if u.passed < u.Decided {
		upgrade.outcome, upgrade.label = tolerated, "no new failure"
		upgrade.text += fmt.Sprintf("; %d showed a failure, which may hide others", u.Decided-u.passed)
	}
	r.add(g.requireRuns(upgrade, "The test of upgrades from OLD to NEW",
		failure.Tally{failure.Valid: u.Decided, failure.Unknown: u.Runs - u.Decided}, 1))
}

// requireRuns returns r, the result of the test with this title. It makes r undecided if too few
// runs had a verdict, unless a failure has ended the comparison early.
func (g *gate) requireRuns(r result, title string, runs failure.Tally, needed int) result {
	if runs.Shortfall(needed, g.opts.Budget) == "" {
		return r
	}
	if g.isWorse() {
		r.setSkipped()
		return r
	}
	r.outcome, r.label, r.text = undecided, tooFew, runCount{runs.Made(), runs.Decided()}.text()
	r.advice.text = "Find out why the runs had no verdict, for example with raftcheck explore and " +
		"the same settings. Then compare the builds again."
	// A larger budget helps only if most runs have a verdict.
	if 2*runs.Decided() >= runs.Made() {
		r.text = fmt.Sprintf("%d of %s had a verdict", runs.Decided(),
			phrase.Count(needed, "required run"))
		r.advice.effort = g.opts.twiceTheBudget()
		if runs.Decided() > 0 && g.opts.Budget > 0 {
			r.advice.effort.budget = failure.BudgetFor(g.opts.Budget, runs.Decided(), needed)
		}
	}
	r.reason = title + " is incomplete: " + r.text
	return r
}

// addPlainRuns adds what the random pairs of a comparison without a search say about failures, and
// notes on the pairs that were not made or not counted. r.Verdict is still the verdict on speed.
func (g *gate) addPlainRuns(r *comparison) {
	kept := 0
	for _, p := range r.Promises {
		if p.OldBroken+p.NewBroken == 0 && p.OldChecked > 0 && p.NewChecked > 0 {
			kept++
		}
	}
	res := result{part: failuresPart, name: "runs", outcome: passed, label: "none in NEW",
		text: "both builds kept " + phrase.Count(kept, "promise")}
	if r.Pairs < r.PairsNeeded { // the result for speed is undecided too, and gives the advice
		res.outcome, res.label = untested, tooFew
	}
	r.add(res)
	isDecided := r.Verdict != tooFew || g.isWorse()
	r.EndedEarly = isDecided && !r.OutOfBudget && g.speedSeries.begun < g.opts.MaxPairs
	const skipped = "The other pairs were skipped, because the result was clear"
	switch {
	case r.OutOfBudget:
		r.Notes = append(r.Notes, fmt.Sprintf("The budget of %v left time for %d of %d pairs", r.Budget,
			r.Pairs+r.Undecided, r.PairsPlanned))
	case r.EndedEarly && g.isWorse(): // a failure ends a comparison even with --pairs
		r.Notes = append(r.Notes, skipped)
	case r.EndedEarly:
		r.Notes = append(r.Notes, skipped+"; pass --pairs to run all of them")
	}
	if r.Undecided > 0 {
		r.Notes = append(r.Notes,
			"Not counted: "+phrase.Count(r.Undecided, "pair")+" in which a run had no verdict")
	}
	if !g.isWorse() {
		r.Notes = append(r.Notes, "Regression files and upgrades from OLD to NEW need --search")
	}
}

// addMetrics adds the results for speed and failover. r.Verdict is still the verdict on speed.
func (g *gate) addMetrics(r *comparison) {
	f := r.Failover
	speed := result{part: speedPart, name: "speed", outcome: passed, label: "passed",
		subject: "speed", text: r.speedText()}
	failover := result{part: failoverPart, name: "failover", outcome: passed, label: "passed",
		subject: "failover", text: boundText(f.slowerAtMost, f.Pairs)}
	isRejected := g.isWorse() || r.Verdict == worse || f.Verdict == worse
	switch r.Verdict {
	case worse:
		speed.setSlower("NEW is slower than OLD", worseMetrics(r.Metrics), r.Tolerance)
	case tooFew:
		speed.setUndecided(r.whySpeedIsUndecided(), g.speedAdvice(r), isRejected)
	}
	switch {
	case f.Verdict == worse:
		failover.setSlower("Failover is slower in NEW", worseMetrics(f.metrics), r.Tolerance)
	case f.Verdict == tooFew:
		failover.setUndecided(f.whyUndecided, f.advice(g.opts), isRejected)
	case !slices.ContainsFunc(f.metrics, func(m metricChange) bool { return m.hasMargin() }):
		failover.outcome, failover.label = untested, notCompared
		failover.text = "not compared; see below for the reasons"
	case len(f.skipped) > 0:
		failover.outcome, failover.label = tolerated, "partly compared"
	}
	r.results = append(r.results, speed, failover)
	r.Metrics = append(r.Metrics, f.metrics...)
	for i, m := range r.Metrics {
		if g.opts.Search && !m.Worse {
			r.Metrics[i].Runs = nil // only the runs that show a slowdown are kept on disk
		}
	}
}

// setSkipped marks r as not compared since another result has rejected NEW, so that r is not listed
// as a further reason.
func (r *result) setSkipped() {
	r.outcome, r.label, r.text = untested, notCompared, "NEW was rejected before this was decided"
}

// setUndecided records why speed or failover is undecided, unless NEW is rejected already.
func (r *result) setUndecided(why string, a advice, isRejected bool) {
	if isRejected {
		r.setSkipped()
		return
	}
	r.outcome, r.label, r.text, r.advice = undecided, "undecided", why, a
	r.subject += " is undecided"
	r.reason = phrase.Capitalize(r.line())
}

// setSlower records the metrics in which NEW is worse. The reason begins with claim.
func (r *result) setSlower(claim string, metrics []metricChange, tolerance float64) {
	var changes []string
	for _, m := range metrics {
		changes = append(changes, fmt.Sprintf("the %s went from %s to %s (%+.0f %%)", m.label,
			m.format(m.Old), m.format(m.EstimatedNew), 100*m.Change))
	}
	r.outcome, r.label, r.text = failed, "slower", strings.Join(changes, "; ")
	r.reason = fmt.Sprintf("%s: %s; the tolerance is %.4g %%", claim, changes[0], 100*tolerance)
	r.advice = advice{text: "Find the cause of the slowdown, or accept it with a larger " +
		"--tolerance. Replay the run in which NEW was furthest behind with:",
		command: run.ReplayCommand(metrics[0].Runs[newSide]), pages: metrics[0].worstPair()}
}
