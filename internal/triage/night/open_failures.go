package night

import (
	"slices"
	"time"
)

// OpenFailuresSchema is the version of the format of a [OpenFailures].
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
	Failure string    `json:"failure"`
	Reason  string    `json:"reason"`
	At      time.Time `json:"at"`
}

// closuresKept is the number of closures that a ledger remembers.
const closuresKept = 100

// Record brings the ledger up to date with a night of its suite, which may be in progress.
// Recording a night twice changes nothing, and failures that the night does not know stay open.
func (l *OpenFailures) Record(s *Results) {
	ended := s.Began.Add(s.Took)
	l.Open = slices.DeleteFunc(l.Open, func(p SavedPlan) bool {
		// The night has dropped its own plan if the failure turned out to be a symptom of another.
		knows := slices.ContainsFunc(s.Plans, p.isFor) || !p.First.Before(s.Began)
		return knows && s.tests(p.System) && !p.Last.After(ended)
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

// tests reports whether the night has runs of a system.
func (s *Results) tests(system string) bool {
	return slices.ContainsFunc(s.Runs, func(r *Run) bool { return r.System == system })
}

// TakeOver moves some open failures from another ledger to this one.
func (l *OpenFailures) TakeOver(other *OpenFailures, wanted func(SavedPlan) bool) {
	other.Open = slices.DeleteFunc(other.Open, func(p SavedPlan) bool {
		if wanted(p) {
			l.Add(p)
		}
		return wanted(p)
	})
}
