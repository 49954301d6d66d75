package reproduce

import (
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/output"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/internal/files/runsdir"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
)

// ratesFile is the file in a saved run that holds the failure rate from its longest replay.
const ratesFile = "replays.json"

// savedRate is the content of ratesFile. It counts the runs of a plan that showed the failure, and
// those that passed.
type savedRate struct {
	Invalid int `json:"invalid"`
	Valid   int `json:"valid"`
	// Until is the time at which the plan was cut; zero means that the whole plan was run.
	Until time.Duration `json:"until_ns,omitempty"`
	// Optional are the kinds of fault without which the failure has shown.
	Optional []string `json:"optional_faults,omitempty"`
}

func rateOf(r confidence.Rate) savedRate {
	return savedRate{Invalid: r.Failed, Valid: r.Runs - r.Failed}
}

func (r savedRate) counts() confidence.Rate {
	return confidence.Rate{Failed: r.Invalid, Runs: r.Invalid + r.Valid}
}

// fallbackRatePath returns a path in the runs directory for the rate of a run to which ratesFile
// cannot be added: an archive, a single history file, or a read-only directory.
func (r *replay) fallbackRatePath(saved *store.Run) string {
	return filepath.Join(r.Options.Store, "replays", r.Name(saved)+".json")
}

// saveRate saves the failure rate of the run's own build, for a later replay of another build.
func (r *replay) saveRate(saved *store.Run, measured savedRate) error {
	if !saved.Packed() && !r.OnlyHistory && !runsdir.IsEdited(saved.Dir(), ratesFile) &&
		saved.WriteJSON(ratesFile, measured) == nil {
		return nil
	}
	path := r.fallbackRatePath(saved)
	if err := output.SaveState(path, measured); err != nil {
		return err
	}
	return runsdir.Record(filepath.Dir(path), filepath.Base(path))
}

// readRate returns the rate from the run or from the store, whichever rests on more runs. It is
// zero if no rate was saved.
func (r *replay) readRate(saved *store.Run) (savedRate, error) {
	var inRun, inStore savedRate
	if err := saved.ReadJSON(ratesFile, &inRun); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return inRun, err
	}
	if err := output.ReadState(r.fallbackRatePath(saved), &inStore); err != nil {
		return inRun, err
	}
	if inStore.counts().Runs > inRun.counts().Runs {
		return inStore, nil
	}
	return inRun, nil
}
