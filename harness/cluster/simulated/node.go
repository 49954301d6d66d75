package simulated

import (
	"context"
	"errors"
	"io"
	"net"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/observe/antithesis"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/harness/wire/relay"
)

// node implements [pod.Runner] with ops of the tracer.
type node struct {
	*pod.Pod
	conn  net.Conn   // the sandbox exists while it is open
	pipes *pod.Pipes // copy the node's output to its log; nil until that is open
	relay relay.Relay
	// container is nil if the node is a program of this machine.
	container *container
}

// create has the tracer create the node's sandbox.
func (n *node) create(ctx context.Context, spec cluster.Spec) (err error) {
	logName := n.ID()
	if c := n.container; c != nil && !c.isNode {
		logName, spec.Lines = sut.NodeID(c.service.Name+".service"), nil
	}
	if n.Log, err = pod.OpenLog(spec, logName); err != nil {
		return err
	}
	n.pipes = pod.NewPipes(n.Log)
	if n.conn, err = dial(ctx); err != nil {
		return err
	}
	agent := wire.NewClient(n.conn, n.conn)
	args := sandbox.CreateArgs{Spec: n.Sandbox(), Addr: n.Node.Addr}
	if err := agent.Call(ctx, sandbox.OpCreate, args, nil); err != nil {
		return err
	}
	n.relay.Network, n.Relay = &redirector{node: n}, &n.relay
	return n.ConnectAgent(ctx, agent, func() string { return "" })
}

// remove ends the sandbox, and closes the log.
func (n *node) remove() (err error) {
	if n.conn != nil {
		err = errors.Join(n.relay.Close(), n.conn.Close())
	}
	if n.pipes != nil {
		n.pipes.Close()
		err = errors.Join(err, n.Log.Close())
	}
	return err
}

// Start implements [pod.Runner].
func (n *node) Start(ctx context.Context, s pod.Start) (started bool, err error) {
	if s.Preface != "" {
		n.pipes.Drain()
		if _, err := io.WriteString(n.Log, s.Preface); err != nil {
			return false, err
		}
	}
	// No agent reads a file of assertions here, but the harness finds them in the log too.
	env := map[string]string{antithesis.OutputVariable: "/proc/self/fd/2"}
	err = n.launch(ctx, s, env, n.pipes)
	return err == nil, err
}

// Exec implements [pod.Runner].
func (n *node) Exec(ctx context.Context, s pod.Start, env map[string]string, output io.Writer,
) error {
	pipes, ended := pod.NewPipes(output), s.Ended
	s.Ended = func(e pod.End) {
		pipes.Close()
		ended(e)
	}
	return n.launch(ctx, s, env, pipes)
}

// launch starts a process whose output goes to pipes.
func (n *node) launch(
	ctx context.Context, s pod.Start, env map[string]string, pipes *pod.Pipes,
) (err error) {
	args := sandbox.StartArgs{IsCommand: pipes != n.pipes}
	if n.container != nil {
		err = n.container.describe(&s, env, &args)
	} else {
		args.Texts = s.Command.Files
		args.Process, err = n.Process(s, env)
	}
	if err != nil {
		return err
	}
	for _, fd := range []*int{&args.Stdout, &args.Stderr} {
		r, w, err := newPipe()
		if err != nil {
			return err
		}
		defer w.Close()
		pipes.Add(r)
		*fd = int(w.Fd())
	}
	var id int
	// The tracer responds at once, and a process that has started must be waited for.
	if err := n.Agent.Call(context.WithoutCancel(ctx), sandbox.OpStart, args, &id); err != nil {
		return err
	}
	go func() {
		var end sandbox.End
		if n.Agent.Call(context.Background(), sandbox.OpWait, id, &end) == nil { // or the run is over
			s.Ended(pod.End{At: end.At, Code: end.Code})
		}
	}()
	return nil
}

// Freeze implements [pod.Runner].
func (n *node) Freeze(ctx context.Context, freeze, wasFrozen bool) (frozen bool, err error) {
	if err := n.Agent.Call(ctx, sandbox.OpFreeze, freeze, nil); err != nil {
		return wasFrozen, err
	}
	return freeze, nil
}

// KillFrozen implements [pod.Runner].
func (n *node) KillFrozen(ctx context.Context) error {
	_, err := n.Agent.Signal(ctx, string(cluster.Kill))
	return err
}

// Limit implements [pod.Runner].
func (n *node) Limit(context.Context, cluster.Limits) error {
	return cluster.Unable{Err: errNoLimits}
}

// Wipe implements [pod.Runner].
func (n *node) Wipe(ctx context.Context) error {
	if n.container != nil {
		n.container.image = ""
	}
	return n.Agent.Call(ctx, sandbox.OpWipe, nil, nil)
}

// DrainLog implements [pod.Runner].
func (n *node) DrainLog(context.Context) error {
	n.pipes.Drain()
	return nil
}
