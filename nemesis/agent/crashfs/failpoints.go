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

	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
)

const (
	// maxPoints limits the number of distinct failpoints, since a store may name its files after its
	// keys. Beyond the limit, new paths share the pattern otherPaths.
	maxPoints  = 256
	otherPaths = "..."
	// rareCalls is the number of calls below which a failpoint is not delayed for being frequent; see
	// [failpoints.delayFor].
	rareCalls = 8
)

// failpoints counts the calls at each failpoint, such as "sync wal/*.log", and fails or blocks the
// calls that hit an armed failpoint. The zero value is ready to use.
type failpoints struct {
	mu         sync.Mutex     // guards the fields below, and the elements of armed
	calls      map[string]int // by failpoint
	maxCalls   int            // the largest number in calls
	totalCalls int            // the sum of calls
	// pastHits lists the failpoints that have been hit on this disk, by action.
	pastHits map[failpoint.Action][]string
	armed    []*armedFailpoint
}

// armedFailpoint is an active request to fail or block one call. Its Tried counts include the
// earlier hits on this disk.
type armedFailpoint struct {
	failpoint.Trap
	armedAt  time.Time
	levels   []int         // 0 and the distinct numbers in Tried, in ascending order
	hit      failpoint.Hit // zero until a call hits it
	disarmed chan struct{} // closed to release the blocked calls
}

// Trap arms a failpoint, or disarms it if want.Action is empty. If want.ID is already armed, Trap
// updates its point and returns the call that has hit it, if any.
func (d *Disk) Trap(want failpoint.Trap) failpoint.Hit {
	fp := &d.failpoints
	fp.mu.Lock()
	defer fp.mu.Unlock()
	i := slices.IndexFunc(fp.armed, func(armed *armedFailpoint) bool { return armed.ID == want.ID })
	if i < 0 {
		if want.Action != "" {
			fp.armed = append(fp.armed, newArmedFailpoint(want, fp.pastHits[want.Action]))
		}
		return failpoint.Hit{}
	}
	armed := fp.armed[i]
	armed.Point = want.Point
	if want.Action == "" {
		close(armed.disarmed)
		fp.armed = slices.Delete(fp.armed, i, i+1)
	}
	return armed.hit
}

func newArmedFailpoint(want failpoint.Trap, pastHits []string) *armedFailpoint {
	tried := map[string]int{}
	maps.Copy(tried, want.Tried)
	for _, point := range pastHits {
		tried[point]++
	}
	want.Tried = tried
	levels := slices.AppendSeq([]int{0}, maps.Values(tried))
	slices.Sort(levels)
	return &armedFailpoint{Trap: want, armedAt: time.Now(), levels: slices.Compact(levels),
		disarmed: make(chan struct{})}
}

// checkFailpoint is called before each call on a path with the given pattern. It blocks if an armed
// failpoint says so. If it returns an error, the call must fail without any effect.
func (d *Disk) checkFailpoint(ctx context.Context, call, pattern string) syscall.Errno {
	armed := d.failpoints.match(call, pattern)
	if armed == nil {
		return 0
	}
	d.disrupted.Store(true)
	if armed.Action == failpoint.Fail {
		return armed.errno(call)
	}
	return blockCall(ctx, armed.disarmed, nil)
}

// match counts a call, and returns the armed failpoint that it hits, or nil. Each is hit only once,
// except that a [failpoint.Halt] also blocks all later calls.
func (fp *failpoints) match(call, pattern string) *armedFailpoint {
	fp.mu.Lock()
	defer fp.mu.Unlock()
	if fp.calls == nil {
		fp.calls, fp.pastHits = map[string]int{}, map[failpoint.Action][]string{}
	}
	exact := call + " " + pattern
	point := exact
	if fp.calls[point] == 0 && len(fp.calls) >= maxPoints {
		point = call + " " + otherPaths
	}
	fp.calls[point]++
	fp.totalCalls++
	fp.maxCalls = max(fp.maxCalls, fp.calls[point])
	for _, armed := range fp.armed {
		if armed.Action == failpoint.Halt && armed.hit.Point != "" {
			return armed
		}
	}
	for _, armed := range fp.armed {
		applies := armed.Point == "" || armed.Point == point || armed.Point == exact
		if armed.hit.Point != "" || !applies {
			continue
		}
		hit := failpoint.Hit{Point: armed.Point, Wait: armed.Wait}
		if armed.Point == "" {
			hit = failpoint.Hit{Point: point, Wait: fp.delayFor(armed, point)}
		}
		if time.Since(armed.armedAt) < hit.Wait {
			continue
		}
		if armed.Action == failpoint.Fail {
			hit.Error = unix.ErrnoName(armed.errno(call))
		}
		armed.hit, fp.pastHits[armed.Action] = hit, append(fp.pastHits[armed.Action], hit.Point)
		return armed
	}
	return nil
}

// delayFor returns how long after its arming a failpoint ignores the calls at point. It applies
// only if armed.Point is empty, so that any point can be hit. The delay favours points that were
// tried less often: it is 0 for untried points, half of armed.Wait for the least tried, three
// quarters for the next level, and so on. A point with many calls is delayed by up to one more
// level, or it would always be hit before the rare points of its level.
func (fp *failpoints) delayFor(armed *armedFailpoint, point string) time.Duration {
	level, _ := slices.BinarySearch(armed.levels, armed.Tried[point])
	frequency := math.Log1p(float64(fp.calls[point]/rareCalls)) /
		math.Log1p(float64(fp.maxCalls/rareCalls+1))
	share := 1 - math.Exp2(-float64(level)-frequency)
	return time.Duration(share * float64(armed.Wait)).Truncate(time.Millisecond)
}

// errno returns the error with which the failpoint fails a call.
func (armed *armedFailpoint) errno(call string) syscall.Errno {
	needsSpace := []string{failpoint.Create, failpoint.Write, failpoint.Allocate, failpoint.Rename}
	if armed.NoSpace && slices.Contains(needsSpace, call) {
		return syscall.ENOSPC
	}
	return syscall.EIO
}
