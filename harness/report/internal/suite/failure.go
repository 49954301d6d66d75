package suite

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/harness/report/internal/runreport"
	"github.com/raftcheck/raftcheck/harness/stats"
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
	// explanation.
	Fixed State = "fixed"
	// Unseen failures did not occur tonight, which may be chance.
	Unseen State = "not seen"
)

// chanceLimit is the significance level: a failure counts as fixed if the probability that it was
// absent by chance is lower.
const chanceLimit = 0.05

// Failure groups the runs of a system that failed for the same reason, as far as findings can tell:
// in all of these runs, the finding nearest to the root cause is of the same kind.
type Failure struct {
	State   State          `json:"state,omitempty"`
	Outcome render.Outcome `json:"outcome"`
	System  string         `json:"system,omitempty"`
	// Title names the failure. Also lists the other problems of the same runs, unless they are
	// listed as another failure.
	Title string   `json:"title"`
	Also  []string `json:"also,omitempty"`
	// Owner is the person or team that is responsible for the failure.
	Owner string `json:"owner,omitempty"`
	// Known names the known issue that explains every run with the failure, or is empty.
	Known string `json:"known,omitempty"`
	// Shown counts tonight's runs in which the failure occurred. Ran counts tonight's runs in which it
	// could have occurred.
	Shown int `json:"shown"`
	Ran   int `json:"ran"`
	// First is the night on which the failure began, and Last is the latest earlier night on which it
	// occurred. Both are zero if it occurred on no earlier night.
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
	// SinceBuild is the first build in which the failure occurred, LastBuild is the build of the night
	// in Last, and Build is tonight's build. GoodBuild is the last build before SinceBuild, if the
	// failure was absent from so many of its runs that chance is an unlikely explanation. A build that
	// is not known is empty.
	SinceBuild string `json:"since_build,omitempty"`
	LastBuild  string `json:"last_build,omitempty"`
	GoodBuild  string `json:"good_build,omitempty"`
	Build      string `json:"build,omitempty"`
	// Commit is the commit that introduced the failure, if a bisection found it.
	Commit string `json:"commit,omitempty"`
	// SameBuild reports that SinceBuild was also tested on the night before the failure began, without
	// the failure.
	SameBuild bool `json:"same_build,omitempty"`
	// Chance is the probability that a failure which did not occur tonight has only been absent by
	// chance.
	Chance float64 `json:"chance,omitempty"`
	// Runs names the runs in which the failure occurred, the easiest to understand first. Text
	// describes the failure in that first run, Replay and Repeat are its commands, see
	// [runreport.Run], and Dir is its directory.
	Runs   []string `json:"runs,omitempty"`
	Text   string   `json:"text,omitempty"`
	Replay string   `json:"replay,omitempty"`
	Repeat string   `json:"repeat,omitempty"`
	Dir    string   `json:"dir,omitempty"`
	Link   string   `json:"link,omitempty"`

	runreport.Problem `json:"-"`
	// names holds Title and the names of the failure's secondary symptoms, which sometimes are all
	// that a run shows.
	names  []string
	groups map[string]bool // the combinations in which the failure ever occurred
	// planned reports that tonight's suite has at least one of the groups.
	planned bool
	nights  []nightCount // tonight first
	// newSymptoms are the symptoms that a failure of earlier nights showed for the first time.
	newSymptoms []newSymptom
	// goodBuildFailed reports that GoodBuild had another failure.
	goodBuildFailed bool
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

// Sum returns the failures of tonight and of earlier nights, the worst first, and new failures
// before older failures of the same severity.
func (s *Suite) Sum() []Failure {
	nights := append([]Night{s.night()}, s.Nights...)
	var all []Failure
	for _, f := range distinctFailures(nights) {
		for i := range s.Runs {
			f.addRun(&s.Runs[i])
		}
		if f.setState(nights) {
			f.Owner, f.goodBuildFailed = s.owner(f), hadFailure(nights, f.System, f.GoodBuild)
			for _, c := range s.Commits {
				if c.System == f.System && slices.Contains(f.names, c.Failure) {
					f.Commit = c.Commit
				}
			}
			all = append(all, *f)
		}
	}
	for i := range all {
		all[i].describeSymptoms(s, all)
	}
	slices.SortStableFunc(all, func(a, b Failure) int { return a.compareForReport(&b) })
	return all
}

// hadFailure reports whether a build of a system broke a promise on any of the nights.
func hadFailure(nights []Night, system, build string) bool {
	return build != "" && slices.ContainsFunc(nights, func(n Night) bool {
		return slices.ContainsFunc(n.Groups, func(g NightGroup) bool {
			return g.System == system && runreport.BuildsOf(g.Builds) == build &&
				g.Runs[render.RunInvalid]+g.Runs[render.RunKnown] > 0
		})
	})
}

// owner returns the first owner whose pattern matches the system or the name of the failure.
func (s *Suite) owner(f *Failure) string {
	for _, o := range s.Owners {
		re, err := regexp.Compile(o.Pattern)
		if err == nil && (re.MatchString(f.System) || re.MatchString(f.Title)) {
			return o.Name
		}
	}
	return ""
}

// find returns the problems of a run, and the index of the first symptom of the failure. The index
// is -1 if the run does not count for the failure.
func (f *Failure) find(r *SuiteRun) (all []runreport.Problem, at int) {
	if r.System != f.System || !f.groups[r.Group] {
		return nil, -1
	}
	all = r.problems()
	return all, slices.IndexFunc(all, func(p runreport.Problem) bool {
		return f.isSymptom(p.Outcome, p.Failure())
	})
}

// addRun adds a run to f.Runs if the run has a symptom of the failure.
func (f *Failure) addRun(r *SuiteRun) {
	all, at := f.find(r)
	if at < 0 {
		return
	}
	p := &all[at]
	if len(f.Runs) == 0 || p.Known == "" {
		f.Known = p.Known
	}
	// The best example shows the symptom that is nearest to the root cause.
	if len(f.Runs) > 0 && cmp.Or(runreport.CompareCauses(&f.Problem, p),
		runreport.CompareExamples(&f.Problem, p)) <= 0 {
		f.Runs = append(f.Runs, r.Name)
		return
	}
	f.Runs = slices.Insert(f.Runs, 0, r.Name)
	f.Problem, f.Text = *p, p.Text
	f.Replay, f.Repeat, f.Dir, f.Link = r.Replay, r.Repeat, r.Dir, r.Link
}

// setState sets the state of the failure from all nights, tonight first, and reports whether the
// failure should be shown.
func (f *Failure) setState(nights []Night) bool {
	all := f.nights
	f.Shown, f.Ran, f.Build = all[0].shown, all[0].ran, runreport.BuildsOf(all[0].builds)
	if f.Outcome == render.RunFailed { // a failure of raftcheck is neither new nor fixed in a build
		return f.Shown > 0
	}
	// rate counts the runs from night a to night b in which the failure occurred, and the runs in
	// which it could have occurred.
	rate := func(a, b int) (shown, ran int) {
		for _, n := range all[a : b+1] {
			shown, ran = shown+n.shown, ran+n.ran
		}
		return shown, ran
	}
	// without counts the runs from night a to night b that did not show the failure. Runs of a build
	// that showed the failure on any night do not count: that build has the bug, and the runs only
	// missed it.
	without := func(a, b int) (ran int) {
		for i := a; i <= b; i++ {
			if !slices.ContainsFunc(all, func(n nightCount) bool {
				return n.shown > 0 && sameBuilds(n.builds, all[i].builds)
			}) {
				ran += all[i].ran
			}
		}
		return ran
	}
	last := 1
	for last < len(all) && !all[last].mayHaveOccurred() {
		last++
	}
	// first is the night on which the failure began: since then, chance explains every gap between its
	// occurrences.
	first := last
	for i := last + 1; i < len(all); i++ {
		if !all[i].mayHaveOccurred() {
			continue
		}
		shown, ran := rate(last, first)
		if stats.Fisher(0, without(first+1, i-1), shown, ran) < chanceLimit {
			break
		}
		first = i
	}
	// chance returns the probability that this number of runs all miss the failure although the bug is
	// still there, given how often the failure occurred from its first night to its last.
	chance := func(runs int) float64 {
		shown, ran := rate(last, first)
		return stats.Fisher(0, runs, shown, ran)
	}
	seen := last < len(all)
	if seen {
		f.First, f.Last = nights[first].Began, nights[last].Began
		f.LastBuild = runreport.BuildsOf(all[last].builds)
	}
	wasFixed := seen && chance(without(1, last-1)) < chanceLimit
	switch {
	case len(nights) == 1:
	case f.Shown > 0 && (!seen || wasFixed):
		f.State, first = New, 0
	case f.Shown > 0:
		f.State = Still
	case !seen || !f.planned || wasFixed:
		return false // the failure could not occur, or was reported as fixed before
	case sameBuilds(all[0].builds, all[last].builds):
		f.State, f.Chance = Unseen, chance(f.Ran)
	default:
		f.State, f.Chance = Unseen, chance(without(0, last-1))
		if f.Chance < chanceLimit {
			f.State = Fixed
		}
	}
	if f.Known != "" && f.State == New {
		f.State = Still // a known issue is not news
	}
	f.setFirstBuild(first, rate)
	return true
}

// setFirstBuild sets SinceBuild to the build of night first, on which the failure began, and sets
// GoodBuild or SameBuild from the nights before.
func (f *Failure) setFirstBuild(first int, rate func(a, b int) (shown, ran int)) {
	all := f.nights
	if first >= len(all) {
		return
	}
	f.SinceBuild = runreport.BuildsOf(all[first].builds)
	before := first + 1
	for before < len(all) && (all[before].ran == 0 || all[before].mayHaveOccurred()) {
		before++
	}
	if before == len(all) || runreport.BuildsOf(all[before].builds) == "" {
		return
	}
	if f.SameBuild = sameBuilds(all[before].builds, all[first].builds); f.SameBuild {
		return
	}
	end := before // the earliest of the nights with the last good build
	for end+1 < len(all) && !all[end+1].mayHaveOccurred() &&
		sameBuilds(all[end+1].builds, all[before].builds) {
		end++
	}
	_, without := rate(before, end)
	from := 0
	for from < first && all[from].shown == 0 {
		from++
	}
	if shown, ran := rate(from, first); stats.Fisher(0, without, shown, ran) < chanceLimit {
		f.GoodBuild = runreport.BuildsOf(all[before].builds)
	}
}

// sameBuilds reports whether two nights are known to have tested the same builds.
func sameBuilds(a, b []history.Build) bool {
	return runreport.BuildsOf(a) != "" && slices.EqualFunc(a, b, history.Build.Same)
}

// compareForReport compares two failures by their position in reports.
func (f *Failure) compareForReport(o *Failure) int {
	states := []State{New, "", Still, Fixed, Unseen}
	gone := func(f *Failure) int { return slices.Index(states, f.State) / 3 }
	worse := func(f *Failure) int {
		if f.Known != "" {
			return render.Rank(render.RunKnown)
		}
		return render.Rank(f.Outcome)
	}
	return cmp.Or(cmp.Compare(gone(f), gone(o)), cmp.Compare(worse(f), worse(o)),
		cmp.Compare(slices.Index(states, f.State), slices.Index(states, o.State)),
		cmp.Compare(len(o.newSymptoms), len(f.newSymptoms)), cmp.Compare(o.Shown, f.Shown))
}
