package docker

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// keptPod is a pod of a [Pool], with the connections to its agent and its gate; see package
// [resident]. It belongs to the run that has borrowed its site.
type keptPod struct {
	containers
	name string // of the node's container, and of the volume with its data

	agentSocket, gateSocket streamSocket
	conn                    net.Conn     // to the agent; each run has its own
	agent                   *wire.Client // uses conn

	// The fields below are about the node's container.

	gate        *launcher.Client // nil if it does not run
	settings    string           // a digest of what it was created from
	volumes     []string         // the volumes that only this node mounts, apart from its data
	saved       []string         // the files that the agent was asked to save
	sharedPaths []string         // see [dockerCluster.sharedPaths]
	state       podState         // whether the container can serve another run
}

// connectAgent ends the connection to the agent, if there is one, and waits for the next. The agent
// connects again when it has killed the node and undone all faults.
func (p *keptPod) connectAgent() error {
	if p.conn != nil {
		p.conn.Close()
	}
	conn, err := p.agentSocket.accept(p.stream.done)
	if err != nil {
		return beside.WithLastWords(fmt.Errorf("wait for the agent: %w", err), p.stream.errs.String())
	}
	p.conn, p.agent = conn, wire.NewClient(conn, conn)
	return nil
}

// startGate starts the node's container, and has the agent record it. The agent saves the content
// of the files in save.
func (p *keptPod) startGate(ctx context.Context, e *Engine, save []string) error {
	if err := start(ctx, p.container); err != nil {
		return err
	}
	id := p.container.GetContainerID()
	watching, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = e.end(watching, id) // an error ends the wait too
	}()
	conn, err := p.gateSocket.accept(ended)
	cancel()
	if <-ended; err == nil {
		p.gate, err = launcher.NewClient(conn)
	}
	if err != nil {
		words, _ := e.lastLines(ctx, id, 10) // the error is useful without them
		return beside.WithLastWords(
			fmt.Errorf("wait for the node's launcher: %w", errors.Join(ctx.Err(), err)), words)
	}
	p.saved = save
	return p.agent.Call(ctx, launcher.OpAdopt, launcher.AdoptArgs{PID: p.gate.PID, Save: save}, nil)
}

// closeGate makes a gate without a process exit, and so ends the node's container.
func (p *keptPod) closeGate() {
	if p.gate != nil {
		p.gate.Close()
		p.gate = nil
	}
}

// removeContainer removes the node's container, if there is one.
func (p *keptPod) removeContainer(ctx context.Context, e *Engine) error {
	p.closeGate()
	p.container, p.settings = nil, ""
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	return ignoreGone(e.removeContainer(ctx, p.name)) // by name, since its creation may have failed
}

// disconnect closes all connections, which makes the agent exit, and with it the whole pod.
func (p *keptPod) disconnect() {
	for _, s := range []streamSocket{p.agentSocket, p.gateSocket} {
		if s.UnixListener != nil {
			s.Close()
		}
	}
	p.closeGate()
	if p.conn != nil {
		p.conn.Close()
	}
	if p.stream != nil {
		p.stream.Close()
	}
}
