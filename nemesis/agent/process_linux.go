package agent

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// processes stops, continues and kills all processes of the namespace except the agent. A node may
// consist of several processes (a launcher and its children), and any process left running would
// keep talking to its peers.
type processes struct {
	procfs.Table
	// beforeEnd is called before the processes get a signal that ends them. It may be nil.
	beforeEnd func()
}

// signalTimeout bounds the wait until a signal takes effect. A process in an uninterruptible sleep
// can take long to stop.
const signalTimeout = 5 * time.Second

func (p *processes) family() op.Family {
	return op.Family{Ability: wire.SignalProcesses, Needs: "/proc, CAP_KILL", Try: p.try,
		Ops: map[string]op.Handler{wire.OpState: p.state, wire.OpSignal: op.Takes(p.signal)}}
}

func (p *processes) try() error {
	_, err := p.look()
	return err
}

func (p *processes) state(context.Context, json.RawMessage) (any, error) {
	return p.look()
}

// look returns the node's current state.
func (p *processes) look() (wire.Node, error) {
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
	p.Mu.Lock()
	defer p.Mu.Unlock()
	if args.Signal == "term" {
		return p.terminate(ctx, args.Patience)
	}
	ctx, cancel := context.WithTimeout(ctx, signalTimeout)
	defer cancel()
	switch args.Signal {
	case "stop":
		return p.until(ctx, unix.SIGSTOP, wire.Stopped)
	case "cont":
		return p.until(ctx, unix.SIGCONT, wire.Running)
	case "kill":
		return p.until(ctx, unix.SIGKILL, wire.Gone)
	}
	return nil, wire.Errorf(wire.Refused, "signal %q: want stop, cont, term or kill", args.Signal)
}

// terminate sends SIGTERM to all processes, as an operator who restarts a node does, and kills the
// processes that are still running after patience. It returns the processes that were running.
func (p *processes) terminate(ctx context.Context, patience time.Duration) (wire.Node, error) {
	before, err := p.look()
	if err != nil {
		return before, err
	}
	asked, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	n, err := p.until(asked, unix.SIGTERM, wire.Gone)
	if err != nil && asked.Err() != nil {
		killing, cancel := context.WithTimeout(ctx, signalTimeout)
		defer cancel()
		n, err = p.until(killing, unix.SIGKILL, wire.Gone)
	}
	n.Processes = before.Processes
	return n, err
}

// until sends sig to all processes, including new processes, until the node is in the wanted state.
// If the node is gone there is nothing to stop or continue: that is a result, not an error. It then
// returns the processes that got the signal.
func (p *processes) until(ctx context.Context, sig unix.Signal, want string) (wire.Node, error) {
	sent := map[procfs.Key]wire.Process{}
	var n wire.Node
	for wait := 20 * time.Microsecond; ; wait = min(2*wait, 5*time.Millisecond) {
		sending, err := p.send(sig, sent)
		// With nothing left to send, no process has started since the state was read.
		if err != nil || n.State == want && !sending {
			return n, err
		}
		if !procfs.Sleep(ctx, wait) {
			return n, wire.Errorf(wire.Unverified, "%s was sent, but the node is still not %s: %+v",
				unix.SignalName(sig), want, n.Processes)
		}
		if n, err = p.look(); err != nil || n.State == wire.Gone {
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
) (some bool, err error) {
	if len(sent) == 0 && (sig == unix.SIGKILL || sig == unix.SIGTERM) && p.beforeEnd != nil {
		p.beforeEnd()
	}
	alive, err := p.Living()
	if err != nil {
		return false, err
	}
	each := sig
	// A process that is in fork completes it before it stops, and its child is not yet in /proc. The
	// kernel passes a signal on to that child only if the signal is for many processes. For process
	// 1, the PID -1 means all other processes of its pod, parents first.
	if len(sent) == 0 && p.Self == 1 && (sig == unix.SIGSTOP || sig == unix.SIGCONT) &&
		unix.Kill(-1, sig) == nil {
		each = 0 // only finds the processes that the agent may not signal
		if gate := p.Gate(); gate != 0 {
			_ = unix.Kill(gate, unix.SIGCONT) // it must report the node's exit, unless it has ended
		}
	}
	for _, st := range alive {
		key := st.Key()
		if _, got := sent[key]; got {
			continue
		}
		some = true
		if each == unix.SIGSTOP && slices.ContainsFunc(alive, func(other procfs.Stat) bool {
			if other.PID != st.Parent {
				return false
			}
			stopped, err := procfs.AllThreadsStopped(other.PID)
			return err == nil && !stopped
		}) {
			continue
		}
		if err := unix.Kill(st.PID, each); err != nil && !procfs.Gone(err) {
			return some, wire.Errorf(wire.Unable, "send %s to process %d (%s): %v",
				unix.SignalName(sig), st.PID, st.Name, err)
		}
		sent[key] = st.Process
	}
	return some, nil
}
