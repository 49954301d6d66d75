package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	// dependencyTimeout bounds the wait for a service that another service depends on, unless its
	// health check has a limit.
	dependencyTimeout = 5 * time.Minute
	// healthInterval is the shortest time between two health checks.
	healthInterval = 200 * time.Millisecond
	// serviceLogLines is how many lines of a service's log are saved.
	serviceLogLines = 10_000
)

// serviceInstance is a node or another service of a run.
type serviceInstance struct {
	deploy.Service
	node *node // nil if it is not a node
	// pod has the agent whose network namespace a service joins, if it is not a node.
	pod  *node
	addr netip.Addr
	// image is empty if it runs the build under test.
	image string
	// ownVolumes has the volumes of its containers that no other service mounts.
	ownVolumes []string

	started chan struct{} // closed when it has started for the first time
	// The fields below are set before started is closed.
	containerID string            // its first container
	process     *process          // the first process of a node; nil for another service
	env         map[string]string // a node's environment, which a pooled container lacks
}

// assignServices gives each node its service, and each other service an address. A node that no
// Compose file describes gets a [plainService].
func (c *dockerCluster) assignServices() error {
	d := deploy.Of(c.spec.System)
	if d != nil && len(d.Nodes) != c.spec.Nodes {
		return fmt.Errorf("the Compose file has %d nodes, but the run needs %d",
			len(d.Nodes), c.spec.Nodes)
	}
	c.services, c.addresses = map[string]*serviceInstance{}, map[netip.Addr]netip.Addr{}
	add := func(s deploy.Service, n *node, addr netip.Addr) {
		c.services[s.Name] = &serviceInstance{Service: s, node: n, addr: addr,
			started: make(chan struct{})}
		for _, composeAddr := range s.Addrs {
			c.addresses[composeAddr] = addr
		}
	}
	for i, n := range c.nodes {
		n.service = plainService(n.ID())
		if d != nil && i < len(d.Nodes) {
			n.service = d.Nodes[i]
		} else if d != nil {
			// Ignore the settings that Spare finds ambiguous: the system's join command sets them.
			n.service, _ = d.Spare(i+1, n.Node.Addr)
			hasSameName := func(s deploy.Service) bool { return slices.Contains(s.Aliases, n.service.Name) }
			if slices.ContainsFunc(slices.Concat(d.Nodes, d.Others), hasSameName) {
				return fmt.Errorf("the name %s is reserved for a new member; rename the Compose service "+
					"that has this name", n.service.Name)
			}
		}
		add(n.service, n, n.Node.Addr)
	}
	if d != nil {
		for i, s := range d.Others {
			n := c.newNode(c.Services()[i])
			n.service, c.servicePods = s, append(c.servicePods, n)
			add(s, nil, n.Node.Addr)
			c.services[s.Name].pod = n
		}
	}
	return nil
}

// plainService returns a service as "docker run" would start it. It also gets the directory /tmp,
// which the image of a single binary lacks.
func plainService(name sut.NodeID) deploy.Service {
	id := string(name)
	return deploy.Service{Name: id, Hostname: id, Aliases: []string{id},
		Files: []deploy.File{{Path: "/tmp", Mode: fs.ModeDir | fs.ModeSticky | fs.ModePerm}}}
}

// remapAddresses returns a service with the run's addresses in place of the fixed addresses of the
// Compose file.
func (c *dockerCluster) remapAddresses(s deploy.Service) deploy.Service {
	s.Entrypoint, s.Command = c.remapAll(s.Entrypoint), c.remapAll(s.Command)
	s.Hosts, s.Env, s.Files = c.remapAll(s.Hosts), maps.Clone(s.Env), slices.Clone(s.Files)
	for name, value := range s.Env {
		s.Env[name] = c.remapText(value)
	}
	for i, f := range s.Files {
		if !f.IsBinary() { // a text of another length would break a binary file
			s.Files[i].Content = c.remapText(f.Content)
		}
	}
	return s
}

func (c *dockerCluster) remapText(text string) string {
	if d := deploy.Of(c.spec.System); d != nil {
		text = deploy.ReplaceSubnets(text, d.Subnets, c.subnet)
	}
	return deploy.ReplaceAddrs(text, c.addresses)
}

func (c *dockerCluster) remapAll(words []string) []string {
	words = slices.Clone(words)
	for i, word := range words {
		words[i] = c.remapText(word)
	}
	return words
}

