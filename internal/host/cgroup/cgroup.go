// Package cgroup finds the control groups of this process, and the limits that they impose. It
// reads versions 1 and 2. On a system without control groups it finds none.
package cgroup

import (
	"io/fs"
	"math"
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Root is where control groups are mounted.
const Root = "/sys/fs/cgroup"

// Own returns the control groups of this process by controller; the group of version 2 has the key
// "".
func Own() map[string]string { return ownGroups(os.DirFS("/")) }

func ownGroups(system fs.FS) map[string]string {
	groups := map[string]string{}
	for line := range strings.Lines(read(system, "/proc/self/cgroup")) {
		if f := strings.SplitN(strings.TrimSpace(line), ":", 3); len(f) == 3 {
			for c := range strings.SplitSeq(f[1], ",") {
				groups[c] = f[2]
			}
		}
	}
	return groups
}

// Quota is a limit on the CPU time of this process and of the other processes in a group.
type Quota struct {
	// CPUs is the limit, such as 1.5.
	CPUs float64

	system    fs.FS
	usageFile string
}

// Quotas returns the quotas of the groups of this process, and of the groups above them.
func Quotas() []Quota { return quotas(os.DirFS("/")) }

func quotas(system fs.FS) (all []Quota) {
	add := func(quota, period, usageFile string) {
		q, quotaErr := strconv.ParseFloat(quota, 64) // "max" and -1 mean no limit
		p, periodErr := strconv.ParseFloat(period, 64)
		if quotaErr == nil && periodErr == nil && q > 0 && p > 0 {
			all = append(all, Quota{q / p, system, usageFile})
		}
	}
	// In a container, /proc/self/cgroup may give the group's path on the host, although the group
	// itself is mounted at Root. Then only the last of the ancestors, "/", exists.
	groups := ownGroups(system)
	for _, group := range withAncestors(groups[""]) {
		quota, period, _ := strings.Cut(read(system, Root, group, "cpu.max"), " ")
		add(quota, period, path.Join(Root, group, "cpu.stat"))
	}
	for _, group := range withAncestors(groups["cpu"]) {
		add(read(system, Root, "cpu", group, "cpu.cfs_quota_us"),
			read(system, Root, "cpu", group, "cpu.cfs_period_us"),
			path.Join(Root, "cpuacct", group, "cpuacct.usage"))
	}
	return all
}

// withAncestors returns a group and the groups above it.
func withAncestors(group string) []string {
	if group = path.Join("/", group); group == "/" {
		return []string{group}
	}
	return append([]string{group}, withAncestors(path.Dir(group))...)
}

// Used returns the CPU time that the group has used so far, or 0 if that is not known.
func (q Quota) Used() time.Duration {
	text, unit := read(q.system, q.usageFile), time.Nanosecond
	if _, rest, isVersion2 := strings.Cut(text, "usage_usec "); isVersion2 {
		text, _, _ = strings.Cut(rest, "\n")
		unit = time.Microsecond
	}
	n, _ := strconv.ParseInt(text, 10, 64)
	return time.Duration(n) * unit
}

// CPUs returns how many CPUs this process can keep busy. Only the first call reads the quotas.
var CPUs = sync.OnceValue(func() float64 {
	n := float64(runtime.NumCPU())
	for _, q := range Quotas() {
		n = math.Min(n, q.CPUs)
	}
	return n
})

// OOMKills returns how many processes the kernel has killed for lack of memory, in the group with
// this directory. In a container the directory may also be [Root].
func OOMKills(dir string) int {
	system := os.DirFS("/")
	for _, file := range []string{"memory.events", "memory.oom_control", "memory/memory.oom_control"} {
		if n, ok := numberAfter(read(system, dir, file), "oom_kill"); ok {
			return int(n)
		}
	}
	return 0
}

// read returns the text of a file without surrounding space, or "" if it cannot be read.
func read(system fs.FS, elements ...string) string {
	text, _ := fs.ReadFile(system, strings.TrimPrefix(path.Join(elements...), "/"))
	return strings.TrimSpace(string(text))
}
