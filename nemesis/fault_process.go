package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func processFaults() []fault {
	process := func(
		name, doc string, harms history.Harms, inject injector, command attachspec.Action,
		targets ...Target,
	) fault {
		return fault{name: name, family: "process", doc: doc, harms: harms, targets: targets,
			needs: []string{wire.SignalProcesses}, commands: uses(command), configure: noParams(inject)}
	}
	usualTargets := []Target{Leader, Leader, Follower, Minority}
	paused := process(faultname.Pause, "the process is suspended without noticing it",
		history.PausesProcess, pause, attachspec.Pause, usualTargets...)
	paused.groups, paused.essential, paused.deposesLeader = standardGroups(), true, true
	killed := process(faultname.Kill, "the process is killed, and started again with its data",
		history.EndsProcess, kill, attachspec.Kill, append(usualTargets, All)...)
	killed.groups, killed.deposesLeader = standardGroups(), true
	frozen := process("freeze", "the process is frozen, and SIGCONT cannot resume it",
		history.PausesProcess, signal(freeze), "", usualTargets...)
	frozen.needs = []string{wire.FreezeProcesses}
	frozen.commands = commandUse{}
	return []fault{
		paused, killed,
		process(faultname.KillAll, "all processes are killed at once", history.EndsProcess,
			withLearners(kill), attachspec.Kill, All),
		killLoop(),
		process("stop", "the process is stopped with SIGTERM, and started again",
			history.EndsProcess, terminate, attachspec.Stop, usualTargets...),
		rollingRestart(), upgrade(), frozen, pauseSlowFault(),
	}
}

// freeze suspends processes with the freezer of their control group, without a signal.
const freeze cluster.Signal = "freeze"

// signal returns an injector that stops processes with a signal. Healing continues them, or starts
// them again on their disk if the signal ended them.
func signal(sig cluster.Signal) injector {
	return onTarget(func(*chooser) faultState { return faultState{process: sig} })
}

var (
	// pause suspends processes with SIGSTOP. The kernel still accepts connections and acknowledges
	// data for them, as during a very long garbage collection.
	pause = signal(cluster.Stop)
	kill  = signal(cluster.Kill)
	// terminate ends processes with SIGTERM: they can transfer leadership and write their data.
	terminate = signal(cluster.Term)
)

// processMechanismName is the name of [processMechanism].
const processMechanismName = "process"

// processMechanism ends or suspends processes.
func processMechanism() mechanism {
	return mechanism{name: processMechanismName,
		usedBy: func(s faultState) bool { return s.process != "" },
		apply:  applyProcessState,
		watch: func(ctx context.Context, env *Env, s faultStates) (verifier, error) {
			if c := attachspec.Of(env.System); c != nil {
				return watchSilence(ctx, env, c, s), nil
			}
			state := cluster.Stopped
			for _, one := range s {
				if one.hasNoProcess() {
					state = cluster.Gone
				}
			}
			return func(context.Context) (map[string]any, error) { // applyProcessState has verified it
				return map[string]any{"state": state}, nil
			}, nil
		}}
}

// applyProcessState sends the signal sum.process to a node's process, and checks the result. sum is
// the combined state of all faults on the node. Without a signal, it makes the process run again.
func applyProcessState(ctx context.Context, env *Env, id sut.NodeID, sum, _ faultState) error {
	host := env.Cluster.Host(id)
	want := cluster.Stopped
	switch {
	case sum.process == "" && sum.mayExit():
		if st, err := host.State(ctx); err == nil && st == cluster.Stopped {
			return resume(ctx, host)
		}
		return nil // the fault that may make the node exit starts it when it is healed
	case sum.process == "":
		return ensureRunning(ctx, env, id)
	case sum.hasNoProcess():
		want = cluster.Gone
	default: // suspend the process, but first start it if an earlier fault has ended it
		if st, err := host.State(ctx); err == nil && st == cluster.Gone {
			if err := ensureRunning(ctx, env, id); err != nil {
				return err
			}
		}
	}
	env.noteStop(id, sum.process)
	if err := env.sendSignal(ctx, host, sum.process); err != nil {
		return err
	}
	return checkProcess(ctx, env, id, want)
}

