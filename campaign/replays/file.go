package replays

import (
	"errors"
	"io/fs"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// fileName is the file in a saved run that has the records of its failures.
const fileName = "replays.json"

// file is the content of fileName.
type file struct {
	Records map[cause.ID][]Record `json:"records,omitempty"`
	oldFile
}

func (f *file) set(name cause.ID, b Book) {
	if f.Records == nil {
		f.Records = map[cause.ID][]Record{}
	}
	f.Records[name] = b.records
}

// Add adds runs to the record of their failure in the run in dir, so that a replay can confirm a
// fix wherever the run is copied.
func Add(dir string, runs Runs) error {
	saved, err := store.Open(filepath.Dir(dir), dir)
	if err != nil {
		return err
	}
	defer saved.Close()
	h, err := history.Open(saved.HistoryPath())
	if err != nil {
		return err
	}
	defer h.Close()
	return Place{Run: saved, Name: runs.Target.Name, Builds: h.Header().Builds}.Add(runs)
}

// Place says where the book of a failure is.
type Place struct {
	Run    *store.Run
	Builds []history.Build // of that run
	Name   cause.ID
	// Copy is a file in the runs directory, or "". It continues the book of a run that cannot be
	// changed: an archive, a single history file, or a read-only directory.
	Copy       string
	IsReadOnly bool
	// Earlier releases may have saved a rate under FormerName. They also saved one for the whole run,
	// which applies if the failure IsOnlyFailure.
	FormerName    cause.ID
	IsOnlyFailure bool
}

// Read reads the book.
func (p Place) Read() (Book, error) {
	b, _, _, err := p.read()
	return b, err
}

func (p Place) read() (b Book, inRun, inCopy file, err error) {
	if err = p.Run.ReadJSON(fileName, &inRun); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if p.Copy != "" {
		err = errors.Join(err, output.ReadState(p.Copy, &inCopy))
	}
	b = NewBook(p.Name, p.Builds)
	switch own, copied := inRun.Records[p.Name], inCopy.Records[p.Name]; {
	case copied != nil:
		b.records = copied
		for _, r := range own { // the run may have been replayed elsewhere since it was copied
			kept := collect.FindOrAdd(&b.records, r,
				func(o Record) bool { return o.conditions == r.conditions && o.Until == r.Until })
			kept.FailedOn = collect.AppendUnique(kept.FailedOn, r.FailedOn...)
		}
	case own != nil:
		b.records = own
	default:
		b = p.upgrade(b, inRun.oldFile, inCopy.oldFile)
	}
	return b, inRun, inCopy, err
}

// Add adds runs to the book as it is now, since another command may have added to it.
func (p Place) Add(runs Runs) error {
	b, inRun, inCopy, err := p.read()
	if err != nil {
		return err
	}
	b = b.With(runs)
	if p.Copy == "" || !p.IsReadOnly && !runsdir.IsEdited(p.Run.Dir(), fileName) {
		inRun.set(p.Name, b)
		err = p.Run.WriteJSON(fileName, inRun)
		if p.Copy == "" || err == nil && inCopy.Records[p.Name] == nil {
			return err
		}
	}
	inCopy.set(p.Name, b)
	if err := output.SaveState(p.Copy, inCopy); err != nil {
		return err
	}
	return runsdir.Record(filepath.Dir(p.Copy), filepath.Base(p.Copy))
}
