//go:build linux && amd64

package tracer

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// node is what the agent of a machine keeps.
type node struct {
	jobs []*job
	// lastStart has started the node's program, and written has the files that the disk has got.
	lastStart sandbox.Process
	written   map[string]string
	// second is the second process of that program, or nil, and secondOutput the end of its output.
	second       *job
	secondOutput *tail.Buffer
	// whenGone is called once the machine has no process.
	whenGone []func()
	// crashes waits for awaitCrashes, which may be nil.
	crashes      []childcrash.Crash
	awaitCrashes replier
	logs         logs
}

// job is a process that the agent has started, with its descendants.
type job struct {
	first *process
	// isNode says that it is the node's program, and not a command beside it.
	isNode bool
	end    *sandbox.End // nil while first runs
	await  replier      // may be nil
}

func (m *machine) processOps() map[string]op {
	return map[string]op{
		sandbox.OpStart: atOnce(m.startJob), sandbox.OpWait: later(m.awaitJob),
		sandbox.OpFreeze: command(func(freeze bool) {
			m.isFrozen = freeze && len(m.processes) > 0
			m.enqueue()
		}),
		sandbox.OpWipe: atOnce(func(any) (any, error) {
			m.written = nil
			m.wipeVolumes()
			return nil, m.disk.Wipe()
		}),
		wire.OpState: query(m.state), wire.OpSignal: later(m.signalAll),
		wire.OpSecond: atOnce(m.setSecond), action.OpSignal: atOnce(m.signalFirst),
		action.OpKillMarked: command(m.killMarked),
		childcrash.Op: later(func(_ any, reply replier) {
			m.awaitCrashes = reply
			m.reportCrashes()
		}),
	}
}

func (m *machine) startJob(args sandbox.StartArgs) (id int, err error) {
	if _, err := m.disk.Write(args.Texts, m.written, args.DataDir); err != nil {
		return 0, err
	}
	m.written = args.Texts
	if args.Container != nil && !args.IsCommand {
		if err := m.replaceContainer(args.Container); err != nil {
			return 0, err
		}
	}
	streams := []int{m.home.null}
	for _, fd := range []int{args.Stdout, args.Stderr} {
		file := must(unix.PidfdGetfd(m.main.pidfd, fd, 0))
		defer func() { check(unix.Close(file)) }()
		check(unix.SetNonblock(file, false))
		streams = append(streams, file)
	}
	j := &job{isNode: !args.IsCommand}
	if j.first, err = m.start(args.Process, streams, j); err != nil {
		return 0, err
	}
	if m.jobs = append(m.jobs, j); j.isNode {
		m.lastStart = args.Process
	}
	return len(m.jobs) - 1, nil
}

func (m *machine) awaitJob(id int, reply replier) {
	if j := m.jobs[id]; j.end != nil {
		reply(j.end, nil)
	} else {
		j.await = reply
	}
}

// reportEnd tells those who wait that a process has ended.
func (m *machine) reportEnd(p *process) {
	j, signal := p.job, childcrash.Signal(strconv.Itoa(int(p.status.Signal())))
	switch {
	case j == nil:
	case j.first == p:
		if j.end = (&sandbox.End{At: m.timeOfDay(), Code: p.exitCode()}); j.await != nil {
			j.await(j.end, nil)
		}
	case j.isNode && signal != "":
		m.crashes = append(m.crashes, childcrash.Crash{PID: p.insideID, Name: p.program, Signal: signal})
		m.reportCrashes()
	}
	if len(m.processes) == 0 {
		m.isStopped, m.isFrozen = false, false
		for _, call := range m.whenGone {
			call()
		}
		m.whenGone = nil
	}
}

func (m *machine) reportCrashes() {
	if len(m.crashes) > 0 && m.awaitCrashes != nil {
		m.awaitCrashes(m.crashes, nil)
		m.crashes, m.awaitCrashes = nil, nil
	}
}

func (m *machine) state() wire.Node {
	n, letter := wire.Node{State: wire.Running}, "S"
	if len(m.processes) == 0 {
		n.State = wire.Gone
	} else if m.isStopped {
		n.State, letter = wire.Stopped, "T"
	}
	for _, p := range m.processes {
		n.Processes = append(n.Processes,
			wire.Process{PID: p.insideID, Name: p.program, State: letter, Threads: len(p.members)})
	}
	return n
}

func (m *machine) signalAll(args wire.SignalArgs, reply replier) {
	gone := wire.Node{State: wire.Gone, Processes: m.state().Processes}
	switch {
	case args.Signal == "stop" || args.Signal == "cont":
		m.isStopped = args.Signal == "stop" && len(m.processes) > 0
		m.enqueue()
		reply(m.state(), nil)
	case args.Signal == "kill" || len(m.processes) == 0:
		m.kill(m.processes...)
		reply(gone, nil)
	case args.Signal == "term":
		for _, p := range m.processes {
			p.signal(unix.SIGTERM)
		}
		patience := m.world.After(args.Patience, func() { m.kill(m.processes...) })
		m.whenGone = append(m.whenGone, patience.Stop, func() { reply(gone, nil) })
	default:
		reply(nil, wire.Errorf(wire.Refused, "signal %q: want stop, cont, term or kill", args.Signal))
	}
}

func (m *machine) signalFirst(name string) (any, error) {
	if len(m.processes) == 0 {
		return nil, wire.Errorf(wire.Unable, "the node is not running")
	}
	first, signal := m.processes[0], unix.SignalNum("SIG"+name)
	caught := signalsIn(statusOf(first.pid), "SigCgt")
	if len(m.processes) > 1 && action.IsShell(first.strings("cmdline")[0]) &&
		caught&setOf(signal) == 0 {
		return nil, action.ShellRefusal(first.program, name)
	}
	first.signal(signal)
	return nil, nil
}

// strings returns the strings in a file of the process in /proc.
func (p *process) strings(name string) []string {
	return strings.Split(string(must(os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.pid, name)))), "\x00")
}

// killMarked kills the jobs in which a process has a variable.
func (m *machine) killMarked(mark string) {
	for _, p := range slices.Clone(m.processes) {
		if !p.hasEnded && slices.Contains(p.strings("environ"), mark) {
			m.killJob(p.job)
		}
	}
}

func (m *machine) killJob(j *job) {
	isOther := func(p *process) bool { return p.job != j }
	m.kill(slices.DeleteFunc(slices.Clone(m.processes), isOther)...)
}

func (m *machine) setSecond(args wire.SecondArgs) (res wire.SecondResult, err error) {
	if args.Run && m.second == nil {
		if len(m.processes) == 0 {
			return res, wire.Errorf(wire.Unable, "the node is not running")
		}
		j := &job{}
		m.secondOutput = &tail.Buffer{}
		output := m.pipeTo(m.secondOutput)
		j.first, err = m.start(m.lastStart, []int{m.home.null, output, output}, j)
		if err = errors.Join(err, unix.Close(output)); err != nil {
			return res, err
		}
		m.second = j
	}
	if m.second == nil {
		return res, nil
	}
	res = wire.SecondResult{Runs: m.second.end == nil, Said: m.secondOutput.String()}
	if !args.Run {
		m.killJob(m.second)
		m.second = nil
		m.skipLogs()
	}
	return res, nil
}
