package reproduce

import (
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/run/cli/output"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// ratesFile is the file in a saved run that says how often its plan has failed again.
const ratesFile = "replays.json"

// savedRates is the content of ratesFile.
type savedRates struct {
	// Earlier releases saved one rate for any failure of the run, and later one for each failure.
	Measured
	Failures map[cause.ID]Measured `json:"failures,omitempty"`
	// Series has all measurements of each failure, the oldest first.
	Series map[cause.ID][]Measured `json:"series,omitempty"`
}

// Measured is an item of ratesFile. It counts the runs of a saved run's plan that showed a failure,
// and those that passed. The other fields are zero where the runs were like the saved run.
type Measured struct {
	Invalid int `json:"invalid"`
	Valid   int `json:"valid"`
	// Until is the time at which the plan was cut.
	Until time.Duration `json:"until_ns,omitempty"`
	// Optional are the kinds of fault without which the failure has shown.
	Optional []string `json:"optional_faults,omitempty"`
	// Others is [failure.Target.Others].
	Others []cause.ID `json:"other_failures,omitempty"`
	// A rate applies only to replays with the same Runtime, Setup, ExactTargets and Story. Setup is
	// [history.Header.Setup]. Story says that the runs sent the recorded requests.
	Setup        string `json:"setup,omitempty"`
	Runtime      string `json:"runtime,omitempty"`
	ExactTargets bool   `json:"exact_targets,omitempty"`
	Story        bool   `json:"story,omitempty"`
	// These fields say what was tested. Builds is empty if the other build is not known.
	OtherSystem bool            `json:"other_system,omitempty"`
	OtherBuild  bool            `json:"other_build,omitempty"`
	Builds      []history.Build `json:"builds,omitempty"`
}

// NewMeasured returns r as the rate of a saved run's plan. target has what the replays have learned
// about the failure, such as the faults that it needs.
func NewMeasured(saved failure.Run, target failure.Target, r confidence.Rate) Measured {
	return Measured{Invalid: r.Failed, Valid: r.Runs - r.Failed, Others: target.Others,
		Optional: without(slices.Sorted(maps.Keys(saved.Faults)), target.Faults)}
}

func (m Measured) counts() confidence.Rate {
	return confidence.Rate{Failed: m.Invalid, Runs: m.Invalid + m.Valid}
}

func (s *savedRates) add(name cause.ID, series ...Measured) {
	if s.Series == nil {
		s.Series = map[cause.ID][]Measured{}
	}
	s.Series[name] = append(s.Series[name], series...)
}

func readRates(saved *store.Run) (rates savedRates, err error) {
	if err = saved.ReadJSON(ratesFile, &rates); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return rates, err
}

// SaveRates adds rates of the named failure to the run in dir, so that [Replay] can confirm a fix
// wherever the run is copied.
func SaveRates(dir string, name cause.ID, series ...Measured) error {
	saved, err := store.Open(filepath.Dir(dir), dir)
	if err != nil {
		return err
	}
	defer saved.Close()
	rates, err := readRates(saved)
	if err != nil {
		return err
	}
	rates.add(name, series...)
	return saved.WriteJSON(ratesFile, rates)
}

// fallbackRatePath returns a path in the runs directory for the rates of a run to which ratesFile
// cannot be added: an archive, a single history file, or a read-only directory.
func (r *replay) fallbackRatePath(saved *store.Run) string {
	return filepath.Join(r.Options.Store, "replays", r.Name(saved)+".json")
}

// saveRate saves what this replay has measured, for a later replay of another build.
func (r *replay) saveRate(saved *store.Run) error {
	isWritable := !saved.Packed() && !r.OnlyHistory && !runsdir.IsEdited(saved.Dir(), ratesFile)
	if isWritable && SaveRates(saved.Dir(), r.Target.Name, r.measured) == nil {
		return nil
	}
	path, rates := r.fallbackRatePath(saved), savedRates{}
	if err := output.ReadState(path, &rates); err != nil {
		return err
	}
	rates.add(r.Target.Name, r.measured)
	if err := output.SaveState(path, rates); err != nil {
		return err
	}
	return runsdir.Record(filepath.Dir(path), filepath.Base(path))
}

// readSeries returns the rates of the target that apply to this replay, from the run and from the
// runs directory.
func (r *replay) readSeries(saved *store.Run) ([]Measured, error) {
	var inStore savedRates
	inRun, err := readRates(saved)
	err = errors.Join(err, output.ReadState(r.fallbackRatePath(saved), &inStore))
	name := r.Target.Name
	// Earlier releases copied rates from the run to the runs directory, so only one of them counts.
	legacy := []Measured{inRun.Failures[name], inStore.Failures[name],
		inRun.Failures[r.FormerName()], inStore.Failures[r.FormerName()]}
	if r.IsOnlyFailure() {
		legacy = append(legacy, inRun.Measured, inStore.Measured)
	}
	longest := slices.MaxFunc(legacy,
		func(a, b Measured) int { return a.counts().Runs - b.counts().Runs })
	all := slices.Concat([]Measured{longest}, inRun.Series[name], inStore.Series[name])
	return slices.DeleteFunc(all, func(m Measured) bool {
		return m.Runtime != r.measured.Runtime || m.ExactTargets != r.measured.ExactTargets ||
			m.Story != r.measured.Story || m.Setup != r.measured.Setup
	}), err
}
