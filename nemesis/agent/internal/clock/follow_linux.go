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

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// A process that calls exec loses the patch of its vDSO, and the node may start further processes:
// a shell script ends with exec, or starts the server and waits for it. So the agent looks for new
// programs while clocks are skewed, and checks that a patch still exists before it uses it.

// followPause is the longest pause between two searches for new programs.
const followPause = 20 * time.Millisecond

// follow skews the clocks of programs that start later, too, until it is called again. The caller
// holds the mutex of the processes.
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
		for pause := time.Millisecond; procfs.Sleep(ctx, pause); pause = min(2*pause, followPause) {
			c.catchUp(ctx, args)
		}
	})
}

// catchUp skews the clocks of programs that have started since the last call. It ignores a new
// process without a parent in this namespace: that is a node that is being started, which
// [clocks.boot] handles.
func (c *clocks) catchUp(ctx context.Context, args wire.SkewArgs) {
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	alive, err := c.programs()
	if err != nil || ctx.Err() != nil {
		return // the next call may succeed
	}
	ctx, cancel := context.WithTimeout(ctx, 10*followPause) // signals are delayed meanwhile
	defer cancel()
	for _, pr := range alive {
		key := pr.Key()
		skipped, known := c.skipped[key]
		p, program := c.patches[key], programOf(pr.PID)
		if p != nil && p.diverted || p == nil && !known && pr.Parent == 0 ||
			known && program == skipped {
			continue
		}
		if stopped, err := procfs.AllThreadsStopped(pr.PID); err != nil || stopped {
			continue
		}
		// On a busy machine the threads may need longer to stop: the next call tries again.
		_, err := c.applyTo(ctx, pr.Process, args)
		if err != nil && !errors.Is(err, errNotStopping) {
			c.skip(key, program) // retried after the process has called exec
		}
	}
}

// skip records that the clocks of a program are left unchanged.
func (c *clocks) skip(key procfs.Key, program string) {
	if c.skipped == nil {
		c.skipped = map[procfs.Key]string{}
	}
	c.skipped[key] = program
}

// programs returns the node's processes, parents after the processes without children, and updates
// the records of their patches.
func (c *clocks) programs() ([]procfs.Stat, error) {
	alive, err := c.processes.Living()
	if err != nil {
		return nil, err
	}
	here := map[procfs.Key]bool{}
	for _, pr := range alive {
		key := pr.Key()
		here[key] = true
		c.refresh(key)
	}
	for key := range c.patches {
		if !here[key] {
			delete(c.patches, key)
		}
	}
	for key := range c.skipped {
		if !here[key] {
			delete(c.skipped, key)
		}
	}
	last := func(pr procfs.Stat) int {
		if hasChild(pr, alive) {
			return 1
		}
		return 0
	}
	sorted := slices.Clone(alive)
	slices.SortStableFunc(sorted, func(a, b procfs.Stat) int { return last(a) - last(b) })
	return sorted, nil
}

// hasChild reports whether a process has started another, like a shell that waits for the server.
func hasChild(pr procfs.Stat, alive []procfs.Stat) bool {
	return slices.ContainsFunc(alive, func(o procfs.Stat) bool { return o.Parent == pr.PID })
}

// programOf returns an identifier that changes when the process calls exec: its auxiliary vector,
// which contains random addresses. It returns "" if the vector cannot be read.
func programOf(pid int) string {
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
		program := programOf(key.PID)
		c.refresh(key)
		err := do()
		// An exec ends the other threads before the program changes.
		execed := procfs.Gone(err) || errors.Is(err, errPatchLost) || program != programOf(key.PID)
		if err == nil || !execed || n == attempts {
			return err
		}
	}
}

var errPatchLost = errors.New("the process has called exec")

// holdPatched is like [hold], but returns errPatchLost if the process no longer has the pages of p:
// it may call exec until it is held. p is nil if it has no pages yet.
func holdPatched(ctx context.Context, pid int, p *patch, onlyOne bool, do func(*held) error,
) (time.Duration, error) {
	return hold(ctx, pid, onlyOne, nil, func(h *held) error {
		if p != nil && !p.isIn(h.mem) {
			return errPatchLost
		}
		return do(h)
	})
}

// refresh updates the recorded patch of a process. A process that has called exec has lost its
// patch; a new process has the patch that its parent had at the fork.
func (c *clocks) refresh(key procfs.Key) {
	p := c.patches[key]
	if p == nil && len(c.patches) == 0 {
		return
	}
	mem, err := os.Open(fmt.Sprintf("/proc/%d/mem", key.PID))
	if err != nil {
		return // it is exiting, or may not be read
	}
	defer func() { _ = mem.Close() }()
	if p != nil && p.isIn(mem) {
		return
	}
	if p != nil {
		delete(c.patches, key)
		c.skip(key, "") // it runs another program now
	}
	for _, other := range c.patches {
		if other.isIn(mem) {
			if own, err := other.inherited(mem); err == nil {
				c.patches[key] = own
			}
			return
		}
	}
}

// isIn reports whether the pages of p are in the memory of a process.
func (p *patch) isIn(mem io.ReaderAt) bool {
	got := make([]byte, 8)
	_, err := mem.ReadAt(got, int64(p.base+offCodeAddr))
	return err == nil && binary.LittleEndian.Uint64(got) == p.base
}

// inherited returns the patch of a child process whose memory was copied from a process with p.
func (p *patch) inherited(mem io.ReaderAt) (*patch, error) {
	own := *p
	gen, code := make([]byte, 1), make([]byte, jumpSize)
	if _, err := mem.ReadAt(gen, int64(p.base+pageSize)); err != nil {
		return nil, err
	}
	if _, err := mem.ReadAt(code, int64(p.entries[0].addr)); err != nil {
		return nil, err
	}
	lines := make([]byte, numClocks*lineSize)
	block := p.base + offBlocks + uint64(gen[0]&1)*blockSize
	if _, err := mem.ReadAt(lines, int64(block)); err != nil {
		return nil, err
	}
	own.gen, own.lines = gen[0], decodeLines(lines)
	own.diverted = string(code) != string(p.entries[0].old)
	return &own, nil
}
