package check

import (
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
)

// The cost and the outcome of a store's own requests depend on its state, which the run changes.

// dependsOnArguments reports whether most failures look like refusals, and the same request never
// succeeded later. A degraded node fails requests at random.
func (d *decline) dependsOnArguments(in *Input) bool {
	failed, explained := 0, 0
	succeedsLater := map[string]bool{}
	for _, r := range slices.Backward(d.requests) {
		own, _ := api.ResultOf(in.outages().Completion(r))
		delete(own.Args, api.UniquePool)
		if r.Succeeded {
			succeedsLater[own.ID()] = true
			continue
		}
		failed++
		if in.outages().LooksLikeRefusal(r) && !succeedsLater[own.ID()] {
			explained++
		}
	}
	return 4*explained > 3*failed
}

// doubt returns the [api.DoubtOf] that most failures have, or "".
func (d *decline) doubt(in *Input) api.Reason {
	failed := d.requests.Where(func(r servicelevel.Request) bool { return !r.Succeeded })
	counts := map[api.Reason]int{}
	for _, r := range failed {
		doubt := in.outages().DoubtOf(r)
		if counts[doubt]++; 4*counts[doubt] > 3*len(failed) {
			return doubt
		}
	}
	return ""
}

// growsWithState reports whether the latency is about proportional to the number of the store's own
// writes so far, both since the baseline and within the decline. A slowdown that a fault has left
// behind is a step instead.
func (d *decline) growsWithState(in *Input) bool {
	writes := in.outages().Requests.Where(func(r servicelevel.Request) bool {
		return r.Key == api.Key && r.Access == servicelevel.Writes && r.Succeeded
	})
	before := func(t time.Duration) float64 {
		return float64(max(1, len(writes.StartedIn(interval{To: t}))))
	}
	normalState := before(in.timeline().Faults[0].Asked) / 2
	earlyState, lateState := before(d.From+d.Length()/4), before(d.To-d.Length()/4)
	early, late := d.halves(d.interval)
	stateGrowth := lateState/earlyState - 1
	latencyGrowth := late.MeanLatency.Seconds()/early.MeanLatency.Seconds() - 1
	return stateGrowth > 0.1 && latencyGrowth > stateGrowth/2 &&
		late.MeanLatency.Seconds()/lateState < 3*d.normal.MeanLatency.Seconds()/normalState
}
