package nemesis

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// diskFailpoints returns the faults that hit one call to the disk, see package [failpoint].
func diskFailpoints() []fault {
	newFault := func(
		name, doc string, action failpoint.Action, harms history.Harms, more ...Target,
	) fault {
		return fault{name: name, family: "disk", doc: doc, harms: harms,
			targets: append([]Target{Leader, Follower}, more...), needs: []string{wire.BreakDisks},
			nodeTrait: keepsData,
			configure: func(params *paramReader) injector {
				return atFailpoint(action, params.point(),
					action == failpoint.Fail && params.restartsSurvivor())
			}}
	}
	return []fault{
		newFault(faultname.DiskPointCrash,
			"the process is killed, or the power fails, at a rarely tested disk failpoint",
			failpoint.Halt, history.EndsProcess|history.LosesData, All),
		// FillsDisk is declared because, as on a full disk, the node never reads wrong data. The checkers
		// then allow it to exit, but not to crash with a runtime error.
		newFault(faultname.DiskPointFail,
			"the call at a rarely tested disk failpoint fails once, with EIO or ENOSPC",
			failpoint.Fail, history.FailsDisk|history.FillsDisk),
		newFault(faultname.DiskPointHang,
			"the call at a rarely tested disk failpoint hangs until the fault is healed",
			failpoint.Hang, history.SlowsDisk),
	}
}

// point reads the failpoint parameter; "" if it is not set.
func (r *paramReader) point() string {
	text, ok := r.text("point",
		`the failpoint: a call and a path in the data directory, as in "sync wal/*.log"`)
	point, err := failpoint.Parse(text)
	if ok && err != nil {
		r.errorf("point", "%v", err)
	}
	return point
}

const (
	// A step waits for a rarely tested point for half of its duration, clamped to these bounds. After
	// that it accepts any point.
	minPointWait, maxPointWait = time.Second, 5 * time.Second
	// One step in restartOneIn restarts its nodes to reach the failpoints in their recovery code.
	// This applies to crashes and failures without a given failpoint, and never to hangs.
	restartOneIn = 4
	// hitChoice is the name of the choice that holds the [failpoint.Hit] of an earlier run.
	hitChoice = "hit"
)

// failpointArmed is the state of a node with an armed failpoint. The node counts as unreliable, but
// other faults may still kill and start it.
var failpointArmed = faultState{declaredHarms: history.SlowsDisk}

// failpointInjection is one injection of a fault at a failpoint.
type failpointInjection struct {
	env   *Env
	c     *chooser
	nodes []sut.NodeID
	spec  failpoint.Trap
	disk  badDisk // for the repair; returnsErrors is set once a call has failed
}

// atFailpoint returns an injector that arms a failpoint on each node, and waits until a node hits
// it. If point is empty, the agents choose a point, and prefer rarely tested ones.
func atFailpoint(action failpoint.Action, point string, restartSurvivor bool) injector {
	needsProcess := faultState{process: cluster.Term} // the process must be able to make a call
	return onDisks(needsProcess, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		_ diskCounts,
	) (Effect, error) {
		wait := min(max(c.step.For/2, minPointWait), maxPointWait)
		inj := &failpointInjection{env: env, c: c, nodes: nodes,
			disk: badDisk{restartSurvivor: restartSurvivor},
			spec: chooseFailpoint(c, action, point, env.Pace.Extend(wait))}
		restart := action != failpoint.Hang && choose(c, "restart", func(rng *rand.Rand) bool {
			return rng.IntN(restartOneIn) == 0 && point == ""
		})
		eff := Effect{Nodes: nodes, Undo: inj.heal}
		if err := inj.arm(ctx, restart); err != nil {
			return eff, asSkip(err)
		}
		limit := wait + verifyTimeout
		node, hit, err := inj.awaitHit(ctx, limit)
		if err != nil {
			return eff, err
		}
		if node == "" {
			return eff, inj.handleMiss(ctx, limit, restart)
		}
		env.choices.add(c.step.ID, hitChoice, failpoint.Hit{Point: hit.Point, Wait: hit.Wait})
		evidence := map[string]any{"point": hit.Point, "reached_by": node}
		if hit.Error != "" {
			evidence["error"] = hit.Error
		}
		if action == failpoint.Halt {
			err = inj.crash(ctx, evidence)
		} else {
			inj.spec.Point = hit.Point // for the other nodes
			_, _, err = inj.send(ctx, inj.spec)
		}
		if err == nil {
			eff.Evidence = evidence
		}
		return eff, err
	})
}

// chooseFailpoint returns the failpoint to arm for a step: at the given point, or else at the point
// that the replayed run hit, or else at any point. It does not record the counts of tried points as
// a choice, since a replay needs only the hit.
func chooseFailpoint(
	c *chooser, action failpoint.Action, point string, wait time.Duration,
) failpoint.Trap {
	spec := failpoint.Trap{ID: fmt.Sprint(c.step.partID()), Action: action, Point: point}
	spec.NoSpace = action == failpoint.Fail &&
		choose(c, "no space", func(rng *rand.Rand) bool { return rng.IntN(2) == 0 })
	var earlier failpoint.Hit
	switch {
	case point != "":
	case json.Unmarshal(c.step.Chosen[hitChoice], &earlier) == nil:
		spec.Point, spec.Wait = earlier.Point, earlier.Wait
		c.log.add(c.step.ID, hitChoice, earlier) // a replay of this run needs it even after a miss
	default:
		spec.Wait = wait
		_ = json.Unmarshal(c.step.Chosen[failpoint.TriedChoice], &spec.Tried) // absent if none was tried
	}
	return spec
}

