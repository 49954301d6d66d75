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

// site is a network with everything on it, and the guardian of all that. It serves one run, or in a
// [Pool] one run after the other. To labels, guardians and clean-ups, a site is a run.
type site struct {
	engine   *Engine
	provider *testcontainers.DockerProvider
	cfg      Config
	log      *slog.Logger

	id   string // the value of [LabelRun]
	keep bool   // see [cluster.Spec.Keep]

	guardians []*pod.Guardian
	guarded   bool        // by a guardian on the engine
	removing  atomic.Bool // its guardian may end now

	libraries []string   // of the agents' program, which is also the gate
	shared    *sharedDir // nil if all streams pass through the engine

	network string
	subnet  netip.Prefix
	volumes sync.Map // has the name of each volume that a container has mounted
	filled  sync.Map // by volume, a func() error that copies its files once

	// The fields below are zero outside a pool.

	shape string                  // see [shapeOf]
	pods  map[sut.NodeID]*keptPod // including the pod of the client driver
}

func (r *Runtime) newSite(id string, keep bool) (*site, error) {
	provider, err := r.testcontainers()
	return &site{engine: r.engine, provider: provider, cfg: r.cfg, log: r.cfg.Log.With("run", id),
		id: id, keep: keep, network: runName(id)}, err
}

// labels returns the labels for an object of the site.
func (s *site) labels(node, role string) map[string]string {
	l := labels(s.id, node, role, s.keep)
	if s.guarded {
		l[LabelGuarded] = "true"
	}
	return l
}

// open starts the guardian, and creates the network and the shared directory.
func (s *site) open(ctx context.Context) (err error) {
	if err := s.guard(ctx); err != nil {
		return err
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	s.subnet, err = s.engine.createNetwork(ctx, s.network, s.labels("", "network"))
	if err != nil {
		return err
	}
	if s.libraries, err = s.engine.librariesIn(ctx, s.cfg.ToolImage); err != nil {
		return err
	}
	if s.cfg.ToolBinary != "" && !s.keep { // nodes that are kept would outlive their pipes
		s.shared, err = newSharedDir(s.cfg.ToolBinary, s.libraries)
	}
	return err
}

// remove removes everything that is not to be kept, and dismisses the guardians. It works in any
// state, and may be called again after an error.
func (s *site) remove(ctx context.Context) error {
	s.removing.Store(true)
	for _, p := range s.pods {
		p.disconnect()
	}
	if s.shared != nil {
		s.shared.remove()
		s.shared = nil
	}
	if !s.keep {
		removed, err := s.engine.reap(ctx, s.id, func(l labelled) bool {
			return l.labels[LabelRole] == roleGuardian // removed last
		})
		if err != nil {
			return err
		}
		s.log.Debug("cluster is down", "removed", len(removed))
	}
	var errs []error
	for _, g := range s.guardians {
		errs = append(errs, g.Stop())
	}
	s.guardians = nil
	return errors.Join(errs...)
}
