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

	"github.com/raftcheck/raftcheck/internal/host/process"
)

// controlFD is the file descriptor of a fabric's control socket.
const controlFD = 3

// Fabric is the main function of process 1 of a run: it keeps the namespaces, starts processes for
// the harness, and reports when they end. It returns when the harness is gone; all processes that
// it has started end with it.
func Fabric(log *slog.Logger) error {
	conn, err := controlSocket(controlFD)
	if err != nil {
		return fmt.Errorf("the fabric's control socket: %w", err)
	}
	f := &fabric{conn: conn, pods: map[string]int{}, log: log}
	if err := f.prepare(); err != nil {
		return err
	}
	return f.serve()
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

// fabric is process 1 of a run.
type fabric struct {
	conn *net.UnixConn
	log  *slog.Logger

	mu   sync.Mutex     // guards pods
	pods map[string]int // PID of each agent in the fabric's namespace
}

// prepare sets up the fabric's own namespaces.
func (f *fabric) prepare() error {
	if os.Getpid() != 1 {
		return errors.New(
			"this internal command must run as process 1 of its own namespaces; only raftcheck starts it")
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make all mounts private: %w", err)
	}
	if err := mountProc("/proc"); err != nil {
		return err
	}
	// Give each network namespace created here its own table of connections. Otherwise listing the
	// connections of a node takes tens of milliseconds, since the kernel searches the table of the
	// whole machine.
	if err := setSysctls(map[string]string{"net.ipv4.tcp_child_ehash_entries": "16384"}); err != nil {
		return err
	}
	return makeBridge()
}

// serve handles requests concurrently until the harness is gone.
func (f *fabric) serve() error {
	buf := make([]byte, maxPacket)
	oob := make([]byte, unix.CmsgSpace(4*8))
	for {
		n, oobn, _, _, err := f.conn.ReadMsgUnix(buf, oob)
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
		go f.handle(req, files[0], files[1:])
	}
}

// handle starts the process of a request, and reports its start and its end.
func (f *fabric) handle(req request, events *os.File, files []*os.File) {
	defer events.Close()
	var cmd *exec.Cmd
	var err error
	if req.Op != opReady {
		cmd, err = f.start(req, files)
	}
	closeAll(files)
	var started event
	if err != nil {
		started.Error = err.Error()
	}
	out := json.NewEncoder(events)
	err = out.Encode(started)
	if cmd != nil {
		err = errors.Join(err, out.Encode(await(cmd)))
	}
	if err != nil {
		f.log.Debug("report a process", "err", err) // the harness is gone, and this process ends soon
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

// start starts the process of a request. It returns when the process has been executed and
// connected.
func (f *fabric) start(req request, files []*os.File) (*exec.Cmd, error) {
	want := 3
	if req.Op == opNode {
		want = 2
	}
	if len(files) != want {
		return nil, fmt.Errorf("start a %s: got %d streams, want %d", req.Op, len(files), want)
	}
	switch req.Op {
	case opPod:
		return f.startPod(req, files)
	case opNode:
		return f.startNode(req, files[0], files[1])
	case opDriver:
		return f.startDriver(req, files)
	}
	return nil, fmt.Errorf("start a %q: unknown kind of process", req.Op)
}

// await waits for the end of a process.
func await(cmd *exec.Cmd) event {
	err := cmd.Wait()
	ev := event{At: time.Now(), Code: -1}
	if cmd.ProcessState != nil {
		ev.Code = process.ExitCode(cmd.ProcessState)
	} else if err != nil {
		ev.Error = err.Error()
	}
	return ev
}
