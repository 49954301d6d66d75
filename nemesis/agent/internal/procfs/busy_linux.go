package procfs

import (
	"fmt"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// ExactCPU returns the CPU time of processes. [Stat.CPU] counts only whole clock ticks.
func ExactCPU(processes []Stat) (sum time.Duration) {
	for _, p := range processes {
		// The ID of a process's CPU clock encodes its PID and the clock type; see clock_getcpuclockid(3).
		const schedulerClock = 2
		var t unix.Timespec
		if unix.ClockGettime(int32(^p.PID<<3|schedulerClock), &t) == nil { // fails after an exit
			sum += time.Duration(t.Nano())
		}
	}
	return sum
}

// HasBusyThread reports whether a thread of the processes runs, or waits for a CPU or a disk.
func HasBusyThread(processes []Stat) bool {
	for _, p := range processes {
		tasks := fmt.Sprintf("/proc/%d/task/", p.PID)
		threads, _ := IDs(tasks) // a process that has ended has none
		for _, t := range threads {
			st, err := readStat(tasks + strconv.Itoa(t))
			if err == nil && (st.State == "R" || st.State == "D") {
				return true
			}
		}
	}
	return false
}
