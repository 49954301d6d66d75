//go:build amd64 || arm64

package clock

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// A process that calls exec loses the patch of its vDSO, and the node may start further processes:
// a shell script ends with exec, or starts the server and waits for it. So the agent looks for new
// programs while clocks are skewed, and checks that a patch still exists before it uses it.

// followInterval is the longest pause between two searches for new programs.
const followInterval = 20 * time.Millisecond

// follow starts a goroutine that applies args to programs that start later. It stops the previous
// goroutine first; with zero args it starts none. The caller holds c.processes.Mu.
func (c *clocks) follow(args wire.SkewArgs) {
	if c.stopFollowing != nil {
		c.stopFollowing()
	}
	if args == (wire.SkewArgs{}) {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	c.stopFollowing = cancel
	c.follower.Go(func() {
		for pause := time.Millisecond; procfs.Sleep(ctx, pause); pause = min(2*pause, followInterval) {
			c.skewNewPrograms(ctx, args)
		}
	})
}

// skewNewPrograms skews the clocks of programs that have started since the last call. It ignores a
// new process without a parent in this namespace: that is a node that is being started, which
// [clocks.boot] handles.
func (c *clocks) skewNewPrograms(ctx context.Context, args wire.SkewArgs) {
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	alive, err := c.refreshProcesses()
	if err != nil || ctx.Err() != nil {
		return // the next call may succeed
	}
	ctx, cancel := context.WithTimeout(ctx, 10*followInterval) // short: the lock delays signals
	defer cancel()
	for _, process := range alive {
		key := process.Key()
		triedProgram, isTracked := c.lastTried[key]
		vdsoPatch := c.patches[key]
		currentProgram := programID(process.PID)
		isSkewed := vdsoPatch != nil && vdsoPatch.diverted
		isBooting := vdsoPatch == nil && !isTracked && process.Parent == 0
		alreadyFailed := isTracked && currentProgram == triedProgram
		if isSkewed || isBooting || alreadyFailed {
			continue
		}
		if stopped, err := procfs.AllThreadsStopped(process.PID); err != nil || stopped {
			continue
		}
		// On a busy machine the threads may need longer to stop: the next call tries again.
		_, err := c.applyTo(ctx, process.Process, args)
		if err != nil && !errors.Is(err, errNotStopping) {
			c.setLastTried(key, currentProgram) // retried after the process has called exec
		}
	}
}

// noProgram is a value of clocks.lastTried that differs from the ID of every running program.
const noProgram = ""

// setLastTried makes [clocks.skewNewPrograms] leave a process alone while it runs the given
// program, and skew the process as soon as it runs another program.
func (c *clocks) setLastTried(key procfs.Key, program string) {
	if c.lastTried == nil {
		c.lastTried = map[procfs.Key]string{}
	}
	c.lastTried[key] = program
}

// refreshProcesses returns the node's processes, those without children first. It also updates
// their recorded patches, and forgets processes that have exited.
func (c *clocks) refreshProcesses() ([]procfs.Stat, error) {
	alive, err := c.processes.Living()
	if err != nil {
		return nil, err
	}
	isAlive := map[procfs.Key]bool{}
	for _, process := range alive {
		key := process.Key()
		isAlive[key] = true
		c.refreshPatch(key)
	}
	for key := range c.patches {
		if !isAlive[key] {
			delete(c.patches, key)
		}
	}
	for key := range c.lastTried {
		if !isAlive[key] {
			delete(c.lastTried, key)
		}
	}
	rank := func(process procfs.Stat) int {
		if hasChild(process, alive) {
			return 1
		}
		return 0
	}
	sorted := slices.Clone(alive)
	slices.SortStableFunc(sorted, func(a, b procfs.Stat) int { return rank(a) - rank(b) })
	return sorted, nil
}

// hasChild reports whether a process has started another, like a shell that waits for the server.
func hasChild(process procfs.Stat, alive []procfs.Stat) bool {
	return slices.ContainsFunc(alive, func(o procfs.Stat) bool { return o.Parent == process.PID })
}

// programID returns an identifier that changes when the process calls exec: its auxiliary vector,
// which contains random addresses. It returns "" if the vector cannot be read.
func programID(pid int) string {
	vector, err := os.ReadFile(fmt.Sprintf("/proc/%d/auxv", pid))
	if err != nil {
		return ""
	}
	return string(vector)
}

// retryAfterExec calls do, and calls it again if it failed because the process called exec
// meanwhile.
func (c *clocks) retryAfterExec(key procfs.Key, do func() error) error {
	const attempts = 5
	for n := 1; ; n++ {
		program := programID(key.PID)
		c.refreshPatch(key)
		err := do()
		// An exec ends the other threads before the program changes.
		execed := procfs.Gone(err) || errors.Is(err, errPatchLost) || program != programID(key.PID)
		if err == nil || !execed || n == attempts {
			return err
		}
	}
}

var errPatchLost = errors.New("the process has called exec")

// withPatchedTracee is like [withTracee], but returns errPatchLost if the process no longer has the
// pages of p, because it called exec before it was stopped. p is nil if no pages have been mapped
// yet.
func withPatchedTracee(
	ctx context.Context, pid int, p *patch, oneThread bool, do func(*tracee) error,
) (time.Duration, error) {
	return withTracee(ctx, pid, oneThread, nil, func(t *tracee) error {
		if p != nil && !p.isMappedIn(t.mem) {
			return errPatchLost
		}
		return do(t)
	})
}

// refreshPatch updates the recorded patch of a process. A process that has called exec has lost its
// patch; a new process has the patch that its parent had at the fork.
func (c *clocks) refreshPatch(key procfs.Key) {
	p := c.patches[key]
	if p == nil && len(c.patches) == 0 {
		return
	}
	mem, err := os.Open(fmt.Sprintf("/proc/%d/mem", key.PID))
	if err != nil {
		return // it is exiting, or may not be read
	}
	defer func() { _ = mem.Close() }()
	if p != nil && p.isMappedIn(mem) {
		return
	}
	if p != nil {
		delete(c.patches, key)
		// Have the new program skewed. Without this entry, skewNewPrograms would take the node's first
		// process for a booting node, and ignore it.
		c.setLastTried(key, noProgram)
	}
	for _, other := range c.patches {
		if other.isMappedIn(mem) {
			if childPatch, err := other.inherited(mem); err == nil {
				c.patches[key] = childPatch
			}
			return
		}
	}
}

// isMappedIn reports whether the pages of p are in the memory of a process.
func (p *patch) isMappedIn(mem io.ReaderAt) bool {
	got := make([]byte, 8)
	_, err := mem.ReadAt(got, int64(p.base+offCodeAddr))
	return err == nil && binary.LittleEndian.Uint64(got) == p.base
}

// inherited returns the patch of a child process whose memory was copied from a process with p.
func (p *patch) inherited(mem io.ReaderAt) (*patch, error) {
	childPatch := *p
	gen, code := make([]byte, 1), make([]byte, jumpSize)
	if _, err := mem.ReadAt(gen, int64(p.base+pageSize)); err != nil {
		return nil, err
	}
	if _, err := mem.ReadAt(code, int64(p.entries[0].addr)); err != nil {
		return nil, err
	}
	encoded := make([]byte, numClocks*transformSize)
	block := p.base + offBlocks + uint64(gen[0]&1)*blockSize
	if _, err := mem.ReadAt(encoded, int64(block)); err != nil {
		return nil, err
	}
	childPatch.gen, childPatch.transforms = gen[0], decodeTransforms(encoded)
	childPatch.diverted = string(code) != string(p.entries[0].old)
	return &childPatch, nil
}
