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

func maintenanceFaults() []fault {
	return []fault{{name: faultname.Maintenance, family: "maintenance", harms: history.HarmsNothing,
		doc: "the node repeatedly does the maintenance work that its system defines, such as " +
			"compaction, defragmentation or snapshots",
		targets: []Target{Leader, Follower, All}, missingFeature: needsMaintenance, prefersVoters: true,
		commands: usesIfNamed(),
		configure: func(s *paramReader) injector {
			work, _ := s.text("work", "the name of the maintenance work, as the system defines it")
			r := dutyCycle{on: time.Millisecond, minPhase: 20 * time.Millisecond}
			return targeted(maintain(work, r.withParams(s)))
		}}}
}

// needsMaintenance is the [fault.missingFeature] of the maintenance fault.
func needsMaintenance(s sut.System) string {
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
// chooses the work at random. It harms nothing, and so has no entry in the fault table.
func maintain(work string, r dutyCycle) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		admin, ok := env.Admin.(Maintainer)
		if !ok {
			return Effect{}, Skip("this run cannot start maintenance work on nodes")
		}
		if c.step.Target == All { // nodes that do not vote may not support the requests
			nodes = without(nodes, env.nonVoters())
		}
		m := &maintenance{env: env, admin: admin, workNames: capability.Of(env.System).Maintenance,
			extraPause: r.on, pauses: []time.Duration{r.off}, lastErrs: map[sut.NodeID]error{}}
		if work != "" {
			if !slices.Contains(m.workNames, work) {
				return Effect{}, Skip("unknown maintenance work %q; the system defines: %s", work,
					strings.Join(m.workNames, ", "))
			}
			m.workNames = []string{work}
		}
		if r.off == 0 {
			if pauses := choose(c, "phases", r.randomPhases); len(pauses) > 0 {
				m.pauses = pauses
			}
		}
		requests, abort := context.WithCancel(context.WithoutCancel(ctx))
		inForce, stop := context.WithCancel(requests)
		m.stop, m.abort = stop, abort
		for i, id := range nodes {
			nodeChooser := env.chooser(c.step.part(i * repeatStride))
			m.workers.Go(func() { m.keepBusy(requests, inForce, nodeChooser, id) })
		}
		evidence, err := m.awaitWork(ctx, nodes)
		return Effect{Nodes: nodes, Evidence: evidence, Undo: m.end}, err
	}
}

// maintenance is one injection of the maintenance fault. Each node has its own worker, which keeps
// sending requests after a failure, since another fault may have stopped the node only for a while.
type maintenance struct {
	env        *Env
	admin      Maintainer
	workNames  []string
	extraPause time.Duration // the parameter "on"; it is added to each pause
	pauses     []time.Duration

	workers     sync.WaitGroup
	stop, abort func() // stop prevents further requests; abort cancels the open ones, too

	mu        sync.Mutex           // guards the fields below
	completed int                  // how often some work was done
	lastWork  string               // the latest such work
	lastErrs  map[sut.NodeID]error // the latest error of each node
}

// keepBusy sends maintenance requests to a node, one after the other, until inForce ends. Only ctx
// cancels a request that is in flight.
func (m *maintenance) keepBusy(ctx, inForce context.Context, c *chooser, id sut.NodeID) {
	generate := func(rng *rand.Rand) string { return m.workNames[rng.IntN(len(m.workNames))] }
	work, rng := choose(c, "work", generate), c.step.part(0).rng()
	for i := 0; inForce.Err() == nil; i, work = i+1, generate(rng) {
		limited, cancel := m.env.withTimeout(ctx, baseStepTimeout)
		err := m.env.activity.send(request{maintenanceRequest, id},
			func() error { return m.admin.Maintain(limited, id, work) })
		cancel()
		m.mu.Lock()
		if err == nil {
			m.completed, m.lastWork = m.completed+1, work
		} else {
			m.lastErrs[id] = fmt.Errorf("start maintenance work %s on %s: %w", work, id, err)
		}
		m.mu.Unlock()
		wait.Sleep(inForce, m.extraPause+m.pauses[i%len(m.pauses)])
	}
}

// awaitWork returns evidence as soon as some node has done its work. If all nodes fail for
// verifyTimeout, it returns an error, which is a skip only if further requests are useless.
func (m *maintenance) awaitWork(ctx context.Context, nodes []sut.NodeID) (evidence any, err error) {
	giveUp := time.Now().Add(m.env.Pace.Extend(verifyTimeout))
	timeoutErr := poll(ctx, func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		switch failure := m.firstError(); {
		case m.completed > 0:
			evidence = map[string]any{"done": m.lastWork}
		case len(m.lastErrs) < len(nodes):
		case errors.Is(failure, errors.ErrUnsupported):
			err = Skip("%v", failure)
		case time.Now().After(giveUp):
			err = failure
		}
		return evidence != nil || err != nil
	})
	if timeoutErr != nil {
		return nil, fmt.Errorf("wait for maintenance work: %w", timeoutErr)
	}
	return evidence, err
}

// firstError returns the latest error of the first node that has failed, or nil. The caller holds
// mu.
func (m *maintenance) firstError() error {
	for _, id := range m.env.allIDs() {
		if err := m.lastErrs[id]; err != nil {
			return err
		}
	}
	return nil
}

// end stops the work. It does not wait long for a response, since a node may be paused.
func (m *maintenance) end(context.Context) (any, error) {
	m.stop()
	defer m.abort()
	defer time.AfterFunc(m.env.Pace.Extend(verifyTimeout), m.abort).Stop()
	m.workers.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	evidence := map[string]any{"times": m.completed}
	if err := m.firstError(); err != nil {
		evidence["failed"] = err.Error()
	}
	return evidence, nil
}
