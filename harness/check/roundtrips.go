package check

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
)

// minWrites is the number of writes that a median needs.
const minWrites = 20

// measureRoundTrips measures how many round trips between nodes a write takes, if a plan delays
// every link by a known time. Raft needs one round trip, from the leader to a majority.
func measureRoundTrips(in *Input, calls []history.Call) (m Measurement, ok bool) {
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
		return Measurement{Name: RoundTrips,
			Summary: fmt.Sprintf("a write took %.2f round trips, and Raft needs 1: the median at the "+
				"leader was %s with a delay of %s each way on every link, and %s without it", trips,
				milliseconds(slow.quantile(0.5)), milliseconds(delay), milliseconds(usual.quantile(0.5))),
			Details: encodeDetails(map[string]any{
				"round_trips": fmt.Sprintf("%.2f", trips), "delay_ns": delay,
			}),
		}, true
	}
	return m, false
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
