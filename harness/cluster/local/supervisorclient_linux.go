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
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/internal/host/process"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// fabricNamespaces are the namespaces that each run has.
const fabricNamespaces = unix.CLONE_NEWPID | unix.CLONE_NEWNS | unix.CLONE_NEWNET |
	unix.CLONE_NEWIPC | unix.CLONE_NEWUTS

// attributes puts a process into new namespaces. Without root, a user namespace is created first,
// in which the process is root. The process is killed when the thread that started it ends.
func attributes() *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Cloneflags: fabricNamespaces, Setsid: true,
		Pdeathsig: syscall.SIGKILL}
	if uid := os.Geteuid(); uid != 0 {
		attr.Cloneflags |= unix.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: uid, Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return attr
}

// remote is the harness's connection to a fabric.
type remote struct {
	cmd   *exec.Cmd
	conn  *net.UnixConn
	errs  *tail.Buffer
	ended chan struct{} // closed when all processes of its namespace have ended

	following sync.WaitGroup // goroutines that wait for the end of a process
}

// errGone is returned after the fabric has ended.
var errGone = errors.New("the run's init process has exited")

// launch starts a fabric and waits until it is ready.
func launch(ctx context.Context, argv, env []string) (*remote, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	theirs := os.NewFile(uintptr(fds[1]), "control")
	defer theirs.Close()
	conn, err := controlSocket(uintptr(fds[0]))
	if err != nil {
		return nil, err
	}
	r := &remote{conn: conn, errs: &tail.Buffer{}, ended: make(chan struct{})}
	r.cmd = &exec.Cmd{Path: self, Args: argv, Env: env, Stderr: r.errs,
		ExtraFiles: []*os.File{theirs}, SysProcAttr: attributes()}
	if err := r.start(); err != nil {
		conn.Close()
		return nil, err
	}
	_ = theirs.Close() // so that requests fail if the fabric has ended
	if err := r.ask(ctx, request{Op: opReady}, func(event) {}); err != nil {
		r.end()
		return nil, err
	}
	return r, nil
}

// start starts the process on a locked thread that waits for it: the kernel kills the process when
// that thread ends, which must not happen before this program ends. All processes of the run
// inherit the thread's relaxed timers.
func (r *remote) start() error {
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := process.RelaxTimers()
		if err == nil {
			err = r.cmd.Start()
		}
		started <- err
		if err == nil {
			_ = r.cmd.Wait() // it was killed
			close(r.ended)
		}
	}()
	return <-started
}

// end kills the fabric and all its processes, and returns when they are gone.
func (r *remote) end() {
	_ = r.cmd.Process.Kill() // an error means that it has already ended
	<-r.ended
	r.conn.Close()
	r.following.Wait()
}

// startLimit bounds how long the fabric may take to start a process.
const startLimit = 20 * time.Second

// ask asks the fabric to start a process, and returns when that is done. The caller must close
// streams. onEnd is called when the process ends, unless the fabric itself has ended.
func (r *remote) ask(ctx context.Context, req request, onEnd func(event), streams ...*os.File,
) error {
	packet, err := json.Marshal(req)
	if err != nil {
		return err
	}
	events, theirs, err := os.Pipe()
	if err != nil {
		return err
	}
	fds := []int{int(theirs.Fd())}
	for _, s := range streams {
		fds = append(fds, int(s.Fd()))
	}
	_, _, err = r.conn.WriteMsgUnix(packet, unix.UnixRights(fds...), nil)
	runtime.KeepAlive(streams)
	_ = theirs.Close() // so that events ends with the fabric
	if err != nil {
		events.Close()
		return r.exitError()
	}
	started := make(chan event, 1)
	r.following.Go(func() {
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
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	select {
	case ev, ok := <-started:
		if !ok {
			return r.exitError()
		}
		if ev.Error != "" {
			return errors.New(ev.Error)
		}
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// exitError returns an error with the last words of a fabric that has ended or is about to.
func (r *remote) exitError() error {
	select {
	case <-r.ended: // only now are they complete
	case <-time.After(startLimit):
	}
	return beside.WithLastWords(errGone, r.errs.String())
}
