package night

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// State compares a failure with earlier nights. The zero value means that there are no earlier
// nights, or that raftcheck itself failed.
type State string

const (
	// New failures did not occur on any earlier night, or were fixed since.
	New State = "new"
	// Still is a failure that also occurred on an earlier night, though maybe not on every night.
	Still State = "still failing"
	// Fixed failures have been absent from so many runs of another build that chance is an unlikely
	// explanation. If the failure has a saved plan, its [Progress] decides.
	Fixed State = "fixed"
	// Unseen failures did not occur tonight, which may be chance.
	Unseen State = "not seen"
)

// ChanceLimit is the significance level: a failure counts as fixed if the probability that it was
// absent by chance is lower.
const ChanceLimit = 0.05

// Failure groups the runs of a system that failed in the same way; see [failure.Failure].
type Failure struct {
	State   State           `json:"state,omitempty"`
	Outcome failure.Outcome `json:"outcome"`
	System  string          `json:"system,omitempty"`
	// Title is the stored name of the failure, see [failure.Problem.Failure]. The field Also lists the
	// other problems of the same runs, unless they are listed as another failure.
	Title string   `json:"title"`
	Also  []string `json:"also,omitempty"`
	// MayFollowFrom is the title of a failure from which this failure followed in some of its runs.
	MayFollowFrom string `json:"may_follow_from,omitempty"`
	// Owner is the person or team that is responsible for the failure.
	Owner string `json:"owner,omitempty"`
	// Known names the known issue that explains every run with the failure, or is empty.
	Known string `json:"known,omitempty"`
	// Shown counts tonight's runs in which the failure occurred. Ran counts tonight's runs in which
	// it could have occurred. Both leave out replays of saved plans, unless only replays showed the
	// failure.
	Shown int `json:"shown"`
	Ran   int `json:"ran"`
	// First is the night on which the failure began, and Last is the latest earlier night on which it
	// occurred. Both are zero if it occurred on no earlier night.
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
	// SinceBuild is the first build in which the failure occurred, LastBuild is the build of the night
	// in Last, and Build is tonight's build. GoodBuild is the last build before SinceBuild. It is set
	// only if that build had too many runs without the failure to be chance. A build that is not known
	// is empty.
	SinceBuild string `json:"since_build,omitempty"`
	LastBuild  string `json:"last_build,omitempty"`
	GoodBuild  string `json:"good_build,omitempty"`
	Build      string `json:"build,omitempty"`
	// Commit is the commit that introduced the failure, if a bisection found it.
	Commit string `json:"commit,omitempty"`
	// SameBuild reports that SinceBuild was also tested on the night before the failure began, and did
	// not show it then.
	SameBuild bool `json:"same_build,omitempty"`
	// Chance is the probability that a failure which did not occur tonight has only been absent by
	// chance.
	Chance float64 `json:"chance,omitempty"`
	// Runs names the runs in which the failure occurred, the easiest to understand first. Text
	// describes the failure in that first run, Replay and Repeat are its commands, and
	// Dir is its directory.
	Runs   []string `json:"runs,omitempty"`
	Text   string   `json:"text,omitempty"`
	Replay string   `json:"replay,omitempty"`
	Repeat string   `json:"repeat,omitempty"`
	Dir    string   `json:"dir,omitempty"`
	Link   string   `json:"link,omitempty"`

	failure.Problem `json:"-"`
	// names holds Title and the names that earlier releases gave to the failure.
	names  []string
	groups map[string]bool // the combinations ([Run.Group]) in which the failure ever occurred
	// plannedTonight reports that tonight's suite has at least one of the groups.
	plannedTonight bool
	// occurrences are tonight's runs with the failure.
	occurrences []occurrence
	details     Details
}

// Details are the facts about a failure that are not fields of suite.json.
type Details struct {
	Nights []Count // tonight first
	// Example is from the first of [Failure.Runs], or else from an earlier night.
	Example  Example
	Variants []Variant
	// PossibleCause is the display name for [Failure.MayFollowFrom].
	PossibleCause string
	// ProbablySameAs is the display name of a listed failure; see [failure.ProbablySame].
	ProbablySameAs string
	// NewSymptoms are the symptoms that a failure of earlier nights showed for the first time.
	NewSymptoms []NewSymptom
	// GoodBuildFailed reports that [Failure.GoodBuild] had another failure.
	GoodBuildFailed bool
	// Removed counts the runs whose directories were deleted. They are at the end of [Failure.Runs].
	Removed int
	// Sets groups the runs by their findings. It is empty in a suite without a search, whose report
	// lists every run anyway.
	Sets []FindingSet
	// Plan is nil if the failure has no saved plan.
	Plan *Progress
}

