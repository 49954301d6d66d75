//go:build linux && amd64

package tracer

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
)

// Most files of /proc show real time, load or memory. A program sees those that are the same in
// each simulation, and stand-ins for a few. For the others see [thread.missProcFile].
var (
	// These match a path whose IDs are replaced. Kernels can be built without the optional files.
	steadyProcFiles = regexp.MustCompile(`^/proc(/PID(/task/PID)?(/(maps|cmdline|comm|environ|fd|` +
		`limits|task))?|/sys/(vm|net/core)/.*|/filesystems)?$`)
	optionalProcFiles = regexp.MustCompile(`/(smaps|smaps_rollup|io|schedstat|cgroups?|pressure/.*)$`)

	idInPath = regexp.MustCompile(`/\d+\b`)
)

// openedProcFile returns the result of a call that has opened a file of /proc as fd.
func (t *thread) openedProcFile(fd int) result {
	path := idInPath.ReplaceAllString(t.pathOf(fd), "/PID")
	if steadyProcFiles.MatchString(path) {
		return made
	}
	text := t.standInFor(path, t.file(fd))
	t.mustInject(t.lastCallSite(), unix.SYS_CLOSE, uint64(fd))
	if text == "" {
		return t.missProcFile(path)
	}
	name := t.vdsoAt + vdso.ScratchOffset
	tracee.Store(&t.Thread, name, byte(0))
	fd = int(t.mustInject(t.lastCallSite(), unix.SYS_MEMFD_CREATE, name, unix.MFD_CLOEXEC))
	file := must(unix.PidfdGetfd(t.pidfd, fd, 0)) // t.file would return the file that was closed
	must(unix.Pwrite(file, []byte(text), 0))
	check(unix.Close(file))
	return result(fd)
}

// missProcFile makes a file seem not to exist, if the program is known to do without it. A store
// has shown that for the files that it missed before [OpServing]. For lack of any other, it might
// crash or hang, and that would look like a bug.
func (t *thread) missProcFile(path string) result {
	switch {
	case t.job == nil || !t.job.isNode || optionalProcFiles.MatchString(path):
	case !t.isServing:
		t.needlessFiles[path] = true
	case !t.needlessFiles[path]:
		return t.unsupported("the file %s", path)
	}
	return failure(unix.ENOENT)
}

// standInFor returns the text that replaces a file of /proc, or "".
func (m *machine) standInFor(path string, file int) string {
	switch path {
	case "/proc/loadavg":
		return "0.00 0.00 0.00 1/1 1\n"
	case "/proc/uptime":
		return fmt.Sprintf("%.2f 0.00\n", m.monotonic.Read().Seconds())
	case "/proc/meminfo":
		return fmt.Sprintf("MemTotal: %d kB\nMemFree: %d kB\nMemAvailable: %[2]d kB\nBuffers: 0 kB\n"+
			"Cached: 0 kB\nSwapTotal: 0 kB\nSwapFree: 0 kB\n", memoryBytes>>10, freeBytes>>10)
	case "/proc/stat":
		const ticks = " 0 0 0 0 0 0 0 0 0 0\n"
		return fmt.Sprintf("cpu %scpu0%[1]sbtime %d\n", ticks,
			(m.wall.Read()-m.monotonic.Read()).Round(time.Second)/time.Second)
	case "/proc/PID/statm":
		return "25000 25000 0 0 0 25000 0\n" // in pages
	case "/proc/PID/stat":
		return m.steadyStat(string(m.readSome(file)))
	}
	return ""
}

// steadyStat returns the text of /proc/PID/stat with only the process's name, relatives, threads
// and start. That is how supervisors recognize a process.
func (m *machine) steadyStat(text string) string {
	const state, parent, session, threads, start = 0, 1, 3, 17, 19 // the fields after the name
	end := strings.LastIndexByte(text, ')') + 1
	fields := strings.Fields(text[end:])
	for i := range fields {
		if (i < parent || i > session) && i != threads {
			fields[i] = "0"
		}
	}
	fields[state] = "Z"
	if i := slices.IndexFunc(m.processes, func(p *process) bool {
		return strings.HasPrefix(text, strconv.Itoa(p.insideID)+" ")
	}); i >= 0 {
		fields[state], fields[start] = "S", strconv.Itoa(int(m.processes[i].started/clockTick))
	}
	return text[:end] + " " + strings.Join(fields, " ") + "\n"
}
