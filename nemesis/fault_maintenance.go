package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/capability"
)

func maintenances() []fault {
	return []fault{{name: "maintenance", family: "maintenance", harms: history.HarmsNothing,
		doc: "the node repeatedly does maintenance work: it compacts, defragments, takes a snapshot " +
			"or whatever its system defines",
		targets: []Target{Leader, Follower, All}, lacks: lacksMaintenance,
		configure: func(s *settings) injector {
			work, _ := s.text("work", "which work, as the system calls it")
			return repeated(aimed(maintain(work)), rhythm{on: time.Millisecond,
				least: 20 * time.Millisecond, varies: true})(s)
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

// maintain returns a strike that starts maintenance work on nodes, see [sut.Maintained], so that
// other faults happen in the middle of it. An empty work is drawn each time. It succeeds if at
// least one node does the work.
func maintain(work string) strike {
	return func(ctx context.Context, env *Env, c *chooser, nodes []sut.NodeID) (Effect, error) {
		admin, able := env.Admin.(Maintainer)
		if !able {
			return Effect{}, Skip("this run cannot start maintenance work on nodes")
		}
		all := capability.Of(env.System).Maintenance
		work := work
		switch {
		case work == "":
			work = choose(c, "work", func(rng *rand.Rand) string { return all[rng.IntN(len(all))] })
		case !slices.Contains(all, work):
			return Effect{}, Skip("there is no maintenance work %q; there is %s", work,
				strings.Join(all, ", "))
		}
		done, err := gather(nodes, func(id sut.NodeID) (any, error) {
			err := env.activity.send(request{maintenanceRequest, id},
				func() error { return admin.Maintain(ctx, id, work) })
			if err != nil {
				return nil, fmt.Errorf("start maintenance work %s on %s: %w", work, id, err)
			}
			return nil, nil
		})
		if len(done) > 0 {
			return Effect{Nodes: sorted(slices.Collect(maps.Keys(done))),
				Evidence: map[string]any{"done": work}}, nil
		}
		if errors.Is(err, errors.ErrUnsupported) || err != nil && sut.Definite(err) {
			return Effect{}, Skip("%v", err)
		}
		return Effect{Nodes: nodes}, err
	}
}
