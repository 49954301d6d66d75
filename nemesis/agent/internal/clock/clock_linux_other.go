//go:build linux && !amd64 && !arm64

package clock

import (
	"context"
	"encoding/json"
	"runtime"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// clocks reports that clocks cannot be skewed: there is no machine code for this CPU.
type clocks struct{ processes *procfs.Table }

func (c *clocks) family() op.Family {
	err := wire.Errorf(wire.Unable, "clocks can be skewed on amd64 and arm64 only, this is %s",
		runtime.GOARCH)
	no := func(context.Context, json.RawMessage) (any, error) { return nil, err }
	return op.Family{Capability: wire.SkewClocks, Needs: requirements,
		Probe: func() error { return err },
		Ops:   map[string]op.Handler{wire.OpSkew: no, wire.OpBoot: no, wire.OpClocks: no}}
}
