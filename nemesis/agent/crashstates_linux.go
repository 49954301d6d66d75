package agent

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// crashStateFamily returns the ops of package [crashstate]. A crash state is the set of files that
// a crash would have left on the disk. States are captured during the run; afterwards the harness
// loads them one by one and checks that the node recovers from each.
func (d *disks) crashStateFamily() op.Family {
	return op.Family{Ops: map[string]op.Handler{
		crashstate.OpRecord: op.WithArgs(d.startRecording),
		crashstate.OpMark: withRecorder(d, func(r *crashfs.Recorder, m crashstate.Mark) (any, error) {
			r.Mark(m)
			return nil, nil
		}),
		crashstate.OpLoad: withRecorder(d, d.loadState),
		crashstate.OpExport: withRecorder(d, func(r *crashfs.Recorder, s crashstate.Source) (any, error) {
			return r.Export(s)
		}),
		crashstate.OpImport: withRecorder(d, func(r *crashfs.Recorder, s crashstate.Import) (any, error) {
			d.hasImported.Store(true)
			return nil, r.Import(s)
		}),
		crashstate.OpAwaitIdle: op.WithArgs(d.awaitIdle),
	}}
}

// startRecording handles [crashstate.OpRecord].
func (d *disks) startRecording(_ context.Context, o crashstate.Options) (any, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.recordOptions = &o
	d.outside.begin()
	d.addRecorder()
	return nil, nil
}

// addRecorder gives a new disk its recorder, if states are captured. The caller holds mu.
func (d *disks) addRecorder() {
	if d.disk != nil && d.recordOptions != nil {
		rng := rand.New(rand.NewPCG(d.recordOptions.Seed, 2))
		d.stateRecorder = d.disk.RecordStates(*d.recordOptions,
			func(offset int64, size int) int { return tornWriteLength(offset, size, rng) })
	}
}

// recorder returns the recorder of the disk.
func (d *disks) recorder() (*crashfs.Recorder, error) {
	if _, err := d.currentDisk(); err != nil {
		return nil, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stateRecorder == nil {
		return nil, wire.Errorf(wire.Unable, "no crash states of the node's disk were captured")
	}
	return d.stateRecorder, nil
}

// withRecorder returns a handler that calls do with the disk's recorder and the op's arguments.
func withRecorder[Args any](d *disks, do func(*crashfs.Recorder, Args) (any, error)) op.Handler {
	return op.WithArgs(func(_ context.Context, args Args) (any, error) {
		r, err := d.recorder()
		if err != nil {
			return nil, err
		}
		return do(r, args)
	})
}

// loadState handles [crashstate.OpLoad]. It skips a state if the node changed data outside its disk
// after the state was captured, because the state would not match that data.
func (d *disks) loadState(r *crashfs.Recorder, source crashstate.Source) (any, error) {
	if err := d.checkNodeExited(); err != nil {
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
		changedPath, skipped := d.outside.changedAfter(loaded.State.First().At), loaded.Skipped
		if changedPath == "" {
			break
		}
		loaded, err = r.Load(source)
		loaded.Skipped, loaded.Outside = skipped+1, changedPath
	}
	d.callsAtLoad.Store(int64(r.Calls()))
	if syncfs := d.syncfs.Load(); len(loaded.State.Lost) > 0 && syncfs != nil {
		loaded.State.SyncfsUnseen = syncfs.Err() != nil
	}
	return loaded, err
}

const (
	// A node is idle if, for idleWindow, it uses less than 1/idleCPUDivisor of a CPU and makes no disk
	// calls, and if none of its threads is then running or waiting for a CPU or a disk.
	idleWindow     = 20 * time.Millisecond
	idleCPUDivisor = 10
)

// awaitIdle handles [crashstate.OpAwaitIdle]. It returns when the node is idle or has exited, or
// when limit has passed.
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
		a.Idle = calls == callsBefore && (a.CPU-cpuBefore).Abs() < idleWindow/idleCPUDivisor &&
			!procfs.HasBusyThread(living)
		if a.Idle || !procfs.Sleep(ctx, idleWindow) {
			return a, nil
		}
	}
}
