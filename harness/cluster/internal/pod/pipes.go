package pod

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"
)

// Pipes copies the output of a node to its log, across restarts. Each process has its own pipes,
// so that an incomplete line of a killed process is not joined with the first line of the next
// process. Standard output and standard error have separate pipes, so that their lines do not mix.
// Errors of the log are ignored: they must not block the node.
type Pipes struct {
	log io.Writer

	mu    sync.Mutex // guards the fields below, and is held from a read to the end of its write
	pipes map[*os.File]*Lines
	buf   []byte

	copiers sync.WaitGroup
}

// NewPipes returns Pipes that write complete lines to log. They must be closed.
func NewPipes(log io.Writer) *Pipes {
	return &Pipes{log: log, pipes: map[*os.File]*Lines{}, buf: make([]byte, 64<<10)}
}

// Open returns the write end of a new pipe for a process that is about to start. The caller must
// close it.
func (p *Pipes) Open() (*os.File, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p.Add(r)
	return w, nil
}

// Add takes over the read end of a pipe, which must not block.
func (p *Pipes) Add(r *os.File) {
	p.mu.Lock()
	p.pipes[r] = &Lines{Log: p.log}
	p.mu.Unlock()
	p.copiers.Go(func() { p.copy(r) })
}

// copy copies lines until the pipe ends.
func (p *Pipes) copy(r *os.File) {
	defer r.Close()
	raw, err := r.SyscallConn()
	for err == nil {
		rerr := raw.Read(func(fd uintptr) bool {
			p.mu.Lock()
			defer p.mu.Unlock()
			_, err = p.read(fd, p.pipes[r])
			return !errors.Is(err, syscall.EAGAIN) // or else wait until there is something
		})
		err = errors.Join(err, rerr)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	_ = p.pipes[r].End()
	delete(p.pipes, r)
}

// read reads from a pipe once, without waiting. The caller holds mu.
func (p *Pipes) read(fd uintptr, lines *Lines) (int, error) {
	n, err := readPipe(fd, p.buf)
	switch {
	case errors.Is(err, syscall.EINTR):
		return 0, nil
	case err != nil:
		return 0, err
	case n == 0:
		return 0, io.EOF
	}
	_ = lines.Add(p.buf[:n])
	return n, nil
}

// Drain copies the lines that the node has written so far. It returns even if the node keeps
// writing.
func (p *Pipes) Drain() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for r, lines := range p.pipes {
		raw, err := r.SyscallConn()
		if err != nil {
			continue
		}
		_ = raw.Control(func(fd uintptr) {
			left, err := unreadBytes(fd)
			for err == nil && left >= 0 { // one more read shows whether the pipe has ended
				var n int
				n, err = p.read(fd, lines)
				left -= n
			}
			if errors.Is(err, io.EOF) {
				_ = lines.End()
			}
		})
	}
}

// Close copies what the node has written so far, and closes all pipes. It is idempotent.
func (p *Pipes) Close() {
	p.Drain()
	p.mu.Lock()
	for r := range p.pipes {
		_ = r.SetReadDeadline(time.Now()) // pipes support deadlines
	}
	p.mu.Unlock()
	p.copiers.Wait()
}
