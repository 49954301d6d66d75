package agent

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// crashStates returns the ops of package [crashstate].
func (d *disks) crashStates() op.Family {
	return op.Family{Ops: map[string]op.Handler{
		crashstate.OpRecord: op.Takes(d.record),
		crashstate.OpMark: withRecorder(d, func(r *crashfs.Recorder, m crashstate.Mark) (any, error) {
			r.Mark(m)
			return nil, nil
		}),
		crashstate.OpLoad: withRecorder(d, d.load),
		crashstate.OpExport: withRecorder(d, func(r *crashfs.Recorder, s crashstate.Source) (any, error) {
			return r.Export(s)
		}),
		crashstate.OpImport: withRecorder(d, func(r *crashfs.Recorder, s crashstate.Import) (any, error) {
			d.hasImported.Store(true)
			return nil, r.Import(s)
		}),
		crashstate.OpAwaitIdle: op.Takes(d.awaitIdle),
	}}
}

func (d *disks) record(_ context.Context, o crashstate.Options) (any, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recording = &o
	d.outside.begin()
	d.addRecorder()
	return nil, nil
}

// addRecorder gives a new disk its recorder, if states are captured. The caller holds mu.
func (d *disks) addRecorder() {
	if d.disk != nil && d.recording != nil {
		rng := rand.New(rand.NewPCG(d.recording.Seed, 2))
		d.states = d.disk.RecordStates(*d.recording,
			func(offset int64, size int) int { return tornAt(offset, size, rng) })
	}
}

// recorder returns the recorder of the disk.
func (d *disks) recorder() (*crashfs.Recorder, error) {
	if _, err := d.opened(); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.states == nil {
		return nil, wire.Errorf(wire.Unable, "no crash states of the node's disk were captured")
	}
	return d.states, nil
}

// withRecorder returns a handler that needs the recorder of the disk.
func withRecorder[Args any](d *disks, do func(*crashfs.Recorder, Args) (any, error)) op.Handler {
	return op.Takes(func(_ context.Context, args Args) (any, error) {
		r, err := d.recorder()
		if err != nil {
			return nil, err
		}
		return do(r, args)
	})
}

func (d *disks) load(r *crashfs.Recorder, source crashstate.Source) (any, error) {
	if err := d.mustBeGone(); err != nil {
		return nil, err
	}
	if source != crashstate.AsItIs {
		d.outside.diskRestored()
	}
	loaded, err := r.Load(source)
	isOfThisRun := !d.hasImported.Load()
	if source == crashstate.Baseline && isOfThisRun {
		loaded.Outside = d.outside.changedAfter(loaded.State.At)
	}
	for err == nil && loaded.Found && source == crashstate.Next && isOfThisRun {
		changed, skipped := d.outside.changedAfter(loaded.State.First().At), loaded.Skipped
		if changed == "" {
			break
		}
		loaded, err = r.Load(source)
		loaded.Skipped, loaded.Outside = skipped+1, changed
	}
	d.callsAtLoad.Store(int64(r.Calls()))
	if syncfs := d.syncfs.Load(); len(loaded.State.Lost) > 0 && syncfs != nil {
		loaded.State.SyncfsUnseen = syncfs.Err() != nil
	}
	return loaded, err
}

const (
	// A node is idle if it uses less than one part in idleShare of a CPU for idleWindow, does not use
	// its disk meanwhile, and has no thread then that waits for a CPU or a disk.
	idleWindow = 20 * time.Millisecond
	idleShare  = 10
)

func (d *disks) awaitIdle(ctx context.Context, limit time.Duration) (any, error) {
	r, err := d.recorder()
	if err = cmp.Or(err, d.outside.check()); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var a crashstate.Activity
	for calls := -1; ; {
		living, err := d.processes.Living()
		if err != nil || len(living) == 0 {
			return crashstate.Activity{Gone: true}, err
		}
		cpuBefore, callsBefore := a.CPU, calls
		a.CPU, calls = procfs.ExactCPU(living), r.Calls()
		a.UsedDisk = int64(calls) > d.callsAtLoad.Load()
		a.Idle = calls == callsBefore && (a.CPU-cpuBefore).Abs() < idleWindow/idleShare &&
			!procfs.HasBusyThread(living)
		if a.Idle || !procfs.Sleep(ctx, idleWindow) {
			return a, nil
		}
	}
}
