package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"reflect"
	"slices"
	"time"

	"github.com/moby/moby/api/types/mount"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// pooledNode runs a node of one run in a [keptPod]. The node's container keeps running: its gate
// starts the node's processes, and the agent removes what they leave.
type pooledNode struct {
	*node
	cluster *pooledCluster
	kept    *keptPod

	program   launcher.Program // what the gate starts next
	isLimited bool             // the container may have limits
}

var _ pod.Runner = (*pooledNode)(nil)

// attend connects the node to the pod's agent, which it starts if the pod is new.
func (n *pooledNode) attend(ctx context.Context) (err error) {
	if n.kept.agent == nil {
		if err := n.createPod(ctx); err != nil {
			return fmt.Errorf("start the agent: %w", err)
		}
	}
	if n.c.Host(n.ID()) != nil { // the client driver has no log
		if n.Log, err = pod.OpenLog(n.c.spec, n.ID()); err != nil {
			return err
		}
		n.logs = newPipedOutput(streamSocket{}, n.Log)
	}
	return n.Attend(ctx, n.kept.agent, n.stream.errs.String)
}

func (n *pooledNode) createPod(ctx context.Context) (err error) {
	p := n.kept
	if p.agentSocket, err = n.c.shared.listen(string(n.ID()) + "-agent"); err != nil {
		return err
	}
	if p.gateSocket, err = n.c.shared.listen(string(n.ID()) + "-gate"); err != nil {
		return err
	}
	agent, err := n.createAgent(ctx, p.agentSocket.mountAt(launcher.AgentSocket))
	if err != nil {
		return err
	}
	n.agentID = agent.GetContainerID()
	if err := n.startAgent(ctx, agent); err != nil {
		return err
	}
	return p.connectAgent()
}

// prepare makes cmd the node's next program. It replaces the node's container if that has another
// image, other files or other settings.
func (n *pooledNode) prepare(ctx context.Context, cmd sut.Command, image string) error {
	if n.kept.settings != "" && n.image == image && reflect.DeepEqual(n.command, cmd) {
		return nil
	}
	info, err := n.c.inspect(ctx, image)
	if err != nil {
		return err
	}
	s := n.c.relocate(withCommand(n.service, cmd))
	n.image, n.command, n.data = "", cmd, s.Data
	n.SetDirs(n.c.ownDirs(s))
	n.program = launcher.Program{Args: info.commandOf(s), Env: maps.Clone(s.Env)}
	preload := preloadOf(s, info.env)
	if s = withoutProgram(s); preload != "" { // the gate may not work with these libraries
		s.Env = map[string]string{launcher.PreloadEnv: ""}
		n.program.Env[launcher.PreloadEnv] = preload
	}
	settings := digestOf(info.id, s)
	if settings != n.kept.settings {
		if err := n.replaceContainer(ctx, s, image); err != nil {
			return err
		}
	}
	n.image, n.kept.settings = image, settings
	return nil
}

// replaceContainer gives the node a new container with a gate. It keeps the data and the volumes of
// a node that has run.
func (n *pooledNode) replaceContainer(ctx context.Context, s deploy.Service, image string) error {
	p, m := n.kept, n.c.named[n.service.Name]
	var err error
	switch {
	case p.isUsed:
		err = p.removeContainer(ctx, n.c.engine)
	case p.container != nil || p.isUnclean:
		err = n.cluster.discard(ctx, p)
	}
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	p.sharedPaths, p.isUnclean, m.volumes = n.c.sharedPaths(s), true, p.volumes
	s.Entrypoint, s.Command = wire.GateCommand("/", n.c.libraries), []string{"gate", launcher.ResidentFlag}
	making, cancel := uninterruptible(ctx)
	defer cancel()
	err = n.createInPod(making, s, image,
		[]mount.Mount{n.c.shared.gateMount(), p.gateSocket.mountAt(launcher.ControlSocket)})
	if p.volumes = m.volumes; err != nil {
		return err
	}
	if err := p.startGate(ctx, n.c.engine, n.cluster.pool.saved(n.c.shape)); err != nil {
		return err
	}
	// The agent has recorded the volumes as they are now, perhaps with files of this run.
	p.isUnclean = p.isUsed || len(p.sharedPaths) > 0 && n.cluster.isPrepared.Load() ||
		n.limits.Memory > 0
	return nil
}