// Details returns the details of a failure of [Results.Failures].
func (f *Failure) Details() *Details { return &f.details }

// Name returns the system and the title.
func (f *Failure) Name() string {
	if f.System == "" {
		return f.Title
	}
	return f.System + ": " + f.Title
}

// occurrence is a run that showed a failure. symptom is the index in problems of the failure's
// first symptom.
type occurrence struct {
	run      *Run
	problems []failure.Problem
	symptom  int
}

// Owner says who is responsible for the failures that match a pattern.
type Owner struct {
	Pattern string `json:"pattern"`
	Name    string `json:"name"`
}

// Commit is the commit that introduced a failure of a system.
type Commit struct {
	System  string `json:"system,omitempty"`
	Failure string `json:"failure"`
	// Commit has the hash and the subject.
	Commit string `json:"commit"`
}

// Failures returns the failures of tonight and of earlier nights, the worst first, and new failures
// before older failures of the same severity.
func (s *Results) Failures() []Failure {
	if !s.TracksPlans() {
		return s.failuresWith(nil)
	}
	return s.failuresWith(s.Plans)
}

// failuresWith is [Results.Failures] for the given plans. Its result has a failure for each of
// them.
func (s *Results) failuresWith(plans []SavedPlan) []Failure {
	nights, renamed := updateFormerNames(append([]Night{s.Tonight()}, s.Nights...))
	problems := make([][]failure.Problem, len(s.Runs))
	for i := range s.Runs {
		problems[i] = s.Runs[i].sortedProblems()
	}
	var all []Failure
	for _, f := range distinctFailures(nights, plans, renamed) {
		f.addRuns(s.runs(), problems)
		f.trackPlans(s, plans)
		listed := f.setState(nights)
		if !listed && f.details.Plan == nil {
			continue
		}
		// Last is zero for a plan that was saved tonight.
		planDecides := f.details.Plan != nil && (!f.details.Plan.Last.IsZero() || len(f.Runs) == 0)
		if planDecides {
			f.setStateByPlan(s.Known)
		}
		f.Owner = s.owner(f)
		f.details.GoodBuildFailed = hadFailure(nights, f.System, f.GoodBuild)
		for _, c := range s.Commits {
			if c.System == f.System && slices.Contains(f.names, c.Failure) {
				f.Commit = c.Commit
			}
		}
		f.chooseExample(nights)
		f.findVariants()
		all = append(all, *f)
	}
	searches := s.Searches()
	for i := range all {
		all[i].describeSymptoms(nights[1:], all)
		all[i].findPossibleCause(all)
		all[i].findRewording(all)
		if searches {
			all[i].countSets()
		}
	}
	slices.SortStableFunc(all, func(a, b Failure) int { return a.compareForReport(&b) })
	return all
}

// hadFailure reports whether a build of a system broke a promise on any of the nights.
func hadFailure(nights []Night, system, build string) bool {
	return build != "" && slices.ContainsFunc(nights, func(n Night) bool {
		return slices.ContainsFunc(n.Groups, func(g NightGroup) bool {
			return g.System == system && runfacts.Describe(g.Builds) == build &&
				g.Runs[failure.Invalid]+g.Runs[failure.Known] > 0
		})
	})
}

// owner returns the first owner whose pattern matches the system or the name of the failure.
func (s *Results) owner(f *Failure) string {
	id := cause.ParseID(f.Title)
	names := append([]string{f.System, failure.DisplayNameOf(f.Title), id.Kind,
		id.General().String()}, f.names...)
	for _, o := range s.Owners {
		re, err := regexp.Compile(o.Pattern)
		if err == nil && slices.ContainsFunc(names, re.MatchString) {
			return o.Name
		}
	}
	return ""
}

// symptomIndex returns the index of the first symptom of the failure among the problems of a run,
// or -1 if the run does not count for the failure.
func (f *Failure) symptomIndex(r *Run, problems []failure.Problem) int {
	isSkipped := r.Outcome == failure.NotRun && r.IsFolded()
	isInGroups := r.System == f.System && f.groups[r.Group]
	if !isInGroups || isSkipped {
		return -1
	}
	return slices.IndexFunc(problems, func(p failure.Problem) bool {
		return f.includes(p.Outcome, p.Failure())
	})
}

