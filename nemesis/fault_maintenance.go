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

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

func maintenanceFaults() []fault {
	return []fault{{name: faultname.Maintenance, family: "maintenance", harms: history.HarmsNothing,
		doc: "the node repeatedly does the maintenance work that its system defines, such as " +
			"compaction, defragmentation or snapshots",
		targets: []Target{Leader, Follower, All}, missingFeature: needsMaintenance, prefersVoters: true,
		commands: usesIfNamed(),
		configure: func(params *paramReader) injector {
			work, _ := params.text("work", "the name of the maintenance work, as the system defines it")
			cycle := dutyCycle{on: time.Millisecond, minPhase: 20 * time.Millisecond}
			return targeted(maintain(work, cycle.withParams(params)))
		}}}
}

// needsMaintenance is the [fault.missingFeature] of the maintenance fault.
func needsMaintenance(s sut.System) string {
	if len(capability.Of(s).Maintenance) == 0 {
		return string(sut.FeatureMaintenance)
	}
	return ""
}

// maintain returns an injector that makes nodes repeat maintenance work until the fault is healed;
// see [sut.Maintained]. The aim is that other faults hit a node in the middle of such work. If work
// is empty, each request names a random kind of work. Maintenance harms no node, so the injector
// records no state in [activeFaults].
func maintain(work string, cycle dutyCycle) targetedInjector {
	return func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		if c.step.Target == All { // nodes that do not vote may not support the requests
			nodes = without(nodes, env.nonVoters())
		}
		// The store decides how long the work takes, so both phases of the cycle become the pause
		// between two requests.
		m := &maintenance{env: env, workNames: capability.Of(env.System).Maintenance,
			extraPause: cycle.on, pauses: []time.Duration{cycle.off}, lastErrs: map[sut.NodeID]error{}}
		if work != "" {
			if !slices.Contains(m.workNames, work) {
				return Effect{}, Skip("unknown maintenance work %q; the system defines: %s", work,
					strings.Join(m.workNames, ", "))
			}
			m.workNames = []string{work}
		}
		if cycle.off == 0 {
			if pauses := choose(c, "phases", cycle.randomPhases); len(pauses) > 0 {
				m.pauses = pauses
			}
		}
		// The workers run until the heal, so they must outlive ctx, which covers only the injection.
		requestCtx, abort := context.WithCancel(context.WithoutCancel(ctx))
		faultCtx, stop := context.WithCancel(requestCtx)
		m.stop, m.abort = stop, abort
		for i, id := range nodes {
			nodeChooser := env.chooser(c.step.part(i * repeatStride))
			m.workers.Go(func() { m.keepBusy(requestCtx, faultCtx, nodeChooser, id) })
		}
		evidence, err := m.awaitWork(ctx, nodes)
		return Effect{Nodes: nodes, Evidence: evidence, Undo: m.end}, err
	}
}

// maintenance is one injection of the maintenance fault. Each node has its own worker, which keeps
// sending requests after a failure, since another fault may have stopped the node only for a while.
type maintenance struct {
	env        *Env
	workNames  []string
	extraPause time.Duration   // the parameter "on"; it is added to each pause
	pauses     []time.Duration // the pauses between requests, used in rotation

	workers     sync.WaitGroup
	stop, abort func() // stop prevents further requests; abort cancels the open ones, too

	mu           sync.Mutex           // guards the fields below
	numCompleted int                  // how often some work was done
	lastWork     string               // the latest such work
	lastErrs     map[sut.NodeID]error // the latest error of each node
}

// keepBusy sends maintenance requests to a node, one after the other, until faultCtx ends. Only ctx
// cancels a request that is in flight.
func (m *maintenance) keepBusy(ctx, faultCtx context.Context, c *chooser, id sut.NodeID) {
	generate := func(rng *rand.Rand) string { return m.workNames[rng.IntN(len(m.workNames))] }
	work, rng := choose(c, "work", generate), c.step.part(0).rng()
	for i := 0; faultCtx.Err() == nil; i, work = i+1, generate(rng) {
		requestCtx, cancel := m.env.withTimeout(ctx, baseStepTimeout)
		err := m.env.activity.send(request{maintenanceRequest, id},
			func() error { return m.env.Admin.Maintain(requestCtx, id, work) })
		cancel()
		m.mu.Lock()
		if err == nil {
			m.numCompleted, m.lastWork = m.numCompleted+1, work
		} else {
			m.lastErrs[id] = fmt.Errorf("start maintenance work %s on %s: %w", work, id, err)
		}
		m.mu.Unlock()
		wait.Sleep(faultCtx, m.extraPause+m.pauses[i%len(m.pauses)])
	}
}

// awaitWork returns evidence as soon as some node has done its work. It returns a [Skip] error if
// every node has failed and the store does not support the work. If all nodes fail for other
// reasons until verifyTimeout has passed, it returns an ordinary error, since a later request may
// still succeed.
func (m *maintenance) awaitWork(ctx context.Context, nodes []sut.NodeID) (evidence any, err error) {
	deadline := time.Now().Add(m.env.Pace.Extend(verifyTimeout))
	timeoutErr := poll(ctx, func() bool {
		m.mu.Lock()
		defer m.mu.Unlock()
		switch failure := m.firstError(); {
		case m.numCompleted > 0:
			evidence = map[string]any{"done": m.lastWork}
		case len(m.lastErrs) < len(nodes):
		case errors.Is(failure, errors.ErrUnsupported):
			err = Skip("%v", failure)
		case time.Now().After(deadline):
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
	evidence := map[string]any{"times": m.numCompleted}
	if err := m.firstError(); err != nil {
		evidence["failed"] = err.Error()
	}
	return evidence, nil
}
