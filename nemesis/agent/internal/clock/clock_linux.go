//go:build amd64 || arm64

package clock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// clocks skews the clocks of running processes, even of static programs. A process reads its clocks
// through the vDSO, code that the kernel maps into it. The agent patches the vDSO to jump to our
// code, which computes the skewed time from a [clockLine]. The first change stops the process for
// about a millisecond, later changes only write new lines. A monotonic clock changes its speed
// [bendAhead] later.
//
// The kernel still measures timeouts in true time. A Go program computes its timeouts from the
// clocks that it reads, so it works with any rate. Other programs may wait for an absolute time:
// their monotonic clocks cannot be skewed, and with a skewed wall clock they may wake early or
// late.
type clocks struct {
	processes *procfs.Table // its mutex guards the fields below, and delays signals during a change
	patches   map[procfs.Key]*patch
	// skipped maps each process whose clocks were not changed to the program that it ran then, or
	// to "" if the process has called exec since its clocks were skewed.
	skipped       map[procfs.Key]string
	stopFollowing context.CancelFunc // stops follow; nil if it never started
	follower      sync.WaitGroup

	waiting    sync.Mutex         // guards cancelBoot
	cancelBoot context.CancelFunc // ends boot's wait for a process; nil if it never waited
}

func (c *clocks) family() op.Family {
	return op.Family{Capability: wire.SkewClocks, Needs: clocksNeed,
		Probe: tryClocks, Close: c.close,
		Ops: map[string]op.Handler{wire.OpSkew: op.WithArgs(c.skew), wire.OpBoot: op.WithArgs(c.boot),
			wire.OpClocks: c.read}}
}

// tryClocks checks whether processes may be traced, and patches nothing.
func tryClocks() error {
	if err := tryPtrace(); err != nil {
		return err
	}
	return tryVDSO()
}

// tryVDSO checks the agent's own vDSO, which is the same in every process of this machine.
func tryVDSO() error {
	mem, err := os.Open("/proc/self/mem")
	if err != nil {
		return err
	}
	defer func() { _ = mem.Close() }()
	v, err := (&held{pid: os.Getpid(), mem: mem}).findVDSO()
	if err == nil {
		_, _, err = v.entries()
	}
	return err
}

// tryPtrace calls ptrace for a process that does not exist, to learn whether the call is allowed.
func tryPtrace() error {
	const noProcess = 1<<22 + 1 // above the kernel's limit
	if err := unix.PtraceSeize(noProcess); !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("ptrace: %w", err)
	}
	return nil
}

// close removes the skew from all clocks, as far as that is possible.
func (c *clocks) close() error {
	defer c.follower.Wait()
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	c.follow(wire.SkewArgs{})
	if len(c.patches) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), holdTimeout)
	defer cancel()
	_, err := c.apply(ctx, wire.SkewArgs{})
	return err
}

func (c *clocks) skew(ctx context.Context, args wire.SkewArgs) (any, error) {
	if err := checkSkew(args); err != nil {
		return nil, err
	}
	c.replaceBoot(func() {})
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	c.follow(wire.SkewArgs{}) // stop until it is known that the new skew works
	res, err := c.apply(ctx, args)
	if err == nil {
		c.follow(args)
	}
	return res, err
}

// checkSkew returns an error for an impossible skew, or a skew that no program could tolerate.
func checkSkew(args wire.SkewArgs) error {
	for _, s := range []*wire.Skew{args.Realtime, args.Monotonic} {
		if s == nil || s.Rate == 0 {
			continue
		}
		if math.IsNaN(s.Rate) || s.Rate < 1.0/maxRate || s.Rate > maxRate {
			return wire.Errorf(wire.Refused, "clock rate %v: want 1/%d to %d, or 0 for normal speed",
				s.Rate, maxRate, maxRate)
		}
	}
	if m := args.Monotonic; m != nil && m.Offset < 0 {
		return wire.Errorf(wire.Refused, "offset %v: a monotonic clock never goes back", m.Offset)
	}
	return nil
}

