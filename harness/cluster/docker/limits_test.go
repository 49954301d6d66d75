package docker

import (
	"errors"
	"testing"

	"github.com/docker/docker/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster"
)

// TestLimitsThatTheEngineIgnores checks that ignored limits are detected from the engine's state,
// since the request itself succeeds.
func TestLimitsThatTheEngineIgnores(t *testing.T) {
	limits := func(cpu, memory int64) container.Resources {
		return container.Resources{CPUQuota: cpu, Memory: memory}
	}
	for _, c := range []struct {
		name         string
		want, got    container.Resources
		unable, fine bool
	}{
		{"the requested limits", limits(5000, 1<<30), limits(5000, 1<<30), false, true},
		{"it limits no processors", limits(5000, 0), limits(0, 0), true, false},
		{"it limits no memory", limits(-1, 1<<30), limits(-1, 0), true, false},
		{"no limit to remove", limits(-1, 0), limits(0, 0), false, true},
		{"a different limit", limits(5000, 0), limits(6000, 0), false, false},
		{"a limit that was not removed", limits(-1, 0), limits(5000, 0), false, false},
	} {
		err := verifyLimits(c.want, c.got)
		_, unable := errors.AsType[cluster.Unable](err)
		if unable != c.unable || (err == nil) != c.fine {
			t.Errorf("%s: got %v", c.name, err)
		}
	}
}
