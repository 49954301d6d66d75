//go:build linux && amd64

package tracer

import (
	"debug/elf"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/simulation/internal/tracee"
	"github.com/raftcheck/raftcheck/simulation/internal/vdso"
)

// process is a process of a simulated program.
type process struct {
	*machine
	// pid is its ID for the tracer, and insideID that on its machine.
	pid, insideID int
	pidfd         int
	members       []*thread
	started       time.Duration // on the monotonic clock
	image
	// job is what it descends from, and vforker the thread that waits until it executes a program.
	job     *job
	vforker *thread
	alarm   intervalTimer
	timers  []*intervalTimer
	// signalFiles are those that it has created.
	signalFiles []*signalFile

	hasEnded bool
	status   unix.WaitStatus

	// monitor is the monitor thread of Go's runtime, or nil; see [process.hold].
	monitor       *thread
	isMonitorLate bool
	heldUntil     time.Duration
}

// image is what a child inherits from the program of its parent.
type image struct {
	program string
	isGo    bool
	vdsoAt  uint64
	// user is the ID of its user and group, as it sees them.
	user uint32
	// trapped has a bit for each descriptor whose reads and writes trap; see [thread.trapTransfers].
	trapped uint64
}

func (m *machine) newProcess(id int) *process {
	inside := strings.Fields(statusOf(id)["NSpid"])
	return &process{machine: m, pid: id, insideID: must(strconv.Atoi(inside[len(inside)-1])),
		pidfd: must(unix.PidfdOpen(id, 0)), started: m.monotonic.Read()}
}

// statusOf returns the fields of /proc/ID/status, from the tracer's own namespaces.
func statusOf(id int) map[string]string {
	fields := map[string]string{}
	for line := range strings.Lines(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/status", id))))) {
		name, value, _ := strings.Cut(line, ":")
		fields[name] = strings.TrimSpace(value)
	}
	return fields
}

// fork starts a program in the namespaces of the tracer's thread. It stops before it begins. user
// is nil for the tracer's own.
func fork(
	program, workDir string, spec sandbox.Process, streams []int, user *syscall.Credential,
) (int, error) {
	attr := &syscall.ProcAttr{Dir: workDir, Env: spec.Env,
		Sys: &syscall.SysProcAttr{Ptrace: true, Setsid: true, Credential: user}}
	for _, fd := range streams {
		attr.Files = append(attr.Files, uintptr(fd))
	}
	id, err := syscall.ForkExec(program, spec.Argv, attr)
	if err != nil {
		return 0, fmt.Errorf("execute %s: %w", program, err)
	}
	tracee.Wait(id)
	return id, nil
}

// adopt returns the thread of a process that [fork] has started.
func (m *machine) adopt(id int) *thread {
	t := m.newProcess(id).addThread(id)
	t.Attach()
	t.LoadRegs()
	return t
}

// forkInside is [fork] for a process of the machine, which gets no privileges.
func (m *machine) forkInside(spec sandbox.Process, streams []int) (int, error) {
	const noRoot = 1 // SECBIT_NOROOT: the user 0 gains nothing by executing a program
	if m.container != nil {
		return m.container.fork(m, spec, streams)
	}
	m.enter()
	defer m.goHome()
	program, workDir, err := spec.Enter(sandbox.Data)
	if err != nil {
		return 0, err
	}
	check(unix.Prctl(unix.PR_SET_SECUREBITS, noRoot, 0, 0, 0))
	defer func() { check(unix.Prctl(unix.PR_SET_SECUREBITS, 0, 0, 0, 0)) }()
	return fork(program, workDir, spec, streams, nil)
}

// start starts a program with three streams. j is nil for the first process of the simulation.
func (m *machine) start(spec sandbox.Process, streams []int, j *job) (*process, error) {
	id, err := m.forkInside(spec, streams)
	if err != nil {
		return nil, err
	}
	t := m.adopt(id)
	t.job, m.processes = j, append(m.processes, t.process)
	t.prepareImage(func(at uint64) {
		t.mustInject(at, unix.SYS_PRCTL, unix.PR_SET_TSC, unix.PR_TSC_SIGSEGV)
		if m.container != nil {
			m.container.confine(t, at)
		}
		t.addFilter(at, baseFilter())
	})
	t.makeRunnable()
	return t.process, nil
}

