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

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// clocks skews the clocks of running processes, even of static programs. A process reads its clocks
// through the vDSO, code that the kernel maps into it. The agent patches the vDSO to jump to our
// code, which applies a [transform] to the true time. The first change stops the process for about
// a millisecond; later changes only write new transforms. A monotonic clock changes its rate after
// [rateChangeDelay].
//
// The kernel still measures timeouts in true time. A Go program computes its timeouts from the
// clocks that it reads, so it works with any rate. Other programs may wait for an absolute time:
// their monotonic clocks cannot be skewed, and with a skewed wall clock they may wake early or
// late.
type clocks struct {
	processes *procfs.Table // its mutex guards the fields below, and delays signals during a change
	patches   map[procfs.Key]*patch
	// lastTried holds, for a process without a skew, the [programID] of the program that could not be
	// skewed. [clocks.skewNewPrograms] tries again when the process runs any other program. The value
	// is noProgram if an exec has removed the patch, and the new program has not been tried yet.
	lastTried     map[procfs.Key]string
	stopFollowing context.CancelFunc // stops follow; nil if it never started
	follower      sync.WaitGroup

	bootMu     sync.Mutex         // guards cancelBoot
	cancelBoot context.CancelFunc // ends boot's wait for a process; nil if it never waited
}

func (c *clocks) family() op.Family {
	return op.Family{Capability: wire.SkewClocks, Needs: requirements,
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
	v, err := (&tracee{pid: os.Getpid(), mem: mem}).findVDSO()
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
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	_, err := c.apply(ctx, wire.SkewArgs{})
	return err
}

func (c *clocks) skew(ctx context.Context, args wire.SkewArgs) (any, error) {
	if err := checkSkew(args); err != nil {
		return nil, err
	}
	c.replaceBoot(func() {})
	if err := c.processes.Lock(ctx); err != nil {
		return nil, err
	}
	defer c.processes.Mu.Unlock()
	c.follow(wire.SkewArgs{}) // skew no new programs until the new skew is known to work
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
	alive, err := c.refreshProcesses()
	if err != nil {
		return res, err
	}
	for _, process := range alive {
		if args.Monotonic != nil && hasChild(process, alive) && !isGo(process.PID) {
			continue // a wrapper such as a shell; only its child's clocks matter
		}
		result, err := c.applyTo(ctx, process.Process, args)
		if err != nil && endsSoon(ctx, process.Process) {
			continue // a process that is exiting cannot be traced
		}
		if err != nil {
			return res, fmt.Errorf("clocks of process %d (%s): %w", process.PID, process.Name, err)
		}
		res.Processes = append(res.Processes, result)
	}
	return res, nil
}

// endsSoon reports whether a process exits within 100 ms.
func endsSoon(ctx context.Context, process wire.Process) bool {
	ctx, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	for {
		st, err := procfs.ReadProcess(fmt.Sprintf("/proc/%d", process.PID))
		if procfs.Gone(err) {
			return true
		}
		if err != nil {
			return false
		}
		if st.Started != process.Started || st.Dead() {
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

func (c *clocks) applyTo(ctx context.Context, process wire.Process, args wire.SkewArgs,
) (wire.Clocks, error) {
	result := wire.Clocks{PID: process.PID, Name: process.Name}
	if args.Monotonic != nil && !isGo(process.PID) {
		return result, errMonotonic
	}
	key := procfs.Key{PID: process.PID, Started: process.Started}
	err := c.retryAfterExec(key, func() error { return c.set(ctx, key, args, &result) })
	if err != nil {
		return result, err
	}
	if p := c.patches[key]; p != nil && p.diverted && !result.Read {
		result.Patched = true
		result.Realtime, result.Monotonic = currentOffsets(p.transforms)
	}
	return result, nil
}

// set changes the clocks of one process, in the least disruptive way.
func (c *clocks) set(ctx context.Context, key procfs.Key, args wire.SkewArgs, result *wire.Clocks,
) error {
	p := c.patches[key]
	diverted := p != nil && p.diverted
	var old clockTransforms
	if diverted {
		old = p.transforms
	}
	transforms, err := newTransforms(old, args)
	if err == nil && transforms[monotonic] != old[monotonic] {
		if err = waitForRateChange(ctx, old[monotonic]); err == nil {
			transforms, err = newTransforms(old, args)
		}
	}
	if err != nil {
		return err
	}
	unskewed := transforms == clockTransforms{}
	switch {
	case !diverted && unskewed:
		return nil
	case !diverted:
		return c.install(ctx, key, args, result)
	case unskewed:
		return c.remove(ctx, key, result)
	}
	if err := c.write(key, transforms); err != nil || transforms[monotonic] == old[monotonic] {
		return err
	}
	return checkSlowdownInTime(transforms[monotonic])
}

// install patches a process and makes it read its clocks, to verify the patch.
func (c *clocks) install(ctx context.Context, key procfs.Key, args wire.SkewArgs,
	result *wire.Clocks) error {
	if err := c.checkRunning(key.PID); err != nil {
		return err
	}
	p := c.patches[key] // the pages may exist from an earlier skew
	var err error
	result.Held, err = withPatchedTracee(ctx, key.PID, p, false, func(t *tracee) (err error) {
		p, err = t.skew(p, args, result)
		return err
	})
	if err != nil {
		return err
	}
	result.Patched = true
	c.setPatch(key, p)
	return checkSlowdownInTime(p.transforms[monotonic])
}

// skew diverts the clocks of the stopped process and makes the process read them. It maps our pages
// first if p is nil.
func (t *tracee) skew(p *patch, args wire.SkewArgs, result *wire.Clocks) (*patch, error) {
	if p == nil {
		var err error
		if p, err = t.install(); err != nil {
			return nil, err
		}
	}
	err := t.divert(p, func() (clockTransforms, error) {
		return newTransforms(clockTransforms{}, args)
	})
	if err != nil {
		return p, err
	}
	if err := verifyInProcess(t, p, result); err != nil {
		return p, errors.Join(err, t.remove(p))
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
// transforms.
func verifyInProcess(t *tracee, p *patch, result *wire.Clocks) error {
	for _, clock := range []struct {
		id  int
		out *time.Duration
	}{{realtime, &result.Realtime}, {monotonic, &result.Monotonic}} {
		before, err1 := trueTime(clock.id)
		shown, err2 := t.readClock(p, uint64(clock.id))
		after, err3 := trueTime(clock.id)
		if err := errors.Join(err1, err2, err3); err != nil {
			return fmt.Errorf("make the process read clock %d: %w", clock.id, err)
		}
		tr := p.transforms[clock.id]
		if shown < tr.at(before) || shown > tr.at(after) {
			return wire.Errorf(wire.Unverified, "the skew did not take effect: clock %d shows %d, "+
				"want %d to %d", clock.id, shown, tr.at(before), tr.at(after))
		}
		// The clock was read at some time between the two.
		*clock.out = time.Duration(shown - before - (after-before)/2)
	}
	result.Read = true
	return nil
}

// write replaces the transforms of a process without stopping it.
func (c *clocks) write(key procfs.Key, transforms clockTransforms) error {
	mem, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", key.PID), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer func() { _ = mem.Close() }()
	return c.patches[key].setTransforms(mem, transforms)
}

// waitForRateChange waits until a monotonic clock has changed its speed, if a change is pending.
func waitForRateChange(ctx context.Context, tr transform) error {
	now, err := trueTime(monotonic)
	if err != nil || tr.rateAfter == 0 || tr.trueBase <= now {
		return err
	}
	if !procfs.Sleep(ctx, time.Duration(tr.trueBase-now)) {
		return context.Cause(ctx)
	}
	return nil
}

// checkSlowdownInTime returns an error if tr slows the clock down and was installed after its rate
// change was due. The process may then have seen the clock go back.
func checkSlowdownInTime(tr transform) error {
	now, err := trueTime(monotonic)
	if err == nil && tr.rateAfter < tr.rateBefore && now > tr.trueBase {
		err = wire.Errorf(wire.Unverified, "the slowdown of the monotonic clock took effect %v late: "+
			"the process may have seen time go back", time.Duration(now-tr.trueBase))
	}
	return err
}

// remove removes the skew and then the patch. A process that cannot be traced now keeps the patch,
// with clocks that show true time.
func (c *clocks) remove(ctx context.Context, key procfs.Key, result *wire.Clocks) error {
	if err := c.write(key, clockTransforms{}); err != nil {
		return err
	}
	stopped, err := procfs.AllThreadsStopped(key.PID)
	if err != nil || stopped {
		return err
	}
	p := c.patches[key]
	result.Held, err = withPatchedTracee(ctx, key.PID, p, false, func(t *tracee) error {
		return t.remove(p)
	})
	if errors.Is(err, errNotStopping) {
		return nil
	}
	return err
}

// read makes every process read its clocks. It stops one thread of each process meanwhile.
func (c *clocks) read(ctx context.Context, _ json.RawMessage) (any, error) {
	c.processes.Mu.Lock()
	defer c.processes.Mu.Unlock()
	alive, err := c.refreshProcesses()
	if err != nil {
		return nil, err
	}
	res := wire.ClocksResult{Processes: []wire.Clocks{}}
	for _, process := range alive {
		result := wire.Clocks{PID: process.PID, Name: process.Name}
		key := process.Key()
		if p := c.patches[key]; p != nil && p.diverted {
			err := c.retryAfterExec(key, func() error { return c.readOne(ctx, key, &result) })
			if err != nil {
				return res, fmt.Errorf("clocks of process %d (%s): %w", process.PID, process.Name, err)
			}
		}
		res.Processes = append(res.Processes, result)
	}
	return res, nil
}

func (c *clocks) readOne(ctx context.Context, key procfs.Key, result *wire.Clocks) error {
	p := c.patches[key]
	result.Patched = p != nil && p.diverted
	if !result.Patched {
		return nil
	}
	err := c.checkRunning(key.PID)
	if err == nil {
		result.Held, err = withPatchedTracee(ctx, key.PID, p, true, func(t *tracee) error {
			return verifyInProcess(t, p, result)
		})
	}
	return err
}
