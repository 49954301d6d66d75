package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// node implements [pod.Runner]. The node's fault agent keeps a set of namespaces alive, and each
// process of the node joins them.
type node struct {
	*pod.Pod
	c     *localCluster
	dir   string // its directory below the run's directory
	group controlGroup
	files map[string]string // the files that have been written since the last wipe

	agentStreams *streams   // the standard streams of the agent
	pipes        *pod.Pipes // copy the node's output to its log
}

var _ pod.Runner = (*node)(nil)

// startAgent starts the agent and waits until it is ready.
func (n *node) startAgent(ctx context.Context) error {
	log, err := pod.OpenLog(n.c.spec, n.ID())
	if err != nil {
		return err
	}
	n.Log, n.pipes = log, pod.NewPipes(log)
	s, childEnds, err := newStreams()
	if err != nil {
		return err
	}
	defer closeAll(childEnds)
	n.agentStreams = s
	spec := n.Sandbox()
	spec.Root, spec.Disk = n.root(), n.disk()
	err = n.c.supervisor.startProcess(ctx, request{Op: opPod, Name: string(n.ID()), Addr: n.Node.Addr,
		Process: sandbox.Process{Argv: n.c.cfg.Pod, Env: sandbox.HelperEnvironment(n.c.spec.Run)},
		Nodes:   len(n.c.nodes), Pod: &spec,
	}, func(event) {}, childEnds...)
	if err != nil {
		return err
	}
	closeAll(childEnds) // so that the streams end if the agent dies
	if err := n.ConnectAgent(ctx, wire.NewClient(s, s), s.stderr.String); err != nil {
		return fmt.Errorf("start the agent: %w", err)
	}
	return n.openDisk(ctx, false)
}

func (n *node) root() string       { return filepath.Join(n.dir, "root") }
func (n *node) disk() sandbox.Disk { return sandbox.Disk(filepath.Join(n.dir, "disk")) }

// writeFiles writes the files of cmd, unless the node has them already.
func (n *node) writeFiles(ctx context.Context, cmd sut.Command) error {
	hasData, err := n.disk().Write(cmd.Files, n.files, cmd.DataDir)
	if err != nil {
		return err
	}
	if n.files = cmd.Files; hasData {
		return n.openDisk(ctx, false) // so that the files count as synced
	}
	return nil
}

// Start implements [pod.Runner].
func (n *node) Start(ctx context.Context, s pod.Start) (started bool, err error) {
	if err := n.writeFiles(ctx, s.Command); err != nil {
		return false, err
	}
	data, err := n.mountDisk(ctx)
	if err != nil {
		return false, err
	}
	stdout, err := n.pipes.Open()
	if err != nil {
		return false, err
	}
	defer stdout.Close()
	stderr, err := n.pipes.Open()
	if err != nil {
		return false, err
	}
	defer stderr.Close()
	if _, err := stdout.WriteString(s.Preface); err != nil {
		return false, err
	}
	err = n.launch(ctx, s, nil, data, stdout, stderr)
	return err == nil, err
}

// Exec implements [pod.Runner].
func (n *node) Exec(ctx context.Context, s pod.Start, env map[string]string, output io.Writer,
) error {
	pipes := pod.NewPipes(output)
	w, err := pipes.Open()
	if err != nil {
		return err
	}
	defer w.Close()
	ended := s.Ended
	s.Ended = func(e pod.End) {
		pipes.Close()
		ended(e)
	}
	data := sandbox.Data
	if n.c.spec.Disk {
		data = sandbox.FaultFS // use the node's mount, so that the command shares its page cache
	}
	return n.launch(ctx, s, env, data, w, w)
}

// launch starts a process in the node's pod. data is the agent's path of the directory that the
// process sees at s.Command.DataDir.
func (n *node) launch(
	ctx context.Context, s pod.Start, extraEnv map[string]string, data string, streams ...*os.File,
) error {
	process, err := n.Process(s, extraEnv)
	if err != nil {
		return err
	}
	n.SetDirs(wire.UsageArgs{Data: s.Command.DataDir})
	oomKillsBefore := n.group.oomKills()
	return n.c.supervisor.startProcess(ctx, request{Op: opNode, Name: string(n.ID()), Process: process,
		Data: data, Tasks: n.group.taskFiles(), Group: n.group.Unified, StartStopped: s.Stopped,
	}, func(ev event) {
		s.Ended(pod.End{At: ev.At, Code: ev.Code, OOM: n.group.oomKills() > oomKillsBefore})
	}, streams...)
}

// DrainLog implements [pod.Runner].
func (n *node) DrainLog(context.Context) error {
	n.pipes.Drain()
	return nil
}

// Freeze implements [pod.Runner] with the freezer of the node's control group. The agent is in
// another group.
func (n *node) Freeze(ctx context.Context, freeze, wasFrozen bool) (frozen bool, err error) {
	if err := n.group.freeze(ctx, freeze); err != nil {
		return wasFrozen, err
	}
	return freeze, nil
}

// KillFrozen implements [pod.Runner]. The signal is pending until the thaw, and then ends the
// processes before they run again.
func (n *node) KillFrozen(ctx context.Context) error {
	return errors.Join(n.group.kill(), n.group.freeze(ctx, false))
}

// Limit implements [pod.Runner] with the node's control group.
func (n *node) Limit(_ context.Context, l cluster.Limits) error { return n.group.limit(l) }

// A disk that supports faults is mounted in the agent's mount namespace, again for each start of
// the node. The node's namespace is a copy of the agent's, so the disk is ready when the node
// starts, and the mount disappears with the node's last process.

// openDisk prepares the disk for faults, if the spec asks for that.
func (n *node) openDisk(ctx context.Context, wipe bool) error {
	if !n.c.spec.Disk {
		return nil
	}
	err := n.Agent.DiskOpen(ctx, wire.DiskArgs{Backing: sandbox.Data, Wipe: wipe, Here: true})
	if err != nil {
		return fmt.Errorf("prepare its disk for faults: %w", n.Explain(err))
	}
	return nil
}

// mountDisk prepares the disk for the next start, and returns its path in the pod.
func (n *node) mountDisk(ctx context.Context) (string, error) {
	if !n.c.spec.Disk {
		return sandbox.Data, nil
	}
	if err := n.Agent.DiskMount(ctx, wire.DiskArgs{Target: sandbox.FaultFS, Here: true}); err != nil {
		return "", fmt.Errorf("mount its disk: %w", n.Explain(err))
	}
	return sandbox.FaultFS, nil
}

// Wipe implements [pod.Runner].
func (n *node) Wipe(ctx context.Context) error {
	n.files = nil
	if n.c.spec.Disk {
		return n.openDisk(ctx, true)
	}
	return n.disk().Wipe()
}
