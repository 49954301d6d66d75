package reproduce

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
)

// ratesFile is the file in a saved run that holds the failure rate from its last replay.
const ratesFile = "replays.json"

// rate counts the runs of a plan that were valid or invalid.
type rate struct {
	Invalid int `json:"invalid"`
	Valid   int `json:"valid"`
	// Until is the time at which the plan was cut; zero means that the whole plan was run.
	Until time.Duration `json:"until_ns,omitempty"`
}

func (r rate) decided() int { return r.Invalid + r.Valid }

// tally counts runs by outcome.
type tally map[report.Outcome]int

// worst returns the worst outcome of the runs.
func (t tally) worst() report.Outcome { return (&report.NightGroup{Runs: t}).Worst() }

// decided returns the number of valid and invalid runs.
func (t tally) decided() int { return t[report.RunInvalid] + t[report.RunValid] }

// cleanRunsNeeded returns how many clean runs of another build show that the bug is fixed.
func (r rate) cleanRunsNeeded() int {
	low, _ := clopperPearson(r.Invalid, r.Invalid+r.Valid)
	return cleanRuns(low)
}
