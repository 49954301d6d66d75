package check

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
)

// RoundTrips measures how many round trips between nodes a write takes, if a plan delays every link
// by a known time. Raft needs one round trip, from the leader to a majority.
type RoundTrips struct{}

// Name implements [Checker].
func (RoundTrips) Name() string { return "round-trips" }

func (RoundTrips) promise() Promise {
	return Promise{Kind: Conduct, Section: ServiceSection}
}

// Needs returns the checker's [Evidence].
func (RoundTrips) Needs() Evidence { return AnyAnswer }

// minWrites is the number of writes that a median needs.
const minWrites = 20

// maxTrips is the largest measurement that still counts as one round trip. The margin above 1
// allows for the store's own processing time.
const maxTrips = 1.5

// Check implements [Checker].
func (RoundTrips) Check(_ context.Context, in *Input) Result {
	const property = "a write takes one round trip to a majority"
	if in.Promises.Sharded {
		return notObservable(property, errSharded.Error())
	}
	calls, err := in.Calls()
	if err != nil {
		return unknown(property, "%v", err)
	}
	delays := knownDelays(in.Dir)
	baseline, _ := periodsToCompare(in, calls)
	_, nodes := in.History.Members()
	for _, f := range in.timeline().Faults {
		delay := delays[f.Step]
		leader := in.timeline().Leader(f.From)
		if delay == 0 || f.To == history.Never || len(f.Nodes) < len(nodes) || leader == "" {
			continue
		}
		atLeader := func(s period) period { s.healthy = []string{leader}; return s }
		for i := range baseline {
			baseline[i] = atLeader(baseline[i])
		}
		isWrite := func(f string) bool { return f == "write" || f == "put" }
		// Leave out the last two round trips, whose writes may overlap the removal of the delay.
		delayed := []period{atLeader(period{Interval: interval{From: f.From, To: f.To - 4*delay}})}
		slow := throughputOf(in.History, calls, delayed, isWrite)
		usual := throughputOf(in.History, calls, baseline, isWrite)
		if slow.successes < minWrites || usual.successes < minWrites {
			continue
		}
		trips := float64(slow.quantile(0.5)-usual.quantile(0.5)) / float64(2*delay)
		res := Result{Property: property, Validity: Valid,
			Summary: fmt.Sprintf("%.2f round trips: the median write at the leader took %s with a delay "+
				"of %s each way on every link, and %s without it", trips, milliseconds(slow.quantile(0.5)),
				milliseconds(delay), milliseconds(usual.quantile(0.5))),
			Details: encodeDetails(map[string]any{
				"round_trips": fmt.Sprintf("%.2f", trips), "delay_ns": delay,
			}),
		}
		if trips > maxTrips {
			res.Validity, res.Reason = NotObservable, "more than one round trip, but timing alone does "+
				"not prove a violation: "+
				res.Summary
		}
		return res
	}
	return notObservable(property,
		"the number of network round trips per write was not measured; to measure it, inject "+
			"network-slow on all nodes without jitter, and let the leader receive more writes")
}

// knownDelays reads the fault plan in a run directory. It returns, by step number, the delay of
// each step that slows links in both directions without jitter.
func knownDelays(dir fs.FS) map[int]time.Duration {
	all := map[int]time.Duration{}
	if dir == nil {
		return all
	}
	var plan struct {
		Steps []struct {
			Step   int               `json:"step"`
			Fault  string            `json:"fault"`
			Params map[string]string `json:"params"`
		} `json:"steps"`
	}
	b, err := fs.ReadFile(dir, "schedule.json")
	if err != nil || json.Unmarshal(b, &plan) != nil {
		return all
	}
	for _, s := range plan.Steps {
		delay, err := time.ParseDuration(s.Params["delay"])
		jitter, jitterErr := time.ParseDuration(s.Params["jitter"])
		if s.Fault == faultname.NetworkSlow && err == nil && jitterErr == nil && jitter == 0 &&
			!slices.Contains([]string{"in", "out"}, s.Params["way"]) {
			all[s.Step] = delay
		}
	}
	return all
}
