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
		const schedulerClock = 2 // see clock_getcpuclockid(3)
		var t unix.Timespec
		if unix.ClockGettime(int32(^p.PID<<3|schedulerClock), &t) == nil { // or else it has ended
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
