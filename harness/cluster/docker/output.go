package docker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// output copies the output of a node's container to its log, across restarts: a [follower] from the
// engine, or a [pipedOutput] past the engine.
type output interface {
	// follow is called after each start of the container. ended is closed when its process has ended.
	follow(ended <-chan struct{}) error
	// drain copies everything that the node has written so far.
	drain(ctx context.Context) error
	// stop ends the copying. It is idempotent.
	stop()
}

// pipedOutput gives each process of a node its own pipes, through the gate.
type pipedOutput struct {
	socket streamSocket
	pipes  *pod.Pipes
	last   tail.Buffer
}

func newPipedOutput(socket streamSocket, log io.Writer) *pipedOutput {
	o := &pipedOutput{socket: socket}
	fmt.Fprintln(&o.last, "(start)") // for lastLines to drop
	o.pipes = pod.NewPipes(io.MultiWriter(&o.last, log))
	return o
}

// follow returns when the gate has executed the node's program, or has ended.
func (o *pipedOutput) follow(ended <-chan struct{}) error {
	files, err := o.open()
	if err != nil {
		return err
	}
	defer closeAll(files)
	if err := o.socket.give(files, ended, true); err != nil && !errors.Is(err, errEnded) {
		return fmt.Errorf("connect its output: %w", err)
	}
	return nil
}

// open returns the standard output and standard error for a new process. The caller closes them.
func (o *pipedOutput) open() (map[byte]*os.File, error) {
	files := map[byte]*os.File{}
	for _, fd := range []byte{1, 2} {
		w, err := o.pipes.Open()
		if err != nil {
			closeAll(files)
			return nil, err
		}
		files[fd] = w
	}
	return files, nil
}

func closeAll(files map[byte]*os.File) {
	for _, f := range files {
		f.Close()
	}
}

func (o *pipedOutput) drain(context.Context) error {
	o.pipes.Drain()
	return nil
}

func (o *pipedOutput) stop() { o.pipes.Close() }

// lastLines returns up to n of the last lines. It drops the first line of the buffer, which may be
// incomplete: a part of a secret would not be recognized and hidden.
func (o *pipedOutput) lastLines(n int) string {
	o.pipes.Drain()
	lines := strings.Split(tail.WithoutColour(o.last.String()), "\n")
	return strings.Join(lines[max(1, len(lines)-n):], "\n")
}
