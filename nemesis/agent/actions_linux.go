package agent

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// overrideFile holds the command line of [action.OpOverride]. It is in the only directory that an
// agent's container always shares with the container of its node.
const overrideFile = coverage.Dir + "/command"

// actionFamily returns the ops of package [action].
func (p *processes) actionFamily() op.Family {
	return op.Family{Ops: map[string]op.Handler{action.OpSignal: op.WithArgs(p.signalFirst),
		action.OpKillMarked: op.WithArgs(p.killMarked), action.OpOverride: op.WithArgs(override)}}
}

func (p *processes) signalFirst(ctx context.Context, name string) (any, error) {
	if err := p.Lock(ctx); err != nil {
		return nil, err
	}
	defer p.Mu.Unlock()
	all, err := p.Living()
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, wire.Errorf(wire.Unable, "the node is not running")
	}
	first, sig := all[0], unix.SignalNum("SIG"+name)
	if len(all) > 1 && isShellWithoutTrap(first.PID, sig) {
		return nil, action.ShellRefusal(first.Name, name)
	}
	return nil, unix.Kill(first.PID, sig)
}

// isShellWithoutTrap reports whether a process is a shell that has no handler for sig. Such a shell
// would ignore sig if it were process 1 of a container, but here sig would kill it. For other
// programs a missing handler means nothing: an init such as tini has none, and waits for signals
// with sigtimedwait.
func isShellWithoutTrap(pid int, sig unix.Signal) bool {
	argv, _ := readStrings(fmt.Sprintf("/proc/%d/cmdline", pid)) // it may have ended
	return len(argv) > 0 && action.IsShell(argv[0]) && !procfs.Catches(pid, sig)
}

func (p *processes) killMarked(_ context.Context, mark string) (any, error) {
	all, err := p.Living()
	for _, st := range all { // an error below means that the process has ended
		if env, _ := readStrings(fmt.Sprintf("/proc/%d/environ", st.PID)); slices.Contains(env, mark) {
			_ = unix.Kill(-st.PID, unix.SIGKILL) // its group may have children without the mark
			_ = unix.Kill(st.PID, unix.SIGKILL)
		}
	}
	return nil, err
}

func override(_ context.Context, argv []string) (any, error) {
	if len(argv) == 0 {
		return nil, os.RemoveAll(overrideFile)
	}
	return nil, os.WriteFile(overrideFile, []byte(strings.Join(argv, "\x00")+"\x00"), 0o644)
}