// apply changes the clocks of all processes.
func (c *clocks) apply(ctx context.Context, args wire.SkewArgs) (wire.ClocksResult, error) {
	res := wire.ClocksResult{Processes: []wire.Clocks{}}
	alive, err := c.programs()
	if err != nil {
		return res, err
	}
	for _, pr := range alive {
		if args.Monotonic != nil && hasChild(pr, alive) && !isGo(pr.PID) {
			continue // only the clocks of the program that it started matter
		}
		seen, err := c.applyTo(ctx, pr.Process, args)
		if err != nil && endsSoon(ctx, pr.Process) {
			continue // a process that is exiting cannot be held
		}
		if err != nil {
			return res, fmt.Errorf("clocks of process %d (%s): %w", pr.PID, pr.Name, err)
		}
		res.Processes = append(res.Processes, seen)
	}
	return res, nil
}

// endsSoon reports whether a process exits within 100 ms.
func endsSoon(ctx context.Context, pr wire.Process) bool {
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	for {
		st, err := procfs.ReadProcess(fmt.Sprintf("/proc/%d", pr.PID))
		if procfs.Gone(err) {
			return true
		}
		if err != nil {
			return false
		}
		if st.Started != pr.Started || st.Dead() {
			return true
		}
		if !procfs.Sleep(ctx, time.Millisecond) {
			return false
		}
	}
}

var errMonotonic = wire.Errorf(wire.Refused, "its monotonic clock cannot be skewed: only "+
	"pure Go programs support this fault, because other programs may pass deadlines on that "+
	"clock to the kernel")

func (c *clocks) applyTo(ctx context.Context, pr wire.Process, args wire.SkewArgs,
) (wire.Clocks, error) {
	seen := wire.Clocks{PID: pr.PID, Name: pr.Name}
	if args.Monotonic != nil && !isGo(pr.PID) {
		return seen, errMonotonic
	}
	key := procfs.Key{PID: pr.PID, Started: pr.Started}
	err := c.retryAfterExec(key, func() error { return c.set(ctx, key, args, &seen) })
	if err != nil {
		return seen, err
	}
	if p := c.patches[key]; p != nil && p.diverted && !seen.Read {
		seen.Patched = true
		seen.Realtime, seen.Monotonic = ahead(p.lines)
	}
	return seen, nil
}

// set changes the clocks of one process, in the least disruptive way.
func (c *clocks) set(ctx context.Context, key procfs.Key, args wire.SkewArgs, seen *wire.Clocks,
) error {
	p := c.patches[key]
	diverted := p != nil && p.diverted
	var old clockLines
	if diverted {
		old = p.lines
	}
	lines, err := newLines(old, args)
	if err == nil && lines[monotonic] != old[monotonic] {
		if err = waitForBend(ctx, old[monotonic]); err == nil {
			lines, err = newLines(old, args)
		}
	}
	if err != nil {
		return err
	}
	unskewed := lines == clockLines{}
	switch {
	case !diverted && unskewed:
		return nil
	case !diverted:
		return c.install(ctx, key, args, seen)
	case unskewed:
		return c.remove(ctx, key, seen)
	}
	if err := c.write(key, lines); err != nil || lines[monotonic] == old[monotonic] {
		return err
	}
	return checkBend(lines[monotonic])
}

// install patches a process and makes it read its clocks, to verify the patch.
func (c *clocks) install(ctx context.Context, key procfs.Key, args wire.SkewArgs,
	seen *wire.Clocks) error {
	if err := c.checkRunning(key.PID); err != nil {
		return err
	}
	p := c.patches[key] // the pages may exist from an earlier skew
	var err error
	seen.Held, err = holdPatched(ctx, key.PID, p, false, func(h *held) (err error) {
		p, err = h.skew(p, args, seen)
		return err
	})
	if err != nil {
		return err
	}
	seen.Patched = true
	c.setPatch(key, p)
	return checkBend(p.lines[monotonic])
}

// skew diverts the clocks of a held process and makes the process read them. It maps our pages
// first if p is nil.
func (h *held) skew(p *patch, args wire.SkewArgs, seen *wire.Clocks) (*patch, error) {
	if p == nil {
		var err error
		if p, err = h.install(); err != nil {
			return nil, err
		}
	}
	err := h.divert(p, func() (clockLines, error) { return newLines(clockLines{}, args) })
	if err != nil {
		return p, err
	}
	if err := verifyInProcess(h, p, seen); err != nil {
		return p, errors.Join(err, h.remove(p))
	}
	return p, nil
}

// setPatch records the patch of a process. The caller holds the mutex of the processes.
func (c *clocks) setPatch(key procfs.Key, p *patch) {
	if c.patches == nil {
		c.patches = map[procfs.Key]*patch{}
	}
	c.patches[key] = p
}

