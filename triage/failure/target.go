package failure

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Target is a failure that a command tries to reproduce or to rule out. The zero value matches any
// broken promise that is not a known issue.
type Target struct {
	// Name is the name of the failure. See [Problem.reproduces] for the forms of a name.
	Name cause.ID
	// Checkers are the checkers that found the failure. Without any, it may be any checker.
	Checkers []string
	// Others are the other failures that these checkers found in the build with the failure. A run
	// passes if it shows only these. That is safe even if they hide the failure: such runs also lower
	// its measured rate, so a fix needs more passes.
	Others []cause.ID
	// Faults are the kinds of fault that may be needed to trigger the failure. A run passes only if
	// all of them took effect.
	Faults []string
	// Promised is the consistency of reads and transactions that the store promised in the run that
	// showed the failure. It is set only if it is known and a weaker promise would allow the failure.
	Promised string
	// Limits and Alarms are the settings of the run that showed the failure, as far as the failure
	// depends on them. Alarms is nil unless the failure is known to depend on the alarms.
	Limits Limits
	Alarms *sut.Alarms
	// Runtimes are those on which the failure rate was measured, or nil if they are not known.
	Runtimes []string
	// Compared says how the responses were compared when they differed, or is nil if that is not
	// known. IsAccepted says that the user has accepted any change to it; see [Target.WhyChanged].
	Compared   *Comparison
	IsAccepted bool
}

// Named returns the target with this name, of which nothing else is known. The zero name is any
// broken promise.
func Named(name cause.ID) Target { return Target{Name: name} }

// TargetOf returns a target for the named failure of a run. It assumes that the failure needs every
// kind of fault that took effect before clients observed it.
func TargetOf(r Run, name cause.ID) Target {
	t := Target{Name: name, Faults: slices.Sorted(maps.Keys(r.Faults))}
	for _, p := range r.Problems {
		if t.matches(&p) && p.Checker != "" {
			t.Checkers = collect.AppendUnique(t.Checkers, p.Checker)
		}
	}
	if name.Kind == string(class.StaleRead) || slices.Contains(t.Checkers, "transactions") {
		t.Promised = r.Promised
	}
	t.RequireLimits(r.Limits)
	t.requireAlarms(r)
	t.Narrow(r)
	return t
}

// Narrow removes from t.Faults the faults that had not yet taken effect when r showed the failure,
// since the failure does not need them. It narrows t.Compared likewise, and calls
// [Target.AddOthers]. It does nothing if r does not show the failure.
func (t *Target) Narrow(r Run) {
	if !t.ShowsIn(r) {
		return
	}
	t.AddOthers(r)
	t.narrowComparison(r)
	firstSeen := t.FirstSeen(r)
	t.Faults = slices.DeleteFunc(slices.Clone(t.Faults), func(kind string) bool {
		from, tookEffect := r.Faults[kind]
		return !tookEffect || firstSeen > 0 && from > firstSeen
	})
}

// FirstSeen returns the time by which r had shown the failure, or 0 if that is not known.
func (t *Target) FirstSeen(r Run) (first time.Duration) {
	hasName := func(p Problem) bool { return p.Failure() == t.Name }
	isExact := slices.ContainsFunc(r.Problems, hasName) // then a similar failure does not count
	for _, p := range r.Problems {
		isTarget := hasName(p) || !isExact && t.matches(&p)
		// Skip findings without operations as evidence: they have no time, or only the start of a period.
		if isTarget && p.Evidence > 0 && p.Time > 0 {
			first = min(cmp.Or(first, p.Time), p.Time)
		}
	}
	return first
}

// FirstSighting returns the earliest evidence of the failure in r, if its time is known.
func (t *Target) FirstSighting(r Run) (first cause.Sighting, ok bool) {
	for _, f := range r.List() {
		isTarget := slices.ContainsFunc(f.Problems, func(p Problem) bool { return t.matches(&p) })
		for _, s := range f.Sightings {
			if isTarget && (!ok || s.To < first.To) {
				first, ok = s, true
			}
		}
	}
	return first, ok
}

// AddOthers extends t.Others from a run of the build that has the failure.
func (t *Target) AddOthers(r Run) {
	for _, p := range r.Problems {
		if p.Outcome == Invalid && !t.matches(&p) && slices.Contains(t.Checkers, p.Checker) {
			t.Others = collect.AppendUnique(slices.Clip(t.Others), p.Failure())
		}
	}
}

// OthersIn returns the independent failures of a run other than the target, from any checker.
func (t *Target) OthersIn(r Run) []Problem {
	return slices.DeleteFunc(Causes(r.Problems),
		func(p Problem) bool { return p.Outcome != Invalid || t.matches(&p) })
}

// RestrictFaults removes from t.Faults all but the given kinds. Call it when a plan with only those
// kinds shows the failure.
func (t *Target) RestrictFaults(kinds []string) {
	t.Faults = slices.DeleteFunc(slices.Clone(t.Faults),
		func(kind string) bool { return !slices.Contains(kinds, kind) })
}

func (t *Target) matches(p *Problem) bool {
	if t.Name.IsZero() {
		return p.Outcome == Invalid && p.Known == ""
	}
	return p.reproduces(t.Name)
}