// startService starts a service that is not a node, once the services that it needs are ready.
func (c *dockerCluster) startService(ctx context.Context, svc *serviceInstance) error {
	if err := c.awaitDependencies(ctx, svc); err != nil {
		return err
	}
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	s := c.remapAddresses(svc.Service)
	ctr, err := c.createContainer(createCtx, s, testcontainers.ContainerRequest{
		Image: cmp.Or(svc.image, c.spec.Image),
		Name:  c.serviceName(svc), Labels: c.labels("", "service"),
	}, func(h *container.HostConfig) {
		h.NetworkMode = container.NetworkMode("container:" + svc.pod.agentID)
		if s.Restarts {
			h.RestartPolicy.Name = container.RestartPolicyOnFailure
		}
	})
	if err != nil {
		return err
	}
	svc.containerID = ctr.GetContainerID()
	if err := startUninterrupted(ctx, ctr); err != nil {
		return err
	}
	close(svc.started)
	return nil
}

// serviceName returns the name of the container of a service that is not a node. The name fits a
// DNS label; see [runName].
func (c *dockerCluster) serviceName(svc *serviceInstance) string {
	return fmt.Sprintf("%s-%d-%.30s", c.network, svc.addr.As4()[3], svc.Name)
}

// prepareImages builds or pulls the images of the services. It skips services that have the same
// image as the first node, since these run the build under test instead.
func (c *dockerCluster) prepareImages(ctx context.Context) (err error) {
	var prepared []*serviceInstance
	for _, name := range sortedKeys(c.services) {
		svc := c.services[name]
		sameBuildIndex := slices.IndexFunc(prepared, func(other *serviceInstance) bool {
			return svc.SameBuild(other.Service)
		})
		switch {
		case svc.node != nil && c.spec.Images[svc.node.ID()] != "":
			svc.image, err = c.engine.HaveImage(ctx, c.spec.Images[svc.node.ID()])
		case svc.SameBuild(c.nodes[0].service): // svc.image stays empty
		case sameBuildIndex >= 0:
			svc.image = prepared[sameBuildIndex].image
		case svc.Build != nil:
			svc.image, err = c.engine.BuildContext(ctx, *svc.Build)
		default:
			svc.image, err = c.engine.HaveImage(ctx, svc.Image)
		}
		prepared = append(prepared, svc)
		if err != nil {
			return fmt.Errorf("service %s: %w", name, err)
		}
	}
	return nil
}