// prepareImage gives a program that has not begun our vDSO, and seeded random bytes. more can
// inject further calls with the instruction at an address.
func (t *thread) prepareImage(more func(at uint64)) {
	at := t.Regs.Rip
	defer t.Patch(at, syscallCode)()
	t.pushed, t.monitor, t.isMonitorLate = 0, nil, false
	t.program, t.isGo = statusOf(t.pid)["Name"], isGoProgram(t.pid)
	fd := t.mustInject(at, unix.SYS_OPEN, t.push(vdsoInside), unix.O_RDWR)
	t.vdsoAt = t.mustInject(at, unix.SYS_MMAP, 0, vdso.Size, unix.PROT_READ|unix.PROT_WRITE,
		unix.MAP_SHARED, fd, 0)
	t.mustInject(at, unix.SYS_MPROTECT, t.vdsoAt, vdso.CodeSize, unix.PROT_READ|unix.PROT_EXEC)
	t.mustInject(at, unix.SYS_CLOSE, fd)
	more(at)

	// The stack has the number of arguments, the arguments, the environment, and the auxiliary vector.
	const word, atRandom, atVDSO = 8, 25, 33
	load := func(addr uint64) uint64 { return tracee.Load[uint64](&t.Thread, addr) }
	entry := t.Regs.Rsp + word*(load(t.Regs.Rsp)+2)
	for load(entry) != 0 {
		entry += word
	}
	for entry += word; load(entry) != 0; entry += 2 * word {
		switch load(entry) {
		case atVDSO:
			tracee.Store(&t.Thread, entry+word, t.vdsoAt)
		case atRandom:
			t.Write(load(entry+word), randomBytes(t.random, make([]byte, 16)))
		}
	}
}

func isGoProgram(id int) bool {
	f, err := elf.Open(fmt.Sprintf("/proc/%d/exe", id))
	if err != nil {
		return false
	}
	defer f.Close()
	return f.Section(".go.buildinfo") != nil
}

// becomeLeader makes a thread that has executed a program the only one of its process. It has
// taken over the ID of the first.
func (t *thread) becomeLeader() {
	for _, other := range slices.Clone(t.members) {
		if other != t {
			other.forget()
		}
	}
	delete(t.threads, t.ID)
	t.ID, t.threads[t.pid] = t.pid, t
}

// noteDeath notes that a thread has ended. The kernel reports the threads of a process in any
// order, so nothing that a program can see happens before [machine.collectEnded].
func (tr *tracer) noteDeath(id int, status unix.WaitStatus) {
	t := tr.threads[id]
	if status.Signal() == unix.SIGKILL && !tr.isKilling {
		panic(refusal{errors.New("a process was killed from outside, perhaps for lack of memory")})
	}
	if t == nil { // it was replaced by a thread that executed a program
		return
	}
	if t.forget(); id == t.pid { // the first thread is reported last
		t.process.hasEnded, t.status = true, status
	}
}

// reap waits for the threads of a process that is ending.
func (p *process) reap() {
	for !p.hasEnded {
		p.noteDeath(tracee.Wait(tracee.Any))
	}
}

// collectEnded removes the processes that have been reaped, and tells those who wait for them.
func (m *machine) collectEnded() {
	all := m.processes
	m.processes = slices.DeleteFunc(slices.Clone(all), func(p *process) bool { return p.hasEnded })
	for _, p := range all {
		if !p.hasEnded {
			continue
		}
		check(unix.Close(p.pidfd))
		p.alarm.timer.Stop()
		p.deleteTimers()
		p.releaseVforker()
		m.reportEnd(p)
	}
	m.noticeSignals(m.processes...)
}

func (p *process) releaseVforker() {
	if p.vforker != nil {
		p.vforker.isVforking = false
		p.vforker.wake()
		p.vforker = nil
	}
}

// kill ends processes, one after another.
func (m *machine) kill(processes ...*process) {
	m.isKilling = true
	for _, p := range processes {
		check(unix.Kill(p.pid, unix.SIGKILL))
		if p.reap(); p == m.init {
			check(unix.Close(p.pidfd))
		}
	}
	m.isKilling = false
	m.collectEnded()
}

// exitCode returns the exit code as a shell shows it.
func (p *process) exitCode() int {
	if p.status.Signaled() {
		return 128 + int(p.status.Signal())
	}
	return p.status.ExitStatus()
}