// ShowsIn reports whether a run shows the failure.
func (t *Target) ShowsIn(r Run) bool {
	return r.Outcome != NotRun && slices.ContainsFunc(r.Problems, func(p Problem) bool {
		return t.matches(&p)
	})
}

// IsKnownIn reports whether a run shows the failure, but only as a known issue.
func (t *Target) IsKnownIn(r Run) bool {
	return t.ShowsIn(r) && !slices.ContainsFunc(r.Problems, func(p Problem) bool {
		return t.matches(&p) && p.Known == ""
	})
}

// Observation is what a run says about a [Target]. It is stored in suite.json.
type Observation string

const (
	// Shown says that the run showed the failure.
	Shown Observation = "shown"
	// Passed says that the run could have shown the failure, and did not.
	Passed Observation = "passed"
	// Inconclusive says that the run could not have shown the failure.
	Inconclusive Observation = "inconclusive"
)

// Observe returns what a run says about the failure, and the reason if that is [Inconclusive]. A
// run passes only if it could have shown the failure: it ran to its end, the faults that the
// failure may need took effect, and the checkers that found the failure were at least as strict,
// compared all that may have shown it, and found nothing that may hide it.
func (t *Target) Observe(r Run) (o Observation, why string) { return t.ObserveBeside(r, Run{}) }

// ObserveBeside is [Target.Observe] for a comparison, in which paired ran the same plan on another
// build. Normally a different failure in r may hide the target, and makes r inconclusive. That does
// not apply if paired shows both that failure and the target.
func (t *Target) ObserveBeside(r, paired Run) (o Observation, why string) {
	if t.ShowsIn(r) {
		return Shown, ""
	}
	if !t.ShowsIn(paired) {
		paired = Run{}
	}
	why = cmp.Or(whyIncomplete(r), t.WhyWeaker(r), t.WhyChanged(r),
		t.whyNotProvoked(r), t.whyGap(r), t.whyCheckerUndecided(r, paired))
	if why != "" {
		return Inconclusive, why
	}
	return Passed, ""
}

func whyIncomplete(r Run) string {
	switch {
	case r.Cut:
		return "the budget or a signal ended the run"
	case r.Outcome == NotRun:
		return "the run was interrupted"
	case r.Outcome == Failed:
		return "raftcheck could not complete the run"
	case new(Named(cause.ID{Kind: string(class.DoesNotStart)})).ShowsIn(r):
		return "the cluster did not start"
	}
	return ""
}

// whyNotProvoked says what the run lacked to provoke the failure, or returns "".
func (t *Target) whyNotProvoked(r Run) string {
	for _, result := range r.Results {
		if result.Checker == (check.Coverage{}).Name() && result.Validity == check.Unknown {
			return result.Checker + ": " + result.Reason
		}
	}
	for _, kind := range t.Faults {
		if _, tookEffect := r.Faults[kind]; !tookEffect {
			return "no " + kind + " took effect"
		}
	}
	return ""
}

// whyCheckerUndecided says which checker could not rule out the failure, or returns "".
func (t *Target) whyCheckerUndecided(r, paired Run) string {
	if len(t.Checkers) == 0 && r.Outcome != Valid && r.Outcome != Known {
		if len(r.Problems) == 0 {
			return "the run has no verdict"
		}
		return whyNoEvidence(&r.Problems[0])
	}
	request, _ := t.request()
	for _, name := range t.Checkers {
		switch result := r.resultOf(name); {
		case result == nil: // [Target.WhyWeaker] reports a missing checker
		case result.Validity == check.NotObservable && request != "": // the run's tally has decided
		case result.Validity == check.Invalid:
			for _, p := range r.Problems {
				mayHide := p.Checker == name && t.mayBeHiddenBy(&p)
				if mayHide && !new(Named(p.Failure())).ShowsIn(paired) {
					return name + " found another failure, which may hide this one: " + DisplayName(&p)
				}
			}
		case result.Validity != check.Valid:
			return fmt.Sprintf("%s is %v: %s", name, result.Validity, result.Reason)
		}
	}
	return ""
}

// mayBeHiddenBy reports whether another problem of the same checker may hide the failure. It may if
// the checker cannot report both: linearizability reports only the first violation of a key, a
// process exits only once, and an outage covers those within it. A problem that is not a known
// issue may also be the same bug with another message.
func (t *Target) mayBeHiddenBy(p *Problem) bool {
	name, kind := t.Name.Failure(), p.Failure().Kind
	sameKind := name.Kind == kind
	exited := p.Class == string(class.NodeDied)
	switch {
	case slices.Contains(t.Others, p.Failure()), slices.Contains(t.Others, p.Formerly):
		return false
	case p.Checker == "linearizability", cause.Confusable(name, p.Failure()):
		return true
	case p.Known == "":
		return sameKind || exited
	}
	return sameKind && (exited || cause.IsOutage(kind))
}

// whyNoEvidence says how a problem keeps a run from being evidence against a failure.
func whyNoEvidence(p *Problem) string {
	if p.Outcome == Invalid {
		return "another failure may hide this one: " + DisplayName(p)
	}
	return p.Checker + ": " + p.Text
}