// awaitDependencies waits until the services that svc depends on are in the states that it needs.
func (c *dockerCluster) awaitDependencies(ctx context.Context, svc *serviceInstance) error {
	for _, name := range sortedKeys(svc.Needs) {
		other := c.services[name]
		select {
		case <-other.started:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		var err error
		switch svc.Needs[name] {
		case deploy.Healthy:
			err = c.awaitHealth(ctx, other)
		case deploy.Completed:
			err = c.awaitCompletion(ctx, other)
		}
		if err != nil {
			output, _ := c.engine.lastLines(ctx, other.containerID, 10) // the error is useful without them
			if other.node != nil {                                      // its output may bypass the engine
				output = other.node.lastOutput(ctx)
			}
			return beside.WithLastWords(fmt.Errorf("wait for the dependency %s: %w", name, err), output)
		}
	}
	return nil
}

func (c *dockerCluster) awaitCompletion(ctx context.Context, svc *serviceInstance) error {
	ctx, cancel := context.WithTimeout(ctx, dependencyTimeout)
	defer cancel()
	end, err := c.engine.awaitExit(ctx, svc.containerID)
	if err == nil && end.Code != 0 {
		err = fmt.Errorf("that service exited with code %d", end.Code)
	}
	return err
}

// awaitHealth repeats the health check of a service until it succeeds.
func (c *dockerCluster) awaitHealth(ctx context.Context, svc *serviceInstance) error {
	command, health, err := c.healthCheck(ctx, svc)
	if err != nil {
		return err
	}
	waitCtx, cancel := context.WithTimeout(ctx, health.Limit)
	defer cancel()
	for waitCtx.Err() == nil {
		// The engine cannot end a command, so an attempt that hangs stays until its container ends.
		attempt, cancel := context.WithTimeout(waitCtx, health.Timeout+engineLag)
		code, err := c.engine.exec(attempt, svc.containerID, command, svc.env)
		cancel()
		if err == nil && code == 0 {
			return nil
		}
		if code, ended := c.hasEnded(ctx, svc); ended {
			return fmt.Errorf("that service exited with code %d before it was healthy", code)
		}
		wait.Sleep(waitCtx, healthInterval)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return fmt.Errorf("its health check %q did not succeed within %v", command, health.Limit)
}

// hasEnded reports whether a service that was started has ended, and with which exit code.
func (c *dockerCluster) hasEnded(ctx context.Context, svc *serviceInstance) (code int, ended bool) {
	if svc.process != nil {
		select {
		case <-svc.process.ended:
			return svc.process.code, true
		default:
			return 0, false
		}
	}
	info, err := c.engine.cli.ContainerInspect(ctx, svc.containerID)
	if err != nil || info.State.Running {
		return 0, false
	}
	return info.State.ExitCode, true
}

// healthTimeout is the engine's default for one attempt of a health check.
const healthTimeout = 30 * time.Second

// healthCheck returns the command of a service's health check, and the check with its times. What
// the service does not set comes from its image.
func (c *dockerCluster) healthCheck(ctx context.Context, svc *serviceInstance,
) (command []string, health deploy.Health, err error) {
	health.Limit = dependencyTimeout
	if svc.Health != nil {
		health = *svc.Health
		health.Test = c.remapAll(health.Test)
	}
	if len(health.Test) == 0 {
		ctr, err := c.engine.cli.ContainerInspect(ctx, svc.containerID)
		if err != nil {
			return nil, health, err
		}
		image, err := c.engine.cli.ImageInspect(ctx, ctr.Image)
		if err != nil {
			return nil, health, err
		}
		if image.Config != nil && image.Config.Healthcheck != nil {
			health.Test = image.Config.Healthcheck.Test
			health.Timeout = cmp.Or(health.Timeout, image.Config.Healthcheck.Timeout)
		}
	}
	health.Timeout = cmp.Or(health.Timeout, healthTimeout)
	switch test := health.Test; {
	case len(test) < 2:
		return nil, health, errors.New("that service must be healthy, but it has no health check")
	case test[0] == "CMD-SHELL":
		return []string{"/bin/sh", "-c", test[1]}, health, nil
	}
	return health.Test[1:], health, nil
}

// exec runs a command in a container, with env added to its environment, and returns its exit code.
func (e *Engine) exec(ctx context.Context, id string, command []string, env map[string]string,
) (code int, err error) {
	execution, err := e.cli.ContainerExecCreate(ctx, id, execOptions(command, env))
	if err == nil {
		err = e.cli.ContainerExecStart(ctx, execution.ID, dockercontainer.ExecStartOptions{Detach: true})
	}
	if err != nil {
		return 0, err
	}
	return e.awaitExec(ctx, execution.ID)
}

func execOptions(command []string, env map[string]string) dockercontainer.ExecOptions {
	options := dockercontainer.ExecOptions{Cmd: command}
	for name, value := range env {
		options.Env = append(options.Env, name+"="+value)
	}
	return options
}

// awaitExec waits for the end of a command in a container, and returns its exit code.
func (e *Engine) awaitExec(ctx context.Context, id string) (code int, err error) {
	var state dockercontainer.ExecInspect
	waitErr := wait.Until(ctx, wait.Interval, func() bool {
		state, err = e.cli.ContainerExecInspect(ctx, id)
		wasStarted := state.Pid != 0 || state.ExitCode != 0
		return err != nil || wasStarted && !state.Running
	})
	return state.ExitCode, errors.Join(err, waitErr)
}

// saveServiceLogs writes the end of the log of each service that is not a node to
// <service>.service.log.
func (c *dockerCluster) saveServiceLogs(ctx context.Context, dir string) error {
	var errs []error
	for name, svc := range c.services {
		if svc.node != nil || svc.containerID == "" {
			continue
		}
		lines, err := c.engine.lastLines(ctx, svc.containerID, serviceLogLines)
		text := []byte(lines + "\n")
		if c.spec.Hide != nil {
			text = c.spec.Hide(text)
		}
		errs = append(errs, err, os.WriteFile(filepath.Join(dir, name+".service.log"), text, 0o644))
	}
	return errors.Join(errs...)
}
