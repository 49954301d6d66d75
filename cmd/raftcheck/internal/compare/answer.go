package compare

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/regression"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/terminal"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/shell"
)

// answer is the result of a comparison with a search. docs/NIGHTS.md describes its JSON.
type answer struct {
	*comparison
	// Answer says in one line whether NEW may ship, and on what evidence. Open lists the reasons why
	// the evidence is not enough.
	Answer      string            `json:"answer"`
	Open        []string          `json:"open,omitempty"`
	Seed        uint64            `json:"seed"`
	Search      runCount          `json:"search"`
	Upgrades    upgrades          `json:"upgrades"`
	Regressions []*regressionFile `json:"regressions,omitempty"`
	// Known names the known issues that occurred.
	Known []string `json:"known,omitempty"`
	Notes []string `json:"notes,omitempty"`

	// parts has the result of each part of the comparison that was made, for JUnit.
	parts []report.Case
}

// result evaluates the runs.
func (g *gate) result(interrupted bool) *answer {
	a := &answer{comparison: g.speed.result(), Seed: g.speed.seed, Search: g.searched,
		Upgrades: g.upgrades, Regressions: g.files, Notes: g.notes}
	a.Failures, a.Worse = nil, []string{}
	slower := a.whatIsWorse()
	if interrupted {
		a.Open = append(a.Open, "the comparison was interrupted")
	} else if g.trouble != nil {
		a.Open = append(a.Open, firstLine(g.trouble))
	}
	for _, f := range g.failures.all {
		a.Failures = append(a.Failures, g.describe(f))
	}
	a.addFailures()
	a.addRuns()
	switch {
	case slower != "":
		a.add("speed", report.RunInvalid, "slower: "+slower)
	case a.Verdict != tooFew:
		a.add("speed", report.RunValid, a.speedText())
	case g.speed.fits != nil && g.speed.startErr == nil && !interrupted:
		a.add("speed", report.RunUnknown, g.whySpeedIsOpen(a.comparison))
	}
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

// describe returns what is known about a failure, with the plan that showed it most often.
func (g *gate) describe(f *failure) failureChange {
	p := slices.MaxFunc(f.plans, func(a, b *failingPlan) int {
		return a.shown[f.name] - b.shown[f.name]
	})
	c := failureChange{Name: f.name, OldShown: f.test.oldShown(), OldRuns: f.test.pairs(),
		NewShown: f.test.newShown(), NewRuns: f.test.pairs(), Worse: f.test.provesWorse(),
		Origin: f.origin(), Found: f.seen, Undecided: f.undecided, Run: p.found.Dir,
		Upgrade: p.cfg.UpgradeTo != ""}
	if p.found.Report == nil {
		return c
	}
	c.Page = filepath.Join(c.Run, "report.html")
	c.Keep = fmt.Sprintf("raftcheck shrink %s --keep-as %s", shell.Quote(c.Run),
		shell.Quote(filepath.Join(g.regressionsDir(), regression.NameFor(f.name)+".yaml")))
	if c.Origin == inBoth {
		// An entry covers the symptoms of its example, which in a run of NEW might be new.
		example := g.inOld[f.name]
		c.Entry = g.search.Known.Entry(p.found.Report.Run.System, f.name,
			[]*report.Report{example}, time.Now())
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
		a.add("failure: "+f.Name, outcomes[f.Origin], f.text())
	}
}

// minRuns is the number of runs with a verdict below which a search is no evidence.
const minRuns = 10

// addRuns adds the parts that say whether the search and the upgrades had enough runs.
func (a *answer) addRuns() {
	add := func(name string, c runCount, needed int) {
		outcome := report.RunValid
		text := fmt.Sprintf("%s: %d of %s had a verdict", name, c.Decided, terminal.Count(c.Runs, "run"))
		if needed = max(needed, (c.Runs+1)/2); c.Decided < needed {
			outcome, text = report.RunUnknown, fmt.Sprintf("%s, and it takes %d", text, needed)
		}
		a.add(name, outcome, text)
	}
	add("search", a.Search, minRuns)
	if a.Upgrades.Skipped == "" {
		add("upgrades", a.Upgrades.runCount, 1)
	} else {
		a.Notes = append(a.Notes, "Upgrades were not tested: "+a.Upgrades.Skipped)
	}
}

// conclude sets the verdict and the first line.
func (a *answer) conclude() {
	evidence := a.evidence()
	switch {
	case len(a.Worse) > 0:
		a.Verdict, a.Answer = "worse", "DO NOT SHIP: "+firstFew(a.Worse)
	case len(a.Open) > 0:
		a.Verdict, a.Answer = tooFew, "NOT CLEARED to ship: "+firstFew(a.Open)
	default:
		a.Verdict, a.Answer = "no worse", "MAY SHIP: NEW is no worse than OLD"
	}
	var shared []string
	for _, f := range a.Failures {
		if f.Origin == inBoth {
			shared = append(shared, f.Name)
		}
	}
	if shared != nil {
		a.Answer += ". Failing in both builds: " + strings.Join(shared, "; ")
	}
	a.Answer += ". Evidence: " + evidence + "."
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
