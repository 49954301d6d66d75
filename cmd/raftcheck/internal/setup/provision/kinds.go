package provision

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
)

// kindBuild is the build of a kind that does not run the build under test.
type kindBuild struct {
	kind  sut.Kind
	image string
	build history.Build
}

// prepareKinds adds to r the builds of the kinds whose source is not the source of the system.
func (q Request) prepareKinds(ctx context.Context, m maker, r *Ready) error {
	type key struct{ buildKey }
	has := capability.Of(q.System)
	r.Images = map[sut.NodeID]string{}
	for i, k := range capability.KindsOf(q.System) {
		if k.Source == (sut.Source{}) || k.Source == has.Source() {
			continue
		}
		b, err := once(q.BuildCache, key{q.keyOf(k.Source)}, func() (kindBuild, error) {
			image, err := q.node(ctx, m, k.Source)
			if err != nil {
				return kindBuild{}, err
			}
			build, err := m.BuildOf(ctx, image)
			return kindBuild{image: image, build: build}, err
		})
		if err != nil {
			return fmt.Errorf("prepare the kind %s: %w", k.Name, err)
		}
		b.kind = k
		r.kinds = append(r.kinds, b)
		for _, id := range has.Kinds[i].Nodes {
			r.Images[id] = b.image
		}
	}
	return nil
}
