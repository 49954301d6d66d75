//go:build linux

package crashfs

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// Load implements [crashstate.OpLoad]. The node must not run.
func (r *Recorder) Load(source crashstate.Source) (loaded crashstate.Loaded, err error) {
	r.disk.mu.Lock()
	defer r.disk.mu.Unlock()
	r.alone, r.origin, r.events, r.recent, r.shape = true, nil, nil, nil, ""
	var c *captured
	switch source {
	case crashstate.Next:
		c, loaded.Keys = r.takeNext()
	case crashstate.AsItIs:
		// No run depends on the time now, and the bytes replace those of the previous call.
		kept := r.kept
		r.current, r.failure = r.captureAtMost(&moment{}, "", everything.to, kept+maxKeptBytes)
		r.kept, c = kept, r.current
	case crashstate.Empty:
		c = r.initial
	default:
		c = r.named(source)
	}
	if c == nil {
		if r.failure != nil {
			loaded.Why = r.failure.Error()
		}
		return loaded, nil
	}
	if loaded.Found, loaded.State = true, c.State; source == crashstate.AsItIs {
		return loaded, nil
	}
	return loaded, r.disk.overwrite(c.files)
}

// takeNext makes the best state the current state, and returns it with its keys; nil if there is
// none.
func (r *Recorder) takeNext() (*captured, []crashstate.Key) {
	for {
		c, x, ok := r.chooser.Take()
		if !ok {
			return nil, nil
		}
		if c.Crash == crashstate.Kill && !r.imported && r.hasMappedFiles.Load() {
			continue
		}
		if r.current = c; c.Earlier == nil && !r.imported {
			r.origin = c
		}
		return c, []crashstate.Key{x.Coarse, x.Fine}
	}
}

// named returns the baseline or the current state, or nil if there is none.
func (r *Recorder) named(source crashstate.Source) *captured {
	return map[crashstate.Source]*captured{
		crashstate.Baseline: r.baseline, crashstate.Current: r.current}[source]
}

// overwrite replaces all files for good, and counts the new files as synced. The caller holds mu.
func (d *Disk) overwrite(files []entry) error {
	if d.undo.all || d.dead != nil {
		return wire.Errorf(wire.Unable, "a fault on the node's disk was not healed")
	}
	old, err := os.ReadDir(d.dir)
	err = errors.Join(err, d.undo.forget())
	for _, e := range old {
		if e.Name() != Hidden {
			err = errors.Join(err, os.RemoveAll(filepath.Join(d.dir, e.Name())))
		}
	}
	clear(d.undo.cache)
	clear(d.undo.reserved)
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
	c := r.named(source)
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
	r.baseline, r.imported = &captured{files: baseline}, true
	r.chooser = crashstate.NewChooser[*captured](nil, 0)
	r.chooser.Offer(crashstate.Candidate{}, func() (*captured, bool) {
		return &captured{State: saved.State, files: files}, true
	})
	return nil
}
