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

	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/launcher"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/baseline"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/network"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// reusedPod is what the agent of a pod that serves many runs keeps from one run to the next; see
// package [resident]. Everything else belongs to the families, which each run gets anew.
type reusedPod struct {
	processes *processes
	nameFiles string // see [readNameFiles]
	undoErr   error  // why the faults of an earlier run could not be undone

	mu        sync.Mutex          // one op at a time; guards container
	container *baseline.Container // nil before the first gate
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
	requests, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := s.serve(requests, cancelAtEnd{conn, cancel}); !errors.Is(err, unix.ECONNRESET) {
		p.undoErr = errors.Join(p.undoErr, err)
	}
	// A killed process may end only when its disk is healed, and a disk can be removed only after
	// that.
	_, killErr := p.kill(ctx, nil)
	closeErr := s.close()
	_, waitErr := p.processes.signal(ctx, wire.SignalArgs{Signal: "kill"})
	p.undoErr = errors.Join(p.undoErr, killErr, closeErr, waitErr, d.remove())
}

// cancelAtEnd calls cancel when the input has ended, so that no request keeps waiting for an event.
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
		launcher.OpAdopt: op.Takes(func(_ context.Context, args launcher.AdoptArgs) (any, error) {
			return nil, p.adopt(d, args)
		}),
		launcher.OpRestore: op.Takes(func(_ context.Context, args launcher.RestoreArgs) (any, error) {
			return p.restore(d, args)
		}),
		launcher.OpEmptyData: func(context.Context, json.RawMessage) (any, error) {
			const dir = launcher.DataVolume
			return nil, errors.Join(d.remove(), wipe(dir), os.Chown(dir, 0, 0), os.Chmod(dir, 0o755))
		},
	}}
}

func (p *reusedPod) adopt(d *disks, args launcher.AdoptArgs) (err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if err := d.unmount(); err != nil { // from the container of the previous gate
		return err
	}
	p.processes.SetGate(args.PID)
	p.container, err = baseline.Record(args.PID, launcher.DataVolume, args.Save)
	return err
}

func (p *reusedPod) kill(context.Context, json.RawMessage) (any, error) {
	p.processes.Mu.Lock()
	defer p.processes.Mu.Unlock()
	_, err := p.processes.send(unix.SIGKILL, map[procfs.Key]wire.Process{})
	return nil, err
}

func (p *reusedPod) restore(d *disks, args launcher.RestoreArgs) (any, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.container == nil {
		return nil, wire.Errorf(wire.Refused, "the node was not started through raftcheck's launcher")
	}
	err := errors.Join(d.mustBeGone(), d.unmount())
	if err == nil && args.All {
		err = d.remove()
	}
	if err != nil {
		return nil, err
	}
	reapZombies() // to a script that checks a PID file, a zombie looks alive
	changed, err := p.container.Restore(args.All, args.Except)
	const most = 100 // a message is bounded, and a container with more is hardly worth saving
	return launcher.RestoreResult{Changed: changed[:min(len(changed), most)]}, err
}

func (p *reusedPod) resetNetwork(context.Context, json.RawMessage) (any, error) {
	if readNameFiles() != p.nameFiles {
		return nil, errors.New("/etc/hosts, /etc/hostname or /etc/resolv.conf has changed")
	}
	return nil, errors.Join(p.undoErr, network.RemoveLeftovers())
}

// readNameFiles returns the content of [baseline.NameFiles], which outlive a node's container that
// is replaced.
func readNameFiles() (all string) {
	for _, name := range baseline.NameFiles() {
		text, _ := os.ReadFile(name) // a missing file stays missing
		all += string(text) + "\x00"
	}
	return all
}
