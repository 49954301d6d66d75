// Package campaign makes many runs, several at once, for suites, searches, comparisons, replays,
// bisections, and the shrinking of plans.
package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/catalog"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// Campaign makes runs until there are no more, the time is up, or it is interrupted. The zero value
// makes one run at a time, without a time limit.
type Campaign struct {
	// AtOnce is the maximum number of concurrent runs; 0 means 1. Fewer runs are started while the
	// machine is short of memory or CPU time: timers that fire late look like faults.
	AtOnce int
	// Until is the deadline: no run starts after it, and runs in progress are cut (ended early). Zero
	// is no limit. [Campaign.Fits] says whether a run is worth starting.
	Until time.Time
	// Progress receives a line when a run in progress shows a new failure. It may be nil.
	Progress io.Writer
	// MaxErrors is the number of consecutive runs with an error of raftcheck itself after which
	// [Campaign.Run] gives up and returns the last error; 0 means no limit.
	MaxErrors int
	// InOrder delivers results in the order in which the runs began. Failing runs may take longer than
	// passing runs, so in order of completion failures would be rare among the first results.
	InOrder bool

	// do makes a run; nil is [run.Do].
	do runFunc
	// measure returns how many runs fit on the machine, given the current number of runs; nil is
	// [loadGauge.capacity].
	measure func(runs int) int
	// overheads are the times that runs took in addition to their clients' work, the shortest first.
	overheads []time.Duration
	// began is the time of the first call of [Campaign.Run].
	began          time.Time
	hasKeptSlowRun bool // see [Campaign.Discard]
}

// CleanupTime is how long after its budget a command may take to remove its clusters, check the
// runs that were cut, and write its reports.
const CleanupTime = timing.EndedBy + 2*time.Second

// WithBudget returns a context that ends at until, for work outside [Campaign.Run] such as builds
// and probes. Runs under it are cut as by [Campaign.Until]. The zero time is no limit.
func WithBudget(ctx context.Context, until time.Time) (context.Context, context.CancelFunc) {
	return timing.WithBudget(ctx, until)
}

// IsCut reports whether the budget of [WithBudget] has ended ctx.
func IsCut(ctx context.Context) bool { return timing.IsCut(ctx) }

// MaxRuns is the largest number of repeated runs that a flag or setting may ask for.
const MaxRuns = confidence.MaxRuns

// nodesPerCPU limits the number of nodes even if the measured load is low, since idle nodes may all
// become busy at once.
const nodesPerCPU = 15

// MaxClusters returns the largest number of clusters with the given number of nodes that the
// machine runs at once, however little CPU time and memory they take.
func MaxClusters(nodes int) int { return max(int(nodesPerCPU*cgroup.CPUs())/max(nodes, 1), 1) }

// JobsFor returns the value of --jobs for a system, given the user's value. A running cluster takes
// one run at a time.
func JobsFor(system string, jobs int) (int, error) {
	switch {
	case catalog.RightsOf(system).CreatesNodes:
		return jobs, nil
	case jobs > 1:
		return 0, catalog.NeedsFreshNodes(fmt.Sprint("--jobs ", jobs), system)
	}
	return 1, nil
}

// Clusters estimates how many clusters a campaign can run at once on the idle machine, given the
// CPU and memory use of one cluster. An argument of 0 means unknown. [Campaign.AtOnce] may allow
// fewer.
func Clusters(cpusPerCluster float64, bytesPerCluster int64) int {
	n := float64(MaxClusters(1))
	if cpusPerCluster > 0 {
		n = min(n, highLoad*cgroup.CPUs()/cpusPerCluster)
	}
	if available, ok := cgroup.AvailableMemory(); ok && bytesPerCluster > 0 {
		n = min(n, float64(available/bytesPerCluster-spareClusters))
	}
	return max(int(n), 1)
}

// Job is a run to make.
type Job struct {
	Request run.Request
	// Ended receives the result.
	Ended func(run.Result)
	// Interrupted receives the result instead of Ended if ctx ended before the run, or if the run was
	// cut and proved no violation: such a run says nothing about its plan. It may be nil.
	Interrupted func(run.Result)
	// HandlesErrors keeps the run from counting for [Campaign.MaxErrors].
	HandlesErrors bool
}

// Then makes the job also pass its result to after, however the run has ended. It returns j.
func (j *Job) Then(after func(run.Result)) *Job {
	for _, receiver := range []*func(run.Result){&j.Ended, &j.Interrupted} {
		before := *receiver
		*receiver = func(res run.Result) {
			if before != nil {
				before(res)
			}
			after(res)
		}
	}
	return j
}

