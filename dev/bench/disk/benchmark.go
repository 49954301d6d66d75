//go:build linux

package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
)

// benchmark is one combination of a store and a load. It runs in a new directory below dir.
type benchmark struct{ store, load, dir string }

// result holds the measurements of one benchmark run. On the plain disk, only took is set.
type result struct {
	took     time.Duration // to open, write, kill and open again
	busy     time.Duration // the part of took that raftcheck would report as its own overhead
	rollback time.Duration // to undo unsynced changes afterwards
	memory   int64         // the peak of this process, in bytes
}

// measure runs the benchmark once.
func (b benchmark) measure(ctx context.Context, onCrashfs bool) (r result, err error) {
	dir, err := os.MkdirTemp(b.dir, "crashfs-bench")
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if onCrashfs {
		return b.onCrashfs(ctx, dir)
	}
	begin := time.Now()
	for _, phase := range []string{writing, counting} {
		if err := b.runAndKill(ctx, phase, dir); err != nil {
			return r, err
		}
	}
	return result{took: time.Since(begin)}, nil
}

func (b benchmark) onCrashfs(ctx context.Context, dir string) (r result, err error) {
	disk, err := crashfs.Open(filepath.Join(dir, "backing"))
	at := filepath.Join(dir, "mount")
	if err = errors.Join(err, os.Mkdir(at, 0o755), resetPeakMemory()); err != nil {
		return r, err
	}
	begin := time.Now()
	for _, phase := range []string{writing, counting} { // each start of a node gets a new mount
		m, err := disk.Mount()
		if err != nil {
			return r, err
		}
		if err := errors.Join(m.Attach(os.Getpid(), at), m.Close()); err != nil {
			return r, err
		}
		err = b.runAndKill(ctx, phase, at)
		if err := errors.Join(err, syscall.Unmount(at, syscall.MNT_DETACH)); err != nil {
			return r, err
		}
	}
	r.took, r.busy, begin = time.Since(begin), disk.Counts().Busy, time.Now()
	if err := disk.Fail(ctx, 0, nil); err != nil {
		return r, err
	}
	disk.Release()
	if _, err := disk.Recover(); err != nil {
		return r, err
	}
	r.rollback = time.Since(begin)
	r.memory, err = peakMemory()
	return r, err
}

// runAndKill runs a phase in a new process, which it kills as soon as the process has counted or
// written all keys.
func (b benchmark) runAndKill(ctx context.Context, phase, dir string) error {
	cmd := exec.CommandContext(ctx, "/proc/self/exe", storeArgument, b.store, b.load, phase, dir)
	cmd.Stderr = os.Stderr
	_, inErr := cmd.StdinPipe() // the process blocks on its stdin until it is killed
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	line, err := bufio.NewReader(out).ReadString('\n')
	_, _ = cmd.Process.Kill(), cmd.Wait() // the line says whether it succeeded
	if want := fmt.Sprintln(loads[b.load].keys()); line != want {
		return errors.Join(fmt.Errorf("%s: got %q keys, want %q", phase, line, want), err, ctx.Err())
	}
	return nil
}

func resetPeakMemory() error {
	debug.FreeOSMemory()
	return os.WriteFile("/proc/self/clear_refs", []byte("5"), 0)
}

// peakMemory returns the largest resident size of this process since [resetPeakMemory], in bytes.
func peakMemory() (int64, error) {
	status, err := os.ReadFile("/proc/self/status")
	if err != nil {
		return 0, err
	}
	_, peak, _ := strings.Cut(string(status), "VmHWM:")
	var kiB int64
	_, err = fmt.Sscan(peak, &kiB)
	return kiB << 10, err
}
