// Package pod controls pods, for every runtime that runs real programs. A pod is a node together
// with the fault agent that shares its namespaces. The package changes the state of the node's
// processes, one change at a time, and reports each exit together with what the harness had done to
// the processes. The runtime starts, freezes and limits the processes: see [Runner].
package pod

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// CallTimeout bounds a request to a node or an engine. Under load requests take five to ten times
// their median; a request that takes this long will not return.
const CallTimeout = 30 * time.Second

// Runner starts, freezes and limits the processes of one node. Its methods are never called at the
// same time.
type Runner interface {
	// Start starts the node's program after its last process has ended. It returns when the program
	// has been executed. started says whether that happened, and can be true even with an error. If
	// it is true, Start calls [Start.Ended] after the program has ended, unless the cluster is taken
	// down before.
	Start(ctx context.Context, s Start) (started bool, err error)
	// Exec starts the command of s.Action beside the node's processes, with env added to their
	// environment. Unless it returns an error, it calls [Start.Ended] once output is complete.
	Exec(ctx context.Context, s Start, env map[string]string, output io.Writer) error
	// Freeze suspends all processes without a signal, or lets them run again, and returns when that
	// has taken effect. wasFrozen is the previous state. frozen is the new state, also after an
	// error.
	Freeze(ctx context.Context, freeze, wasFrozen bool) (frozen bool, err error)
	// KillFrozen kills the processes of a frozen node, so that they end before they run again.
	KillFrozen(ctx context.Context) error
	// Limit sets the node's CPU and memory limits; see [cluster.ManagedHost].
	Limit(ctx context.Context, l cluster.Limits) error
	// Wipe deletes the data of a node that has no processes.
	Wipe(ctx context.Context) error
	// DrainLog copies what the node has written so far to its log.
	DrainLog(ctx context.Context) error
}

// Start describes what to start, and how.
type Start struct {
	Command sut.Command
	// Action changes the command line of this start only; see [action.Action.CommandLine].
	Action action.Action
	// Next selects the build that the cluster is upgraded to, [cluster.Spec.Next].
	Next bool
	// Preface is written to the node's log before the output of the program.
	Preface string
	// Stopped leaves the program stopped before its first instruction. It is set only if the runtime
	// supports that: see [Pod.CanStartStopped].
	Stopped bool
	// Ended must be called when the program's first process has ended.
	Ended func(End)
}

// End describes how the first process of a program ended. OOM says that the kernel killed one of
// its processes because memory was short.
type End struct {
	At   time.Time
	Code int
	OOM  bool
}

// Pod is one node with its agent. A runtime sets the exported fields before the first use.
type Pod struct {
	beside.Host
	Runner Runner
	// CanStartStopped says that the Runner can start a program stopped.
	CanStartStopped bool
	// Log is the node's log; nil for the pod of a client driver.
	Log *Log

	set *Set
	// hasOwnBuild says that the node does not run the build under test, and so is never upgraded.
	hasOwnBuild bool

	// changeMu serializes changes of the node's processes, and guards the next four fields.
	changeMu sync.Mutex
	// command starts the node. It is nil after a wipe, and for a spare that has not joined.
	command *sut.Command
	upgrade upgradeState
	// startedOnDamagedDisk says that a fault had damaged the node's files before its last start.
	startedOnDamagedDisk bool
	// joined says that command came from [Pod.Join], and not from the initial cluster.
	joined bool

	dirs atomic.Pointer[wire.UsageArgs] // see [Pod.SetDirs]

	logFiles logFiles

	pollMu     sync.Mutex // serializes the polls for coverage, and guards pollFailed
	pollFailed bool       // the last poll failed, so the agent must repeat its result

	mu            sync.Mutex   // guards the fields below, and is held during a kill
	current       *incarnation // the latest incarnation; nil before the first start
	frozen        bool
	memoryLimited bool
	// unwatchedReason says why the agent does not watch child processes; see [Pod.watchChildren].
	unwatchedReason string
}

// upgradeState says which build a node runs.
type upgradeState int

