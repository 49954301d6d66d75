// Package run executes one test run: it starts a cluster, lets clients work while it injects
// faults, heals everything, and checks what the clients saw. [Do] takes a run through three steps:
//
//	Request -> Prepare -> Order -> Record -> the run's directory -> Judge -> Result
//	                                 `-----> Events -> Prepared.Receive -> Watch
//
// An [Order] and an [Event] are data, so [Record] may run in another process than the other steps.
package run

import (
	"context"
	"sync"

	"github.com/raftcheck/raftcheck/run/provision"
)

// Do makes a run, from its directory to its reports. If ctx ends early, Do still heals, saves and
// checks everything, and removes the cluster. If ctx has a budget, Do returns within
// [timing.EndedBy] after it, unless a running cluster takes longer to heal.
func Do(ctx context.Context, q Request) Result {
	if !q.Rights().RealTime {
		return do(ctx, q, q.recordInSimulation)
	}
	return do(ctx, q, Record)
}

// do is [Do] with record in place of [Record].
func do(
	ctx context.Context, q Request, record func(context.Context, Order, *provision.Machine, Watch),
) Result {
	if q.simulate != nil {
		return q.simulate(ctx, q)
	}
	return withinBudget(ctx, q, func(q Request) Result {
		p, err := Prepare(ctx, q)
		if err != nil {
			return withoutHistory(ctx, err)
		}
		defer p.Close()
		// After a budget has ended, the run is judged while a slow removal of its cluster goes on.
		var recording sync.WaitGroup
		defer recording.Wait()
		recording.Go(func() { record(ctx, p.Order, q.Machine, p.Receive) })
		<-p.ended
		return Judge(ctx, p)
	})
}
