package night

import (
	"cmp"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Failure groups the runs of a system that failed in the same way; see [failure.Failure].
type Failure struct {
	State   State           `json:"state,omitempty"`
	Outcome failure.Outcome `json:"outcome"`
	System  string          `json:"system,omitempty"`
	// Title is the stored name of the failure, see [failure.Problem.Failure]. The field Also lists the
	// other problems of the same runs, unless they are listed as another failure.
	Title cause.ID `json:"title"`
	Also  []string `json:"also,omitempty"`
	// MayFollowFrom is the title of a failure from which this failure followed in some of its runs.
	MayFollowFrom cause.ID `json:"may_follow_from,omitzero"`
	// Owner is the person or team that is responsible for the failure.
	Owner string `json:"owner,omitempty"`
	// Known names the known issue that explains every run with the failure, or is empty.
	Known string `json:"known,omitempty"`
	// Shown of Ran is tonight's [NightRates.ShownRate].
	Shown int `json:"shown"`
	Ran   int `json:"ran"`
	// Span has no nights if the failure occurred on no earlier night.
	Span
	// GoodBuild is the last build before SinceBuild. It is set only if that build had too many runs
	// without the failure to be chance. Build is tonight's build, or empty if that is not known.
	GoodBuild string `json:"good_build,omitempty"`
	Build     string `json:"build,omitempty"`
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
	names  []cause.ID
	record FailureRecord   // of the nights before tonight
	groups map[string]bool // those of the record, of tonight's occurrences, and of its plan
	// plannedTonight reports that tonight's suite has at least one of the groups.
	plannedTonight bool
	// occurrences are tonight's runs with the failure.
	occurrences []occurrence
	details     Details
}

// Details are the facts about a failure that are not fields of suite.json.
type Details struct {
	Nights []NightRates // tonight first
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
	// Plan is nil if the failure has no saved plan. Proof says how far tonight has come with the proof
	// of a fix: by that plan, or else by the runs of the matrix.
	Plan  *SavedPlan
	Proof ledger.Status
}

// Details returns the details of a failure of [Results.Failures].
func (f *Failure) Details() *Details { return &f.details }

// Name returns the system and the title.
func (f *Failure) Name() string {
	if f.System == "" {
		return f.Title.String()
	}
	return f.System + ": " + f.Title.String()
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
	System  string   `json:"system,omitempty"`
	Failure cause.ID `json:"failure"`
	// Commit has the hash and the subject.
	Commit string `json:"commit"`
}

// Failures returns the failures of tonight and of earlier nights, the worst first, and new failures
// before older failures of the same severity.
func (s *Results) Failures() []Failure { return s.failuresWith(s.trackedPlans()) }

func (s *Results) trackedPlans() []SavedPlan {
	if !s.TracksPlans() {
		return nil
	}
	return s.Plans
}

// failuresWith is [Results.Failures] for the given plans. Its result has a failure for each of
// them.
func (s *Results) failuresWith(plans []SavedPlan) []Failure {
	nights, failures := distinctFailures(append([]Night{s.Tonight()}, s.Nights...), plans)
	problems := make([][]failure.Problem, len(s.Runs))
	for i := range s.Runs {
		problems[i] = s.Runs[i].sortedProblems()
	}
	var all []Failure
	for _, f := range failures {
		f.addRuns(s.runs(), problems)
		listed := f.setState(nights, s.matrixRoundOf(f))
		f.trackPlans(s, plans)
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
	names := []string{f.System, failure.DisplayNameOf(f.Title), f.Title.Kind,
		f.Title.General().String()}
	for _, name := range f.names {
		names = append(names, name.String())
	}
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