const (
	originalBuild  upgradeState = iota // the node runs the build that the cluster started with
	upgradePending                     // the node runs the new build from its next start on
	upgraded                           // the node has started with the new build
)

var _ cluster.Pod = (*Pod)(nil)

// ID returns the name of the node.
func (p *Pod) ID() sut.NodeID { return p.Node.ID }

// ConnectAgent sets the agent of the pod, waits until it responds, and closes the network.
// lastWords returns the end of the agent's standard error, which is added to errors.
func (p *Pod) ConnectAgent(ctx context.Context, agent *wire.Client, lastWords func() string) error {
	p.Agent, p.LastWords, p.Frozen = agent, lastWords, p.isFrozen
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	if _, err := agent.Ping(ctx); err != nil {
		return beside.WithLastWords(err, lastWords())
	}
	return p.closeNetwork(ctx)
}

// WithLock runs do while nothing else changes the node's processes.
func (p *Pod) WithLock(do func() error) error {
	p.changeMu.Lock()
	defer p.changeMu.Unlock()
	return do()
}

// change runs do while nothing else changes the node's processes. verb describes the change in
// errors.
func (p *Pod) change(verb string, do func() error) error {
	if err := p.WithLock(do); err != nil {
		return fmt.Errorf("%s %s: %w", verb, p.ID(), p.Explain(err))
	}
	return nil
}

// State implements [cluster.Host].
func (p *Pod) State(ctx context.Context) (cluster.State, error) {
	n, err := p.Agent.State(ctx)
	if err != nil {
		return "", fmt.Errorf("ask the agent of %s: %w", p.ID(), p.Explain(err))
	}
	switch n.State {
	case wire.Running:
		if p.isFrozen() {
			return cluster.Stopped, nil
		}
		return cluster.Running, nil
	case wire.Stopped:
		return cluster.Stopped, nil
	case wire.Gone:
		return cluster.Gone, nil
	}
	return "", fmt.Errorf("ask the agent of %s: got the unknown state %q", p.ID(), n.State)
}

// Freeze implements [cluster.ManagedHost].
func (p *Pod) Freeze(ctx context.Context) error {
	return p.change("freeze", func() error {
		return p.Host.Freeze(func() error { return p.freeze(ctx) })
	})
}

// freeze freezes the node, if it has a process.
func (p *Pod) freeze(ctx context.Context) error {
	if !p.isAlive() {
		return nil
	}
	err := p.setFrozen(ctx, true)
	if err == nil && p.isAlive() {
		return nil
	}
	// Undo the freeze in two cases. If it failed, as it does while a process waits for its disk, the
	// partly frozen node could not be killed. If the node has exited meanwhile, its next process must
	// not start frozen.
	return errors.Join(err, p.setFrozen(context.WithoutCancel(ctx), false))
}

// Thaw implements [cluster.ManagedHost].
func (p *Pod) Thaw(ctx context.Context) error {
	return p.change("thaw", func() error { return p.setFrozen(ctx, false) })
}

func (p *Pod) setFrozen(ctx context.Context, freeze bool) error {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	frozen, err := p.Runner.Freeze(ctx, freeze, p.isFrozen())
	p.mu.Lock()
	defer p.mu.Unlock()
	p.frozen = frozen
	return err
}

func (p *Pod) isFrozen() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.frozen
}

// Limit implements [cluster.ManagedHost].
func (p *Pod) Limit(ctx context.Context, l cluster.Limits) error {
	return p.change("set the CPU and memory limits of", func() error {
		if l.CPU < 0 || l.Memory < 0 || math.IsNaN(l.CPU) {
			return errors.New("limits cannot be negative")
		}
		ctx, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		if l.Memory > 0 { // the process may be killed before Limit returns
			p.recordMemoryLimit(true)
		}
		err := p.Runner.Limit(ctx, l)
		if err == nil {
			p.recordMemoryLimit(l.Memory > 0)
		}
		return err
	})
}

// recordMemoryLimit records whether the memory is limited from now on.
func (p *Pod) recordMemoryLimit(limited bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.memoryLimited = limited
	if limited && p.current != nil {
		p.current.actions.MemoryLimited = true
	}
}