func (e *Env) sendSignal(ctx context.Context, host cluster.Host, sig cluster.Signal) error {
	if t, ok := host.(cluster.Pod); ok && sig == cluster.Term {
		return t.Terminate(ctx, e.Pace.Extend(cluster.UsualPatience))
	}
	if sig != freeze {
		return host.Signal(ctx, sig)
	}
	f, ok := host.(cluster.ManagedHost)
	if !ok {
		return cluster.Unable{Err: errors.New("processes cannot be frozen here")}
	}
	return f.Freeze(ctx)
}

// noteStop records when a shutdown begins, if sig asks for one. The start of the fault may be much
// earlier, and what the node has logged since then is not part of the shutdown.
func (e *Env) noteStop(id sut.NodeID, sig cluster.Signal) {
	if sig == cluster.Term && e.Note != nil {
		e.Note("stopping", id, struct{}{})
	}
}

// checkProcess returns an error if the process of id is not in the state want.
func checkProcess(ctx context.Context, env *Env, id sut.NodeID, want cluster.State) error {
	got, err := env.Cluster.Host(id).State(ctx)
	if err != nil {
		return fmt.Errorf("read the state of %s: %w", id, err)
	}
	if got != want {
		return fmt.Errorf("the process of %s is %s, not %s", id, got, want)
	}
	return nil
}

// eligibleNodes returns the nodes that can be put in the given state despite the other faults in
// effect, or a [Skip] error if there are none. For example, a process cannot be ended twice, and a
// suspended process does not handle SIGTERM.
func (e *Env) eligibleNodes(nodes []sut.NodeID, state faultState) ([]sut.NodeID, error) {
	skewsClocks := state.wall != nil || state.monotonic != nil
	needsProcess := state.process != "" || skewsClocks || state.hasDiskFault() || state.secondProcess
	if !needsProcess {
		return nodes, nil
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(id sut.NodeID) bool {
		switch current := e.faults.stateOf(id); {
		case current.hasNoProcess() || current.damaged:
			return true
		case current.mayHang() && (state.process == freeze || skewsClocks):
			return true
		case current.process == freeze:
			return state.process != cluster.Kill
		default:
			return current.process == cluster.Stop && state.process == cluster.Term
		}
	})
	if len(nodes) == 0 {
		return nil, Skip("another fault has already ended, suspended or blocked the process")
	}
	return nodes, nil
}

// restart kills nodes for step, calls do, and starts the nodes again.
func (e *Env) restart(ctx context.Context, step Step, nodes []sut.NodeID, do func() error) error {
	states := sameState(nodes, faultState{process: cluster.Kill})
	if err := e.awaitMajority(ctx, step, states); err != nil {
		return err
	}
	err := e.apply(ctx, step.partID(), states)
	if err == nil {
		err = do()
	}
	return errors.Join(err, e.apply(ctx, step.partID(), nil))
}

// ensureRunning resumes or starts the process of id. It repeats that until the process runs, since
// a process that looks suspended may be about to exit. It does not start a node that is certainly
// not a member, has lost its disk, or still waits to be added.
func ensureRunning(ctx context.Context, env *Env, id sut.NodeID) error {
	ctx, cancel := context.WithTimeout(ctx, env.stepTimeout())
	defer cancel()
	host := env.Cluster.Host(id)
	var err error
	timeoutErr := poll(ctx, func() bool {
		var st cluster.State
		st, err = host.State(ctx)
		absent := !env.shouldRun(id) || env.members().hasLostDisk(id) || env.members().isUnstarted(id)
		switch {
		case err != nil, st == cluster.Running, st == cluster.Gone && absent:
			return true
		case st == cluster.Gone:
			err = host.Start(ctx)
			env.activity.recordRestart(id)
		default:
			err = resume(ctx, host)
		}
		return err != nil
	})
	if err == nil {
		err = timeoutErr
	}
	if err != nil {
		return fmt.Errorf("bring %s back: %w", id, err)
	}
	return nil
}

// resume continues a process that was stopped by a signal, frozen, or both. It thaws the process
// first, since a frozen process does not handle signals.
func resume(ctx context.Context, host cluster.Host) error {
	if f, ok := host.(cluster.ManagedHost); ok {
		if err := f.Thaw(ctx); err != nil {
			return err
		}
	}
	return host.Signal(ctx, cluster.Cont)
}
