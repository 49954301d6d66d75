package reproduce

import (
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/output"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/failure"
)

// ratesFile is the file in a saved run that holds the failure rate from its longest replay.
const ratesFile = "replays.json"

// rate counts the runs of a plan that were valid or invalid.
type rate struct {
	Invalid int `json:"invalid"`
	Valid   int `json:"valid"`
	// Until is the time at which the plan was cut; zero means that the whole plan was run.
	Until time.Duration `json:"until_ns,omitempty"`
}

func (r rate) decided() int { return r.Invalid + r.Valid }

// cleanRunsNeeded returns how many clean runs of another build show that the bug is fixed.
func (r rate) cleanRunsNeeded() int {
	return failure.Rate{Failed: r.Invalid, Runs: r.decided()}.PassesNeeded(0)
}

// rateInStore returns the file in the store for the rate of a run that cannot keep it: an archive,
// a single history file, or a read-only directory.
func (r *replay) rateInStore(saved *store.Run) string {
	return filepath.Join(r.Options.Store, "replays", r.Name(saved)+".json")
}

// saveRate saves the failure rate of the run's own build, for a later replay of another build.
func (r *replay) saveRate(saved *store.Run, measured rate) error {
	if !saved.Packed() && !r.OnlyHistory && saved.WriteJSON(ratesFile, measured) == nil {
		return nil
	}
	return output.SaveState(r.rateInStore(saved), measured)
}

// readRate returns the rate from the run or from the store, whichever rests on more runs. It is
// zero if no rate was saved.
func (r *replay) readRate(saved *store.Run) (rate, error) {
	var own, stored rate
	if err := saved.ReadJSON(ratesFile, &own); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return own, err
	}
	if err := output.ReadState(r.rateInStore(saved), &stored); err != nil {
		return own, err
	}
	if stored.decided() > own.decided() {
		return stored, nil
	}
	return own, nil
}

// tally counts runs by outcome.
type tally map[report.Outcome]int

// worst returns the worst outcome of the runs.
func (t tally) worst() report.Outcome { return (&report.NightGroup{Runs: t}).Worst() }

// decided returns the number of valid and invalid runs.
func (t tally) decided() int { return t[report.RunInvalid] + t[report.RunValid] }
