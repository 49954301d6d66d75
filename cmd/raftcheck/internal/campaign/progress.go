package campaign

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
)

// longestSilence is the time without a result after which a campaign says what its runs do.
const longestSilence = 20 * time.Second

// pauseAfter returns the time between two lines about a wait. Lines get rarer as it gets longer.
func pauseAfter(waited time.Duration) time.Duration {
	return min(max(longestSilence, waited/4), 5*time.Minute)
}

// Waiting prints the activity now and then until stop is called, and nothing if that is soon. It is
// for long work outside of runs, such as a build.
func Waiting(out io.Writer, activity string) (stop func()) {
	began, done := time.Now(), make(chan struct{})
	var printer sync.WaitGroup
	printer.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(pauseAfter(time.Since(began))):
				fmt.Fprintf(out, "%s (%v so far)\n", activity, time.Since(began).Round(time.Second))
			}
		}
	})
	return func() {
		close(done)
		printer.Wait()
	}
}

// progress knows what the runs of a campaign are doing. One goroutine calls its methods.
type progress struct {
	out               io.Writer                       // may be nil
	activities        map[int]*atomic.Pointer[string] // of the runs in progress, by their numbers
	lastEnd, lastLine time.Time
	failing           failingRuns
}

func newProgress(out io.Writer) *progress {
	return &progress{out: out, activities: map[int]*atomic.Pointer[string]{}, lastEnd: time.Now()}
}

// watch returns the request for run n, changed to report what the run is doing.
func (p *progress) watch(n int, q run.Request) run.Request {
	activity, next := &atomic.Pointer[string]{}, q.Watch.Activity
	activity.Store(new("starting"))
	p.activities[n] = activity
	q.Watch.Failing = p.failing.add
	q.Watch.Activity = func(text string) {
		if activity.Store(&text); next != nil {
			next(text)
		}
	}
	return q
}

// ended records that run n has ended.
func (p *progress) ended(n int) {
	p.failing.tell(p.out)
	delete(p.activities, n)
	p.lastEnd = time.Now()
}

// tell prints what the runs are doing, if that is due.
func (p *progress) tell() {
	p.failing.tell(p.out)
	waited := time.Since(p.lastEnd)
	if p.out == nil || waited < longestSilence || time.Since(p.lastLine) < pauseAfter(waited) {
		return
	}
	p.lastLine = time.Now()
	counts := map[string]int{}
	for _, activity := range p.activities {
		counts[*activity.Load()]++
	}
	var parts []string
	for _, activity := range slices.Sorted(maps.Keys(counts)) {
		if n := counts[activity]; n > 1 {
			parts = append(parts, fmt.Sprintf("%d runs are %s", n, activity))
		} else {
			parts = append(parts, "1 run is "+activity)
		}
	}
	fmt.Fprintf(p.out, "no run has ended for %v: %s\n", waited.Round(time.Second),
		strings.Join(parts, "; "))
}
