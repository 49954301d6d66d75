package docker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// process is the first process of one start of a node.
type process struct {
	ended chan struct{}
	code  int // set before ended is closed
}

// trackProcess records that the node has a new process. The caller must call the returned function
// when that process has ended.
func (n *node) trackProcess(s pod.Start) func(pod.End) {
	p := &process{ended: make(chan struct{})}
	n.process = p
	return func(e pod.End) {
		p.code = e.Code
		close(p.ended)
		s.Ended(e)
	}
}

// earlyExitError says that the process of a node ended as soon as it was started.
type earlyExitError struct {
	node       sut.NodeID
	code       string // such as "with code 1"
	lastOutput string
}

func (e earlyExitError) Error() string {
	err := fmt.Errorf("its process exited %s immediately after it started", e.code)
	return beside.WithLastWords(err, e.lastOutput).Error()
}

// EndedAtOnce returns the details of the exit. The presence of this method tells the harness that
// the store is at fault, and not the engine.
func (e earlyExitError) EndedAtOnce() (node sut.NodeID, code, lastOutput string) {
	return e.node, e.code, e.lastOutput
}

// ignoreExitIfRestartable returns nil for an [earlyExitError] if the Compose file gives the node a
// restart policy, and otherwise err. The harness still receives the exit, and starts the node
// again.
func (n *node) ignoreExitIfRestartable(err error) error {
	if _, isEarlyExit := errors.AsType[earlyExitError](err); isEarlyExit && n.service.Restarts {
		return nil
	}
	return err
}

// checkRunning returns an error with the reason if the node does not run.
func (n *node) checkRunning(ctx context.Context) error {
	if n.process == nil { // not started yet, since it waits for other nodes
		return nil
	}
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
	return earlyExitError{n.ID(), code, n.lastOutput(ctx)}
}

// lastOutput returns the last lines of the node's output.
func (n *node) lastOutput(ctx context.Context) string {
	const count = 10
	lines, _ := n.c.engine.lastLines(ctx, n.containerID(), count) // the lines are optional
	// If the output goes through pipes, the engine's log has only the errors of the launcher.
	if piped, ok := n.logs.(*pipedOutput); ok {
		lines = strings.TrimSpace(piped.lastLines(count) + "\n" + lines)
	}
	return lines
}
