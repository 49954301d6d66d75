package procfs

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/host/cputime"
)

// Stat holds the fields of /proc/PID/stat that the agent needs.
type Stat struct {
	wire.Process
	Parent int
	CPU    time.Duration // CPU time of all its threads, including threads that have ended
	Reaped time.Duration // CPU time of the children that it has waited for
}

// parseStat parses a line of /proc/PID/stat. The name is in parentheses and may contain anything,
// even parentheses, so fields are counted from the last parenthesis.
func parseStat(line string) (Stat, error) {
	open, end := strings.IndexByte(line, '('), strings.LastIndexByte(line, ')')
	if open < 0 || end < open {
		return Stat{}, fmt.Errorf("stat %.60q: no name in parentheses", line)
	}
	f := strings.Fields(line[end+1:])
	// The indexes in f of the fields 3, 4, 14, 16, 20 and 22 of proc(5).
	const state, parent, own, reaped, threads, started = 0, 1, 11, 13, 17, 19
	if len(f) <= started {
		return Stat{}, fmt.Errorf("stat %.60q: %d fields", line, len(f))
	}
	var st Stat
	var errs [6]error
	st.Name, st.State = line[open+1:end], f[state]
	st.PID, errs[0] = strconv.Atoi(strings.TrimSpace(line[:open]))
	st.Parent, errs[1] = strconv.Atoi(f[parent])
	st.Threads, errs[2] = strconv.Atoi(f[threads])
	st.Started, errs[3] = strconv.ParseUint(f[started], 10, 64)
	st.CPU, errs[4] = parseCPU(f[own], f[own+1])
	st.Reaped, errs[5] = parseCPU(f[reaped], f[reaped+1])
	return st, errors.Join(errs[:]...)
}

// parseCPU returns the sum of a user time and a system time, which are in clock ticks.
func parseCPU(user, system string) (time.Duration, error) {
	u, userErr := strconv.ParseUint(user, 10, 64)
	s, systemErr := strconv.ParseUint(system, 10, 64)
	return time.Duration(u+s) * cputime.Tick, errors.Join(userErr, systemErr)
}

// ReadFile reads a short file of /proc. Faults and measurements read such files for every thread,
// again and again, and os.ReadFile would make more than twice as many system calls.
func ReadFile(path string) (string, error) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	defer func() { _ = unix.Close(fd) }()
	var text [4096]byte // the kernel writes less, and all at once
	n, err := unix.Read(fd, text[:])
	if err != nil {
		return "", err
	}
	return string(text[:n]), nil
}

// IDs returns the processes or threads in a directory of /proc, with fewer system calls and less
// garbage than os.ReadDir.
func IDs(dir string) (ids []int, err error) {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: dir, Err: err}
	}
	defer func() { _ = unix.Close(fd) }()
	var entries [4096]byte
	for {
		n, err := unix.Getdents(fd, entries[:])
		if err != nil {
			return nil, &fs.PathError{Op: "read", Path: dir, Err: err}
		}
		if n == 0 {
			return ids, nil
		}
		_, _, names := unix.ParseDirent(entries[:n], -1, nil)
		for _, name := range names {
			if name[0] > '9' { // not a number; skip it early, since Atoi allocates its errors
				continue
			}
			if id, err := strconv.Atoi(name); err == nil {
				ids = append(ids, id)
			}
		}
	}
}

// readStat reads the stat file of a process or thread from its directory.
func readStat(dir string) (Stat, error) {
	line, err := ReadFile(dir + "/stat")
	if err != nil {
		return Stat{}, err
	}
	return parseStat(line)
}

// Dead reports whether no thread of the process is left and it only waits for its parent to reap
// it.
func (st Stat) Dead() bool {
	return st.State == "X" || st.State == "Z" && st.Threads <= 1
}