// Start implements [pod.Runner].
func (n *pooledNode) Start(ctx context.Context, s pod.Start) (runs bool, err error) {
	if err := n.prepare(ctx, s.Command, n.imageOf(s.Next)); err != nil {
		return false, err
	}
	if err := n.prepareRestart(ctx); err != nil {
		return false, err
	}
	if n.wiped {
		if err := n.openDisk(ctx, false); err != nil {
			return false, err
		}
		n.wiped = false
	}
	if err := n.mountDisk(ctx)(true); err != nil {
		return false, err
	}
	logs := n.logs.(*pipedOutput)
	logs.pipes.Drain() // the last process's lines come first
	if _, err := n.Log.Write([]byte(s.Preface)); err != nil {
		return false, err
	}
	streams, err := logs.open()
	if err != nil {
		return false, err
	}
	defer closeAll(streams)
	if err := n.launch(s, streams); err != nil {
		return false, err
	}
	return true, n.mustRun(ctx)
}

// prepareRestart removes what a restart of the container would remove. If the agent cannot do that,
// or the gate has ended, it restarts the container.
func (n *pooledNode) prepareRestart(ctx context.Context) error {
	p := n.kept
	err := n.restore(ctx, launcher.RestoreArgs{})
	if err == nil || ctx.Err() != nil {
		return err
	}
	n.c.log.Debug("restarting the container", "node", n.ID(), "reason", err)
	p.isUnclean = true
	p.closeGate()
	ending, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := n.c.engine.end(ending, n.containerID()); err != nil {
		return err
	}
	return p.startGate(ctx, n.c.engine, nil)
}

// launch has the gate start the program, and calls s.Ended when the program or the gate has ended.
func (n *pooledNode) launch(s pod.Start, streams map[byte]*os.File) error {
	gate, id, program := n.kept.gate, n.containerID(), n.program
	n.kept.isUsed, program.Held = true, s.Held
	if err := gate.Start(program, streams); err != nil {
		n.kept.isUnclean = true
		return err
	}
	ended := n.watch(s)
	go func() { // it ends at the latest when the gate is closed
		x, err := gate.Wait()
		end := pod.End(x)
		if err != nil { // the node has ended with its container
			if end, err = n.c.engine.end(n.c.watch, id); err != nil {
				end = pod.End{At: time.Now(), Code: -1}
			}
		}
		ended(end)
	}()
	return nil
}

// restore has the agent restore the node's container, and returns an error unless it has.
func (n *pooledNode) restore(ctx context.Context, args launcher.RestoreArgs) error {
	var res launcher.RestoreResult
	if err := n.kept.agent.Call(ctx, launcher.OpRestore, args, &res); err != nil {
		return err
	}
	if len(res.Changed) == 0 {
		return nil
	}
	return changedError(res.Changed)
}

// changedError lists files that the agent could not restore.
type changedError []string

func (e changedError) Error() string { return fmt.Sprintf("the file %q has changed", e[0]) }

// KillFrozen implements [pod.Runner]. The signal is pending until the thaw, and then ends the
// processes before they run again.
func (n *pooledNode) KillFrozen(ctx context.Context) error {
	if err := n.Agent.Call(ctx, launcher.OpKill, nil, nil); err != nil {
		return err
	}
	_, err := n.Freeze(ctx, false, true)
	return err
}

// Limit implements [pod.Runner]. The memory of the gate does not count.
func (n *pooledNode) Limit(ctx context.Context, l cluster.Limits) error {
	if n.container == nil || n.process == nil { // the container may be that of an earlier run
		return pod.ErrNeverJoined
	}
	if l.Memory > 0 {
		n.kept.isUnclean = true // the engine can raise a memory limit, but not remove it
		if gate := n.kept.gate; gate != nil {
			l.Memory += gate.MemoryBytes
		}
	}
	n.isLimited = true
	err := n.node.Limit(ctx, l)
	n.isLimited = err != nil || l != cluster.Limits{}
	return err
}

// Wipe implements [pod.Runner]. It keeps the volumes that the node shares, apart from its data.
func (n *pooledNode) Wipe(ctx context.Context) error {
	p := n.kept
	if n.wiped = true; !p.isUsed {
		return nil
	}
	kept := slices.DeleteFunc(slices.Clone(p.sharedPaths),
		func(at string) bool { return at == path.Clean(n.data) })
	if !p.isUnclean && n.restore(ctx, launcher.RestoreArgs{All: true, Except: kept}) == nil {
		p.isUsed = false
		return n.openDisk(ctx, false)
	}
	if err := n.cluster.discard(ctx, p); err != nil {
		return err
	}
	p.isUnclean = n.hasDisk() // an open disk has files in the volume
	return n.openDisk(ctx, false)
}
