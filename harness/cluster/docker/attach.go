package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/docker/docker/api/types"
	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// attachment is a connection to a container's standard streams. It reads standard output, writes
// standard input, and keeps the end of standard error for error messages. It does not use the
// network under test, and works with any engine that supports the API.
type attachment struct {
	detach func() // ends the output
	in     io.WriteCloser
	out    io.ReadCloser
	stderr tail.Buffer

	closeOnce sync.Once
	done      chan struct{} // closed when the container's output has ended
}

// attach connects to the streams of a container. It must be called before the container starts:
// otherwise the first output would be lost.
func (e *Engine) attach(ctx context.Context, id string) (*attachment, error) {
	hijacked, err := e.cli.ContainerAttach(ctx, id, container.AttachOptions{
		Stream: true, Stdin: true, Stdout: true, Stderr: true})
	if err != nil {
		if ctx.Err() == nil {
			// Podman prepares the container here, but returns the reason for a failure only on start. Try
			// to start the container, to add that reason to the error.
			err = errors.Join(err, e.startContainer(ctx, id))
		}
		return nil, fmt.Errorf("attach to container %.12s: %w", id, err)
	}
	return attachmentOf(hijacked), nil
}

func attachmentOf(hijacked types.HijackedResponse) *attachment {
	r, w := io.Pipe()
	a := &attachment{detach: hijacked.Close, in: hijacked.Conn, out: r, done: make(chan struct{})}
	go func() {
		defer close(a.done)
		_, err := stdcopy.StdCopy(w, &a.stderr, hijacked.Reader)
		w.CloseWithError(err)
	}()
	return a
}

// startContainer starts a container that testcontainers does not manage.
func (e *Engine) startContainer(ctx context.Context, id string) error {
	return e.cli.ContainerStart(ctx, id, container.StartOptions{})
}

// Read reads the container's standard output.
func (a *attachment) Read(p []byte) (int, error) { return a.out.Read(p) }

// Write writes to its standard input.
func (a *attachment) Write(p []byte) (int, error) { return a.in.Write(p) }

// Close detaches. It is idempotent.
func (a *attachment) Close() error {
	a.closeOnce.Do(func() {
		a.detach()
		a.in.Close()
		a.out.Close()
		<-a.done
	})
	return nil
}
