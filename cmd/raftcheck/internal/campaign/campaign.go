// Package campaign makes many runs, for suites, comparisons, replays, scores, and the shrinking of
// plans.
package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/report"
)

// Campaign makes runs until there are no more, the time is up, or it is interrupted. The zero value
// makes one run at a time, without a time limit.
type Campaign struct {
	// AtOnce is the largest number of concurrent runs; 0 means 1. There are fewer while the machine is
	// busy: otherwise timers fire late, which looks like faults.
	AtOnce int
	// Until is when the last run should end, see [Campaign.Fits]; zero means no limit.
	Until time.Time
	// Patience is the number of successive runs that may fail because of raftcheck itself before
	// [Campaign.Run] returns the last failure; 0 means any number.
	Patience int
	// InOrder delivers results in the order in which the runs began. Failing runs may take longer than
	// others, so in order of completion they would be rare among the first results.
	InOrder bool

	// do makes a run; nil is [run.Do].
	do func(context.Context, run.Request) run.Result
	// measure returns how many runs fit on the machine, given the current number; nil is [gauge.room].
	measure func(runs int) int
	// overheads are the times that runs took in addition to their clients' work, the shortest first.
	overheads []time.Duration
}

// MaxRuns is the largest number of repeated runs that a flag or setting may ask for.
const MaxRuns = 10000

// Carried returns how many clusters with the given number of nodes the machine can run at once: one
// with five nodes takes 0.4 of a processor. With more, timers fire late, which looks like faults.
func Carried(nodes int) int { return max(10*runtime.NumCPU()/max(nodes, 1), 1) }

// Job is a run to make.
type Job struct {
	Request run.Request
	// Ended receives the result.
	Ended func(run.Result)
	// Interrupted receives the result instead of Ended if ctx ended before the run: such a run says
	// nothing about its plan. It may be nil.
	Interrupted func(run.Result)
}

// Run makes the runs that next returns. A nil job means that there is nothing to do now; next is
// called again soon. Run returns when there is nothing to do and no run is in progress. When ctx
// ends, next returns an error, or a run finds a disk full, Run starts no more runs, and returns the
// error once the current ones have ended.
//
// One goroutine calls next and the functions of all jobs, so they may share variables.
func (c *Campaign) Run(ctx context.Context, next func() (*Job, error)) (err error) {
	do := c.do
	if do == nil {
		do = run.Do
	}
	type ended struct {
		n   int // position among the runs that began
		job *Job
		res run.Result
	}
	measure := c.measure
	if measure == nil {
		measure = newGauge().room
	}
	results, held := make(chan ended), map[int]ended{}
	begun, delivered, failures := 0, 0, 0
	look := time.NewTicker(measureInterval)
	defer look.Stop()
	// processes counts the runs under way whose nodes are processes. Only these depend on the load.
	for underWay, processes, room := 0, 0, measure(0); ; {
		for err == nil && ctx.Err() == nil && underWay < max(c.AtOnce, 1) && processes < room {
			var job *Job
			if job, err = next(); err != nil || job == nil {
				break
			}
			n := begun
			begun++
			underWay++
			if !job.Request.InMemory() {
				processes++
			}
			go func() { results <- ended{n, job, do(ctx, job.Request)} }()
		}
		if underWay == 0 {
			return err
		}
		var e ended
		select {
		case e = <-results:
		case <-look.C:
			room = measure(processes)
			continue
		}
		underWay--
		if !e.job.Request.InMemory() {
			processes--
		}
		if e.res.Failure == nil { // a failed run may have waited for a timeout
			c.took(e.res.Took - e.job.Request.Config.TimeLimit)
		}
		if DiskFull(e.res.Failure) {
			err = cmp.Or(err, e.res.Failure)
		} else if e.res.Outcome() != report.RunFailed {
			failures = 0
		} else if failures++; failures == c.Patience {
			err = errors.Join(err, fmt.Errorf("%d runs failed in a row: %w", failures, e.res.Failure))
		}
		if !c.InOrder {
			e.job.tell(e.res)
			continue
		}
		for held[e.n] = e; held[delivered].job != nil; delivered++ {
			held[delivered].job.tell(held[delivered].res)
			delete(held, delivered)
		}
	}
}

// DiskFull reports whether err says that raftcheck could not write because a disk is full.
func DiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

func (j *Job) tell(res run.Result) {
	if !res.Interrupted {
		j.Ended(res)
	} else if j.Interrupted != nil {
		j.Interrupted(res)
	}
}

func (c *Campaign) took(overhead time.Duration) {
	i, _ := slices.BinarySearch(c.overheads, overhead)
	c.overheads = slices.Insert(c.overheads, i, overhead)
}

// Fits reports whether a run whose clients work for limit would end in time, assuming that starting
// and checking it take the 90th percentile of the runs so far.
func (c *Campaign) Fits(limit time.Duration) bool {
	if n := len(c.overheads); n > 0 {
		limit += c.overheads[n*9/10]
	}
	return c.Until.IsZero() || !time.Now().Add(limit).After(c.Until)
}
