package agent

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// processes stops, continues and kills all processes of the namespace except the agent. A node may
// consist of several processes (a start script and its children), and any process left running
// would keep talking to its peers.
type processes struct {
	procfs.Table
	// beforeKill is called before SIGKILL or SIGTERM is sent. It may be nil.
	beforeKill func()
}

// signalTimeout bounds the wait until a signal takes effect. A process in an uninterruptible sleep
// can take long to stop.
const signalTimeout = 5 * time.Second

func (p *processes) family() op.Family {
	return op.Family{Capability: wire.SignalProcesses, Needs: "/proc, CAP_KILL", Probe: p.probe,
		Ops: map[string]op.Handler{wire.OpState: p.state, wire.OpSignal: op.WithArgs(p.signal)}}
}

func (p *processes) probe() error {
	_, err := p.nodeState()
	return err
}

func (p *processes) state(context.Context, json.RawMessage) (any, error) {
	return p.nodeState()
}

// nodeState returns the node's current state.
func (p *processes) nodeState() (wire.Node, error) {
	all, err := p.Living()
	if err != nil {
		return wire.Node{}, err
	}
	n := wire.Node{State: wire.Gone, Processes: toWire(all)}
	for _, pr := range all {
		stopped, err := procfs.AllThreadsStopped(pr.PID)
		if err != nil {
			return wire.Node{}, err
		}
		if !stopped {
			n.State = wire.Running
			return n, nil
		}
		n.State = wire.Stopped
	}
	return n, nil
}

// toWire returns the processes in the form of the protocol.
func toWire(all []procfs.Stat) []wire.Process {
	var list []wire.Process
	for _, st := range all {
		list = append(list, st.Process)
	}
	return list
}

func (p *processes) signal(ctx context.Context, args wire.SignalArgs) (any, error) {
	if err := p.Lock(ctx); err != nil {
		return nil, err
	}
	defer p.Mu.Unlock()
	if args.Signal == "term" {
		return p.terminate(ctx, args.Patience)
	}
	ctx, cancel := context.WithTimeout(ctx, signalTimeout)
	defer cancel()
	switch args.Signal {
	case "stop":
		return p.signalUntil(ctx, unix.SIGSTOP, wire.Stopped)
	case "cont":
		return p.signalUntil(ctx, unix.SIGCONT, wire.Running)
	case "kill":
		return p.signalUntil(ctx, unix.SIGKILL, wire.Gone)
	}
	return nil, wire.Errorf(wire.Refused, "signal %q: want stop, cont, term or kill", args.Signal)
}

// terminate sends SIGTERM to all processes, as an operator who restarts a node does, and kills the
// processes that are still running after grace. It returns the processes that were running.
func (p *processes) terminate(ctx context.Context, grace time.Duration) (wire.Node, error) {
	before, err := p.nodeState()
	if err != nil {
		return before, err
	}
	termCtx, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	n, err := p.signalUntil(termCtx, unix.SIGTERM, wire.Gone)
	if err != nil && termCtx.Err() != nil {
		killCtx, cancel := context.WithTimeout(ctx, signalTimeout)
		defer cancel()
		n, err = p.signalUntil(killCtx, unix.SIGKILL, wire.Gone)
	}
	n.Processes = before.Processes
	return n, err
}

// signalUntil sends sig once to every process, including any that start meanwhile, until the node
// is in the state want. If the node is gone, signalUntil succeeds whatever want is, and returns the
// processes that it signalled.
func (p *processes) signalUntil(
	ctx context.Context, sig unix.Signal, want string,
) (wire.Node, error) {
	sent := map[procfs.Key]wire.Process{}
	var n wire.Node
	for wait := 20 * time.Microsecond; ; wait = min(2*wait, 5*time.Millisecond) {
		foundNew, err := p.send(sig, sent)
		// If every process had the signal already, none has started since n was read, so n is valid.
		if err != nil || n.State == want && !foundNew {
			return n, err
		}
		if !procfs.Sleep(ctx, wait) {
			return n, wire.Errorf(wire.Unverified, "%s was sent, but the node is still not %s: %+v",
				unix.SignalName(sig), want, n.Processes)
		}
		if n, err = p.nodeState(); err != nil || n.State == wire.Gone {
			n.Processes = slices.Collect(maps.Values(sent))
			return n, err
		}
	}
}

// send sends sig to the processes that have not received it yet, and reports whether there were
// any. It stops a process only after its parent has stopped: a parent that is waiting for a child's
// exec cannot stop before that, and a stopped child would never exec.
func (p *processes) send(
	sig unix.Signal, sent map[procfs.Key]wire.Process,
) (foundNew bool, err error) {
	if len(sent) == 0 && (sig == unix.SIGKILL || sig == unix.SIGTERM) && p.beforeKill != nil {
		p.beforeKill()
	}
	alive, err := p.Living()
	if err != nil {
		return false, err
	}
	perProcessSig := sig
	// A process in the middle of fork completes the call before it stops, and its child is not yet in
	// /proc. The kernel passes a signal on to that child only if the signal was sent to a group of
	// processes. So broadcast it: if the agent is process 1, PID -1 means all other processes of the
	// pod, parents first.
	if len(sent) == 0 && p.Self == 1 && (sig == unix.SIGSTOP || sig == unix.SIGCONT) &&
		unix.Kill(-1, sig) == nil {
		perProcessSig = 0 // the loop below then only checks that each process may be signalled
		if launcherPID := p.Launcher(); launcherPID != 0 {
			// The launcher must keep running to report the node's exit. An error means that it is gone.
			_ = unix.Kill(launcherPID, unix.SIGCONT)
		}
	}
	for _, st := range alive {
		key := st.Key()
		if _, got := sent[key]; got {
			continue
		}
		foundNew = true
		if perProcessSig == unix.SIGSTOP && slices.ContainsFunc(alive, func(other procfs.Stat) bool {
			if other.PID != st.Parent {
				return false
			}
			stopped, err := procfs.AllThreadsStopped(other.PID)
			return err == nil && !stopped
		}) {
			continue
		}
		if err := unix.Kill(st.PID, perProcessSig); err != nil && !procfs.Gone(err) {
			return foundNew, wire.Errorf(wire.Unable, "send %s to process %d (%s): %v",
				unix.SignalName(sig), st.PID, st.Name, err)
		}
		sent[key] = st.Process
	}
	return foundNew, nil
}
