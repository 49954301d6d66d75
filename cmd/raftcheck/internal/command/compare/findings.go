package compare

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/nemesis"
)

// The origins of a failure.
const (
	newInBuild   = "new in this build"
	moreFrequent = "more frequent in this build"
	inBoth       = "in both"
	onlyInOld    = "only in OLD"
	tooRare      = "too rare to tell"
)

// finding is a failure that a build has shown and that is no known issue, or a reason for no
// verdict that keeps recurring on NEW.
type finding struct {
	// name identifies the finding, and may be a pattern. People see displayName.
	name, displayName string
	// isReason reports that the finding is a reason for no verdict.
	isReason bool
	pairs    failure.Pairs
	// found counts the runs of NEW that showed it, without replays.
	found int
	// plans are the plans with which NEW showed it; none if only OLD has.
	plans []*failingPlan
	// inUpgrade reports that a run with both builds showed it, and inNewAlone that a run with only
	// NEW did.
	inUpgrade, inNewAlone bool
	// inOld is a run of OLD that showed it, or nil.
	inOld *report.Report
	// inconclusive counts its replays in which a run could not have shown it, and why has the reason
	// of the last such run.
	inconclusive int
	why          string
}

// belongsToOld reports whether the nodes that still ran OLD explain why upgrades showed the
// finding: it came before the upgrades began, or OLD shows it about as often by itself. Replays
// go on until the latter is proved, and come before the runs that NEW needs in order to ship.
func (f *finding) belongsToOld() bool {
	asOften := f.pairs.IsNoWorse() || f.pairs.Old().Failed >= max(f.pairs.New().Failed, 1)
	return f.inUpgrade && !f.inNewAlone && (len(f.plans) == 0 || asOften)
}

// isInNew reports whether NEW has shown the finding.
func (f *finding) isInNew() bool { return len(f.plans) > 0 && !f.belongsToOld() }

// origin returns what the pairs so far say about the finding.
func (f *finding) origin() string {
	switch {
	case f.belongsToOld(), len(f.plans) == 0 && f.pairs.IsNoWorse():
		return onlyInOld
	case f.pairs.IsWorse() && f.inOld != nil:
		return moreFrequent
	case f.pairs.IsWorse():
		return newInBuild
	case f.pairs.IsNoWorse():
		return inBoth
	}
	return tooRare
}

// status is [finding.origin] as people read it. A failure may be undecided although it is frequent.
func (f *finding) status() string {
	switch origin := f.origin(); {
	case origin != tooRare:
		return origin
	case len(f.plans) == 0 && !f.inNewAlone:
		return onlyInOld
	case f.pairs.LooksWorse() && f.inOld == nil:
		return "probably new"
	case f.pairs.LooksWorse():
		return "probably more frequent"
	case f.pairs.Count() < failure.MinRuns || 4*f.pairs.New().Failed >= f.pairs.Count():
		return "too few pairs to tell"
	}
	return tooRare
}

