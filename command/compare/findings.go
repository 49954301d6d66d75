package compare

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// The origins of a failure, which say which builds have it.
const (
	newInBuild   = "new in this build"
	moreFrequent = "more frequent in this build"
	inBoth       = "in both"
	onlyInOld    = "only in OLD"
	tooRare      = "too rare to tell"
)

// finding is a problem whose frequency on the two builds is compared. It is either a failure that
// is not a known issue, or a recurring reason why runs of NEW end without a verdict.
type finding struct {
	// name identifies the finding, and may be a pattern. People see displayName.
	name        cause.ID
	displayName string
	// field is set if the finding is only about this field of a read. Otherwise oldFields and
	// newFields have the fields in which that build has differed.
	field     string
	oldFields cause.Fields
	newFields []fieldSighting
	// namedByNew reports that a run with only NEW showed the finding with exactly this name.
	namedByNew bool
	// isNoVerdictReason reports that the finding is a reason for no verdict, and not a failure.
	isNoVerdictReason bool
	// pairs counts on which builds the finding occurred, in the pairs that could have shown it.
	pairs confidence.Pairs
	// streak is the quick test for a failure that NEW shows reliably. It counts every replay of one of
	// the finding's plans, even a replay that was made for another finding.
	streak streak
	// timesFound counts the runs of NEW that showed the finding, without replays.
	timesFound int
	// plans is nil if only OLD has shown the finding.
	plans *failingPlans
	// inUpgrade reports that the finding occurred in an upgrade from OLD to NEW, and inNewAlone that
	// it occurred in a run with only NEW.
	inUpgrade, inNewAlone bool
	// oldReport is the report of a run of OLD that showed the finding, or nil. oldProblem is how
	// OLD showed it, if possible with the same name.
	oldReport  *runreport.Report
	oldProblem failure.Problem
	// inconclusive counts the replays in which a run could not have shown the finding, and
	// inconclusiveReason explains the last such run.
	inconclusive       int
	inconclusiveReason string
}

// isWorse reports whether NEW is shown to have the finding more often than OLD.
func (f *finding) isWorse() bool { return f.pairs.IsWorse() || f.streak.length >= decisiveStreak }

// excessRate estimates by how much the finding's rate in NEW exceeds its rate in OLD. It begins at
// untriedRate, rises with each pair in which only NEW fails, and falls with every other pair.
func (f *finding) excessRate() float64 {
	excess := max(f.pairs.New().Failed-f.pairs.Old().Failed, 0)
	return float64(excess+1) / float64(f.pairs.Count()+f.inconclusive+2)
}

// untriedRate is [finding.excessRate] before the first pair.
const untriedRate = 0.5

// isSuspect reports whether a few more replays may well show that the finding is a regression.
func (f *finding) isSuspect() bool { return !f.isNoVerdictReason && f.excessRate() >= untriedRate }

// belongsToOld reports whether a finding is due to the nodes that still ran OLD in an upgrade. That
// requires that no run with only NEW showed it. In addition, either it always occurred before any
// node was upgraded, or OLD alone shows it about as often.
//
// For the second case, it is enough that OLD has so far failed at least once, and at least as often
// as NEW. This is provisional: replays continue, and may change the result.
func (f *finding) belongsToOld() bool {
	asOften := f.pairs.IsNoWorse() || f.pairs.Old().Failed >= max(f.pairs.New().Failed, 1)
	onlyInUpgrades := f.inUpgrade && !f.inNewAlone
	return onlyInUpgrades && (f.plans == nil || asOften)
}

// isInNew reports whether NEW has shown the finding.
func (f *finding) isInNew() bool { return f.plans != nil && !f.belongsToOld() }

// origin returns which builds have the finding, according to the pairs so far.
func (f *finding) origin() string {
	switch {
	case f.belongsToOld(), f.plans == nil && f.pairs.IsNoWorse():
		return onlyInOld
	case f.isWorse() && f.oldReport != nil:
		return moreFrequent
	case f.isWorse():
		return newInBuild
	case f.pairs.IsNoWorse():
		return inBoth
	}
	return tooRare
}

