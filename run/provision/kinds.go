package provision

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// kindBuild is the build for a kind of node, such as a gateway, that runs its own program instead
// of the build under test.
type kindBuild struct {
	kind  sut.Kind
	image string
	build history.Build
}

// prepareKinds prepares a build for each kind of node that has its own source, and adds it to r.
func (q Request) prepareKinds(ctx context.Context, builder nodeBuilder, r *Ready) error {
	type key struct{ buildKey } // a separate type, since a plain buildKey caches only an image name
	caps := capability.Of(q.System)
	r.Images = map[sut.NodeID]string{}
	for i, k := range capability.KindsOf(q.System) {
		if k.Source == (sut.Source{}) || k.Source == caps.Source() {
			continue
		}
		b, err := cached(q.BuildCache, key{q.keyOf(k.Source)}, func() (kindBuild, error) {
			image, err := q.buildNode(ctx, builder, k.Source)
			if err != nil {
				return kindBuild{}, err
			}
			build, err := builder.BuildOf(ctx, image)
			return kindBuild{image: image, build: build}, err
		})
		if err != nil {
			return fmt.Errorf("prepare the kind %s: %w", k.Name, err)
		}
		b.kind = k
		r.kinds = append(r.kinds, b)
		for _, id := range caps.Kinds[i].Nodes {
			r.Images[id] = b.image
		}
	}
	return nil
}
