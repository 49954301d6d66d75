package nemesis

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/wire"
)

func rollingRestart() fault {
	return fault{name: faultname.RollingRestart, family: "process", groups: []string{usualGroup},
		doc:   "the nodes are restarted one after the other, as in an upgrade",
		harms: history.RestartsProcess, majority: alwaysKept, commands: uses(attachspec.Stop),
		targets: []Target{All}, needs: []string{wire.SignalProcesses},
		configure: noParams(targeted(restartInTurn("restarted", nil)))}
}

// UpgradeFault is the name of the fault for which [Plan] has two fixed times: a minority is
// upgraded after a third of the faults, and the other nodes after two thirds. The faults in between
// affect a cluster with both builds.
const UpgradeFault = faultname.Upgrade

func upgrade() fault {
	return fault{name: UpgradeFault, family: "process", optional: true, twoPhase: true,
		majority: alwaysKept,
		doc:      "the nodes are restarted one after the other with the build of --upgrade-to",
		harms:    history.RestartsProcess, nodeTrait: underTest,
		targets: []Target{Minority, All}, needs: []string{wire.SignalProcesses},
		configure: noParams(withLearners(func(ctx context.Context, env *Env, step Step) (Effect, error) {
			env.changer().upgrading.Store(true)
			return targetedIf(underTest, restartInTurn("upgraded", useNewBuild))(ctx, env, step)
		}))}
}

// useNewBuild makes the next process of a host run the new build. It reports whether that is a
// change.
func useNewBuild(host cluster.Host) bool {
	u, ok := host.(cluster.ManagedHost)
	return ok && u.Upgrade()
}

// restartInTurn returns an injector that restarts nodes one after the other. change, if not nil, is
// called before each restart. If change returns false, the node is skipped. evidenceKey names the
// action, such as "upgraded". Only a failed restart leaves something to heal.
func restartInTurn(evidenceKey string, change func(cluster.Host) bool) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		var doneNodes []sut.NodeID
		evidence := map[string]any{}
		for i, id := range nodes {
			unchanged := change != nil && !change(env.Cluster.Host(id))
			if unchanged || !env.shouldRun(id) {
				continue
			}
			stopped, err := terminate(ctx, env, c.step.part(i).withTarget(Target(id)))
			if Skipped(err) { // another fault has stopped it
				if change != nil { // it starts with the change when that fault is healed
					doneNodes = append(doneNodes, id)
				}
				continue
			}
			doneNodes = append(doneNodes, id)
			if reason := faultrecord.UnverifiedIn(stopped.Evidence); reason != "" {
				evidence[faultrecord.UnverifiedKey] = reason
			}
			if err == nil {
				_, err = stopped.Undo(ctx)
			}
			if err == nil {
				err = env.awaitResponse(ctx, id, max(readyTimeout, env.bootLimit))
			}
			if err != nil {
				return Effect{Nodes: doneNodes, Undo: stopped.Undo}, err
			}
		}
		if len(doneNodes) == 0 {
			return Effect{}, Skip("none of the nodes %v could be %s", nodes, evidenceKey)
		}
		evidence[evidenceKey] = doneNodes
		return Effect{Nodes: doneNodes, Evidence: evidence}, nil
	}
}

// readyTimeout bounds the time until a node responds after a restart: a JVM takes some seconds.
const readyTimeout = 10 * time.Second

// awaitReady waits until a node responds. It returns errExited at once if the node's process has
// exited.
func (e *Env) awaitReady(ctx context.Context, id sut.NodeID) error {
	return e.awaitResponse(ctx, id, readyTimeout)
}

// awaitResponse is like [Env.awaitReady] with the given timeout.
func (e *Env) awaitResponse(ctx context.Context, id sut.NodeID, limit time.Duration) error {
	ctx, cancel := e.waits.begin(ctx, e.Pace.Extend(limit), string(id)+" to respond after its start")
	defer cancel()
	var lastErr error
	err := poll(ctx, func() bool {
		if _, lastErr = e.Admin.Status(ctx, id); lastErr == nil {
			return true
		}
		st, err := e.Cluster.Host(id).State(ctx)
		if err == nil && st == cluster.Gone {
			lastErr = errExited
		}
		return errors.Is(lastErr, errExited)
	})
	if lastErr != nil {
		return fmt.Errorf("%s does not answer after its start: %w", id, errors.Join(err, lastErr))
	}
	return nil
}

var errExited = errors.New("its process has exited")
