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
// nights, or that it is a failure of raftcheck.
type State string

const (
	// New failures did not occur on any earlier night, or were fixed since.
	New State = "new"
	// Still is a failure that also occurred on an earlier night, though maybe not on every one.
	Still State = "still failing"
	// Fixed failures did not occur in so many runs of another build that this is unlikely to be
	// chance.
	Fixed State = "fixed"
	// Unseen failures did not occur, which may be chance.
	Unseen State = "not seen"
)

// chanceLimit is the probability of not occurring by chance below which a failure counts as fixed.
const chanceLimit = 0.05

// Failure groups runs of a system that failed for the same reason, as far as findings can tell:
// those in which the finding nearest to the cause is of the same kind.
type Failure struct {
	State   State          `json:"state,omitempty"`
	Outcome render.Outcome `json:"outcome"`
	System  string         `json:"system,omitempty"`
	// Title names it. Also lists what else was found in the same runs.
	Title string   `json:"title"`
	Also  []string `json:"also,omitempty"`
	// Owner is the person or team that looks after it.
	Owner string `json:"owner,omitempty"`
	// Known names the known issue, if one explains every run.
	Known string `json:"known,omitempty"`
	// Shown counts the runs tonight in which it occurred, Ran those in which it could have.
	Shown int `json:"shown"`
	Ran   int `json:"ran"`
	// Last is the last earlier night in which it occurred, First the one in which it began; zero if
	// there is none.
	First time.Time `json:"first,omitzero"`
	Last  time.Time `json:"last,omitzero"`
	// SinceBuild is the first build in which it occurred, LastBuild that of the night in Last, Build
	// that of tonight. GoodBuild is the last one before SinceBuild in which it did not occur, in so
	// many runs that this is unlikely to be chance. They are empty if that is not known.
	SinceBuild string `json:"since_build,omitempty"`
	LastBuild  string `json:"last_build,omitempty"`
	GoodBuild  string `json:"good_build,omitempty"`
	Build      string `json:"build,omitempty"`
	// Commit is the commit that introduced it, if that was searched for and found.
	Commit string `json:"commit,omitempty"`
	// SameBuild reports that SinceBuild did not show it on the night before.
	SameBuild bool `json:"same_build,omitempty"`
	// Chance is the probability that a failure which did not occur tonight has only been absent by
	// chance.
	Chance float64 `json:"chance,omitempty"`
	// Runs names the runs in which it occurred, the easiest to understand first. Text describes it in
	// that run, Repeat is the command that draws the plan of that run again, Dir is its directory.
	Runs   []string `json:"runs,omitempty"`
	Text   string   `json:"text,omitempty"`
	Repeat string   `json:"repeat,omitempty"`
	Dir    string   `json:"dir,omitempty"`
	Link   string   `json:"link,omitempty"`

	runreport.Problem `json:"-"`
	// names has Title, and the names of later effects, which sometimes are all that a run shows.
	names  []string
	groups map[string]bool // combinations in which it ever occurred
	// planned reports that a combination in which it ever occurred is part of tonight's suite.
	planned bool
	nights  []sighting // tonight first
}

// Owner says who looks after the failures that match a pattern.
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

