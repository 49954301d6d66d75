package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/internal/host/cgroup"
)

// controlGroup is the control group of one node: a directory for each controller in cgroup v1, or
// one directory for all controllers in cgroup v2. A path is empty if its directory could not be
// created.
type controlGroup struct {
	// Freezer, CPU and Memory are directories of version 1, Unified is the directory of version 2.
	Freezer string `json:"freezer,omitempty"`
	CPU     string `json:"cpu,omitempty"`
	Memory  string `json:"memory,omitempty"`
	Unified string `json:"unified,omitempty"`
	// Missing is the reason why a directory could not be created, or empty. HasCPU and HasMemory
	// say which controllers of version 2 are available.
	Missing           string `json:"missing,omitempty"`
	HasCPU, HasMemory bool   `json:"-"`
}

const groupRoot = cgroup.Root

// makeGroup creates the control group of a node, next to or below the group of this process, so
// that limits on raftcheck also apply to the node. It omits the parts that cannot be created.
func makeGroup(run, node string) controlGroup {
	name := filepath.Join("raftcheck-"+run, node)
	var g controlGroup
	var errs []error
	ownGroups := cgroup.Own()
	if hasVersion1() {
		for controller, dir := range map[string]*string{"freezer": &g.Freezer, "cpu": &g.CPU,
			"memory": &g.Memory} {
			path := filepath.Join(groupRoot, controller, ownGroups[controller])
			if _, err := os.Stat(path); err != nil {
				// In a container, the path of this process's group may exist only on the host.
				path = filepath.Join(groupRoot, controller)
			}
			path = filepath.Join(path, name)
			if err := os.MkdirAll(path, 0o755); err != nil {
				errs = append(errs, err)
				continue
			}
			*dir = path
		}
	} else {
		errs = append(errs, g.makeUnified(ownGroups[""], name))
	}
	if err := errors.Join(errs...); err != nil {
		g.Missing, _, _ = strings.Cut(err.Error(), "\n") // the other errors have the same cause
	}
	return g
}

// hasVersion1 reports whether the freezer of version 1 is mounted. /proc/self/cgroup does not show
// that: in a container it may list groups of the host that cannot be accessed.
func hasVersion1() bool {
	var fs unix.Statfs_t
	err := unix.Statfs(filepath.Join(groupRoot, "freezer"), &fs)
	return err == nil && fs.Type == unix.CGROUP_SUPER_MAGIC
}

// makeUnified creates a control group of version 2, next to the group of this process: a group with
// processes cannot enable controllers for groups below it.
func (g *controlGroup) makeUnified(ownGroup, name string) error {
	base := groupRoot
	if _, err := os.Stat(filepath.Join(base, "cgroup.controllers")); err != nil {
		base = filepath.Join(groupRoot, "unified")
	}
	path := filepath.Join(base, filepath.Dir(ownGroup), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	for _, c := range []string{"cpu", "memory"} {
		for _, dir := range []string{filepath.Join(base, filepath.Dir(ownGroup)), filepath.Dir(path)} {
			// Enable the controller. Errors are ignored, since the files checked below show the result.
			_ = os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte("+"+c), 0)
		}
	}
	if err := os.Mkdir(path, 0o755); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	if _, err := os.Stat(filepath.Join(path, "cgroup.freeze")); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	g.Unified = path
	_, err := os.Stat(filepath.Join(path, "cpu.max"))
	g.HasCPU = err == nil
	_, err = os.Stat(filepath.Join(path, "memory.max"))
	g.HasMemory = err == nil
	return nil
}

// dirs returns the existing directories of the group.
func (g controlGroup) dirs() []string {
	var all []string
	for _, d := range []string{g.Freezer, g.CPU, g.Memory, g.Unified} {
		if d != "" {
			all = append(all, d)
		}
	}
	return all
}

// taskFiles returns the "tasks" files of cgroup v1. A thread joins the group by writing to them.
func (g controlGroup) taskFiles() []string {
	var all []string
	for _, d := range []string{g.Freezer, g.CPU, g.Memory} {
		if d != "" {
			all = append(all, filepath.Join(d, "tasks"))
		}
	}
	return all
}

