package docker

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"time"

	"github.com/moby/moby/api/types/mount"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// pooledBackend is the [backend] of a node that runs in a [pooledPod] for one run. The node's
// container keeps running. Its resident launcher starts the node's processes, and the agent removes
// what they leave; see package [launcher].
type pooledBackend struct {
	node    *node
	cluster *pooledCluster
	pod     *pooledPod

	program       launcher.Program // what the launcher starts next
	mayHaveLimits bool             // the end of the run must remove limits
}

// connectAgent connects the node to the pod's agent, which it starts if the pod is new.
func (b *pooledBackend) connectAgent(ctx context.Context) (err error) {
	n := b.node
	if b.pod.agent == nil {
		if err := b.createPod(ctx); err != nil {
			return fmt.Errorf("start the agent: %w", err)
		}
	}
	if n.c.Host(n.ID()) != nil { // only nodes have such a log
		if n.Log, err = pod.OpenLog(n.c.spec, n.ID()); err != nil {
			return err
		}
		n.logs = newPipedOutput(streamSocket{}, n.Log)
	}
	return n.ConnectAgent(ctx, b.pod.agent, n.agentStream.stderr.String)
}

func (b *pooledBackend) createPod(ctx context.Context) (err error) {
	n := b.node
	p := b.pod
	if p.agentSocket, err = n.c.shared.listen(string(n.ID()) + "-agent"); err != nil {
		return err
	}
	if p.launcherSocket, err = n.c.shared.listen(string(n.ID()) + "-gate"); err != nil {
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

// provideContainer makes the command of s the node's next program. It replaces the node's container
// if the container has another image, other files or other settings.
func (b *pooledBackend) provideContainer(ctx context.Context, s deploy.Service, image string,
) error {
	info, err := b.node.c.inspectImage(ctx, image)
	if err != nil {
		return err
	}
	b.program = launcher.Program{Args: info.CommandOf(s), Env: maps.Clone(s.Env)}
	preload := preloadOf(s, info.Env)
	s = withoutProgram(s)
	if preload != "" {
		// The launcher may not work with these libraries, so preload them only for the program.
		s.Env = map[string]string{launcher.PreloadEnv: ""}
		b.program.Env[launcher.PreloadEnv] = preload
	}
	settings := digestOf(info.ID, s)
	if settings != b.pod.settingsDigest {
		if err := b.replaceContainer(ctx, s, image); err != nil {
			return err
		}
	}
	b.pod.settingsDigest = settings
	return nil
}

// replaceContainer gives the node a new container with a launcher. It keeps the data and the
// volumes of a node that has run.
func (b *pooledBackend) replaceContainer(ctx context.Context, s deploy.Service, image string,
) error {
	n := b.node
	p, svc := b.pod, n.c.services[n.service.Name]
	var err error
	switch {
	case p.state.isUsed():
		err = p.removeContainer(ctx, n.c.engine)
	case p.container != nil || p.state.isTainted():
		err = b.cluster.discard(ctx, p)
	}
	if err != nil || ctx.Err() != nil {
		return errors.Join(err, context.Cause(ctx))
	}
	p.state.apply(baselineLost) // so that the container is discarded if a step below fails
	p.sharedPaths, svc.ownVolumes = n.c.sharedPaths(s), p.volumes
	s.Entrypoint = wire.GateCommand("/", n.c.libraries)
	s.Command = []string{"gate", launcher.ResidentFlag}
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	err = n.createInPod(createCtx, s, image,
		[]mount.Mount{n.c.shared.launcherMount(), p.launcherSocket.mountAt(launcher.ControlSocket)})
	p.volumes = svc.ownVolumes
	if err != nil {
		return err
	}
	if err := p.startLauncher(ctx, n.c.engine, b.cluster.pool.savedFiles(n.c.poolKey)); err != nil {
		return err
	}
	// The agent has recorded the volumes as they are now. That is no baseline for later runs if other
	// services may have written to them, or if the container was created with a memory limit.
	othersMayHaveWritten := len(p.sharedPaths) > 0 && b.cluster.isPrepared.Load()
	if !othersMayHaveWritten && n.limits.Memory <= 0 {
		p.state.apply(baselineRecorded)
	}
	return nil
}

func (b *pooledBackend) startProcess(ctx context.Context, s pod.Start) (started bool, err error) {
	awaitMount := b.node.mountDisk(ctx)
	if err := awaitMount(true); err != nil { // the container is already running
		return false, err
	}
	streams, err := b.node.logs.(*pipedOutput).open()
	if err != nil {
		return false, err
	}
	defer closeAll(streams)
	err = b.launch(s, streams)
	return err == nil, err
}

// clearVolatileState removes what a restart of the container would remove. If the agent cannot do
// that, or the launcher has ended, it restarts the container.
func (b *pooledBackend) clearVolatileState(ctx context.Context) error {
	n := b.node
	p := b.pod
	err := b.restore(ctx, launcher.RestoreArgs{})
	if err == nil || ctx.Err() != nil {
		return err
	}
	n.c.log.Debug("restarting the container", "node", n.ID(), "reason", err)
	// After the restart the agent records the files again. That record includes files of this run, so
	// it is no baseline for later runs.
	p.state.apply(baselineLost)
	p.closeLauncher()
	waitCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := n.c.engine.awaitExit(waitCtx, n.containerID()); err != nil {
		return err
	}
	return p.startLauncher(ctx, n.c.engine, nil)
}

// launch has the launcher start the program, and calls s.Ended when the program or the launcher has
// ended.
func (b *pooledBackend) launch(s pod.Start, streams map[byte]*os.File) error {
	n := b.node
	client, id, program := b.pod.launcher, n.containerID(), b.program
	program.StartStopped = s.Stopped
	b.pod.state.apply(processStarted)
	if err := client.Start(program, streams); err != nil {
		b.pod.state.apply(baselineLost)
		return err
	}
	onEnd := n.trackProcess(s)
	go func() { // it ends at the latest when the launcher is closed
		x, err := client.Wait()
		end := pod.End(x)
		if err != nil { // the node has ended with its container
			if end, err = n.c.engine.awaitExit(n.c.watchCtx, id); err != nil {
				end = pod.End{At: time.Now(), Code: -1}
			}
		}
		onEnd(end)
	}()
	return nil
}

// restore has the agent restore the node's container, and returns an [unrestoredFilesError] if some
// files remain changed.
func (b *pooledBackend) restore(ctx context.Context, args launcher.RestoreArgs) error {
	var res launcher.RestoreResult
	if err := b.pod.agent.Call(ctx, launcher.OpRestore, args, &res); err != nil {
		return err
	}
	if len(res.Changed) == 0 {
		return nil
	}
	return unrestoredFilesError(res.Changed)
}

// unrestoredFilesError lists files that the agent could not restore.
type unrestoredFilesError []string

func (e unrestoredFilesError) Error() string { return fmt.Sprintf("the file %q has changed", e[0]) }

// sendKill uses the agent, since the engine would also kill the launcher.
func (b *pooledBackend) sendKill(ctx context.Context) error {
	return b.node.Agent.Call(ctx, launcher.OpKill, nil, nil)
}

// setLimits sets the limits on the node's container. The launcher runs in the same container, so
// its memory is added to a memory limit.
func (b *pooledBackend) setLimits(ctx context.Context, l cluster.Limits) error {
	n := b.node
	if n.container == nil || n.process == nil { // the container may be that of an earlier run
		return pod.ErrNeverJoined
	}
	if l.Memory > 0 {
		b.pod.state.apply(baselineLost) // the engine can raise a memory limit, but not remove it
		if client := b.pod.launcher; client != nil {
			l.Memory += client.MemoryBytes
		}
	}
	b.mayHaveLimits = true
	err := n.limitContainer(ctx, l)
	b.mayHaveLimits = err != nil || l != cluster.Limits{}
	return err
}

// deleteData restores the container if possible, and otherwise discards it. It keeps the volumes
// that the node shares with other services, except for its data volume.
func (b *pooledBackend) deleteData(ctx context.Context) error {
	n := b.node
	p := b.pod
	if !p.state.isUsed() {
		return nil
	}
	keptPaths := slices.DeleteFunc(slices.Clone(p.sharedPaths),
		func(mountPath string) bool { return mountPath == path.Clean(n.dataDir) })
	args := launcher.RestoreArgs{AllFileSystems: true, ExceptMounts: keptPaths}
	if !p.state.isTainted() && b.restore(ctx, args) == nil {
		p.state.apply(filesRestored)
		return n.openDisk(ctx, false)
	}
	if err := b.cluster.discard(ctx, p); err != nil {
		return err
	}
	if n.hasDisk() {
		p.state.apply(baselineLost) // opening the disk puts files into the volume
	}
	return n.openDisk(ctx, false)
}
