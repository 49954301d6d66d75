//go:build linux

package crashfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Load implements [crashstate.OpLoad]: it replaces the disk's files with the crash state that
// source selects. The node must not be running.
func (r *Recorder) Load(source crashstate.Source) (loaded crashstate.Loaded, err error) {
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	r.runEnded, r.recoveringFrom = true, nil
	r.marks, r.recentPoints, r.shape = nil, nil, ""
	var c *capturedState
	switch source {
	case crashstate.Next:
		c, loaded.Keys = r.takeNext()
	case crashstate.AsItIs:
		// The run is over, so this capture may read without limit. It replaces the previous capture of
		// its kind, so its bytes do not count against the memory limit.
		kept := r.keptBytes
		r.current, r.captureErr = r.captureAtMost(&crashPoint{}, "", wholeFile.to, kept+maxKeptBytes)
		r.keptBytes, c = kept, r.current
	case crashstate.Empty:
		c = r.initial
	default:
		c = r.stateFor(source)
	}
	if c == nil {
		if r.captureErr != nil {
			loaded.Why = r.captureErr.Error()
		}
		return loaded, nil
	}
	loaded.Found, loaded.State = true, c.State
	if source == crashstate.AsItIs {
		return loaded, nil
	}
	return loaded, r.disk.overwrite(c.files)
}

// takeNext makes the chooser's highest-ranked state the current state, and returns it with its
// keys. It returns nil if no state is left.
func (r *Recorder) takeNext() (*capturedState, []crashstate.Key) {
	for {
		c, candidate, ok := r.chooser.Take()
		if !ok {
			return nil, nil
		}
		if c.Crash == crashstate.Kill && !r.imported && r.hasMappedFiles.Load() {
			continue
		}
		r.current = c
		if c.Earlier == nil && !r.imported {
			r.recoveringFrom = c
		}
		return c, []crashstate.Key{candidate.CoarseKey, candidate.FineKey}
	}
}

// stateFor returns the baseline or the current state, or nil if there is none.
func (r *Recorder) stateFor(source crashstate.Source) *capturedState {
	return map[crashstate.Source]*capturedState{
		crashstate.Baseline: r.baseline, crashstate.Current: r.current}[source]
}

// overwrite replaces all files irreversibly, and counts the new files as synced. The caller holds
// mu.
func (d *Disk) overwrite(files []entry) error {
	if d.undo.keepAll || d.powerOff != nil {
		return wire.Errorf(wire.Unable, "a fault on the node's disk was not healed")
	}
	old, err := os.ReadDir(d.dir)
	err = errors.Join(err, d.undo.checkpoint())
	for _, e := range old {
		if e.Name() != Hidden {
			err = errors.Join(err, os.RemoveAll(filepath.Join(d.dir, e.Name())))
		}
	}
	clear(d.undo.cache)
	clear(d.undo.preallocated)
	for _, e := range files {
		if err == nil {
			err = e.addTo(d.dir)
		}
		if e.Mode.IsRegular() && e.SameAs == "" {
			d.undo.cache[inodeOf(filepath.Join(d.dir, e.Name))] = &cachedFile{parts: e.Parts}
		}
	}
	return err
}

// Export implements [crashstate.OpExport].
func (r *Recorder) Export(source crashstate.Source) ([]byte, error) {
	r.disk.mu.Lock()
	c := r.stateFor(source)
	r.disk.mu.Unlock()
	if c == nil {
		return nil, wire.Errorf(wire.Refused, "there is no crash state %q", source)
	}
	return pack(c.files)
}

// Import implements [crashstate.OpImport].
func (r *Recorder) Import(saved crashstate.Import) error {
	files, err := unpack(saved.Files)
	if err != nil {
		return fmt.Errorf("read the saved crash state: %w", err)
	}
	baseline, err := unpack(saved.Baseline)
	if err != nil {
		return fmt.Errorf("read the initial files of the saved crash state: %w", err)
	}
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	r.baseline, r.imported = &capturedState{files: baseline}, true
	r.chooser = crashstate.NewChooser[*capturedState](nil, 0)
	r.chooser.Offer(crashstate.Candidate{}, func() (*capturedState, bool) {
		return &capturedState{State: saved.State, files: files}, true
	})
	return nil
}