// addRuns adds the runs that have a symptom of the failure, the removed runs last. problems has the
// problems of each run.
func (f *Failure) addRuns(runs []*Run, problems [][]failure.Problem) {
	var removed []occurrence
	for i := range runs {
		o := occurrence{runs[i], problems[i], f.symptomIndex(runs[i], problems[i])}
		if o.symptom < 0 {
			continue
		}
		if o.run.isRemoved() {
			removed = append(removed, o)
		} else {
			f.occurrences = append(f.occurrences, o)
		}
	}
	kept := len(f.occurrences)
	f.occurrences = append(f.occurrences, removed...)
	f.details.Removed = len(removed)
	if len(f.occurrences) == 0 {
		return
	}
	// The example is the best kept run, or the first removed run if none was kept.
	best := slices.MinFunc(f.occurrences[:max(kept, 1)], f.compareExamples)
	r, p := best.run, best.problems[best.symptom]
	f.Runs = []string{r.Name}
	f.Problem, f.Text, f.Known = p, p.Text, p.Known
	f.Replay, f.Repeat, f.Dir, f.Link = r.Replay, r.Repeat, r.Dir, r.Link
	for _, o := range f.occurrences {
		if o.run != r {
			f.Runs = append(f.Runs, o.run.Name)
		}
		if o.problems[o.symptom].Known == "" {
			f.Known = ""
		}
	}
}

// compareExamples orders two runs with a failure, the better example first. In this order, it
// prefers: a failure that is no known issue, a failure that no other failure caused, a run without
// a [Failure.caveat], fewer other failures, a symptom nearer to the root cause, a measured failure
// rate (so that a replay can confirm a fix), and a simpler proof.
func (f *Failure) compareExamples(a, b occurrence) int {
	p, q := &a.problems[a.symptom], &b.problems[b.symptom]
	unmeasured := func(r *Run, p *failure.Problem) int {
		if slices.Contains(r.Measured, failure.NameInRun(p)) {
			return 0
		}
		return 1
	}
	flaws := func(o occurrence) []int {
		isEffect := 1
		if f.symptomIndex(o.run, failure.Causes(o.problems)) >= 0 {
			isEffect = 0
		}
		return []int{min(len(o.problems[o.symptom].Known), 1), isEffect, min(len(f.caveat(o.run)), 1)}
	}
	return cmp.Or(slices.Compare(flaws(a), flaws(b)),
		failure.ComparePurity(p.Failure(), a.problems, b.problems),
		failure.CompareCauses(p, q), unmeasured(a.run, p)-unmeasured(b.run, q),
		failure.CompareExamples(p, q))
}

// setState sets the state of the failure from all nights, tonight first, and reports whether the
// failure belongs in tonight's report.
func (f *Failure) setState(nights []Night) bool {
	counts := f.details.Nights
	f.Shown, f.Ran = counts[0].Shown, counts[0].Ran
	f.Build = runfacts.Describe(counts[0].builds)
	if f.Outcome == failure.Failed { // a failure of raftcheck is neither new nor fixed in a build
		return f.Shown > 0
	}
	// A random search may miss a failure for many nights, so the rate uses only the runs of the
	// suite's matrix, which are the same each night.
	rate := func(a, b int) (shown, ran int) { return sumOf(counts[a:b+1], (*Count).Grid) }
	// Higher indexes are older nights. lastNight is the latest night before tonight with the failure,
	// or len(counts) if there is none.
	lastNight := 1
	for lastNight < len(counts) && !counts[lastNight].MayHaveOccurred() {
		lastNight++
	}
	// firstNight is the night on which the failure began. The loop goes back until it meets a fix, or
	// a gap between occurrences that is too long to be chance.
	firstNight := lastNight
	for i := lastNight + 1; i < len(counts) && !counts[i].fixed; i++ {
		if !counts[i].MayHaveOccurred() {
			continue
		}
		shown, ran := rate(lastNight, firstNight)
		if stats.Fisher(0, f.cleanRuns(firstNight+1, i-1), shown, ran) < ChanceLimit {
			break
		}
		firstNight = i
	}
	// chance returns the probability that this number of runs all miss the failure although the bug is
	// still there, given how often the failure occurred from its first night to its last.
	chance := func(runs int) float64 {
		shown, ran := rate(lastNight, firstNight)
		return stats.Fisher(0, runs, shown, ran)
	}
	occurredBefore := lastNight < len(counts)
	if occurredBefore {
		f.First, f.Last = nights[firstNight].Began, nights[lastNight].Began
		f.LastBuild = runfacts.Describe(counts[lastNight].builds)
	}
	wasFixed := occurredBefore && (chance(f.cleanRuns(1, lastNight-1)) < ChanceLimit ||
		slices.ContainsFunc(counts[:lastNight], func(n Count) bool { return n.fixed }))
	switch {
	case len(nights) == 1: // there is no earlier night to compare with
	case f.Shown > 0 && (!occurredBefore || wasFixed):
		f.State = New
		firstNight = 0
	case f.Shown > 0:
		f.State = Still
	case !occurredBefore || !f.plannedTonight || wasFixed:
		return false // the failure could not occur, or was reported as fixed before
	case sameBuilds(counts[0].builds, counts[lastNight].builds):
		f.State, f.Chance = Unseen, chance(counts[0].Grid().Ran)
	default:
		f.State, f.Chance = Unseen, chance(f.cleanRuns(0, lastNight-1))
		if f.Chance < ChanceLimit {
			f.State = Fixed
		}
	}
	if f.Known != "" && f.State == New {
		f.State = Still // a known issue is not news
	}
	f.setFirstBuild(firstNight)
	return true
}