// Sum returns the failures of tonight and of earlier nights, the worst first, and new ones before
// others of the same severity.
func (s *Suite) Sum() []Failure {
	nights := append([]Night{s.night()}, s.Nights...)
	var all []Failure
	for _, f := range failures(nights) {
		for i := range s.Runs {
			f.collect(&s.Runs[i])
		}
		if f.compare(nights) {
			f.Owner = s.owner(f)
			for _, c := range s.Commits {
				if c.System == f.System && slices.Contains(f.names, c.Failure) {
					f.Commit = c.Commit
				}
			}
			all = append(all, *f)
		}
	}
	slices.SortStableFunc(all, func(a, b Failure) int { return a.before(&b) })
	return all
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

// collect adds a run if it has a sign of the failure.
func (f *Failure) collect(r *SuiteRun) {
	all := r.problems()
	at := slices.IndexFunc(all, func(p runreport.Problem) bool {
		return f.isSign(p.Outcome, p.Failure())
	})
	if r.System != f.System || !f.groups[r.Group] || at < 0 {
		return
	}
	for i, p := range all {
		if i != at {
			f.Also = render.AddNew(f.Also, runreport.ProblemTitle(&p))
		}
	}
	p := &all[at]
	if len(f.Runs) == 0 || p.Known == "" {
		f.Known = p.Known
	}
	// An example of what is nearest to the cause is better than one of a later effect.
	if len(f.Runs) > 0 && cmp.Or(runreport.CompareCauses(&f.Problem, p),
		runreport.CompareExamples(&f.Problem, p)) <= 0 {
		f.Runs = append(f.Runs, r.Name)
		return
	}
	f.Runs = slices.Insert(f.Runs, 0, r.Name)
	f.Problem, f.Text = *p, p.Text
	f.Repeat, f.Dir, f.Link = r.Repeat, r.Dir, r.Link
}

// compare sets the state of the failure from all nights, tonight first, and reports whether the
// failure should be shown.
func (f *Failure) compare(nights []Night) bool {
	all := f.nights
	f.Shown, f.Ran, f.Build = all[0].shown, all[0].ran, runreport.BuildsOf(all[0].builds)
	if f.Outcome == render.RunFailed { // it says nothing about a build, so it is neither new nor fixed
		return f.Shown > 0
	}
	// rate counts the runs from night a to night b in which it occurred, and in which it could have.
	rate := func(a, b int) (shown, ran int) {
		for _, n := range all[a : b+1] {
			shown, ran = shown+n.shown, ran+n.ran
		}
		return shown, ran
	}
	// without counts the runs from night a to night b that did not show it. Builds that showed it on
	// another night do not count: they have the mistake, and it only did not occur.
	without := func(a, b int) (ran int) {
		for i := a; i <= b; i++ {
			if !slices.ContainsFunc(all, func(n sighting) bool {
				return n.shown > 0 && sameBuilds(n.builds, all[i].builds)
			}) {
				ran += all[i].ran
			}
		}
		return ran
	}
	last := 1
	for last < len(all) && !all[last].there() {
		last++
	}
	// first is the night in which it began: it has not been absent since for longer than by chance.
	first := last
	for i := last + 1; i < len(all); i++ {
		if !all[i].there() {
			continue
		}
		shown, ran := rate(last, first)
		if stats.Fisher(0, without(first+1, i-1), shown, ran) < chanceLimit {
			break
		}
		first = i
	}
	// chance returns the probability that so many runs after the last night in which it occurred do
	// not show it, although it is still there.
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
		return false // it could not occur, or was reported as fixed before
	case sameBuilds(all[0].builds, all[last].builds):
		f.State, f.Chance = Unseen, chance(f.Ran)
	default:
		f.State, f.Chance = Unseen, chance(without(0, last-1))
		if f.Chance < chanceLimit {
			f.State = Fixed
		}
	}
	if f.Known != "" && f.State == New {
		f.State = Still // it is a known issue
	}
	f.since(first, rate)
	return true
}

// since sets the build in which the failure began on night first, and the last good one.
func (f *Failure) since(first int, rate func(a, b int) (shown, ran int)) {
	all := f.nights
	if first >= len(all) {
		return
	}
	f.SinceBuild = runreport.BuildsOf(all[first].builds)
	before := first + 1
	for before < len(all) && (all[before].ran == 0 || all[before].there()) {
		before++
	}
	if before == len(all) || runreport.BuildsOf(all[before].builds) == "" {
		return
	}
	if f.SameBuild = sameBuilds(all[before].builds, all[first].builds); f.SameBuild {
		return
	}
	end := before // the earliest of the nights with the last good build
	for end+1 < len(all) && !all[end+1].there() && sameBuilds(all[end+1].builds, all[before].builds) {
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

// before compares two failures by their position in reports.
func (f *Failure) before(o *Failure) int {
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
		cmp.Compare(o.Shown, f.Shown))
}
