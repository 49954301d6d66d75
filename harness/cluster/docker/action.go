package docker

import (
	"context"
	"io"
	"maps"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
)

// serviceFor returns the node's service with the command line of s.Action as its entry point.
func (n *node) serviceFor(ctx context.Context, s pod.Start) (deploy.Service, error) {
	info, err := n.c.inspectImage(ctx, n.imageOf(s.Next))
	if err != nil {
		return deploy.Service{}, err
	}
	svc, err := services.WithAction(services.WithCommand(n.service, s.Command, info), s.Action, info)
	return n.c.project.Remap(svc), err
}

// prepareAction makes the container run the command line of s.Action, or the node's own again.
//
// The command of a container cannot change, and a new container would lack the files outside the
// volumes. So if a container outside a [Pool] starts its program through raftcheck's launcher, the
// launcher gets the new command line. In all other cases the backend provides a container for it.
func (n *node) prepareAction(ctx context.Context, s pod.Start) error {
	if len(s.Action.Args)+len(s.Action.ExtraArgs) == 0 {
		if !n.overridden {
			return nil
		}
		err := n.CallAgent(ctx, action.OpOverride, []string{}, nil)
		n.overridden = err != nil
		return err
	}
	svc, err := n.serviceFor(ctx, s)
	if err != nil {
		return err
	}
	hasLauncher := n.c.shared != nil || n.hasDisk()
	if !n.c.isPooled() && hasLauncher {
		n.overridden = true
		return n.CallAgent(ctx, action.OpOverride, svc.Entrypoint, nil)
	}
	n.image = "" // so that [node.prepare] restores the command
	return n.backend.provideContainer(ctx, svc, n.imageOf(s.Next))
}

// Exec implements [pod.Runner].
func (n *node) Exec(ctx context.Context, s pod.Start, env map[string]string, output io.Writer,
) error {
	svc, err := n.serviceFor(ctx, s)
	if err != nil {
		return err
	}
	maps.Copy(svc.Env, env)
	e := n.c.engine
	options := execOptions(svc.Entrypoint, svc.Env)
	options.AttachStdout, options.AttachStderr = true, true
	execution, err := e.cli.ContainerExecCreate(ctx, n.containerID(), options)
	if err != nil {
		return err
	}
	stream, err := e.cli.ContainerExecAttach(ctx, execution.ID, container.ExecAttachOptions{})
	if err != nil {
		return err
	}
	go func() { // it ends at the latest with the container
		defer stream.Close()
		_, _ = stdcopy.StdCopy(output, output, stream.Reader) // only the exit code matters
		code, err := e.awaitExec(n.c.watchCtx, execution.ID)
		if err != nil {
			code = -1
		}
		s.Ended(pod.End{Code: code})
	}()
	return nil
}