// problemOf returns the problem by which a run shows a finding, if possible not as a mere symptom.
func problemOf(evidence failure.Run, target failure.Target) (found failure.Problem) {
	for _, p := range evidence.Problems {
		if slices.Contains(target.Names, p.Failure()) {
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

// plan has everything that is needed to repeat a run. schedule is nil if the settings generate it.
type plan struct {
	cfg      config.Config
	schedule *nemesis.Schedule
	doubted  []string // see [run.Request.Doubted]
}

// failingPlan is a plan with which NEW has shown a finding.
type failingPlan struct {
	plan
	target failure.Target
	// example is a run of NEW that showed the finding. Its Dir is empty if it was not kept.
	example run.Result
	// problem is how example, or else the first run with the plan, showed the finding.
	problem failure.Problem
	// begun and inProgress count its replays on both builds. inOld and inNew count those in which each
	// build showed the finding, and inconclusive those in which a run could not have shown it.
	begun, inProgress, inOld, inNew, inconclusive int
}

const (
	// maxUntriedPlans bounds the plans of a finding that wait for their first replay.
	maxUntriedPlans = 10
	// maxExamples is the number of runs that are kept for a finding.
	maxExamples = 3
	// maxFruitlessPairs is the number of replays after which a plan that never fails is given up.
	maxFruitlessPairs = 30
	// maxPairsAtOnce bounds the replays of one plan that are in progress.
	maxPairsAtOnce = 3
)

// addPlan records a run of NEW that showed the finding, and reports whether the run is needed.
func (f *finding) addPlan(p plan, res run.Result, evidence failure.Run) (keep bool) {
	untried := 0
	for _, other := range f.plans {
		if other.begun == 0 {
			untried++
		}
	}
	if untried >= maxUntriedPlans {
		return false
	}
	failing := &failingPlan{plan: p, target: failure.TargetOf(evidence, f.name),
		problem: problemOf(evidence, failure.Named(f.name))}
	if keep = len(f.plans) < maxExamples; keep {
		failing.example = res
	}
	f.plans = append(f.plans, failing)
	return keep
}

// isSuspect reports whether a plan may tell the builds apart even if other plans do not: it has not
// been replayed, or only NEW has failed in its replays. A second bug can have the same symptom.
func (p *failingPlan) isSuspect() bool {
	return p.inProgress == 0 && (p.begun == 0 || p.inOld == 0 && 2*p.inNew >= p.begun)
}

// priority is highest for the plan that should be replayed next. Plans that fail often get most
// replays, and every plan gets some.
func (p *failingPlan) priority() float64 {
	if p.isSuspect() {
		return math.Inf(1)
	}
	return float64(p.inOld+p.inNew+1) / math.Pow(float64(p.begun+1), 1.5)
}

// nextPlan returns the plan whose replay would be most informative, or nil if the finding needs no
// replay now. fits reports whether a run that works for a time would end within the budget.
func (f *finding) nextPlan(fits func(time.Duration) bool) *failingPlan {
	if f.pairs.IsWorse() {
		return nil
	}
	wanted := slices.DeleteFunc(slices.Clone(f.plans), func(p *failingPlan) bool {
		fruitless := p.begun >= maxFruitlessPairs*(p.inOld+p.inNew+1) ||
			failure.IsFutile(p.inconclusive, p.begun-p.inconclusive-p.inProgress)
		return f.pairs.IsNoWorse() && !p.isSuspect() || fruitless || p.inProgress >= maxPairsAtOnce ||
			!fits(p.cfg.TimeLimit)
	})
	if len(wanted) == 0 {
		return nil
	}
	return slices.MaxFunc(wanted, func(a, b *failingPlan) int {
		return cmp.Or(cmp.Compare(a.priority(), b.priority()), a.inNew-b.inNew)
	})
}

// replays returns the number of replays that have begun.
func (f *finding) replays() (n int) {
	for _, p := range f.plans {
		n += p.begun
	}
	return n
}

// bestExample returns the plan with a kept run that tells the builds apart best.
func (f *finding) bestExample() *failingPlan {
	return slices.MaxFunc(f.plans, func(a, b *failingPlan) int {
		return cmp.Or(min(len(a.example.Dir), 1)-min(len(b.example.Dir), 1),
			(a.inNew-a.inOld)-(b.inNew-b.inOld))
	})
}

// findings are in the order in which they first showed, on either build.
type findings []*finding

// named returns the finding with this name, which it adds if needed. evidence shows it.
func (fs *findings) named(name string, evidence failure.Run) *finding {
	fresh := &finding{name: name, pairs: failure.Pairs{Number: len(*fs) + 1},
		displayName: failure.DisplayName(new(problemOf(evidence, failure.Named(name))))}
	return *collect.FindOrAdd((*[]*finding)(fs), fresh,
		func(f *finding) bool { return f.name == name })
}

// inNew returns the findings that NEW has shown.
func (fs findings) inNew() findings {
	return slices.DeleteFunc(slices.Clone(fs), func(f *finding) bool { return !f.isInNew() })
}

// isWorse reports whether NEW is shown to have a failure more often than OLD.
func (fs findings) isWorse() bool {
	return slices.ContainsFunc(fs, func(f *finding) bool {
		return f.isInNew() && !f.isReason && f.pairs.IsWorse()
	})
}

// whyOpen returns the end of a sentence about replays that were no evidence, or "".
func (f *finding) whyOpen() string {
	if f.inconclusive <= f.pairs.Count() {
		return ""
	}
	return fmt.Sprintf("; %s could not have shown the failure: %s",
		phrase.Count(f.inconclusive, "replay"), f.why)
}
