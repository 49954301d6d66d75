package local

import (
	"errors"
	"io"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
)

// nodeLog copies the output of a node to its log, across restarts. Each process has its own pipes,
// so that an incomplete line of a killed process is not joined with the first line of the next
// process.
// Standard output and standard error have separate pipes, so that their lines do not mix. Errors of
// the log are ignored: they must not block the node.
type nodeLog struct {
	log *pod.Log

	mu    sync.Mutex // guards the fields below, and is held from a read to the end of its write
	pipes map[*os.File]*pod.Lines
	buf   []byte

	copying sync.WaitGroup
}

func newLog(log *pod.Log) *nodeLog {
	return &nodeLog{log: log, pipes: map[*os.File]*pod.Lines{}, buf: make([]byte, 64<<10)}
}

// pipe returns the write end of a new pipe for a process that is about to start. The caller must
// close it.
func (l *nodeLog) pipe() (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	l.mu.Lock()
	l.pipes[r] = &pod.Lines{Log: l.log}
	l.mu.Unlock()
	l.copying.Go(func() { l.copy(r) })
	return w, nil
}

// copy copies lines until the pipe ends.
func (l *nodeLog) copy(r *os.File) {
	defer r.Close()
	raw, err := r.SyscallConn()
	for err == nil {
		rerr := raw.Read(func(fd uintptr) bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			_, err = l.read(fd, l.pipes[r])
			return !errors.Is(err, unix.EAGAIN) // or else wait until there is something
		})
		err = errors.Join(err, rerr)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	_ = l.pipes[r].End()
	delete(l.pipes, r)
}

// read reads from a pipe once, without waiting. The caller holds mu.
func (l *nodeLog) read(fd uintptr, lines *pod.Lines) (int, error) {
	n, err := unix.Read(int(fd), l.buf)
	switch {
	case errors.Is(err, unix.EINTR):
		return 0, nil
	case err != nil:
		return 0, err
	case n == 0:
		return 0, io.EOF
	}
	_ = lines.Add(l.buf[:n])
	return n, nil
}

// drain copies the lines that the node has written so far, but not what it writes meanwhile.
func (l *nodeLog) drain() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for r, lines := range l.pipes {
		raw, err := r.SyscallConn()
		if err != nil {
			continue
		}
		_ = raw.Control(func(fd uintptr) {
			left, err := unix.IoctlGetInt(int(fd), unix.TIOCINQ)
			for err == nil && left > 0 {
				var n int
				n, err = l.read(fd, lines)
				left -= n
			}
		})
	}
}

// stop waits for the end of all pipes and closes the log. The node's processes must have ended.
func (l *nodeLog) stop() error {
	l.copying.Wait()
	return l.log.Close()
}
