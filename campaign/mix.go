package campaign

import (
	"time"

	"github.com/raftcheck/raftcheck/run"
)

// Mix divides the time of one campaign between two sources of jobs. A source makes up for the time
// in which it had no work. Use [NewMix].
type Mix struct{ main, side usage }

// NewMix returns a mix that gives the side part times as much time as the main source.
func NewMix(part float64) *Mix { return &Mix{usage{part: 1}, usage{part: part}} }

// SetPart changes the part of the side from now on.
func (m *Mix) SetPart(part float64) {
	m.side.load(time.Now())
	m.side.part = part
}

// Next returns a job of the source that has had less than its part, or else of the other.
func (m *Mix) Next(main, side func() (*Job, error)) (*Job, error) {
	now := time.Now()
	if m.side.load(now) < m.main.load(now) {
		if job, err := m.side.next(side); job != nil || err != nil {
			return job, err
		}
		return m.main.next(main)
	}
	if job, err := m.main.next(main); job != nil || err != nil {
		return job, err
	}
	return m.side.next(side)
}

// usage adds up the time of the runs of something that is entitled to a part of the machine.
type usage struct {
	part float64
	// used adds up the seconds of its runs until the time usedUntil, each divided by the part at that
	// time. ownRuns are in progress.
	used      float64
	usedUntil time.Time
	ownRuns   int
}

// load returns the time that has been used, relative to the part.
func (u *usage) load(now time.Time) float64 {
	u.used += float64(u.ownRuns) * now.Sub(u.usedUntil).Seconds() / u.part
	u.usedUntil = now
	return u.used
}

// addRuns changes the number of runs in progress.
func (u *usage) addRuns(n int) {
	u.load(time.Now())
	u.ownRuns += n
}

// next returns the next job of a source, and counts its time.
func (u *usage) next(source func() (*Job, error)) (*Job, error) {
	job, err := source()
	if job == nil || err != nil {
		return nil, err
	}
	u.addRuns(1)
	return job.Then(func(run.Result) { u.addRuns(-1) }), nil
}
