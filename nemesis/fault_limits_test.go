package nemesis

import (
	"context"
	"fmt"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// using is a cluster whose nodes use memory that the kernel cannot reclaim.
type using struct {
	cluster.Cluster
	memory int64
}

func (u using) Host(id sut.NodeID) cluster.Host {
	return usingHost{podOf(u.Cluster.Host(id)), u.memory}
}

type usingHost struct {
	pod
	memory int64
}

func (u usingHost) Limit(_ context.Context, l cluster.Limits) error {
	if l.Memory > 0 && l.Memory < u.memory {
		return fmt.Errorf("write the limit: %w", syscall.EBUSY)
	}
	return nil
}

func TestMemoryLimitIsRaisedToCurrentUsage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const uses = 100 << 20
		env := up(t, 3)
		env.Cluster = using{env.Cluster, uses}
		f, err := Catalog{}.Configure("memory", nil)
		if err != nil {
			t.Fatal(err)
		}
		eff, err := f.Inject(t.Context(), env, Step{ID: 1, Target: Follower})
		if err != nil {
			t.Fatal(err)
		}
		got := eff.Evidence.(map[string]any)["limits"].(cluster.Limits).Memory
		if got < uses || got > uses*9/8 {
			t.Errorf("a node that uses %d bytes may use %d", uses, got)
		}
	})
}
