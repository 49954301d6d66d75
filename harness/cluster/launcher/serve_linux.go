package launcher

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/internal/host/cgroup"
	"github.com/raftcheck/raftcheck/internal/host/process"
)

// exitCannotExecute is the exit code for a program that cannot be executed. A launcher that is not
// resident exits with the same code.
const exitCannotExecute = 255

// Serve is the main function of a resident launcher. It starts the processes that the harness asks
// for at the socket, until the harness disconnects.
func Serve(socket string) error {
	wd, err := os.Getwd()
	if err != nil {
		return err
	}
	// Leave the working directory, and enter it again for each process: the agent may mount a disk
	// over it in the meantime.
	if err := os.Chdir("/"); err != nil {
		return err
	}
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Net: "unix", Name: socket})
	if err != nil {
		return err
	}
	defer conn.Close()
	signal.Notify(make(chan os.Signal, 1)) // survive a script that signals all processes
	runtime.LockOSThread()                 // ptrace must detach on the thread that attached
	if err := process.RelaxTimers(); err != nil {
		return err
	}
	s := server{conn: conn, replies: json.NewEncoder(conn), wd: wd, env: os.Environ()}
	err = s.replies.Encode(Hello{PID: os.Getpid(), MemoryBytes: anonymousMemory()})
	for err == nil {
		err = s.runNext()
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// server is the state of a resident launcher.
type server struct {
	conn    *net.UnixConn
	replies *json.Encoder
	// wd and env are the working directory and the environment of the container.
	wd  string
	env []string
}

// runNext waits for a request, and returns when its process has ended.
func (s *server) runNext() error {
	streams, err := receiveStreams(s.conn)
	if err != nil {
		return err
	}
	var p Program
	if err := json.NewDecoder(s.conn).Decode(&p); err != nil {
		return err
	}
	oomKills := cgroup.OOMKills(cgroup.Root)
	child, err := s.start(p, streams)
	if err != nil {
		fmt.Fprintf(streams[2], "raftcheck: %v\n", err)
	}
	for _, f := range streams {
		f.Close()
	}
	if err := s.replies.Encode(struct{}{}); err != nil {
		return err
	}
	code := exitCannotExecute
	if child != nil {
		state, err := child.Wait()
		if err != nil {
			return err
		}
		code = process.ExitCode(state)
	}
	return s.replies.Encode(
		Exit{At: time.Now(), Code: code, OOM: cgroup.OOMKills(cgroup.Root) > oomKills})
}

// start starts a process in a session of its own, as the first process of a container has.
func (s *server) start(p Program, streams map[byte]*os.File) (*os.Process, error) {
	if len(p.Args) == 0 {
		return nil, errors.New("the gate was given no program to start")
	}
	// LookPath must use the PATH and the working directory of the new process.
	if err := s.applyEnvironment(p.Env); err != nil {
		return nil, err
	}
	defer func() { _ = os.Chdir("/") }()
	path, err := exec.LookPath(p.Args[0])
	if err != nil {
		return nil, err
	}
	files := []*os.File{os.Stdin, os.Stdout, os.Stderr}
	for fd, f := range streams {
		files[fd] = f
	}
	child, err := os.StartProcess(path, p.Args, &os.ProcAttr{Files: files,
		Sys: &syscall.SysProcAttr{Setsid: true, Ptrace: p.StartStopped}})
	if err != nil || !p.StartStopped {
		return child, err
	}
	if err := process.LeaveStopped(child.Pid); err != nil {
		_ = child.Kill() // it may have ended
		_, _ = child.Wait()
		return nil, err
	}
	return child, nil
}

// applyEnvironment gives this process the working directory and the environment of the container,
// plus extraEnv.
func (s *server) applyEnvironment(extraEnv map[string]string) error {
	os.Clearenv()
	for _, variable := range s.env {
		name, value, _ := strings.Cut(variable, "=")
		_ = os.Setenv(name, value) // a variable without a name is of no use
	}
	for name, value := range extraEnv {
		if err := os.Setenv(name, value); err != nil {
			return fmt.Errorf("set the variable %q: %w", name, err)
		}
	}
	return os.Chdir(s.wd)
}

// anonymousMemory returns the bytes of memory that this process uses apart from mapped files, or 0
// if that is unknown.
func anonymousMemory() int64 {
	status, _ := os.ReadFile("/proc/self/status")
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	var kilobytes int64
	_, _ = fmt.Sscan(rest, &kilobytes)
	return kilobytes << 10
}
