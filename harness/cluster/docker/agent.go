package docker

import (
	"context"
	"net/netip"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// createAgent creates the agent's container, which owns the pod's namespaces. mounts are added to
// its usual mounts.
func (n *node) createAgent(ctx context.Context, mounts ...mount.Mount,
) (testcontainers.Container, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	mounts = append(mounts, n.coverageMount())
	err := n.createVolume(ctx, n.coverageMount().Source)
	if err == nil && n.c.mayHaveDisks() {
		err = n.createVolume(ctx, n.name(""))
	}
	if err != nil {
		return nil, err
	}
	return n.c.provider.CreateContainer(ctx, testcontainers.ContainerRequest{
		Image:  n.c.cfg.ToolImage,
		Name:   n.name("-agent"),
		Cmd:    n.c.cfg.AgentArgs,
		Labels: n.labels("agent"),
		ConfigModifier: func(cfg *container.Config) {
			n.c.restoreRequest(cfg, n.c.cfg.ToolImage)
			cfg.Hostname, cfg.Domainname = n.service.Hostname, n.service.Domain
			if n.c.isPooled() {
				// Run the agent from the mounted launcher binary, which is the same program as the binary
				// in the image. All pods then share one copy of it in memory.
				cfg.Entrypoint = wire.GateCommand("/", n.c.libraries)
			}
			cfg.OpenStdin = true // not StdinOnce: detaching must not end the agent's input
			cfg.AttachStdin, cfg.AttachStdout, cfg.AttachStderr = true, true, true
		},
		HostConfigModifier: func(h *container.HostConfig) {
			restrict(h)
			n.c.engine.agentPrivileges(h)
			if n.c.mayHaveDisks() {
				n.c.engine.diskPrivileges(h)
				h.Mounts = []mount.Mount{{Type: mount.TypeVolume, Source: n.name(""),
					Target: launcher.DataVolume}}
			}
			n.c.join(h)
			h.Sysctls, h.ExtraHosts = n.c.engine.sysctls(), n.c.project.RemapAll(n.service.Hosts)
			h.Mounts = append(h.Mounts, mounts...)
			if n.c.isPooled() {
				// The agent needs FSETID to restore the modes of files, and SYS_NICE to adjust its timers.
				h.CapAdd = append(h.CapAdd, "FSETID", "SYS_NICE")
				h.Mounts = append(h.Mounts, n.c.shared.launcherMount())
			}
		},
		EndpointSettingsModifier: n.c.endpoint(n.Node.Addr, n.service.Aliases...),
	})
}

// coverageMount returns the mount of [coverage.Dir], for the agent and for the node.
func (n *node) coverageMount() mount.Mount {
	return mount.Mount{Type: mount.TypeVolume, Source: n.name("-coverage"), Target: coverage.Dir,
		VolumeOptions: &mount.VolumeOptions{NoCopy: true}}
}

// restoreRequest undoes two changes that testcontainers makes to a request. It removes the prefix
// of a registry mirror from the image, which exists locally. If the cluster is to be kept, it also
// removes the labels by which Ryuk, the reaper of testcontainers, would find the container.
func (c *dockerCluster) restoreRequest(cfg *container.Config, image string) {
	cfg.Image = image
	if c.keep {
		for label := range testcontainers.GenericLabels() {
			delete(cfg.Labels, label)
		}
	}
}

// endpoint returns a function that sets a container's fixed address and names on the run's network.
func (c *dockerCluster) endpoint(
	addr netip.Addr, names ...string,
) func(map[string]*network.EndpointSettings) {
	return func(settings map[string]*network.EndpointSettings) {
		settings[c.network] = &network.EndpointSettings{
			Aliases:    names,
			IPAMConfig: &network.EndpointIPAMConfig{IPv4Address: addr},
		}
	}
}
