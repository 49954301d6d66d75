package nemesis

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

func maintenances() []fault {
	return []fault{{name: faultname.Maintenance, family: "maintenance", harms: history.HarmsNothing,
		doc: "the node repeatedly does the maintenance work that its system defines, such as " +
			"compaction, defragmentation or snapshots",
		targets: []Target{Leader, Follower, All}, lacks: lacksMaintenance, prefersVoters: true,
		commands: usesIfNamed(),
		configure: func(s *settings) injector {
			work, _ := s.text("work", "the name of the maintenance work, as the system defines it")
			r := rhythm{on: time.Millisecond, least: 20 * time.Millisecond}
			return aimed(maintain(work, r.with(s)))
		}}}
}

// lacksMaintenance returns what the fault needs and s does not support.
func lacksMaintenance(s sut.System) string {
	if len(capability.Of(s).Maintenance) == 0 {
		return string(sut.FeatureMaintenance)
	}
	return ""
}

// Maintainer is an [Admin] that can start maintenance work on a node. driver.Local and
// driver.Remote implement it.
type Maintainer interface {
	Maintain(ctx context.Context, id sut.NodeID, work string) error
}

// maintain returns an injector that makes nodes do maintenance work until the fault is healed, see
// [sut.Maintained], so that other faults happen in the middle of it. If work is empty, each request
// chooses the work at random. It harms nothing, and so has no entry in the ledger.
func maintain(work string, r rhythm) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		admin, able := env.Admin.(Maintainer)
		if !able {
			return Effect{}, Skip("this run cannot start maintenance work on nodes")
		}
		if c.step.Target == All { // other nodes need not know the requests
			nodes = without(nodes, env.nonVoters())
		}
		m := &maintenance{env: env, admin: admin, works: capability.Of(env.System).Maintenance,
			on: r.on, pauses: []time.Duration{r.off}, failed: map[sut.NodeID]error{}}
		if work != "" {
			if !slices.Contains(m.works, work) {
				return Effect{}, Skip("unknown maintenance work %q; the system defines: %s", work,
					strings.Join(m.works, ", "))
			}
			m.works = []string{work}
		}
		if r.off == 0 {
			if drawn := choose(c, "phases", r.drawPhases); len(drawn) > 0 {
				m.pauses = drawn
			}
		}
		requests, abort := context.WithCancel(context.WithoutCancel(ctx))
		inForce, stop := context.WithCancel(requests)
		m.stop, m.abort = stop, abort
		for i, id := range nodes {
			own := env.chooser(c.step.part(i * repeatStride))
			m.workers.Go(func() { m.keepBusy(requests, inForce, own, id) })
		}
		evidence, err := m.awaitWork(ctx, nodes)
		return Effect{Nodes: nodes, Evidence: evidence, Undo: m.end}, err
	}
}

// maintenance is one injection of the fault. Each node works at its own pace, and is asked again
// after a failure, since another fault may have stopped it for a while.
type maintenance struct {
	env    *Env
	admin  Maintainer
	works  []string
	on     time.Duration // is added to each pause
	pauses []time.Duration

	workers     sync.WaitGroup
	stop, abort func() // stop prevents further requests; abort cancels the open ones, too

	mu     sync.Mutex           // guards the fields below
	times  int                  // how often some work was done
	done   string               // the latest such work
	failed map[sut.NodeID]error // the latest error of each node
}

// keepBusy asks a node for work until inForce ends.
func (m *maintenance) keepBusy(ctx, inForce context.Context, c *chooser, id sut.NodeID) {
	draw := func(rng *rand.Rand) string { return m.works[rng.IntN(len(m.works))] }
	work, rng := choose(c, "work", draw), c.step.part(0).rng()
	for i := 0; inForce.Err() == nil; i, work = i+1, draw(rng) {
		limited, cancel := m.env.within(ctx, doLimit)
		err := m.env.activity.send(request{maintenanceRequest, id},
			func() error { return m.admin.Maintain(limited, id, work) })
		cancel()
		m.mu.Lock()
		if err == nil {
			m.times, m.done = m.times+1, work
		} else {
			m.failed[id] = fmt.Errorf("start maintenance work %s on %s: %w", work, id, err)
		}
		m.mu.Unlock()
		wait.Sleep(inForce, m.on+m.pauses[i%len(m.pauses)])
	}
}

// awaitWork returns evidence as soon as some node has done its work. If all nodes fail for
// verifyLimit, it returns an error, which is a skip only if further requests are useless.
func (m *maintenance) awaitWork(ctx context.Context, nodes []sut.NodeID) (evidence any, err error) {
	giveUp := time.Now().Add(m.env.Pace.Extend(verifyLimit))
	late := poll(ctx, func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		switch failure := m.failure(); {
		case m.times > 0:
			evidence = map[string]any{"done": m.done}
		case len(m.failed) < len(nodes):
		case errors.Is(failure, errors.ErrUnsupported):
			err = Skip("%v", failure)
		case time.Now().After(giveUp):
			err = failure
		}
		return evidence != nil || err != nil
	})
	if late != nil {
		return nil, fmt.Errorf("wait for maintenance work: %w", late)
	}
	return evidence, err
}

// failure returns the error of the first node that has one. The caller holds mu.
func (m *maintenance) failure() error {
	for _, id := range m.env.all() {
		if err := m.failed[id]; err != nil {
			return err
		}
	}
	return nil
}

// end stops the work. It does not wait long for a response, since a node may be paused.
func (m *maintenance) end(context.Context) (any, error) {
	m.stop()
	defer m.abort()
	defer time.AfterFunc(m.env.Pace.Extend(verifyLimit), m.abort).Stop()
	m.workers.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	evidence := map[string]any{"times": m.times}
	if err := m.failure(); err != nil {
		evidence["failed"] = err.Error()
	}
	return evidence, nil
}
