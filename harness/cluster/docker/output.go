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

// output copies the output of a node's container to its log, across restarts. A [follower] reads
// the output from the engine, and a [pipedOutput] reads it directly from pipes.
type output interface {
	// follow is called after each start of the container. ended is closed when its process has ended.
	follow(ended <-chan struct{}) error
	// drain copies everything that the node has written so far.
	drain(ctx context.Context) error
	// stop ends the copying. It is idempotent.
	stop()
}

// pipedOutput gives each process of a node its own pipes, through the launcher.
type pipedOutput struct {
	socket streamSocket
	pipes  *pod.Pipes
	last   tail.Buffer // the end of the output, for error messages
}

func newPipedOutput(socket streamSocket, log io.Writer) *pipedOutput {
	o := &pipedOutput{socket: socket}
	fmt.Fprintln(&o.last, "(start)") // a placeholder, since lastLines drops the first line
	o.pipes = pod.NewPipes(io.MultiWriter(&o.last, log))
	return o
}

// follow returns when the launcher has executed the node's program, or has ended.
func (o *pipedOutput) follow(ended <-chan struct{}) error {
	files, err := o.open()
	if err != nil {
		return err
	}
	defer closeAll(files)
	if err := o.socket.sendStreams(files, ended, true); err != nil && !errors.Is(err, errEnded) {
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
