//go:build amd64 || arm64

package clock

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/executable"
)

// The IDs of the clocks that are reported, as clock_gettime takes them.
const (
	realtime  = unix.CLOCK_REALTIME
	monotonic = unix.CLOCK_MONOTONIC
)

func isWall(clock int) bool {
	switch clock {
	case realtime, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_REALTIME_ALARM, unix.CLOCK_TAI:
		return true
	}
	return false
}

func isMonotonic(clock int) bool {
	switch clock {
	case monotonic, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_BOOTTIME,
		unix.CLOCK_BOOTTIME_ALARM:
		return true
	}
	return false
}

// newTransforms returns the transforms that implement args. Monotonic clocks continue from their
// transforms in old.
func newTransforms(
	old clockTransforms, args wire.SkewArgs,
) (transforms clockTransforms, err error) {
	for clock := range numClocks {
		if !isWall(clock) && !isMonotonic(clock) {
			continue
		}
		now, err := trueTime(clock)
		if errors.Is(err, unix.EINVAL) {
			continue // this kernel has no such clock
		}
		if err != nil {
			return transforms, err
		}
		switch skew := args.Monotonic; {
		case isWall(clock) && args.Realtime != nil:
			transforms[clock] = offsetTransform(now, args.Realtime.Offset, args.Realtime.Rate)
		case isWall(clock):
		case skew != nil:
			transforms[clock] = old[clock].continueWith(now, skew.Offset, skew.Rate)
		default:
			transforms[clock] = old[clock].continueWith(now, 0, 1)
		}
	}
	return transforms, nil
}

// trueTime reads one of the agent's own clocks, which are never skewed.
func trueTime(clock int) (int64, error) {
	var ts unix.Timespec
	err := unix.ClockGettime(int32(clock), &ts)
	return ts.Nano(), err
}

// currentOffsets returns how far the wall clock and the monotonic clock are ahead now.
func currentOffsets(transforms clockTransforms) (wall, mono time.Duration) {
	if now, err := trueTime(realtime); err == nil {
		wall = transforms[realtime].offset(now)
	}
	if now, err := trueTime(monotonic); err == nil {
		mono = transforms[monotonic].offset(now)
	}
	return wall, mono
}

// isGo reports whether the process runs a pure Go program; see [executable.IsGo].
func isGo(pid int) bool { return executable.IsGo(fmt.Sprintf("/proc/%d/exe", pid)) }