// checkRunning returns an error if the process is stopped: a call made in it would never return.
func (c *clocks) checkRunning(pid int) error {
	stopped, err := procfs.AllThreadsStopped(pid)
	if err == nil && stopped {
		err = wire.Errorf(wire.Refused, "it is stopped; its clocks can be changed only while it runs")
	}
	return err
}

// verifyInProcess makes the process read its clocks, and returns an error if they do not match its
// lines.
func verifyInProcess(h *held, p *patch, seen *wire.Clocks) error {
	for _, clock := range []struct {
		id  int
		out *time.Duration
	}{{realtime, &seen.Realtime}, {monotonic, &seen.Monotonic}} {
		before, err1 := realTime(clock.id)
		shown, err2 := h.readClock(p, uint64(clock.id))
		after, err3 := realTime(clock.id)
		if err := errors.Join(err1, err2, err3); err != nil {
			return fmt.Errorf("make the process read clock %d: %w", clock.id, err)
		}
		l := p.lines[clock.id]
		if shown < l.at(before) || shown > l.at(after) {
			return wire.Errorf(wire.Unverified, "the skew did not take effect: clock %d shows %d, "+
				"want %d to %d", clock.id, shown, l.at(before), l.at(after))
		}
		// The clock was read at some time between the two.
		*clock.out = time.Duration(shown - before - (after-before)/2)
	}
	seen.Read = true
	return nil
}

// write replaces the lines of a process without stopping it.
func (c *clocks) write(key procfs.Key, lines clockLines) error {
	mem, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", key.PID), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = mem.Close() }()
	return c.patches[key].change(mem, lines)
}

// waitForBend waits until a monotonic clock has changed its speed, if a change is pending.
func waitForBend(ctx context.Context, l clockLine) error {
	now, err := realTime(monotonic)
	if err != nil || l.mult == 0 || l.base <= now {
		return err
	}
	if !procfs.Sleep(ctx, time.Duration(l.base-now)) {
		return context.Cause(ctx)
	}
	return nil
}

// checkBend returns an error if a slower line took effect only after its bend.
func checkBend(l clockLine) error {
	now, err := realTime(monotonic)
	if err == nil && l.mult < l.before && now > l.base {
		err = wire.Errorf(wire.Unverified, "the slowdown of the monotonic clock took effect %v late: "+
			"the process may have seen time go back", time.Duration(now-l.base))
	}
	return err
}

// remove removes the skew and then the patch. A process that cannot be held keeps the patch, with
// clocks that show true time.
func (c *clocks) remove(ctx context.Context, key procfs.Key, seen *wire.Clocks) error {
	if err := c.write(key, clockLines{}); err != nil {
		return err
	}
	stopped, err := procfs.AllThreadsStopped(key.PID)
	if err != nil || stopped {
		return err
	}
	p := c.patches[key]
	seen.Held, err = holdPatched(ctx, key.PID, p, false, func(h *held) error { return h.remove(p) })
	if errors.Is(err, errNotStopping) {
		return nil
	}
	return err
}

// read makes every process read its clocks. It holds one thread of each process meanwhile.
func (c *clocks) read(ctx context.Context, _ json.RawMessage) (any, error) {
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	alive, err := c.programs()
	if err != nil {
		return nil, err
	}
	res := wire.ClocksResult{Processes: []wire.Clocks{}}
	for _, pr := range alive {
		seen := wire.Clocks{PID: pr.PID, Name: pr.Name}
		key := pr.Key()
		if p := c.patches[key]; p != nil && p.diverted {
			err := c.retryAfterExec(key, func() error { return c.readOne(ctx, key, &seen) })
			if err != nil {
				return res, fmt.Errorf("clocks of process %d (%s): %w", pr.PID, pr.Name, err)
			}
		}
		res.Processes = append(res.Processes, seen)
	}
	return res, nil
}

func (c *clocks) readOne(ctx context.Context, key procfs.Key, seen *wire.Clocks) error {
	p := c.patches[key]
	if seen.Patched = p != nil && p.diverted; !seen.Patched {
		return nil
	}
	err := c.checkRunning(key.PID)
	if err == nil {
		seen.Held, err = holdPatched(ctx, key.PID, p, true, func(h *held) error {
			return verifyInProcess(h, p, seen)
		})
	}
	return err
}
