package docker

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// testbed is a Docker network with its containers and volumes, and the reaper that removes them if
// the harness dies. It serves one run, or in a [Pool] one run after another. Labels, reapers and
// clean-ups know only the testbed's ID, and call it the run.
type testbed struct {
	engine   *Engine
	provider *testcontainers.DockerProvider
	cfg      Config
	log      *slog.Logger

	id   string // the value of [LabelRun]
	keep bool   // see [cluster.Spec.Keep]

	isClosed bool // see [pod.IsClosed]

	reapers            []*pod.Reaper
	hasReaperContainer bool        // one of the reapers runs on the engine
	removing           atomic.Bool // remove was called, so the reaper's exit is expected

	// libraries lists the loader and the shared libraries of the program that serves as agent and as
	// launcher. It is empty if that program is static.
	libraries []string
	shared    *sharedDir // nil if all streams pass through the engine

	network  string // the name of the network, and the prefix of all other names
	subnet   netip.Prefix
	volumes  sync.Map // the set of the names of the volumes that containers have mounted
	fillOnce sync.Map // by volume, a func() error that copies its files once

	// The fields below are zero outside a pool.

	poolKey string                    // see [poolKeyOf]
	pods    map[sut.NodeID]*pooledPod // including the pod of the client driver
}

func (r *Runtime) newTestbed(id string, keep, isClosed bool) (*testbed, error) {
	provider, err := r.testcontainers()
	return &testbed{engine: r.engine, provider: provider, cfg: r.cfg, log: r.cfg.Log.With("run", id),
		id: id, keep: keep, isClosed: isClosed, network: runName(id)}, err
}

// isPooled reports whether the testbed belongs to a [Pool].
func (tb *testbed) isPooled() bool { return tb.pods != nil }

// labels returns the labels for an object of the testbed.
func (tb *testbed) labels(node, role string) map[string]string {
	l := labels(tb.id, node, role, tb.keep)
	if tb.hasReaperContainer {
		l[LabelGuarded] = "true"
	}
	return l
}

// open starts the reaper, and creates the network and the shared directory.
func (tb *testbed) open(ctx context.Context) (err error) {
	if err := tb.startReapers(ctx); err != nil {
		return err
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	tb.subnet, err = tb.engine.createNetwork(ctx, tb.network, tb.labels("", "network"), tb.isClosed)
	if err != nil {
		return err
	}
	if tb.libraries, err = tb.engine.librariesIn(ctx, tb.cfg.ToolImage); err != nil {
		return err
	}
	if tb.cfg.ToolBinary != "" && !tb.keep { // nodes that are kept would outlive their pipes
		tb.shared, err = newSharedDir(tb.cfg.ToolBinary, tb.libraries)
	}
	return err
}

// remove removes everything that is not to be kept, and stops the reapers. It works in any
// state, and may be called again after an error.
func (tb *testbed) remove(ctx context.Context) error {
	tb.removing.Store(true)
	if !tb.keep {
		tb.engine.emptyNetwork(ctx, tb.network)
	}
	for _, p := range tb.pods {
		p.disconnect()
	}
	if tb.shared != nil {
		tb.shared.remove()
		tb.shared = nil
	}
	if !tb.keep {
		removed, err := tb.engine.reap(ctx, tb.id, func(l labelledItem) bool {
			return l.labels[LabelRole] == roleReaper // removed last
		})
		if err != nil {
			return err
		}
		tb.log.Debug("cluster is down", "removed", len(removed))
	}
	var errs []error
	for _, reaper := range tb.reapers {
		errs = append(errs, reaper.Stop())
	}
	tb.reapers = nil
	return errors.Join(errs...)
}
