package docker

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// pooledPod is a pod of a [Pool], with the connections to its agent and its launcher; see package
// [launcher]. It belongs to the run that has borrowed its testbed.
type pooledPod struct {
	containers
	name string // of the node's container, and of the volume with its data

	agentSocket, launcherSocket streamSocket
	conn                        net.Conn     // to the agent; each run has its own
	agent                       *wire.Client // uses conn

	// The fields below are about the node's container.

	launcher       *launcher.Client // nil if the container does not run
	settingsDigest string           // of the container's image and settings
	volumes        []string         // the volumes that only this node mounts, apart from its data
	savedFiles     []string         // the files that the agent was asked to save
	sharedPaths    []string         // see [dockerCluster.sharedPaths]
	state          podState         // whether the container can serve another run
}

// connectAgent ends the connection to the agent, if there is one, and waits for the next. The agent
// connects again when it has killed the node and undone all faults.
func (p *pooledPod) connectAgent() error {
	if p.conn != nil {
		p.conn.Close()
	}
	conn, err := p.agentSocket.accept(p.agentStream.done)
	if err != nil {
		return beside.WithLastWords(fmt.Errorf("wait for the agent: %w", err),
			p.agentStream.stderr.String())
	}
	p.conn, p.agent = conn, wire.NewClient(conn, conn)
	return nil
}

// startLauncher starts the node's container, and connects to its launcher. It then has the agent
// record the container's files as the baseline to restore later. For the files in save, the agent
// also keeps the content.
func (p *pooledPod) startLauncher(ctx context.Context, e *Engine, save []string) error {
	if err := startUninterrupted(ctx, p.container); err != nil {
		return err
	}
	id := p.container.GetContainerID()
	watchCtx, cancel := context.WithCancel(ctx)
	containerExited := make(chan struct{})
	go func() {
		defer close(containerExited)
		_, _ = e.awaitExit(watchCtx, id) // an error ends the wait too
	}()
	conn, err := p.launcherSocket.accept(containerExited)
	cancel()
	<-containerExited
	if err == nil {
		p.launcher, err = launcher.NewClient(conn)
	}
	if err != nil {
		output, _ := e.lastLines(ctx, id, 10) // the error is useful without the output
		return beside.WithLastWords(
			fmt.Errorf("wait for the node's launcher: %w", errors.Join(ctx.Err(), err)), output)
	}
	p.savedFiles = save
	args := launcher.AdoptArgs{PID: p.launcher.PID, FilesToSave: save}
	return p.agent.Call(ctx, launcher.OpAdopt, args, nil)
}

// closeLauncher disconnects from the launcher. The launcher exits as soon as the node has no
// process, which ends the node's container.
func (p *pooledPod) closeLauncher() {
	if p.launcher != nil {
		p.launcher.Close()
		p.launcher = nil
	}
}

// removeContainer removes the node's container, if there is one.
func (p *pooledPod) removeContainer(ctx context.Context, e *Engine) error {
	p.closeLauncher()
	p.container, p.settingsDigest = nil, ""
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	return ignoreGone(e.removeContainer(ctx, p.name)) // by name, since its creation may have failed
}

// disconnect closes all connections, which makes the agent exit, and with it the whole pod.
func (p *pooledPod) disconnect() {
	for _, s := range []streamSocket{p.agentSocket, p.launcherSocket} {
		if s.UnixListener != nil {
			s.Close()
		}
	}
	p.closeLauncher()
	if p.conn != nil {
		p.conn.Close()
	}
	if p.agentStream != nil {
		p.agentStream.Close()
	}
}
