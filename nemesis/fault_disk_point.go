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
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/failpoint"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// diskFailpoints returns the faults that hit one call to the disk, see package [diskpoint].
func diskFailpoints() []fault {
	at := func(name, doc string, action failpoint.Action, harms history.Harms, more ...Target) fault {
		return fault{name: name, family: "disk", doc: doc, harms: harms,
			targets: append([]Target{Leader, Follower}, more...), needs: []string{wire.BreakDisks},
			requires: keepsData,
			configure: func(s *settings) injector {
				return atFailpoint(action, s.point(), action == failpoint.Fail && s.restartsSurvivor())
			}}
	}
	return []fault{
		at(faultname.DiskPointCrash,
			"the process is killed, or the power fails, at a rarely tested disk failpoint",
			failpoint.Halt, history.EndsProcess|history.LosesData, All),
		// As on a full disk the node reads nothing wrong, so it may exit, but not with a runtime error.
		at(faultname.DiskPointFail,
			"the call at a rarely tested disk failpoint fails once, with EIO or ENOSPC",
			failpoint.Fail, history.FailsDisk|history.FillsDisk),
		at(faultname.DiskPointHang,
			"the call at a rarely tested disk failpoint hangs until the fault is healed",
			failpoint.Hang, history.SlowsDisk),
	}
}

// point reads the failpoint parameter; "" if it is not set.
func (s *settings) point() string {
	text, ok := s.text("point",
		`the failpoint: a call and a path in the data directory, as in "sync wal/*.log"`)
	point, err := failpoint.Parse(text)
	if ok && err != nil {
		s.wrong("point", "%v", err)
	}
	return point
}

// diskTrapper is a host on whose disk traps can be set.
type diskTrapper interface {
	TrapDisk(ctx context.Context, t failpoint.Trap) (failpoint.Hit, error)
}

const (
	// A step accepts any failpoint after half of its duration, within these bounds.
	minPointWait, maxPointWait = time.Second, 5 * time.Second
	// One step in restartOneIn restarts its nodes to reach the failpoints in their recovery code.
	// This applies to crashes and failures without a given failpoint, and never to hangs.
	restartOneIn = 4
	// hitChoice is the name of the choice that holds the [failpoint.Hit] of an earlier run.
	hitChoice = "hit"
)

// trapped is the impact of a trap. The node is unreliable, but other faults may end and start it.
var trapped = impact{declared: history.SlowsDisk}

// failpointInjection is one injection of a fault at a failpoint.
type failpointInjection struct {
	env   *Env
	c     *chooser
	nodes []sut.NodeID
	trap  failpoint.Trap
	disk  badDisk // fails once a call has failed
}

// atFailpoint returns an injector that sets a trap on each node, and waits until one catches a
// call. With an empty failpoint the traps choose.
func atFailpoint(action failpoint.Action, point string, restartSurvivor bool) injector {
	needsProcess := impact{process: cluster.Term} // the process must be able to make a call
	return onDisks(needsProcess, func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID,
		_ diskCounts,
	) (Effect, error) {
		wait := min(max(c.step.For/2, minPointWait), maxPointWait)
		p := &failpointInjection{env: env, c: c, nodes: nodes, disk: badDisk{restart: restartSurvivor},
			trap: drawTrap(c, action, point, env.Pace.Extend(wait))}
		restart := action != failpoint.Hang && choose(c, "restart", func(rng *rand.Rand) bool {
			return rng.IntN(restartOneIn) == 0 && point == ""
		})
		eff := Effect{Nodes: nodes, Undo: p.heal}
		if err := p.begin(ctx, restart); err != nil {
			return eff, asSkip(err)
		}
		limit := wait + verifyLimit
		node, hit, err := p.await(ctx, limit)
		if err != nil {
			return eff, err
		}
		if node == "" {
			return eff, p.miss(ctx, limit, restart)
		}
		env.choices.add(c.step.ID, hitChoice, failpoint.Hit{Point: hit.Point, Wait: hit.Wait})
		evidence := map[string]any{"point": hit.Point, "reached_by": node}
		if hit.Error != "" {
			evidence["error"] = hit.Error
		}
		if action == failpoint.Halt {
			err = p.crash(ctx, evidence)
		} else {
			p.trap.Point = hit.Point // for the other nodes
			_, _, err = p.set(ctx, p.trap)
		}
		if err == nil {
			eff.Evidence = evidence
		}
		return eff, err
	})
}

