package local

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/internal/host/process"
)

// controlFD is the file descriptor of a supervisor's control socket.
const controlFD = 3

// Fabric is the main function of the supervisor, process 1 of a run. The supervisor keeps the run's
// namespaces alive, starts processes for the harness, and reports when they end. Fabric returns
// when the harness is gone, and all processes of the run then end.
func Fabric(log *slog.Logger) error {
	conn, err := controlSocket(controlFD)
	if err != nil {
		return fmt.Errorf("the fabric's control socket: %w", err)
	}
	s := &supervisor{conn: conn, agentPIDs: map[string]int{}, log: log}
	if err := s.prepare(); err != nil {
		return err
	}
	return s.serve()
}

// controlSocket returns the connection for a file descriptor, and closes the descriptor.
func controlSocket(fd uintptr) (*net.UnixConn, error) {
	file := os.NewFile(fd, "control")
	defer file.Close()
	c, err := net.FileConn(file)
	if err != nil {
		return nil, err
	}
	conn, ok := c.(*net.UnixConn)
	if !ok {
		c.Close()
		return nil, fmt.Errorf("got a %T, want a Unix socket", c)
	}
	return conn, nil
}

// supervisor is process 1 of a run.
type supervisor struct {
	conn *net.UnixConn
	log  *slog.Logger

	mu        sync.Mutex     // guards agentPIDs
	agentPIDs map[string]int // by node name; valid in the supervisor's PID namespace
}

// prepare sets up the supervisor's own namespaces.
func (s *supervisor) prepare() error {
	if err := sandbox.Isolate(); err != nil {
		return err
	}
	// Give each network namespace created here its own table of connections. Otherwise listing the
	// connections of a node takes tens of milliseconds, since the kernel searches the table of the
	// whole machine.
	err := sandbox.SetSysctls(map[string]string{"net.ipv4.tcp_child_ehash_entries": "16384"})
	if err != nil {
		return err
	}
	return makeBridge()
}

// serve handles requests concurrently until the harness is gone.
func (s *supervisor) serve() error {
	buf := make([]byte, maxPacket)
	oob := make([]byte, unix.CmsgSpace(4*8)) // space for 8 file descriptors of 4 bytes
	for {
		n, oobn, _, _, err := s.conn.ReadMsgUnix(buf, oob)
		if errors.Is(err, io.EOF) || err == nil && n == 0 {
			return nil
		}
		if err != nil {
			return err
		}
		var req request
		files, err := receivedFiles(oob[:oobn])
		if err == nil {
			err = json.Unmarshal(buf[:n], &req)
		}
		if err == nil && len(files) == 0 {
			err = errors.New("the file descriptor for events is missing")
		}
		if err != nil {
			return fmt.Errorf("request: %w", err)
		}
		go s.handle(req, files[0], files[1:])
	}
}

// handle starts the process of a request, and reports its start and its end.
func (s *supervisor) handle(req request, events *os.File, files []*os.File) {
	defer events.Close()
	var cmd *exec.Cmd
	var err error
	if req.Op != opReady {
		cmd, err = s.start(req, files)
	}
	closeAll(files)
	var started event
	if err != nil {
		started.Error = err.Error()
	}
	out := json.NewEncoder(events)
	err = out.Encode(started)
	if cmd != nil {
		err = errors.Join(err, out.Encode(awaitExit(cmd)))
	}
	if err != nil {
		s.log.Debug("report a process", "err", err) // the harness is gone, and this process ends soon
	}
}

// receivedFiles returns the file descriptors that were sent with a packet.
func receivedFiles(oob []byte) ([]*os.File, error) {
	msgs, err := unix.ParseSocketControlMessage(oob)
	if err != nil {
		return nil, err
	}
	var files []*os.File
	for _, m := range msgs {
		fds, err := unix.ParseUnixRights(&m)
		if err != nil {
			return nil, err
		}
		for _, fd := range fds {
			files = append(files, os.NewFile(uintptr(fd), "stream"))
		}
	}
	return files, nil
}

// start starts the process of a request, with files as its standard streams. It returns when the
// process runs and is connected to the run's network.
func (s *supervisor) start(req request, files []*os.File) (*exec.Cmd, error) {
	want := 3 // stdin, stdout and stderr
	if req.Op == opNode {
		want = 2 // a node has no stdin
	}
	if len(files) != want {
		return nil, fmt.Errorf("start a %s: got %d streams, want %d", req.Op, len(files), want)
	}
	switch req.Op {
	case opPod:
		return s.startPod(req, files)
	case opNode:
		return s.startNode(req, files[0], files[1])
	case opDriver:
		return s.startDriver(req, files)
	}
	return nil, fmt.Errorf("start a %q: unknown kind of process", req.Op)
}

// awaitExit waits for the end of a process.
func awaitExit(cmd *exec.Cmd) event {
	err := cmd.Wait()
	ev := event{At: time.Now(), Code: -1}
	if cmd.ProcessState != nil {
		ev.Code = process.ExitCode(cmd.ProcessState)
	} else if err != nil {
		ev.Error = err.Error()
	}
	return ev
}
