package docker

import (
	"context"
	"fmt"

	"github.com/moby/moby/api/types/container"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// Probe returns which capabilities are available, according to an agent and the engine. It leaves
// nothing behind.
func (r *Runtime) Probe(ctx context.Context) ([]wire.Ability, error) {
	found, err := r.engine.probe(ctx, r.cfg.ToolImage)
	if err != nil {
		return nil, fmt.Errorf("read the capabilities of an agent: %w", err)
	}
	info, err := r.engine.cli.Info(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the capabilities of the engine: %w", err)
	}
	return append(found, cgroupCapabilities(info)...), nil
}

// probe starts an agent with the same privileges as beside a node, and returns its capabilities.
func (e *Engine) probe(ctx context.Context, image string) (capabilities []wire.Ability, err error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	h := &container.HostConfig{}
	restrict(h)
	e.agentPrivileges(h)
	e.diskPrivileges(h)
	cfg := &container.Config{Image: image, Cmd: []string{"agent"}}
	err = e.withProbeAgent(ctx, cfg, h, func(stream *attachment) (err error) {
		if capabilities, err = wire.NewClient(stream, stream).Probe(ctx); err != nil {
			return beside.WithLastWords(err, stream.stderr.String())
		}
		return nil
	})
	return capabilities, err
}

// withProbeAgent starts a container without a network, calls use with its streams, and removes it.
func (e *Engine) withProbeAgent(
	ctx context.Context, cfg *container.Config, h *container.HostConfig, use func(*attachment) error,
) error {
	cfg.Labels = labels(doctorRun, "", "agent", false)
	cfg.OpenStdin, cfg.AttachStdin, cfg.AttachStdout, cfg.AttachStderr = true, true, true, true
	h.LogConfig = container.LogConfig{Type: "none"}
	id, err := e.createOffline(ctx, "", cfg, h)
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := uninterruptible(ctx)
		defer cancel()
		_ = e.removeContainer(ctx, id)
	}()
	stream, err := e.attach(ctx, id)
	if err != nil {
		return err
	}
	defer stream.Close()
	if err := e.startContainer(ctx, id); err != nil {
		return err
	}
	return use(stream)
}
