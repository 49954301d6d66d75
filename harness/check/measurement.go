package check

import (
	"encoding/json"
	"fmt"
	"time"
)

// Measurement is a figure about the speed of a store. It has no verdict, since a busy machine can
// make any such figure bad.
type Measurement struct {
	// Name is [SlowMinority] or [RoundTrips].
	Name string `json:"name"`
	// Summary gives the figure in words, and Details as JSON.
	Summary string          `json:"summary"`
	Details json.RawMessage `json:"details"`
}

// The names of measurements.
const (
	SlowMinority = "slow-minority"
	RoundTrips   = "round-trips"
)

// Measure returns the measurements for which a run has enough data. All need a single Raft group,
// and need to know which node served each request.
func Measure(in *Input) (all []Measurement) {
	calls, err := in.Calls() // checkers report the error
	if err != nil || in.Promises.Sharded || in.Promises.Attached.IsBalanced() {
		return nil
	}
	if m, ok := measureSlowMinority(in, calls); ok {
		all = append(all, m)
	}
	if m, ok := measureRoundTrips(in, calls); ok {
		all = append(all, m)
	}
	return all
}

func milliseconds(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }
