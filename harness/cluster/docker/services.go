package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/container"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// serviceLogLines is how many lines of a service's log are saved.
const serviceLogLines = 10_000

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

// assignServices gives each node its service, and each other service a pod.
func (c *dockerCluster) assignServices() (err error) {
	if c.project, err = services.NewProject(c.spec, c.Set, c.subnet); err != nil {
		return err
	}
	c.services = map[string]*serviceInstance{}
	add := func(s deploy.Service, n *node) *serviceInstance {
		n.service = s
		c.services[s.Name] = &serviceInstance{Service: s, addr: n.Node.Addr,
			started: make(chan struct{})}
		return c.services[s.Name]
	}
	for i, n := range c.nodes {
		add(c.project.Nodes[i], n).node = n
	}
	for i, s := range c.project.Others {
		n := c.newNode(c.Services()[i])
		add(s, n).pod, c.servicePods = n, append(c.servicePods, n)
	}
	return nil
}

// startService starts a service that is not a node, once the services that it needs are ready.
func (c *dockerCluster) startService(ctx context.Context, svc *serviceInstance) error {
	if err := c.awaitDependencies(ctx, svc); err != nil {
		return err
	}
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	s := c.project.Remap(svc.Service)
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
	return c.project.AwaitNeeds(ctx, svc.Service,
		func(name string) services.Dependency { return dependency{c, c.services[name]} })
}

// dependency implements [services.Dependency].
type dependency struct {
	c *dockerCluster
	*serviceInstance
}

func (d dependency) Started() <-chan struct{} { return d.started }

func (d dependency) Image(ctx context.Context) (deploy.Image, error) {
	return d.c.inspectImage(ctx, cmp.Or(d.image, d.c.spec.Image))
}

func (d dependency) Succeeds(ctx context.Context, command []string, timeout time.Duration) bool {
	// The engine cannot end a command, so an attempt that hangs stays until its container ends.
	ctx, cancel := context.WithTimeout(ctx, timeout+engineLag)
	defer cancel()
	code, err := d.c.engine.exec(ctx, d.containerID, command, d.env)
	return err == nil && code == 0
}

func (d dependency) HasEnded(ctx context.Context) (code int, ended bool) {
	if d.process != nil {
		select {
		case <-d.process.ended:
			return d.process.code, true
		default:
			return 0, false
		}
	}
	info, err := d.c.engine.cli.ContainerInspect(ctx, d.containerID)
	if err != nil || info.State.Running {
		return 0, false
	}
	return info.State.ExitCode, true
}

func (d dependency) LastOutput(ctx context.Context) string {
	if d.node != nil { // its output may bypass the engine
		return d.node.lastOutput(ctx)
	}
	output, _ := d.c.engine.lastLines(ctx, d.containerID, 10) // the lines are optional
	return output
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
