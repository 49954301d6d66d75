package docker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// process is the first process of one start of a node.
type process struct {
	ended chan struct{}
	code  int // set before ended is closed
}

// watch makes a new process the node's process, and returns the function to call at its end.
func (n *node) watch(s pod.Start) func(pod.End) {
	p := &process{ended: make(chan struct{})}
	n.process = p
	return func(e pod.End) {
		p.code = e.Code
		close(p.ended)
		s.Ended(e)
	}
}

// endedError says that the process of a node ended as soon as it was started.
type endedError struct {
	node      sut.NodeID
	code      string // such as "with code 1"
	lastWords string
}

func (e endedError) Error() string {
	ended := fmt.Errorf("its process exited %s immediately after it started", e.code)
	return beside.WithLastWords(ended, e.lastWords).Error()
}

// EndedAtOnce tells the harness that the store is at fault, and not the engine.
func (e endedError) EndedAtOnce() (node sut.NodeID, code, lastWords string) {
	return e.node, e.code, e.lastWords
}

// unlessRestarted ignores that a node ended at once, if the Compose file restarts the node. The
// harness receives the exit, and starts the node again.
func (n *node) unlessRestarted(err error) error {
	if _, ended := errors.AsType[endedError](err); ended && n.service.Restarts {
		return nil
	}
	return err
}

// mustRun returns an error with the reason if the node does not run.
func (n *node) mustRun(ctx context.Context) error {
	now, err := n.Agent.State(ctx)
	if err != nil || now.State != wire.Gone {
		return err
	}
	code := "with an unknown code"
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	select {
	case <-n.process.ended:
		code = fmt.Sprintf("with code %d", n.process.code)
	case <-ctx.Done():
	}
	return endedError{n.ID(), code, n.lastWords(ctx)}
}

// lastWords returns the last lines of the node's output.
func (n *node) lastWords(ctx context.Context) string {
	const count = 10
	lines, _ := n.c.engine.lastLines(ctx, n.containerID(), count) // errors are useful without them
	// With pipes, the engine has only the errors of the gate.
	if piped, ok := n.logs.(*pipedOutput); ok {
		lines = strings.TrimSpace(piped.lastLines(count) + "\n" + lines)
	}
	return lines
}
