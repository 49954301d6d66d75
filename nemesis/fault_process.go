package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

func processes() []fault {
	process := func(
		name, doc string, harms history.Harms, inject injector, by attachspec.Action, targets ...Target,
	) fault {
		return fault{name: name, family: "process", doc: doc, harms: harms, targets: targets,
			needs: []string{wire.SignalProcesses}, commands: uses(by), configure: fixed(inject)}
	}
	some := []Target{Leader, Leader, Follower, Minority}
	paused := process(faultname.Pause, "the process is suspended without noticing it",
		history.PausesProcess, pause, attachspec.Pause, some...)
	paused.standard, paused.essential, paused.deposes = true, true, true
	killed := process(faultname.Kill, "the process is killed, and started again with its data",
		history.EndsProcess, kill, attachspec.Kill, append(some, All)...)
	killed.standard, killed.deposes = true, true
	frozen := process("freeze", "the process is frozen, and SIGCONT cannot resume it",
		history.PausesProcess, signal(freeze), "", some...)
	frozen.needs, frozen.commands = []string{wire.FreezeProcesses}, commandUse{}
	return []fault{
		paused, killed,
		process(faultname.KillAll, "all processes are killed at once", history.EndsProcess,
			withLearners(kill), attachspec.Kill, All),
		killLoop(),
		process("stop", "the process is stopped with SIGTERM, and started again",
			history.EndsProcess, terminate, attachspec.Stop, some...),
		rollingRestart(), upgrade(), frozen, pauseSlowly(),
	}
}

// freeze suspends processes with the freezer of their control group, without a signal.
const freeze cluster.Signal = "freeze"

// signal returns an injector that stops processes with a signal. Healing continues them, or starts
// them again on their disk if the signal ended them.
func signal(sig cluster.Signal) injector {
	return onTarget(func(*chooser) impact { return impact{process: sig} })
}

var (
	// pause suspends processes with SIGSTOP. The kernel still accepts connections and acknowledges
	// data for them, as during a very long garbage collection.
	pause = signal(cluster.Stop)
	kill  = signal(cluster.Kill)
	// terminate ends processes with SIGTERM: they can transfer leadership and write their data.
	terminate = signal(cluster.Term)
)

// processKind is the name of [holdingProcesses].
const processKind = "process"

// holdingProcesses is the kind of impact that ends or suspends processes.
func holdingProcesses() kind {
	return kind{name: processKind, in: func(h impact) bool { return h.process != "" },
		apply: holdProcess,
		watch: func(ctx context.Context, env *Env, h impacts) (verifier, error) {
			if c := attachspec.Of(env.System); c != nil {
				return watchSilence(ctx, env, c, h), nil
			}
			state := cluster.Stopped
			for _, one := range h {
				if one.hasNoProcess() {
					state = cluster.Gone
				}
			}
			return func(context.Context) (map[string]any, error) { // holdProcess has verified it
				return map[string]any{"state": state}, nil
			}, nil
		}}
}

// holdProcess sends a process the signal in sum, or makes it run again if there is none.
func holdProcess(ctx context.Context, env *Env, id sut.NodeID, sum, _ impact) error {
	host, want := env.Cluster.Host(id), cluster.Stopped
	switch {
	case sum.process == "" && sum.mayExit():
		if st, err := host.State(ctx); err == nil && st == cluster.Stopped {
			return resume(ctx, host)
		}
		return nil // it is started when the reason for that is healed
	case sum.process == "":
		return revive(ctx, env, id)
	case sum.hasNoProcess():
		want = cluster.Gone
	default: // another fault that is already healed may have ended it
		if st, err := host.State(ctx); err == nil && st == cluster.Gone {
			if err := revive(ctx, env, id); err != nil {
				return err
			}
		}
	}
	if err := env.send(ctx, host, sum.process); err != nil {
		return err
	}
	return expect(ctx, env, id, want)
}

func (e *Env) send(ctx context.Context, host cluster.Host, sig cluster.Signal) error {
	if t, ok := host.(cluster.Terminator); ok && sig == cluster.Term {
		return t.Terminate(ctx, e.Pace.Extend(cluster.UsualPatience))
	}
	if sig != freeze {
		return host.Signal(ctx, sig)
	}
	f, ok := host.(cluster.Freezer)
	if !ok {
		return cluster.Unable{Err: errors.New("processes cannot be frozen here")}
	}
	return f.Freeze(ctx)
}

// expect returns an error if the process of id is not in the state want.
func expect(ctx context.Context, env *Env, id sut.NodeID, want cluster.State) error {
	got, err := env.Cluster.Host(id).State(ctx)
	if err != nil {
		return fmt.Errorf("read the state of %s: %w", id, err)
	}
	if got != want {
		return fmt.Errorf("the process of %s is %s, not %s", id, got, want)
	}
	return nil
}

// reachable returns the nodes to which h can be applied. A process cannot be ended twice, and a
// suspended process does not respond to requests.
func (e *Env) reachable(nodes []sut.NodeID, h impact) ([]sut.NodeID, error) {
	if h.process == "" && h.wall == nil && h.monotonic == nil && !h.badDisk() && !h.doubled {
		return nodes, nil // it does not need a running process
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(id sut.NodeID) bool {
		switch now := e.ledger.of(id); {
		case now.hasNoProcess() || now.damaged:
			return true
		case now.mayHang() && (h.process == freeze || h.wall != nil || h.monotonic != nil):
			return true
		case now.process == freeze:
			return h.process != cluster.Kill
		default:
			return now.process == cluster.Stop && h.process == cluster.Term
		}
	})
	if len(nodes) == 0 {
		return nil, Skip("another fault has already ended, suspended or blocked the process")
	}
	return nodes, nil
}

// restart kills nodes for step, calls do, and starts the nodes again.
func (e *Env) restart(ctx context.Context, step Step, nodes []sut.NodeID, do func() error) error {
	h := forEach(nodes, impact{process: cluster.Kill})
	if err := e.awaitMajority(ctx, step, h); err != nil {
		return err
	}
	err := e.impose(ctx, step.piece(), h)
	if err == nil {
		err = do()
	}
	return errors.Join(err, e.impose(ctx, step.piece(), nil))
}

// revive continues or starts the process of id until it runs: a process that looks stopped may be
// about to exit. It does not start a node that is certainly not a member or has lost its disk.
func revive(ctx context.Context, env *Env, id sut.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, env.stepLimit())
	defer cancel()
	host := env.Cluster.Host(id)
	var err error
	late := poll(ctx, func() bool {
		var st cluster.State
		st, err = host.State(ctx)
		absent := !env.belongs(id) || env.members.isLost(id) || env.members.isUnstarted(id)
		switch {
		case err != nil || st == cluster.Running || st == cluster.Gone && absent:
			return true
		case st == cluster.Gone:
			err = host.Start(ctx)
			env.activity.restarted(id)
		default:
			err = resume(ctx, host)
		}
		return err != nil
	})
	if err == nil {
		err = late
	}
	if err != nil {
		return fmt.Errorf("bring %s back: %w", id, err)
	}
	return nil
}

// resume continues a process that was stopped by a signal, frozen, or both. It thaws the process
// first, since a frozen process does not handle signals.
func resume(ctx context.Context, host cluster.Host) error {
	if f, ok := host.(cluster.Freezer); ok {
		if err := f.Thaw(ctx); err != nil {
			return err
		}
	}
	return host.Signal(ctx, cluster.Cont)
}
