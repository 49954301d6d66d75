// Package pod controls a node with its fault agent, for every runtime that runs real programs. It
// changes the state of the node's processes, one change at a time, and reports each exit together
// with what the harness had done to the processes. The runtime starts, freezes and limits the
// processes: see [Runner].
package pod

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// CallTimeout bounds a request to a node or an engine. Under load requests take five to ten times
// their median; a request that takes this long will not return.
const CallTimeout = 30 * time.Second

// Runner starts, freezes and limits the processes of one node. Its methods are never called at the
// same time.
type Runner interface {
	// Start starts the node's program after its last process has ended. It returns when the program
	// has been executed. runs says whether that happened; it can be true even with an error. In that
	// case Start calls [Start.Ended] after the program has ended, unless the cluster is taken down
	// before.
	Start(ctx context.Context, s Start) (runs bool, err error)
	// Freeze suspends all processes without a signal, or lets them run again, and returns when that
	// has taken effect. was is the previous state. frozen is the new state, also after an error.
	Freeze(ctx context.Context, freeze, was bool) (frozen bool, err error)
	// KillFrozen kills the processes of a frozen node, so that they end before they run again.
	KillFrozen(ctx context.Context) error
	// Limit is for [cluster.Limiter].
	Limit(ctx context.Context, l cluster.Limits) error
	// Wipe deletes the data of a node that has no processes.
	Wipe(ctx context.Context) error
	// DrainLog copies what the node has written so far to its log.
	DrainLog(ctx context.Context) error
}

// Start describes what to start, and how.
type Start struct {
	Command sut.Command
	// Next selects the build of [cluster.Spec.Next].
	Next bool
	// Preface is written to the node's log before the output of the program.
	Preface string
	// Held leaves the program stopped before its first instruction. It is set only if the runtime
	// supports that: see [Pod.Holds].
	Held bool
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

// Pod is one node. A runtime sets the exported fields before the first use.
type Pod struct {
	beside.Host
	Runner Runner
	// Holds says that the Runner can start a program stopped.
	Holds bool
	// Log is the node's log; nil for a pod without a node.
	Log *Log

	set      *Set
	ownBuild bool // it does not run the build under test, and is never upgraded

	changing sync.Mutex   // serializes changes of the node's processes; guards the next fields
	command  *sut.Command // how it is started; nil for a spare that has not joined
	build    build
	damaged  bool // its last process started on damaged files
	joined   bool // it has the command of a new member

	dirs atomic.Pointer[wire.UsageArgs] // see [Pod.SetDirs]

	polling    sync.Mutex // serializes the polls for coverage, and guards pollFailed
	pollFailed bool

	mu      sync.Mutex // guards the fields below, and is held during a kill
	life    *life      // the latest life; nil before the first start
	frozen  bool
	limited bool // its memory is limited
	// unwatched says why the agent does not watch child processes; see [Pod.watchChildren].
	unwatched string
}

// build is the build that a node runs.
type build int

const (
	first     build = iota
	upgrading       // it runs the other build from its next start on
	upgraded
)

var (
	_ cluster.Host        = (*Pod)(nil)
	_ cluster.ClockSkewer = (*Pod)(nil)
	_ cluster.DiskBreaker = (*Pod)(nil)
	_ cluster.DiskCopier  = (*Pod)(nil)
	_ cluster.Freezer     = (*Pod)(nil)
	_ cluster.Terminator  = (*Pod)(nil)
	_ cluster.Joiner      = (*Pod)(nil)
	_ cluster.Limiter     = (*Pod)(nil)
	_ cluster.Upgrader    = (*Pod)(nil)
)

// ID returns the name of the node.
func (p *Pod) ID() sut.NodeID { return p.Node.ID }

// Attend sets the agent of the pod, and waits until it answers.
func (p *Pod) Attend(ctx context.Context, agent *wire.Client, lastWords func() string) error {
	p.Agent, p.LastWords, p.Frozen = agent, lastWords, p.isFrozen
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	if _, err := agent.Ping(ctx); err != nil {
		return beside.WithLastWords(err, lastWords())
	}
	return nil
}

// Hold runs do while nothing else changes the node's processes.
func (p *Pod) Hold(do func() error) error {
	p.changing.Lock()
	defer p.changing.Unlock()
	return do()
}

// change runs do while nothing else changes the node's processes. verb describes the change in
// errors.
func (p *Pod) change(verb string, do func() error) error {
	if err := p.Hold(do); err != nil {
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

// Freeze implements [cluster.Freezer].
func (p *Pod) Freeze(ctx context.Context) error {
	return p.change("freeze", func() error {
		return p.Host.Freeze(func() error { return p.freeze(ctx) })
	})
}

// freeze freezes the node, if it has a process.
func (p *Pod) freeze(ctx context.Context) error {
	if !p.lives() {
		return nil
	}
	err := p.setFrozen(ctx, true)
	if err == nil && p.lives() {
		return nil
	}
	// A process that waits for its disk cannot be frozen, and a partly frozen process could not be
	// killed.
	// If it has ended meanwhile, the next process must not start frozen.
	return errors.Join(err, p.setFrozen(context.WithoutCancel(ctx), false))
}

// Thaw implements [cluster.Freezer].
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

// Limit implements [cluster.Limiter].
func (p *Pod) Limit(ctx context.Context, l cluster.Limits) error {
	return p.change("set the CPU and memory limits of", func() error {
		if l.CPU < 0 || l.Memory < 0 || math.IsNaN(l.CPU) {
			return errors.New("limits cannot be negative")
		}
		ctx, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		if l.Memory > 0 { // the process may be killed before Limit returns
			p.limitMemory(true)
		}
		err := p.Runner.Limit(ctx, l)
		if err == nil {
			p.limitMemory(l.Memory > 0)
		}
		return err
	})
}

// limitMemory records whether the memory is limited from now on.
func (p *Pod) limitMemory(limited bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limited = limited
	if limited && p.life != nil {
		p.life.did.MemoryLimited = true
	}
}