// cleanRuns counts the runs from night a to night b that did not show the failure. Runs of a build
// that showed the failure on any night do not count: that build has the bug, and the runs only
// missed it.
func (f *Failure) cleanRuns(a, b int) (ran int) {
	counts := f.details.Nights
	for i := a; i <= b; i++ {
		buildHasBug := slices.ContainsFunc(counts, func(n Count) bool {
			return n.Shown > 0 && sameBuilds(n.builds, counts[i].builds)
		})
		if !buildHasBug {
			ran += counts[i].Grid().Ran
		}
	}
	return ran
}

// setFirstBuild sets SinceBuild to the build of firstNight, on which the failure began. It sets
// GoodBuild or SameBuild from the nights before.
func (f *Failure) setFirstBuild(firstNight int) {
	counts := f.details.Nights
	rate := func(a, b int) (shown, ran int) { return sumOf(counts[a:b+1], (*Count).withoutReplays) }
	if firstNight >= len(counts) {
		return
	}
	f.SinceBuild = runfacts.Describe(counts[firstNight].builds)
	before := firstNight + 1 // becomes the latest earlier night that ran without the failure
	for before < len(counts) && (counts[before].Ran == 0 || counts[before].MayHaveOccurred()) {
		before++
	}
	if before == len(counts) || runfacts.Describe(counts[before].builds) == "" {
		return
	}
	f.SameBuild = sameBuilds(counts[before].builds, counts[firstNight].builds)
	if f.SameBuild {
		return
	}
	end := before // the earliest of the nights with the last good build
	for end+1 < len(counts) && !counts[end+1].MayHaveOccurred() &&
		sameBuilds(counts[end+1].builds, counts[before].builds) {
		end++
	}
	_, cleanRuns := rate(before, end)
	from := 0 // becomes the latest night with the failure
	for from < firstNight && counts[from].Shown == 0 {
		from++
	}
	if shown, ran := rate(from, firstNight); stats.Fisher(0, cleanRuns, shown, ran) < ChanceLimit {
		f.GoodBuild = runfacts.Describe(counts[before].builds)
	}
}

// sumOf adds up a count of several nights.
func sumOf(nights []Count, count func(*Count) Share) (shown, ran int) {
	for i := range nights {
		t := count(&nights[i])
		shown, ran = shown+t.Shown, ran+t.Ran
	}
	return shown, ran
}

// sameBuilds reports whether two nights are known to have tested the same builds.
func sameBuilds(a, b []history.Build) bool {
	return runfacts.Describe(a) != "" && slices.EqualFunc(a, b, history.Build.Same)
}

// compareForReport compares two failures by their position in reports.
func (f *Failure) compareForReport(o *Failure) int {
	states := []State{New, "", Still, Fixed, Unseen}
	absentLast := func(f *Failure) int {
		if f.State == Fixed || f.State == Unseen {
			return 1
		}
		return 0
	}
	severity := func(f *Failure) int {
		if f.Known != "" {
			return failure.Rank(failure.Known)
		}
		return failure.Rank(f.Outcome)
	}
	return cmp.Or(cmp.Compare(absentLast(f), absentLast(o)),
		cmp.Compare(severity(f), severity(o)),
		cmp.Compare(slices.Index(states, f.State), slices.Index(states, o.State)),
		cmp.Compare(len(o.details.NewSymptoms), len(f.details.NewSymptoms)),
		cmp.Compare(o.Shown, f.Shown))
}
