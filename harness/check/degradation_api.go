package check

import (
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/servicelevel"
	"github.com/raftcheck/raftcheck/internal/observe/api"
)

// The cost and the outcome of a store's own requests depend on its state, which the run changes.

const refusalHint = `If such an error is an ordinary refusal, add a rule with "is: refused" to ` +
	`the section "api"`

// errorStatus returns the status of a response to one of the store's own requests, if it is one
// that frameworks send for any error of a handler: 500, or UNKNOWN or INTERNAL in gRPC. It returns
// "" for any other completion.
func errorStatus(done *history.Op) string {
	status, _, _ := strings.Cut(done.Error, ":")
	isGeneric := slices.Contains([]string{"status 500", "status 2", "status 13"}, status)
	if done.Key != api.Key || !isGeneric {
		return ""
	}
	return status
}

// dependsOnArguments reports whether most failures look like refusals, as when a store responds to
// an unknown ID with status 500: the request got that status before the first fault too, and it
// never succeeded later with the same arguments. A degraded node fails requests at random.
func (d *decline) dependsOnArguments(in *Input) bool {
	usual := map[[2]string]bool{} // by the name of the request and the status
	for _, r := range in.outages().BeforeFaults() {
		done := in.outages().Completion(r)
		if own, _ := api.ResultOf(done); errorStatus(done) != "" {
			usual[[2]string{own.Name, errorStatus(done)}] = true
		}
	}
	failed, explained := 0, 0
	succeedsLater := map[string]bool{}
	for _, r := range slices.Backward(d.requests) {
		done := in.outages().Completion(r)
		own, _ := api.ResultOf(done)
		delete(own.Args, api.UniquePool)
		if r.Succeeded {
			succeedsLater[own.ID()] = true
			continue
		}
		failed++
		isUsual := usual[[2]string{own.Name, errorStatus(done)}]
		if isUsual && len(own.Args) > 0 && !succeedsLater[own.ID()] {
			explained++
		}
	}
	return 4*explained > 3*failed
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
