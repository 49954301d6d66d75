package local

import (
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// supervisorClient is the harness's connection to the supervisor, process 1 of a run.
type supervisorClient struct {
	cmd    *exec.Cmd
	conn   *net.UnixConn
	stderr *tail.Buffer
	ended  chan struct{} // closed when all processes of its namespace have ended

	eventReaders sync.WaitGroup // goroutines that wait for the end of a process
}

// errSupervisorExited is returned after the supervisor has ended.
var errSupervisorExited = errors.New("the run's init process has exited")

// startSupervisor starts a supervisor and waits until it is ready.
func startSupervisor(ctx context.Context, argv, env []string) (*supervisorClient, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	childEnd := os.NewFile(uintptr(fds[1]), "control")
	defer childEnd.Close()
	conn, err := controlSocket(uintptr(fds[0]))
	if err != nil {
		return nil, err
	}
	c := &supervisorClient{conn: conn, stderr: &tail.Buffer{}, ended: make(chan struct{})}
	c.cmd = &exec.Cmd{Path: selfExe, Args: argv, Env: env, Stderr: c.stderr,
		ExtraFiles: []*os.File{childEnd}, SysProcAttr: sandbox.Attributes()}
	if err := c.start(); err != nil {
		conn.Close()
		return nil, err
	}
	_ = childEnd.Close() // so that requests fail if the supervisor has ended
	if err := c.startProcess(ctx, request{Op: opReady}, func(event) {}); err != nil {
		c.kill()
		return nil, err
	}
	return c, nil
}

// start starts the supervisor from a locked thread, and keeps that thread until the supervisor
// exits: because of Pdeathsig, the kernel kills the supervisor when the thread ends. All processes
// of the run inherit the thread's timer slack; see [process.RelaxTimers].
func (c *supervisorClient) start() error {
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := process.RelaxTimers()
		if err == nil {
			err = c.cmd.Start()
		}
		started <- err
		if err == nil {
			_ = c.cmd.Wait() // an error is expected, since the supervisor is ended by SIGKILL
			close(c.ended)
		}
	}()
	return <-started
}

// kill kills the supervisor and all its processes, and returns when they are gone.
func (c *supervisorClient) kill() {
	_ = c.cmd.Process.Kill() // an error means that it has already ended
	<-c.ended
	c.conn.Close()
	c.eventReaders.Wait()
}

// startTimeout bounds how long the supervisor may take to start a process.
const startTimeout = 20 * time.Second

// startProcess asks the supervisor to start a process, and returns when that is done. The caller
// must close streams. onEnd is called when the process ends, unless the supervisor itself has
// ended.
func (c *supervisorClient) startProcess(
	ctx context.Context, req request, onEnd func(event), streams ...*os.File,
) error {
	packet, err := json.Marshal(req)
	if err != nil {
		return err
	}
	events, childEnd, err := os.Pipe()
	if err != nil {
		return err
	}
	fds := []int{int(childEnd.Fd())}
	for _, s := range streams {
		fds = append(fds, int(s.Fd()))
	}
	_, _, err = c.conn.WriteMsgUnix(packet, unix.UnixRights(fds...), nil)
	runtime.KeepAlive(streams)
	_ = childEnd.Close() // so that reading events returns EOF if the supervisor exits
	if err != nil {
		events.Close()
		return c.exitError()
	}
	started := make(chan event, 1)
	c.eventReaders.Go(func() {
		defer events.Close()
		defer close(started)
		in := json.NewDecoder(events)
		var start, end event
		if in.Decode(&start) != nil {
			return
		}
		started <- start
		if in.Decode(&end) == nil {
			onEnd(end)
		}
	})
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	select {
	case ev, ok := <-started:
		if !ok {
			return c.exitError()
		}
		if ev.Error != "" {
			return errors.New(ev.Error)
		}
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// exitError waits for a supervisor that is exiting, and returns an error with its last output.
func (c *supervisorClient) exitError() error {
	select {
	case <-c.ended: // the output is complete only after the exit
	case <-time.After(startTimeout):
	}
	return beside.WithLastWords(errSupervisorExited, c.stderr.String())
}
