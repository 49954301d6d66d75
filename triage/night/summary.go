package night

import (
	"cmp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stats"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// NightsKept is the number of earlier nights that a suite remembers.
const NightsKept = 14

// Night is the summary of one execution of a suite. It has enough to draw the table of nights, and
// to tell how long runs usually take, and what to run first.
type Night struct {
	Began time.Time `json:"began"`
	// Ended is zero if only one shard of the night is remembered.
	Ended time.Time `json:"ended,omitzero"`
	// Groups are the combinations of system, workload and faults that were planned.
	Groups []NightGroup `json:"groups"`

	// Only the latest night keeps the other fields, which sum up the nights until then.

	Records []FailureRecord `json:"records,omitempty"`
	// GreenRequests has the figures of each request from the last green night that had evidence for
	// it.
	GreenRequests []Request `json:"green_requests,omitempty"`
}

// NightGroup summarizes the runs of one combination.
type NightGroup struct {
	Group  string `json:"group"`
	System string `json:"system,omitempty"`
	// Search and PlanOf are as in [Run]. Such groups have no Beside, Rate and P99, since their
	// settings vary. Fixed reports that the plan showed on this night that its failure is fixed.
	Search bool     `json:"search,omitempty"`
	PlanOf cause.ID `json:"plan_of,omitzero"`
	Fixed  bool     `json:"fixed,omitempty"`
	// Builds identifies the builds that were tested.
	Builds []history.Build `json:"builds,omitempty"`
	// Runs counts the runs by outcome.
	Runs map[failure.Outcome]int `json:"runs"`
	// Uncounted counts the runs with a verdict that failure rates leave out; see [ledger.Uncounted].
	Uncounted int `json:"uncounted,omitempty"`
	// Beside is the median overhead of a run: the time in addition to its clients' work, to start a
	// cluster and to check the history. Runs that had to build the system first are left out. It is 0
	// if no run is left.
	Beside time.Duration `json:"beside_ns,omitempty"`
	// Rate is the median number of successful operations per second, and P99 is the median of the
	// runs' 99th percentiles of latency. Only valid and invalid runs count.
	Rate float64       `json:"rate_hz,omitempty"`
	P99  time.Duration `json:"p99_ns,omitempty"`
	// Problems counts the problems of the runs, with an entry for each failure that they are symptoms
	// of.
	Problems []NightProblem `json:"problems,omitempty"`
	// Notices has the key of each notice of the runs.
	Notices []string `json:"notices,omitempty"`
}

// NightProblem is a symptom of a failure, and the number of runs that had the symptom.
type NightProblem struct {
	// Failure is the name of the failure. It is missing in suites of earlier versions.
	Failure cause.ID `json:"failure,omitzero"`
	// Checker, Property and Class come from one of these runs.
	Checker  string          `json:"checker,omitempty"`
	Property string          `json:"property,omitempty"`
	Class    string          `json:"class,omitempty"`
	Outcome  failure.Outcome `json:"outcome"`
	Runs     int             `json:"runs"`
	// Known counts the runs in which a known issue explains the symptom.
	Known int `json:"known,omitempty"`
	// Uncounted counts the runs with the symptom that failure rates leave out. Undecided counts the
	// others that had no verdict, since other promises had none.
	Uncounted int `json:"uncounted,omitempty"`
	Undecided int `json:"undecided,omitempty"`
	// Under counts the runs in which another failure, nearer to the root cause, explains the symptom.
	// The key is the name of that failure.
	Under map[cause.ID]int `json:"under,omitempty"`
	// Checkers are all checkers that reported the symptom. It is missing in suites of earlier
	// versions.
	Checkers []string `json:"checkers,omitempty"`
	// Formerly has each [failure.Problem.Formerly] of these runs.
	Formerly []cause.ID `json:"formerly,omitempty"`
	// Example is from one of these runs.
	Example Example `json:"example,omitzero"`
	// Link leads from the page of the suite to a run that had the symptom.
	Link string `json:"link,omitempty"`
}

// LastRun returns the results of a combination on the latest night on which it ran, and the start
// of that night. It returns zero values if the combination never ran.
func (s *Results) LastRun(group string) (NightGroup, time.Time) {
	for i := range s.Nights {
		if g := GroupOf(&s.Nights[i], group); g != nil && g.Worst() != failure.NotRun {
			return *g, s.Nights[i].Began
		}
	}
	return NightGroup{}, time.Time{}
}

// PassesOf returns how many runs of a combination have passed on the remembered nights, since its
// last invalid run.
func (s *Results) PassesOf(group string) (passes int) {
	for i := range s.Nights {
		if g := GroupOf(&s.Nights[i], group); g != nil {
			if g.Runs[failure.Invalid] > 0 {
				break
			}
			passes += failure.Tally(g.Runs).Decided()
		}
	}
	return passes
}

// LeftOut reports whether a combination was planned last night but not run.
func (s *Results) LeftOut(group string) bool {
	if len(s.Nights) == 0 {
		return false
	}
	g := GroupOf(&s.Nights[0], group)
	return g != nil && g.Worst() == failure.NotRun
}

// Beside estimates the overhead of a run of a combination: the time spent outside the workload. It
// returns the median of the combination's earlier runs, or else of the other combinations, or 0 if
// nothing is known.
func (s *Results) Beside(group string) time.Duration {
	var same, others []time.Duration
	tonight := s.Tonight()
	for _, n := range append([]Night{tonight}, s.Nights...) {
		for _, g := range n.Groups {
			switch {
			case g.Beside == 0: // not known
			case g.Group == group:
				same = append(same, g.Beside)
			default:
				others = append(others, g.Beside)
			}
		}
	}
	if len(same) > 0 {
		return stats.Median(same)
	}
	return stats.Median(others)
}

// Tonight returns the summary that later nights keep of this night.
func (s *Results) Tonight() Night {
	n := Night{Began: s.Began}
	if s.Shard == "" && s.Took > 0 {
		n.Ended = s.Began.Add(s.Took)
	}
	byGroup := map[string][]*Run{}
	for _, r := range s.runs() {
		if byGroup[r.Group] == nil {
			n.Groups = append(n.Groups, NightGroup{Group: r.Group, System: r.System, Search: r.Search,
				PlanOf: r.PlanOf})
		}
		byGroup[r.Group] = append(byGroup[r.Group], r)
	}
	for i := range n.Groups {
		n.Groups[i].summarize(byGroup[n.Groups[i].Group])
	}
	return n
}

func (g *NightGroup) summarize(runs []*Run) {
	g.Runs = map[failure.Outcome]int{}
	var overheads, p99 []time.Duration
	var rate []float64
	recurring := recurringReasons(runs)
	hasSetup := slices.ContainsFunc(runs, func(r *Run) bool { return r.SearchSetup.Digest != "" })
	for _, r := range runs {
		g.Runs[r.Outcome]++
		isUncounted := r.biasesRates(hasSetup)
		if isUncounted && r.Outcome.HasVerdict() {
			g.Uncounted++
		}
		if d := r.Beside(); d > 0 && !r.First && !r.IsFolded() {
			overheads = append(overheads, d)
		}
		if r.Rate > 0 && r.Outcome.HasVerdict() && !r.IsFolded() {
			rate = append(rate, r.Rate)
			p99 = append(p99, r.P99)
		}
		if len(r.Builds) > 0 {
			g.Builds = r.Builds
		}
		for _, n := range r.Notices {
			g.Notices = collect.AppendUnique(g.Notices, n.Key())
		}
		if r.isOneOffUnknown(recurring) {
			continue // not tracked as a failure; [Line.Undecided] reports it
		}
		all := r.sortedProblems()
		counted := map[cause.ID]bool{}
		for i := range all {
			if name := all[i].Failure(); !counted[name] {
				counted[name] = true
				g.addProblem(&all[i], failure.ExplainedBy(all, i), r, isUncounted)
			}
			g.addSymptom(&all[i])
		}
	}
	g.Beside, g.Rate, g.P99 = stats.Median(overheads), stats.Median(rate), stats.Median(p99)
}

// isOneOffUnknown reports whether a folded run (see [Line]) showed no failure, and lacks a verdict
// for a reason that is not in recurring.
func (r *Run) isOneOffUnknown(recurring []recurringReason) bool {
	lacksVerdict := !r.Outcome.HasVerdict() && r.Outcome != failure.Failed
	if !r.IsFolded() || !lacksVerdict || r.isUndecidedWithFailure() {
		return false
	}
	reason := failure.Reason(r.Problems)
	return !slices.ContainsFunc(recurring, func(o recurringReason) bool { return o.name == reason })
}

// addProblem counts a run with the problem p. rootFailure names the failure that explains p, which
// may be p's own failure.
func (g *NightGroup) addProblem(
	p *failure.Problem, rootFailure cause.ID, r *Run, isUncounted bool,
) {
	name := p.Failure()
	isSame := func(o NightProblem) bool { return o.Failure == name && o.Outcome == p.Outcome }
	n := collect.FindOrAdd(&g.Problems, NightProblem{Failure: name, Checker: p.Checker,
		Property: p.Property, Class: p.Class, Outcome: p.Outcome}, isSame)
	n.Runs++
	if n.Runs == 1 {
		n.Example = ExampleOf(p)
	}
	if p.Known != "" {
		n.Known++
	}
	if isUncounted && p.Outcome == failure.Invalid {
		n.Uncounted++
	} else if r.isUndecidedWithFailure() {
		n.Undecided++
	}
	n.Link = cmp.Or(n.Link, failure.PageOfProblem(p, r.Link))
	if name != rootFailure {
		if n.Under == nil {
			n.Under = map[cause.ID]int{}
		}
		n.Under[rootFailure]++
	}
}

// addSymptom records the checker and the former name of a problem whose failure has been counted.
func (g *NightGroup) addSymptom(p *failure.Problem) {
	for i := range g.Problems {
		n := &g.Problems[i]
		if n.Failure != p.Failure() {
			continue
		}
		if p.Checker != "" {
			n.Checkers = collect.AppendUnique(n.checkers(), p.Checker)
		}
		if !p.Formerly.IsZero() {
			n.Formerly = collect.AppendUnique(n.Formerly, p.Formerly)
		}
	}
}

// unexplainedRuns counts the runs in which no other failure explains the symptom.
func (n *NightProblem) unexplainedRuns() int {
	runs := n.Runs
	for _, under := range n.Under {
		runs -= under
	}
	return runs
}

func (n *NightProblem) checkers() []string {
	if n.Checkers == nil {
		return []string{n.Checker}
	}
	return n.Checkers
}

// GroupOf returns the combination of a night that has this name, or nil.
func GroupOf(n *Night, name string) *NightGroup {
	i := slices.IndexFunc(n.Groups, func(g NightGroup) bool { return g.Group == name })
	if i < 0 {
		return nil
	}
	return &n.Groups[i]
}

// isMatrix reports whether each night repeats the runs of the group.
func (g *NightGroup) isMatrix() bool { return !g.Search && g.PlanOf.IsZero() }

// Worst returns the worst outcome of the runs, and [failure.NotRun] only if no run was made.
func (g *NightGroup) Worst() failure.Outcome { return failure.Tally(g.Runs).Worst() }

// runsThatCouldShow counts the runs in which a problem with that outcome could have been seen.
func (g *NightGroup) runsThatCouldShow(o failure.Outcome) int {
	runs := failure.Tally(g.Runs)
	if o != failure.Invalid {
		return runs.Made()
	}
	return runs.Decided() - g.Uncounted
}