// status returns the origin for display. It words tooRare more precisely, since a failure may also
// be undecided because there are few pairs. One that NEW shows in a quarter of them is not rare.
func (f *finding) status() string {
	switch origin := f.origin(); {
	case origin != tooRare:
		return origin
	case f.plans == nil && !f.inNewAlone:
		return onlyInOld
	case f.pairs.LooksWorse() && f.oldReport == nil:
		return "probably new"
	case f.pairs.LooksWorse():
		return "probably more frequent"
	case f.pairs.Count() < failure.MinRuns || 4*f.pairs.New().Failed >= f.pairs.Count():
		return "too few pairs to tell"
	}
	return tooRare
}

// problemOf returns the problem of a run that matches target. It prefers a problem with the
// target's name to a problem that is only a symptom of the target.
func problemOf(evidence failure.Run, target failure.Target) (found failure.Problem) {
	for _, p := range evidence.Problems {
		if p.Failure() == target.Name {
			return p
		}
		alone := failure.Run{Outcome: evidence.Outcome, Problems: []failure.Problem{p}}
		if found.Class == "" && target.ShowsIn(alone) {
			found = p
		}
	}
	return found
}

// headlineOf returns the headline of a problem, or the first line of its text if it has none.
func headlineOf(p failure.Problem) string {
	return phrase.FirstLine(cmp.Or(p.Headline, p.Text))
}

// findings are in the order in which they first showed, on either build.
type findings []*finding

// findOrAdd returns the finding with this name, which it adds if needed. evidence is a run that
// shows the finding.
func (fs *findings) findOrAdd(name cause.ID, evidence failure.Run) *finding {
	// The finding of a read precedes those of its fields.
	if i := slices.IndexFunc(*fs, func(f *finding) bool { return f.name == name }); i >= 0 {
		return (*fs)[i]
	}
	return fs.add(name, displayNameIn(evidence, name))
}

func (fs *findings) add(name cause.ID, displayName string) *finding {
	number := len(*fs) + 1
	if number > 1 {
		number++ // skip 2: the streaks use its share of the error limit, see [confidence.Pairs.IsWorse]
	}
	fresh := &finding{name: name, pairs: confidence.Pairs{FailureNumber: number},
		streak: streak{broken: len(*fs) >= maxStreaks}, displayName: displayName}
	*fs = append(*fs, fresh)
	return fresh
}

// findOrAddAll returns the findings for the failures of a run. onlyNew reports that all its nodes
// ran NEW.
//
// If OLD and NEW word the same crash differently, it is one finding, with NEW's name. Two similar
// messages of NEW stay two findings, since OLD's message may resemble only one of them.
func (fs *findings) findOrAddAll(evidence failure.Run, onlyNew bool) (all []*finding) {
	for _, name := range evidence.Failures() {
		isListed := slices.ContainsFunc(*fs, func(f *finding) bool { return f.name == name })
		i := slices.IndexFunc(*fs, func(f *finding) bool {
			return failure.ProbablySame(f.name, name) && (!onlyNew || !f.namedByNew)
		})
		if isReworded := !isListed && i >= 0; isReworded {
			similar := (*fs)[i]
			if onlyNew {
				similar.name, similar.displayName = name, displayNameIn(evidence, name)
			}
			name = similar.name
		}
		f := fs.findOrAdd(name, evidence)
		f.namedByNew = f.namedByNew || onlyNew
		all = collect.AppendUnique(all, f)
	}
	return all
}

// displayNameIn returns the name that people see for a failure of a run.
func displayNameIn(evidence failure.Run, name cause.ID) string {
	return failure.DisplayName(new(problemOf(evidence, failure.Named(name))))
}

// isWorse reports whether NEW is shown to have a failure more often than OLD.
func (fs findings) isWorse() bool {
	return slices.ContainsFunc(fs, func(f *finding) bool {
		return f.isInNew() && !f.isNoVerdictReason && f.isWorse()
	})
}

// whyUndecided returns a clause that begins with "; " if most replays could not have shown the
// finding, and otherwise "".
func (f *finding) whyUndecided() string {
	if f.inconclusive <= f.pairs.Count() {
		return ""
	}
	return fmt.Sprintf("; %s could not have shown the failure: %s",
		phrase.Count(f.inconclusive, "replay"), f.inconclusiveReason)
}