// arm arms the failpoint on all nodes. If restart is set, it kills the nodes first and starts them
// afterwards, so that their recovery code can hit the failpoint.
func (inj *failpointInjection) arm(ctx context.Context, restart bool) error {
	inj.env.faults.set(inj.c.step.partID(), sameState(inj.nodes, failpointArmed))
	sendSpec := func() error {
		_, _, err := inj.send(ctx, inj.spec)
		return err
	}
	if !restart {
		return sendSpec()
	}
	if _, _, err := inj.disarm(ctx); err != nil { // check for failpoint support before the kill
		return err
	}
	return inj.env.restart(ctx, inj.c.step.part(0), inj.nodes, sendSpec)
}

// send sends spec to all nodes, and returns a node that has hit the failpoint; "" if none has.
// Sending the same spec again only polls for a hit.
func (inj *failpointInjection) send(
	ctx context.Context, spec failpoint.Trap,
) (sut.NodeID, failpoint.Hit, error) {
	hits, err := onHosts(inj.env, inj.nodes,
		func(_ sut.NodeID, h cluster.Pod) (failpoint.Hit, error) {
			return h.TrapDisk(ctx, spec)
		})
	for _, id := range inj.nodes {
		if hits[id].Point != "" {
			inj.disk.returnsErrors = hits[id].Error != ""
			return id, hits[id], err
		}
	}
	return "", failpoint.Hit{}, err
}

// disarm removes the failpoint from all nodes. Its results are those of send.
func (inj *failpointInjection) disarm(ctx context.Context) (sut.NodeID, failpoint.Hit, error) {
	return inj.send(ctx, failpoint.Trap{ID: inj.spec.ID})
}

// awaitHit waits until a node has hit the failpoint. node is empty if none did within limit.
func (inj *failpointInjection) awaitHit(
	ctx context.Context, limit time.Duration,
) (node sut.NodeID, hit failpoint.Hit, err error) {
	waitCtx, cancel := inj.env.withTimeout(ctx, limit)
	defer cancel()
	inj.spec.Tried = nil // already sent by arm

	_ = poll(waitCtx, func() bool { // a timeout is not an error here
		node, hit, err = inj.send(ctx, inj.spec)
		return err != nil || node != ""
	})
	return node, hit, err
}

// handleMiss disarms a failpoint that no node hit in time, and returns the error of the step. The
// step counts as skipped only if it has done nothing to its nodes.
func (inj *failpointInjection) handleMiss(
	ctx context.Context, limit time.Duration, restarted bool,
) error {
	miss := fmt.Errorf("no node reached %s within %v", cmp.Or(inj.spec.Point, "a point"),
		inj.env.Pace.Extend(limit).Round(time.Millisecond))
	if lateNode, _, err := inj.disarm(ctx); err != nil || lateNode != "" || restarted {
		return errors.Join(miss, err)
	}
	return Skip("%v", miss)
}

// crash kills the nodes, or cuts their power, while the failpoint blocks the node that hit it.
func (inj *failpointInjection) crash(ctx context.Context, evidence map[string]any) (err error) {
	fileSystem := choose(inj.c, "file system", func(rng *rand.Rand) string {
		all := append(wire.FileSystems(), "", "") // "" means a kill instead of a power failure
		return all[rng.IntN(len(all))]
	})
	// Meanwhile another fault may have damaged a node's files. Only that fault may stop and start the
	// node.
	nodes := slices.DeleteFunc(slices.Clone(inj.nodes),
		func(id sut.NodeID) bool { return inj.env.faults.stateOf(id).damaged })
	if len(nodes) == 0 {
		return errors.New("another fault has damaged the disk")
	}
	part, dead := inj.c.step.part(0).partID(), sameState(nodes, faultState{process: cluster.Kill})
	if fileSystem == "" {
		err = inj.env.apply(ctx, part, dead)
	} else {
		inj.env.faults.set(part, dead) // the power failure kills them
		evidence["file_system"] = fileSystem
		evidence["lost"], err = inj.env.cutPower(ctx, nodes, wire.CrashArgs{FileSystem: fileSystem})
	}
	_, _, disarmErr := inj.disarm(ctx)
	return errors.Join(err, disarmErr)
}

// heal disarms the failpoint, and starts the nodes that have no process.
func (inj *failpointInjection) heal(ctx context.Context) (any, error) {
	if _, _, err := inj.disarm(ctx); err != nil && !Skipped(asSkip(err)) {
		return nil, err
	}
	step := inj.c.step
	return nil, errors.Join(inj.env.apply(ctx, step.part(0).partID(), nil),
		inj.env.repairDisks(ctx, step, inj.nodes, inj.disk))
}