// freeze freezes or thaws all processes of the group, and returns when that has taken effect.
func (g controlGroup) freeze(ctx context.Context, freeze bool) error {
	var file, value, statusFile, wantLine string
	switch {
	case g.Freezer != "":
		file, value = filepath.Join(g.Freezer, "freezer.state"), "THAWED"
		if freeze {
			value = "FROZEN"
		}
		statusFile, wantLine = file, value
	case g.Unified != "":
		file, value = filepath.Join(g.Unified, "cgroup.freeze"), "0"
		if freeze {
			value = "1"
		}
		statusFile, wantLine = filepath.Join(g.Unified, "cgroup.events"), "frozen "+value
	case !freeze:
		return nil
	default:
		return cluster.Unable{Err: fmt.Errorf("the cgroup freezer is not available: %s", g.Missing)}
	}
	for {
		// Write again each time: in version 1 a new process can interrupt the change.
		if err := os.WriteFile(file, []byte(value), 0); err != nil {
			return err
		}
		content, err := os.ReadFile(statusFile)
		if err != nil {
			return err
		}
		for line := range strings.Lines(string(content)) {
			if strings.TrimSpace(line) == wantLine {
				return nil
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%s still contains %q", file, strings.TrimSpace(string(content)))
		case <-time.After(100 * time.Microsecond):
		}
	}
}

// kill sends SIGKILL to all processes of the group, including frozen processes.
func (g controlGroup) kill() error {
	// Every directory lists the same processes, so the first directory is enough.
	for _, dir := range g.dirs()[:min(1, len(g.dirs()))] {
		text, err := os.ReadFile(filepath.Join(dir, "cgroup.procs"))
		if err != nil {
			return err
		}
		for pid := range strings.FieldsSeq(string(text)) {
			n, err := strconv.Atoi(pid)
			if err != nil || n <= 0 {
				continue // a process of another namespace
			}
			if err := unix.Kill(n, unix.SIGKILL); err != nil && !errors.Is(err, unix.ESRCH) {
				return err
			}
		}
	}
	return nil
}

// oomKills returns how many processes of the group the kernel has killed for lack of memory.
func (g controlGroup) oomKills() int { return cgroup.OOMKills(cmp.Or(g.Memory, g.Unified)) }

const (
	// cpuPeriod is the period in µs for which a node's CPU time is limited: the kernel's default.
	cpuPeriod = 100_000
	// minQuota is the smallest quota that the kernel accepts, in µs.
	minQuota = 1000
)

// limit sets the limits, and reads them back.
func (g controlGroup) limit(l cluster.Limits) error {
	if l.CPU < 0 || l.Memory < 0 || math.IsNaN(l.CPU) {
		return errors.New("limits cannot be negative")
	}
	quota, memory := "-1", "-1" // no limit, in cgroup v1
	if l.CPU > 0 {
		quota = strconv.FormatInt(max(minQuota, int64(math.Round(l.CPU*cpuPeriod))), 10)
	}
	if l.Memory > 0 {
		memory = strconv.FormatInt(l.Memory-l.Memory%int64(os.Getpagesize()), 10)
	}
	switch {
	case g.CPU != "" && g.Memory != "":
		return errors.Join(
			writeVerified(filepath.Join(g.CPU, "cpu.cfs_period_us"), strconv.Itoa(cpuPeriod)),
			writeVerified(filepath.Join(g.CPU, "cpu.cfs_quota_us"), quota), g.limitMemory(memory))
	case g.HasCPU && g.HasMemory:
		swap := "0" // with swap the node would become slow instead of being killed
		if l.CPU == 0 {
			quota = "max"
		}
		if l.Memory == 0 {
			memory, swap = "max", "max"
		}
		return errors.Join(
			writeVerified(filepath.Join(g.Unified, "cpu.max"), quota+" "+strconv.Itoa(cpuPeriod)),
			writeVerified(filepath.Join(g.Unified, "memory.max"), memory),
			writeIfExists(filepath.Join(g.Unified, "memory.swap.max"), swap))
	}
	return cluster.Unable{Err: fmt.Errorf("there are no control groups for CPU and memory: %s",
		g.Missing)}
}

// limitMemory limits the memory and, if supported, the sum of memory and swap. The limit of the sum
// must never be below the limit of the memory, so it is set last and removed first.
func (g controlGroup) limitMemory(value string) error {
	files := []string{"memory.limit_in_bytes", "memory.memsw.limit_in_bytes"}
	if value == "-1" {
		slices.Reverse(files)
	}
	for _, name := range files {
		if err := writeIfExists(filepath.Join(g.Memory, name), value); err != nil {
			return err
		}
	}
	return nil
}

// writeIfExists is like [writeVerified], but ignores a missing file. Many kernels lack the files
// that limit swap.
func writeIfExists(file, value string) error {
	if !exists(file) {
		return nil
	}
	return writeVerified(file, value)
}

// writeVerified writes a value and checks that it reads back the same. It does not check "-1",
// which may read back as a very large number.
func writeVerified(file, value string) error {
	if err := os.WriteFile(file, []byte(value), 0); err != nil {
		return err
	}
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if got := strings.TrimSpace(string(content)); got != value && value != "-1" {
		return fmt.Errorf("%s: wrote %s, but it contains %s", file, value, got)
	}
	return nil
}