// ReadProcess is [readStat] for a whole process. It reads the state of a dead process twice: when a
// thread other than the main thread calls exec, the main thread briefly looks dead, until the
// calling thread has taken its place.
func ReadProcess(dir string) (Stat, error) {
	st, err := readStat(dir)
	if err == nil && st.Dead() {
		return readStat(dir)
	}
	return st, err
}

// Gone reports whether err means that the process has ended.
func Gone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, unix.ESRCH)
}

// List returns the processes of the PID namespace, oldest first, omitting the PIDs in except.
func List(except ...int) ([]Stat, error) {
	pids, err := IDs("/proc")
	if err != nil {
		return nil, err
	}
	var all []Stat
	for _, pid := range pids {
		if slices.Contains(except, pid) {
			continue
		}
		st, err := ReadProcess("/proc/" + strconv.Itoa(pid))
		if Gone(err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, st)
	}
	slices.SortFunc(all, byAge)
	return all, nil
}

// byAge orders processes by start time, so that parents come before their children. If they are
// killed in this order, no parent sees its child die. Otherwise a start script could exit with a
// code of its own, as if it had not been killed.
func byAge(a, b Stat) int {
	return cmp.Or(cmp.Compare(a.Started, b.Started), cmp.Compare(a.PID, b.PID))
}

// AllThreadsStopped reports whether no thread of the process can run an instruction of its program.
//
// It is enough that SIGSTOP is pending or has stopped one thread: the kernel then stops every other
// thread before it returns to user space, even if /proc still shows the thread as running or
// sleeping.
func AllThreadsStopped(pid int) (bool, error) {
	if pending, err := stopPending(pid); pending || err != nil {
		return pending, err
	}
	// The opposite order would miss a signal that a thread handles between the two checks.
	return signalStopped(pid)
}

// signalStopped reports whether SIGSTOP has stopped a thread of the process, or all threads are
// inactive, that is, stopped by ptrace or exited.
func signalStopped(pid int) (bool, error) {
	const inactiveStates = "tZX" // stopped by ptrace, zombie, dead
	tasks := fmt.Sprintf("/proc/%d/task/", pid)
	inactive := map[int]bool{}
	for {
		threads, err := IDs(tasks)
		if Gone(err) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		before, anyActive := len(inactive), false
		for _, t := range threads {
			if inactive[t] {
				continue
			}
			st, err := readStat(tasks + strconv.Itoa(t))
			switch {
			case err != nil && !Gone(err):
				return false, err
			case err == nil && st.State == "T":
				return true, nil
			case err == nil && !strings.Contains(inactiveStates, st.State):
				anyActive = true
			default:
				inactive[t] = true
			}
		}
		// A thread may have started another before it became inactive, so repeat until a pass finds no
		// new thread.
		if anyActive || len(inactive) == before {
			return !anyActive, nil
		}
	}
}

// stopPending reports whether SIGSTOP is pending for a process: it was sent, but no thread has
// handled it.
func stopPending(pid int) (bool, error) {
	status, err := ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if Gone(err) {
		return true, nil
	}
	return hasSignal(status, "ShdPnd:", unix.SIGSTOP), err
}

// Killed reports whether a thread will end as soon as its system call returns: its process was
// killed, or another of its threads has exited the process.
func Killed(tid int) bool {
	status, _ := ReadFile(fmt.Sprintf("/proc/%d/status", tid)) // on error, assume that it is alive
	return hasSignal(status, "SigPnd:", unix.SIGKILL) || hasSignal(status, "ShdPnd:", unix.SIGKILL)
}

// Catches reports whether a process has a handler for sig.
func Catches(pid int, sig unix.Signal) bool {
	status, _ := ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // on error, it has ended
	return hasSignal(status, "SigCgt:", sig)
}

// hasSignal reports whether the set of signals in a field of /proc/PID/status contains sig.
func hasSignal(status, field string, sig unix.Signal) bool {
	_, rest, _ := strings.Cut(status, field)
	var signals uint64
	_, err := fmt.Sscanf(rest, "%x", &signals)
	return err == nil && signals&(1<<(sig-1)) != 0
}
