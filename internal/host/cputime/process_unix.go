//go:build unix

package cputime

import (
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Tick is the unit of times in /proc, on every architecture that we support.
const Tick = 10 * time.Millisecond

// Self returns the CPU time of this process, and whether the system measures it.
func Self() (time.Duration, bool) { return usage(syscall.RUSAGE_SELF), true }

// Reaped returns the CPU time of the children that this process has waited for.
func Reaped() time.Duration { return usage(syscall.RUSAGE_CHILDREN) }

func usage(who int) time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(who, &u) // it fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// Tree returns the CPU time of this process and its descendants, running or reaped, and whether the
// system measures it.
func Tree() (time.Duration, bool) {
	sum := usage(syscall.RUSAGE_SELF) + Reaped()
	children, used := map[string][]string{}, map[string]time.Duration{}
	dirs, _ := filepath.Glob("/proc/[0-9]*") // the pattern is valid
	for _, dir := range dirs {
		stat, _ := os.ReadFile(dir + "/stat") // the process may have ended
		f := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		const parent, firstTime, lastTime = 1, 11, 14 // fields 4 and 14 to 17 of proc(5)
		if len(f) <= lastTime {
			continue
		}
		pid := filepath.Base(dir)
		children[f[parent]] = append(children[f[parent]], pid)
		for _, field := range f[firstTime : lastTime+1] {
			ticks, _ := strconv.ParseInt(field, 10, 64)
			used[pid] += time.Duration(ticks) * Tick
		}
	}
	for queue := children[strconv.Itoa(os.Getpid())]; len(queue) > 0; queue = queue[1:] {
		sum += used[queue[0]]
		queue = append(queue, children[queue[0]]...)
	}
	return sum, len(used) > 0
}
