//go:build amd64 || arm64

package clock

import (
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/program"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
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

// newLines returns the lines that args asks for, continuing from the lines old.
func newLines(old clockLines, args wire.SkewArgs) (lines clockLines, err error) {
	for clock := range numClocks {
		if !isWall(clock) && !isMonotonic(clock) {
			continue
		}
		now, err := realTime(clock)
		if errors.Is(err, unix.EINVAL) {
			continue // this kernel has no such clock
		}
		if err != nil {
			return lines, err
		}
		switch skew := args.Monotonic; {
		case isWall(clock) && args.Realtime != nil:
			lines[clock] = setLine(now, args.Realtime.Offset, args.Realtime.Rate)
		case isWall(clock):
		case skew != nil:
			lines[clock] = old[clock].bend(now, skew.Offset, skew.Rate)
		default:
			lines[clock] = old[clock].bend(now, 0, 1)
		}
	}
	return lines, nil
}

// realTime reads one of the agent's own clocks, which are never skewed.
func realTime(clock int) (int64, error) {
	var ts unix.Timespec
	err := unix.ClockGettime(int32(clock), &ts)
	return ts.Nano(), err
}

// ahead returns how far the wall clock and the monotonic clock are ahead now.
func ahead(lines clockLines) (wall, mono time.Duration) {
	if now, err := realTime(realtime); err == nil {
		wall = lines[realtime].ahead(now)
	}
	if now, err := realTime(monotonic); err == nil {
		mono = lines[monotonic].ahead(now)
	}
	return wall, mono
}

// isGo reports whether the process runs a program of which [program.IsGo] is true.
func isGo(pid int) bool { return program.IsGo(fmt.Sprintf("/proc/%d/exe", pid)) }
