package nemesis

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// minSilence is how long a node of an attached cluster must not respond to count as killed or
	// paused. A single failed request would not expose a supervisor that restarts the node at once.
	minSilence = time.Second
	// silenceTimeout bounds the wait until that silence begins, since a command may return early.
	silenceTimeout = 10 * time.Second
)

// unverified returns a verifier that checks nothing, and gives the reason for that as its evidence.
func unverified(reason string) verifier {
	return func(context.Context) (map[string]any, error) {
		return map[string]any{faultrecord.UnverifiedKey: reason}, nil
	}
}

// watchSilence returns a verifier that waits until the nodes of an attached cluster stop
// responding. The process state that their hosts report is no evidence, since it only reflects
// which commands were run.
func watchSilence(
	ctx context.Context, env *Env, c *attachspec.Cluster, states faultStates,
) verifier {
	if c.HidesNodes() {
		return unverified("the nodes have no endpoints of their own")
	}
	before := env.statuses(ctx, states.nodes())
	return func(ctx context.Context) (map[string]any, error) {
		err := inParallel(states.nodes(), func(id sut.NodeID) error {
			return env.awaitSilence(ctx, c, id)
		})
		hasOpenPort := func(id sut.NodeID) bool {
			return isProbedByPort(c, id) && env.respondsWithin(ctx, id, minSilence)
		}
		if err == nil && slices.ContainsFunc(states.nodes(), hasOpenPort) {
			return unverified("a node has no status request, and its port stayed open")(ctx)
		}
		if err == nil && len(before) < len(states) {
			return unverified("a node did not respond before the fault either")(ctx)
		}
		return map[string]any{"stopped_responding": states.nodes()}, err
	}
}

// isProbedByPort reports whether the only status check of a node is a connection to its port. Such
// a node may seem to respond without running: the kernel accepts connections for a paused process,
// and a proxy such as Docker's even for a killed process.
func isProbedByPort(c *attachspec.Cluster, id sut.NodeID) bool {
	return slices.ContainsFunc(c.Nodes,
		func(n attachspec.Node) bool { return n.ID == id && n.OnlyPort })
}

// watchExits reports an exit for each node of an attached cluster that stops responding during a
// custom fault that ends processes. Call it before the injection: the fault's command may return
// before the process ends, or only after a new process has booted. After the injection, call await
// with the nodes that were hit.
func (e *Env) watchExits(
	ctx context.Context, harms history.Harms, target []sut.NodeID,
) (await func(hit []sut.NodeID)) {
	run, ok := e.Cluster.(cluster.Attached)
	if !ok || !harms.Any(history.EndsProcess|history.RestartsProcess) {
		return func([]sut.NodeID) {}
	}
	c := attachspec.Of(e.System)
	ctx, cancel := context.WithCancel(ctx)
	report := func(id sut.NodeID, at time.Time) {
		run.ReportExit(cluster.Exit{Node: id, At: at, Code: -1, Asked: true, Terminated: true})
	}
	var watching sync.WaitGroup
	for _, id := range target {
		watching.Go(func() {
			for ; !c.HidesNodes() && ctx.Err() == nil; wait.Sleep(ctx, wait.Interval) {
				if at := time.Now(); !e.respondsWithin(ctx, id, minSilence) && ctx.Err() == nil {
					report(id, at)
					return
				}
			}
		})
	}
	return func(hit []sut.NodeID) {
		defer cancel()
		defer time.AfterFunc(c.Timeout, cancel).Stop()
		watching.Wait()
		if c.HidesNodes() { // the nodes cannot be probed, so trust the declared harms
			for _, id := range hit {
				report(id, time.Now())
			}
		}
	}
}

// awaitSilence waits until a node has not responded for minSilence. If the node keeps responding,
// awaitSilence fails the run. The fault's command may have hit another node, and the checkers would
// blame the store for that node's outage.
func (e *Env) awaitSilence(ctx context.Context, c *attachspec.Cluster, id sut.NodeID) error {
	// Keep other faults away from the process: one might resume it in order to kill it.
	defer e.faults.lock(lockKey{id, processMechanismName})()
	action, limit := attachspec.Pause, min(silenceTimeout, c.Timeout)
	if sig := e.faults.stateOf(id).process; sig == cluster.Kill {
		action = attachspec.Kill
	} else if sig == cluster.Term {
		action, limit = attachspec.Stop, c.Timeout
	}
	for began := time.Now(); e.respondsWithin(ctx, id, minSilence); wait.Sleep(ctx, wait.Interval) {
		isLate := time.Since(began) >= limit
		if isProbedByPort(c, id) && (isLate || action == attachspec.Pause) {
			break
		}
		if !isLate {
			continue
		}
		err := fmt.Errorf("%s still responds %v after %s succeeded; check that the command acts on "+
			"this node, and that no supervisor, such as systemd or Kubernetes, restarts the node",
			id, limit, action.Key())
		if run, ok := e.Cluster.(cluster.Attached); ok {
			run.Fail(err)
		}
		return err
	}
	return context.Cause(ctx)
}

// respondsWithin reports whether a node responds to a status request before limit has passed.
func (e *Env) respondsWithin(ctx context.Context, id sut.NodeID, limit time.Duration) (ok bool) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_ = wait.Until(ctx, wait.Interval, func() bool { _, ok = e.status(ctx, id); return ok })
	return ok && ctx.Err() == nil
}