// finishedJob is a job with its result.
type finishedJob struct {
	position int // position among the runs that began
	job      *Job
	res      run.Result
}

// Run makes the runs that next returns. A nil job means that there is nothing to do now; next is
// called again soon. Run returns when there is nothing to do and no run is in progress. Run starts
// no more runs once ctx has ended, next has returned an error, or a run has had a fatal error (see
// [IsFatal]). It then waits for the runs in progress, and returns the error, if any. Reaching
// c.Until is no error.
//
// One goroutine calls next and the functions of all jobs, so they may share variables. See [Split]
// for campaigns that run side by side.
func (c *Campaign) Run(ctx context.Context, next func() (*Job, error)) (err error) {
	c.began = cmp.Or(c.began, time.Now())
	ctx, cancel := WithBudget(ctx, c.Until)
	defer cancel()
	do, failing, slots := c.runner(), &failingRuns{}, c.join(ctx)
	defer slots.leave()
	results, undelivered := make(chan finishedJob), map[int]finishedJob{}
	begun, delivered, errorsInARow := 0, 0, 0
	ticker := time.NewTicker(measureInterval)
	defer ticker.Stop()
	for running := 0; ; {
		lacksSlot := false
		for err == nil && ctx.Err() == nil && running < max(c.AtOnce, 1) {
			if lacksSlot = !slots.take(); lacksSlot {
				break
			}
			var job *Job
			if job, err = next(); err != nil || job == nil {
				slots.release(true)
				break
			}
			n, q := begun, job.Request
			q.Watch = q.Watch.And(failing.watch)
			begun++
			running++
			if q.InMemory() {
				slots.runsInMemory()
			}
			go func() { results <- finishedJob{n, job, slots.gauge.watch(ctx, q, do)} }()
		}
		var stopped <-chan struct{}
		if lacksSlot {
			stopped = ctx.Done()
		} else if slots.withdraw(); running == 0 {
			return err
		}
		var finished finishedJob
		select {
		case finished = <-results:
		case <-slots.wake:
			continue
		case <-stopped:
			continue
		case <-ticker.C:
			slots.remeasure()
			failing.printNew(c.Progress)
			continue
		}
		running--
		slots.release(!finished.job.Request.InMemory())
		failing.printNew(c.Progress)
		c.recordDuration(finished)
		finished.res.PrintUnhealed(finished.job.Request.Watch)
		if IsFatal(finished.res.Failure) {
			err = cmp.Or(err, finished.res.Failure)
		} else if finished.res.Outcome() != failure.Failed || finished.job.HandlesErrors {
			errorsInARow = 0
		} else if errorsInARow++; errorsInARow == c.MaxErrors {
			err = errors.Join(err,
				fmt.Errorf("%d runs failed in a row: %w", errorsInARow, finished.res.Failure))
		}
		if !c.InOrder {
			finished.job.deliver(finished.res)
			continue
		}
		for undelivered[finished.position] = finished; undelivered[delivered].job != nil; delivered++ {
			undelivered[delivered].job.deliver(undelivered[delivered].res)
			delete(undelivered, delivered)
		}
	}
}

// runner returns the function that makes a run.
func (c *Campaign) runner() runFunc {
	if c.do == nil {
		return withProgress(run.Do)
	}
	return withProgress(c.do)
}

// IsFatal reports whether no run may follow a run with this failure: a disk is full, or a running
// cluster may still have faults.
func IsFatal(err error) bool { return DiskFull(err) || run.UnhealedNotice(err) != "" }

// DiskFull reports whether err says that raftcheck could not write because a disk is full.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

func (j *Job) deliver(res run.Result) {
	if res.Outcome() != failure.NotRun && !res.Interrupted {
		j.Ended(res)
	} else if j.Interrupted != nil {
		j.Interrupted(res)
	}
}

func (c *Campaign) recordDuration(finished finishedJob) {
	res := finished.res
	// A failed run may have waited for a timeout, so its overhead would distort the estimate. A
	// trial skips most of the overhead.
	if res.Failure == nil && !res.Cut && res.EndedBy.IsZero() && !finished.job.Request.IsTrial {
		overhead := res.Took - finished.job.Request.Config.TimeLimit
		i, _ := slices.BinarySearch(c.overheads, overhead)
		c.overheads = slices.Insert(c.overheads, i, overhead)
	}
}

// Fits reports whether a run whose clients work for limit would end before c.Until. It estimates
// the time to start and check the run as the 90th percentile of the runs so far.
func (c *Campaign) Fits(limit time.Duration) bool {
	if n := len(c.overheads); n > 0 {
		limit += c.overheads[n*9/10]
	}
	return c.Until.IsZero() || !time.Now().Add(limit).After(c.Until)
}
