package simulated

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

// Images are the images whose files the tracer has.
type Images struct {
	// Build and Next stand for [cluster.Spec.Image] and [cluster.Spec.Next].
	Build, Next deploy.Image
	// Others has the images of the services that do not run the build under test, by their names.
	// Without a Compose file, the name of a service is the ID of its node.
	Others map[string]deploy.Image
}

// IDs returns the ID of each image once.
func (i *Images) IDs() []string {
	ids := []string{i.Build.ID, cmp.Or(i.Next.ID, i.Build.ID)}
	for _, image := range i.Others {
		ids = append(ids, image.ID)
	}
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}

// project is what the containers of a cluster share.
type project struct {
	*services.Project
	images     *Images
	containers map[string]*container // by the names of their services
	hosts      string                // the lines of /etc/hosts for all services
}

// container runs the image of a node, or of another service.
type container struct {
	*project
	node    *node
	service deploy.Service
	isNode  bool
	started chan struct{} // closed when it has booted
	// exit is the end of its last program; nil while that runs.
	exit atomic.Pointer[pod.End]

	// image and command are those of the last start. As on Docker, others need a new container.
	image   string
	command sut.Command
}

// assignContainers gives each pod its container, and lets the clients resolve their names.
func (c *simulatedCluster) assignContainers(
	ctx context.Context, spec cluster.Spec, images *Images,
) (err error) {
	p := &project{images: images, containers: map[string]*container{},
		hosts: "127.0.0.1 localhost\n"}
	if p.Project, err = services.NewProject(spec, c.Set, sandbox.Subnet()); err != nil {
		return err
	}
	for i, s := range slices.Concat(p.Nodes, p.Others) {
		n := c.nodes[i]
		n.container = &container{project: p, node: n, service: s, isNode: i < len(p.Nodes),
			started: make(chan struct{})}
		p.containers[s.Name] = n.container
		names := append([]string{s.Hostname}, s.Aliases...)
		if s.Domain != "" {
			names = slices.Insert(names, 0, s.Hostname+"."+s.Domain)
		}
		p.hosts += fmt.Sprintln(n.Node.Addr, strings.Join(names, " "))
	}
	return Call(ctx, sandbox.OpHosts, p.hosts, nil)
}

func (c *container) imageOf(isNext bool) deploy.Image {
	if image, ok := c.images.Others[c.service.Name]; ok {
		return image
	}
	if isNext {
		return c.images.Next
	}
	return c.images.Build
}

// boot starts the program for the first time, once the services that it needs are ready.
func (c *container) boot(ctx context.Context) error {
	err := c.AwaitNeeds(ctx, c.service,
		func(name string) services.Dependency { return c.containers[name] })
	if err == nil && c.isNode {
		err = c.node.Boot(ctx)
	} else if err == nil {
		err = c.startService(ctx, 0)
	}
	if err == nil {
		close(c.started)
	}
	return err
}

// startService starts a service that is not a node. pause is the time that it has just waited after
// a failure.
func (c *container) startService(ctx context.Context, pause time.Duration) error {
	const firstPause, maxPause = 100 * time.Millisecond, time.Minute // those of Docker
	_, err := c.node.Start(ctx, pod.Start{Ended: func(e pod.End) {
		if e.Code != 0 && c.service.Restarts {
			c.exit.Store(nil)
			ctx, pause := context.WithoutCancel(ctx), min(max(2*pause, firstPause), maxPause)
			wait.Sleep(ctx, pause)
			_ = c.startService(ctx, pause) // it fails once the cluster is down
		}
	}})
	return err
}

// describe completes the arguments of a start, and makes s record the end of the program.
func (c *container) describe(s *pod.Start, extraEnv map[string]string, args *sandbox.StartArgs,
) error {
	image, svc := c.imageOf(s.Next), c.service
	if c.isNode {
		svc = services.WithCommand(svc, s.Command, image)
	}
	svc, err := services.WithAction(svc, s.Action, image)
	if err != nil {
		return err
	}
	if svc = c.Remap(svc); len(svc.Entrypoint) == 0 {
		return fmt.Errorf("neither the service %s nor its image has a command", svc.Name)
	}
	svc.Image, svc.User = image.ID, cmp.Or(svc.User, image.User)
	svc.WorkDir, svc.Volumes = cmp.Or(svc.WorkDir, image.WorkDir), c.volumesOf(svc, image)
	args.Process = sandbox.Process{Program: svc.Entrypoint[0], Argv: svc.Entrypoint,
		WorkDir: svc.WorkDir, Env: environment(svc, image, extraEnv)}
	if args.IsCommand {
		return nil
	}
	args.Container = &sandbox.Container{Service: svc, HostsFile: c.hosts,
		IsNew: c.image != image.ID || !reflect.DeepEqual(c.command, s.Command)}
	for _, line := range slices.Backward(svc.Hosts) {
		name, addr, _ := strings.Cut(line, ":")
		args.Container.HostsFile = fmt.Sprintln(addr, name) + args.Container.HostsFile
	}
	c.image, c.command = image.ID, s.Command
	c.exit.Store(nil)
	ended := s.Ended
	s.Ended = func(e pod.End) {
		c.exit.Store(&e)
		ended(e)
	}
	return nil
}

// volumesOf returns all volumes of a service, including its data.
func (c *container) volumesOf(s deploy.Service, image deploy.Image) []deploy.Volume {
	all := services.VolumesOf(s, image.Volumes)
	for i, v := range all {
		all[i].Files = c.RemapFiles(v.Files)
	}
	if s.Data != "" {
		all = append(all, deploy.Volume{Name: cmp.Or(s.DataVolume, s.Name+" data"), Path: s.Data,
			HidesImage: s.DataHidesImage})
	}
	return all
}

// environment returns the variables of a process, except for the default of HOME.
func environment(s deploy.Service, image deploy.Image, extra map[string]string) (all []string) {
	env := map[string]string{"HOSTNAME": s.Hostname}
	for _, variable := range append([]string{sandbox.DefaultPath}, image.Env...) {
		name, value, _ := strings.Cut(variable, "=")
		env[name] = value
	}
	maps.Copy(env, s.Env)
	maps.Copy(env, extra)
	for _, name := range slices.Sorted(maps.Keys(env)) {
		all = append(all, name+"="+env[name])
	}
	return all
}

// Started implements [services.Dependency].
func (c *container) Started() <-chan struct{} { return c.started }

// Image implements [services.Dependency].
func (c *container) Image(context.Context) (deploy.Image, error) { return c.imageOf(false), nil }

// Succeeds implements [services.Dependency]. As on Docker, a command that hangs stays.
func (c *container) Succeeds(ctx context.Context, command []string, timeout time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	codes := make(chan int, 1)
	s := pod.Start{Action: action.Action{Kind: action.Exec, Args: command},
		Ended: func(e pod.End) { codes <- e.Code }}
	if c.node.WithLock(func() error {
		s.Command = c.command
		return c.node.Exec(ctx, s, nil, io.Discard)
	}) != nil {
		return false
	}
	select {
	case code := <-codes:
		return code == 0
	case <-ctx.Done():
		return false
	}
}

// HasEnded implements [services.Dependency].
func (c *container) HasEnded(context.Context) (code int, ended bool) {
	if e := c.exit.Load(); e != nil {
		return e.Code, true
	}
	return 0, false
}

// LastOutput implements [services.Dependency].
func (c *container) LastOutput(context.Context) string {
	c.node.pipes.Drain()
	return strings.Join(c.node.Log.LastLines(), "\n")
}
