package night

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
)

// OpenFailuresSchema is the version of the format of [OpenFailures].
const OpenFailuresSchema = 1

// OpenFailures lists the open failures of one suite. A failure leaves it only if its plan shows a
// fix, or if the user closes it.
type OpenFailures struct {
	Schema int `json:"schema"`
	// Suite is the path of the suite file.
	Suite  string      `json:"suite"`
	Open   []SavedPlan `json:"open"`
	Closed []Closure   `json:"closed,omitempty"`
}

// Closure records that the user has closed a failure by hand.
type Closure struct {
	System  string    `json:"system,omitempty"`
	Failure cause.ID  `json:"failure"`
	Reason  string    `json:"reason"`
	At      time.Time `json:"at"`
}

// closuresKept is the number of closures that [OpenFailures] remembers.
const closuresKept = 100

// Record updates the list with the results of a night, which may still be in progress. It is
// idempotent. Failures that the night did not track stay open.
func (l *OpenFailures) Record(s *Results) {
	nightEnd := s.Began.Add(s.Took)
	l.Open = slices.DeleteFunc(l.Open, func(p SavedPlan) bool {
		// Remove the entries that the night tracks; those that are still open are added again below. A
		// failure first seen tonight counts as tracked even without a plan in s: the night drops the plan
		// if the failure turns out to be a symptom of another failure.
		tracked := slices.ContainsFunc(s.Plans, p.isFor) || s.isReplaced(p) || !p.First.Before(s.Began)
		return tracked && s.hasRunsOf(p.System) && !p.Last.After(nightEnd)
	})
	for _, p := range s.plansToCarry(new(s.Tonight())) {
		l.Add(p)
	}
}

// Add opens the failure of a plan, unless it is open already, or was closed after it last showed.
func (l *OpenFailures) Add(p SavedPlan) {
	if !l.ClosedAfter(p, p.Last) && !slices.ContainsFunc(l.Open, p.isFor) {
		l.Open = append(l.Open, p)
	}
}

// ClosedAfter reports whether the user has closed the failure of a plan after a time.
func (l *OpenFailures) ClosedAfter(p SavedPlan, t time.Time) bool {
	return slices.ContainsFunc(l.Closed, func(c Closure) bool {
		return c.System == p.System && c.Failure == p.Failure && c.At.After(t)
	})
}

// Close closes the open failure of a plan. If the failure shows again, it is opened again.
func (l *OpenFailures) Close(p SavedPlan, reason string, now time.Time) {
	l.Open = slices.DeleteFunc(l.Open, p.isFor)
	l.Closed = append(l.Closed, Closure{p.System, p.Failure, reason, now})
	l.Closed = l.Closed[max(len(l.Closed)-closuresKept, 0):]
}

// isFor reports whether two plans are for the same failure.
func (p *SavedPlan) isFor(o SavedPlan) bool {
	return p.System == o.System && p.Failure == o.Failure
}

// hasRunsOf reports whether the night has runs of a system.
func (s *Results) hasRunsOf(system string) bool {
	return slices.ContainsFunc(s.runs(), func(r *Run) bool { return r.System == system })
}

// TakeOver moves the open failures for which wanted returns true from other to l.
func (l *OpenFailures) TakeOver(other *OpenFailures, wanted func(SavedPlan) bool) {
	other.Open = slices.DeleteFunc(other.Open, func(p SavedPlan) bool {
		if wanted(p) {
			l.Add(p)
		}
		return wanted(p)
	})
}
