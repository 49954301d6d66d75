package timing

import (
	"context"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

const (
	// readingLimit is how long a meter may take. A later reading would include too much of the next
	// phase.
	readingLimit = time.Second
	// lastReadingWait is how long a run waits for its meters before it ends their processes.
	lastReadingWait = 250 * time.Millisecond
)

// Meter returns the CPU time that other processes have used since the run began, or nil if it
// cannot measure them. Calls may overlap.
type Meter func(context.Context) cputime.Times

// series holds the readings of a meter at the end of consecutive phases.
type series struct {
	meter    Meter
	first    int // the index of the phase of the first reading
	readings []*reading
}

// reading is a call of a meter. times is valid once done is closed.
type reading struct {
	done  chan struct{}
	times cputime.Times
}

// AddMeter reads m at the end of the current phase and of each later phase, in the background.
func (s *Stopwatch) AddMeter(m Meter) {
	if s != nil && len(s.phases) > 0 {
		s.series = append(s.series, &series{meter: m, first: len(s.phases) - 1})
	}
}

// StopMeters takes the last readings, for the current phase. It waits for them only briefly, and
// not at all if ctx has ended.
func (s *Stopwatch) StopMeters(ctx context.Context) {
	if s == nil {
		return
	}
	s.readMeters()
	s.metersStopped = true
	ctx, cancel := context.WithTimeout(ctx, lastReadingWait)
	defer cancel()
	for _, m := range s.series {
		for _, r := range m.readings {
			select {
			case <-r.done:
			case <-ctx.Done():
			}
		}
	}
}

func (s *Stopwatch) readMeters() {
	if s.metersStopped {
		return
	}
	for _, m := range s.series {
		r := &reading{done: make(chan struct{})}
		m.readings = append(m.readings, r)
		// Nothing waits for this goroutine. A meter that writes to a hung process returns only when the
		// process is removed.
		go func() {
			defer close(r.done)
			ctx, cancel := context.WithTimeout(context.Background(), readingLimit)
			defer cancel()
			r.times = m.meter(ctx)
		}()
	}
}

// addTo adds the CPU time to each phase that was measured at both ends.
func (m *series) addTo(phases []Phase) {
	counted, hasStart := cputime.Times{}, true
	for i, r := range m.readings {
		var now cputime.Times
		select {
		case <-r.done:
			now = r.times
		default:
		}
		used := increase(counted, now)
		counted.Add(used)
		if hasStart {
			phases[m.first+i].addCPU(used)
		}
		hasStart = now != nil
	}
}

// increase returns the CPU time that was used between two readings. Negative differences become 0:
// readings run in the background, so those around a short phase may be taken out of order.
func increase(before, now cputime.Times) cputime.Times {
	used := cputime.Times{}
	for group, d := range now {
		used[group] = max(d-before[group], 0)
	}
	return used
}

// AddPhases adds each of more to the phase of the same name in sum, and returns the new sum. It
// inserts a new phase after its predecessor in more.
func AddPhases(sum, more []Phase) []Phase {
	next := 0
	for _, p := range more {
		i := slices.IndexFunc(sum, func(q Phase) bool { return q.Name == p.Name })
		if i < 0 {
			i, sum = next, slices.Insert(sum, next, Phase{Name: p.Name})
		}
		sum[i].Took += p.Took
		sum[i].addCPU(p.CPU)
		next = i + 1
	}
	return sum
}

// CPU returns the CPU time of all phases.
func CPU(phases []Phase) (sum cputime.Times) {
	for _, p := range phases {
		sum.Add(p.CPU)
	}
	return sum
}
