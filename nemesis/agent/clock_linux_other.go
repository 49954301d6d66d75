//go:build linux && !amd64 && !arm64

package agent

import (
	"context"
	"encoding/json"
	"runtime"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// clocks reports that clocks cannot be skewed: there is no machine code for this processor.
type clocks struct{ processes *processes }

func (c *clocks) family() family {
	err := wire.Errorf(wire.Unable, "clocks can be skewed on amd64 and arm64 only, this is %s",
		runtime.GOARCH)
	no := func(context.Context, json.RawMessage) (any, error) { return nil, err }
	return family{ability: wire.SkewClocks, needs: clocksNeed,
		try: func() error { return err },
		ops: map[string]handler{wire.OpSkew: no, wire.OpBoot: no, wire.OpClocks: no}}
}