// drawTrap returns the trap of a step. It does not record the counts of tried failpoints as a
// choice: the hit is all that a replay needs.
func drawTrap(
	c *chooser, action failpoint.Action, point string, wait time.Duration,
) failpoint.Trap {
	t := failpoint.Trap{ID: fmt.Sprint(c.step.piece()), Action: action, Point: point}
	t.NoSpace = action == failpoint.Fail &&
		choose(c, "no space", func(rng *rand.Rand) bool { return rng.IntN(2) == 0 })
	var earlier failpoint.Hit
	switch {
	case point != "":
	case json.Unmarshal(c.step.Chosen[hitChoice], &earlier) == nil:
		t.Point, t.Wait = earlier.Point, earlier.Wait
		c.log.add(c.step.ID, hitChoice, earlier) // a replay of this run needs it even after a miss
	default:
		t.Wait = wait
		_ = json.Unmarshal(c.step.Chosen[failpoint.TriedChoice], &t.Tried) // nothing was tried
	}
	return t
}

// begin sets the traps; with restart, between a kill and a start of the nodes.
func (p *failpointInjection) begin(ctx context.Context, restart bool) error {
	p.env.ledger.set(p.c.step.piece(), forEach(p.nodes, trapped))
	set := func() error {
		_, _, err := p.set(ctx, p.trap)
		return err
	}
	if !restart {
		return set()
	}
	if _, _, err := p.remove(ctx); err != nil { // kill no node whose host has no traps
		return err
	}
	return p.env.restart(ctx, p.c.step.part(0), p.nodes, set)
}

// set sends t to all nodes, and returns a node whose trap has caught a call; "" if none has.
func (p *failpointInjection) set(
	ctx context.Context, t failpoint.Trap,
) (sut.NodeID, failpoint.Hit, error) {
	hits, err := onHosts(p.env, p.nodes, func(_ sut.NodeID, h diskTrapper) (failpoint.Hit, error) {
		return h.TrapDisk(ctx, t)
	})
	for _, id := range p.nodes {
		if hits[id].Point != "" {
			p.disk.fails = hits[id].Error != ""
			return id, hits[id], err
		}
	}
	return "", failpoint.Hit{}, err
}

func (p *failpointInjection) remove(ctx context.Context) (sut.NodeID, failpoint.Hit, error) {
	return p.set(ctx, failpoint.Trap{ID: p.trap.ID})
}

// await waits until a trap has caught a call. node is empty if none did within limit.
func (p *failpointInjection) await(
	ctx context.Context, limit time.Duration,
) (node sut.NodeID, hit failpoint.Hit, err error) {
	limited, cancel := p.env.within(ctx, limit)
	defer cancel()
	p.trap.Tried = nil // the agents have it

	_ = poll(limited, func() bool { // reaching the limit is a valid result
		node, hit, err = p.set(ctx, p.trap)
		return err != nil || node != ""
	})
	return node, hit, err
}

// miss removes the traps, and returns the error of a step whose failpoint was not reached. The step
// is skipped only if it has done nothing to its nodes.
func (p *failpointInjection) miss(ctx context.Context, limit time.Duration, restarted bool) error {
	miss := fmt.Errorf("no node reached %s within %v", cmp.Or(p.trap.Point, "a point"),
		p.env.Pace.Extend(limit).Round(time.Millisecond))
	if late, _, err := p.remove(ctx); err != nil || late != "" || restarted {
		return errors.Join(miss, err)
	}
	return Skip("%v", miss)
}

// crash kills the nodes, or cuts their power, while the calls of the trapped node wait.
func (p *failpointInjection) crash(ctx context.Context, evidence map[string]any) (err error) {
	fileSystem := choose(p.c, "file system", func(rng *rand.Rand) string {
		all := append(wire.FileSystems(), "", "") // none for a kill
		return all[rng.IntN(len(all))]
	})
	// Meanwhile another fault may have damaged a disk. That fault alone ends and starts its node.
	nodes := slices.DeleteFunc(slices.Clone(p.nodes),
		func(id sut.NodeID) bool { return p.env.ledger.of(id).damaged })
	if len(nodes) == 0 {
		return errors.New("another fault has damaged the disk")
	}
	by, dead := p.c.step.part(0).piece(), forEach(nodes, impact{process: cluster.Kill})
	if fileSystem == "" {
		err = p.env.impose(ctx, by, dead)
	} else {
		p.env.ledger.set(by, dead) // the power failure kills them
		evidence["file_system"] = fileSystem
		evidence["lost"], err = p.env.cutPower(ctx, nodes, cluster.PowerFailure{FileSystem: fileSystem})
	}
	_, _, removed := p.remove(ctx)
	return errors.Join(err, removed)
}

// heal removes the traps, and starts the nodes that have no process.
func (p *failpointInjection) heal(ctx context.Context) (any, error) {
	if _, _, err := p.remove(ctx); err != nil && !Skipped(asSkip(err)) {
		return nil, err
	}
	step := p.c.step
	return nil, errors.Join(p.env.impose(ctx, step.part(0).piece(), nil),
		p.env.repairDisks(ctx, step, p.nodes, p.disk))
}
