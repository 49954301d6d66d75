package reproduce

import (
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
)

// ratesFile is the file of a saved run with the results of its replays.
const ratesFile = "replays.json"

// rate counts the runs of a plan that were valid or invalid.
type rate struct {
	Invalid int `json:"invalid"`
	Valid   int `json:"valid"`
	// Until is how much of the plan was run; zero means all.
	Until time.Duration `json:"until_ns,omitempty"`
}

func (k rate) decided() int { return k.Invalid + k.Valid }

// tally counts runs by outcome.
type tally map[report.Outcome]int

// worst returns the worst outcome of the runs.
func (t tally) worst() report.Outcome { return (&report.NightGroup{Runs: t}).Worst() }

// decided returns the number of valid and invalid runs.
func (t tally) decided() int { return t[report.RunInvalid] + t[report.RunValid] }

// enough returns how many clean runs it takes to call the bug fixed.
func (k rate) enough() int {
	low, _ := clopperPearson(k.Invalid, k.Invalid+k.Valid)
	return cleanRuns(low)
}
