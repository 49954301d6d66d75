//go:build linux

package crashfs

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/faultinfo/failpoint"
)

const (
	// maxPoints bounds the number of failpoints, since a store may name its files after its keys.
	// Further paths have the pattern otherPaths.
	maxPoints  = 256
	otherPaths = "..."
	// rareCalls is the number of calls below which a failpoint counts as one that was never seen.
	rareCalls = 8
)

// traps counts the calls at the disk failpoints, and catches them. The zero value has no traps.
type traps struct {
	mu     sync.Mutex     // guards the fields below, and the traps
	calls  map[string]int // by failpoint
	most   int            // the largest number in calls
	total  int            // the sum of calls
	caught map[failpoint.Action][]string
	set    []*trap
}

// trap is a trap that is set. Its Tried includes what earlier traps of the disk have caught.
type trap struct {
	failpoint.Trap
	since   time.Time
	levels  []int // 0 and the distinct numbers in Tried, in ascending order
	hit     failpoint.Hit
	removed chan struct{}
}

// Trap sets or removes a trap, and returns what it has caught.
func (d *Disk) Trap(want failpoint.Trap) failpoint.Hit {
	ts := &d.traps
	ts.mu.Lock()
	defer ts.mu.Unlock()
	at := slices.IndexFunc(ts.set, func(t *trap) bool { return t.ID == want.ID })
	if at < 0 {
		if want.Action != "" {
			ts.set = append(ts.set, newTrap(want, ts.caught[want.Action]))
		}
		return failpoint.Hit{}
	}
	t := ts.set[at]
	if t.Point = want.Point; want.Action == "" {
		close(t.removed)
		ts.set = slices.Delete(ts.set, at, at+1)
	}
	return t.hit
}

func newTrap(want failpoint.Trap, caught []string) *trap {
	tried := map[string]int{}
	maps.Copy(tried, want.Tried)
	for _, point := range caught {
		tried[point]++
	}
	want.Tried = tried
	levels := slices.AppendSeq([]int{0}, maps.Values(tried))
	slices.Sort(levels)
	return &trap{Trap: want, since: time.Now(), levels: slices.Compact(levels),
		removed: make(chan struct{})}
}

// reach is called before a call on a path with the given pattern. If it returns an error, the call
// must fail without any effect.
func (ts *traps) reach(ctx context.Context, call, pattern string) syscall.Errno {
	switch t := ts.catch(call, pattern); {
	case t == nil:
		return 0
	case t.Action == failpoint.Fail:
		return t.errno(call)
	default:
		return block(ctx, t.removed, nil)
	}
}

// catch counts a call, and returns the trap that catches it, or nil.
func (ts *traps) catch(call, pattern string) *trap {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.calls == nil {
		ts.calls, ts.caught = map[string]int{}, map[failpoint.Action][]string{}
	}
	exact := call + " " + pattern
	point := exact
	if ts.calls[point] == 0 && len(ts.calls) >= maxPoints {
		point = call + " " + otherPaths
	}
	ts.calls[point]++
	ts.total++
	ts.most = max(ts.most, ts.calls[point])
	for _, t := range ts.set {
		if t.Action == failpoint.Halt && t.hit.Point != "" {
			return t
		}
	}
	for _, t := range ts.set {
		if t.hit.Point != "" || t.Point != "" && t.Point != point && t.Point != exact {
			continue
		}
		hit := failpoint.Hit{Point: t.Point, Wait: t.Wait}
		if t.Point == "" {
			hit = failpoint.Hit{Point: point, Wait: ts.waitFor(t, point)}
		}
		if time.Since(t.since) < hit.Wait {
			continue
		}
		if t.Action == failpoint.Fail {
			hit.Error = unix.ErrnoName(t.errno(call))
		}
		t.hit, ts.caught[t.Action] = hit, append(ts.caught[t.Action], hit.Point)
		return t
	}
	return nil
}

// waitFor returns after how long t accepts a failpoint: an untried failpoint at once, the least
// tried failpoints after half of its wait, the next after three quarters, and so on. A frequent
// failpoint comes up to one such level later, or it would always be caught before the rare
// failpoints of its level.
func (ts *traps) waitFor(t *trap, point string) time.Duration {
	level, _ := slices.BinarySearch(t.levels, t.Tried[point])
	frequency := math.Log1p(float64(ts.calls[point]/rareCalls)) /
		math.Log1p(float64(ts.most/rareCalls+1))
	share := 1 - math.Exp2(-float64(level)-frequency)
	return time.Duration(share * float64(t.Wait)).Truncate(time.Millisecond)
}

// errno returns the error with which t fails a call.
func (t *trap) errno(call string) syscall.Errno {
	needsSpace := []string{failpoint.Create, failpoint.Write, failpoint.Allocate, failpoint.Rename}
	if t.NoSpace && slices.Contains(needsSpace, call) {
		return syscall.ENOSPC
	}
	return syscall.EIO
}
