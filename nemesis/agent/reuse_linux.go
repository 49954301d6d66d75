package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/baseline"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
)

// reusedPod is the state that the agent keeps from one run to the next when its pod is reused; see
// package [launcher]. All other state belongs to the op families, which are created for each run.
type reusedPod struct {
	processes *processes
	nameFiles string // the result of [readNameFiles] when the agent started
	unfitErr  error  // errors in serving or undoing earlier runs, which rule out reuse

	mu        sync.Mutex          // one op at a time; guards container
	container *baseline.Container // nil until a launcher has started
}

// serveRuns serves one run on each connection to the harness, until the harness no longer listens.
func serveRuns(ctx context.Context, log *slog.Logger) error {
	process.RelaxAllTimers()
	p := &reusedPod{processes: newProcesses(), nameFiles: readNameFiles()}
	for ctx.Err() == nil {
		conn, err := net.Dial("unix", launcher.AgentSocket)
		if err != nil {
			return fmt.Errorf("connect to the harness: %w", err)
		}
		p.serveRun(ctx, conn, log)
		conn.Close()
	}
	return nil
}

// serveRun serves requests until the connection ends. It then kills the node and undoes all faults.
func (p *reusedPod) serveRun(ctx context.Context, conn net.Conn, log *slog.Logger) {
	d := &disks{processes: p.processes}
	s := newServer(conn, log, append(familiesOf(d), p.family(d)))
	requestCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := s.serve(requestCtx, cancelAtEnd{conn, cancel}); !errors.Is(err, unix.ECONNRESET) {
		p.unfitErr = errors.Join(p.unfitErr, err)
	}
	// The order matters. A killed process may be unable to exit until close has healed its disk, and
	// the disk can be removed only after all processes have exited.
	_, killErr := p.kill(ctx, nil)
	closeErr := s.close()
	_, waitErr := p.processes.signal(ctx, wire.SignalArgs{Signal: "kill"}) // waits for the exits
	p.unfitErr = errors.Join(p.unfitErr, killErr, closeErr, waitErr, d.remove())
}

// cancelAtEnd is a reader that calls cancel when its input ends, so that pending requests stop
// waiting.
type cancelAtEnd struct {
	io.Reader
	cancel func()
}

func (r cancelAtEnd) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil {
		r.cancel()
	}
	return n, err
}

func (p *reusedPod) family(d *disks) op.Family {
	return op.Family{Ops: map[string]op.Handler{
		launcher.OpKill: p.kill, launcher.OpResetNetwork: p.resetNetwork,
		launcher.OpAdopt: op.WithArgs(func(_ context.Context, args launcher.AdoptArgs) (any, error) {
			return nil, p.adopt(d, args)
		}),
		launcher.OpRestore: op.WithArgs(func(_ context.Context, args launcher.RestoreArgs) (any, error) {
			return p.restore(d, args)
		}),
		launcher.OpEmptyData: func(context.Context, json.RawMessage) (any, error) {
			const dir = launcher.DataVolume
			return nil, errors.Join(d.remove(), wipe(dir), os.Chown(dir, 0, 0), os.Chmod(dir, 0o755))
		},
	}}
}

// adopt registers a new resident launcher, and records the state of its container for restore.
func (p *reusedPod) adopt(d *disks, args launcher.AdoptArgs) (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := d.unmount(); err != nil { // from the container of the previous launcher
		return err
	}
	p.processes.SetLauncher(args.PID)
	p.container, err = baseline.Record(args.PID, launcher.DataVolume, args.FilesToSave)
	return err
}

// kill sends SIGKILL to the node's processes. It does not wait for them to exit.
func (p *reusedPod) kill(context.Context, json.RawMessage) (any, error) {
	p.processes.Mu.Lock()
	defer p.processes.Mu.Unlock()
	_, err := p.processes.send(unix.SIGKILL, map[procfs.Key]wire.Process{})
	return nil, err
}

// restore returns the container to the state that adopt recorded. Its result lists the paths that
// could not be restored.
func (p *reusedPod) restore(d *disks, args launcher.RestoreArgs) (any, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.container == nil {
		return nil, wire.Errorf(wire.Refused, "the node was not started through raftcheck's launcher")
	}
	err := errors.Join(d.checkNodeExited(), d.unmount())
	if err == nil && args.AllFileSystems {
		err = d.remove()
	}
	if err != nil {
		return nil, err
	}
	reapZombies() // to a script that checks a PID file, a zombie looks alive
	changed, err := p.container.Restore(args.AllFileSystems, args.ExceptMounts)
	// A reply has a size limit, and a container with more changed paths is hardly worth reusing.
	const maxPaths = 100
	return launcher.RestoreResult{Changed: changed[:min(len(changed), maxPaths)]}, err
}

// resetNetwork removes the previous run's connections. It returns an error if that run has left
// changes that make the pod unfit for reuse.
func (p *reusedPod) resetNetwork(context.Context, json.RawMessage) (any, error) {
	if readNameFiles() != p.nameFiles {
		return nil, errors.New("/etc/hosts, /etc/hostname or /etc/resolv.conf has changed")
	}
	return nil, errors.Join(p.unfitErr, network.RemoveLeftovers())
}

// readNameFiles returns the concatenated contents of /etc/hosts and the other [baseline.NameFiles].
// They belong to the pod, so replacing the node's container does not reset them.
func readNameFiles() (all string) {
	for _, name := range baseline.NameFiles() {
		text, _ := os.ReadFile(name) // a missing file stays missing
		all += string(text) + "\x00"
	}
	return all
}
