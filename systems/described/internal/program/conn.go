package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// Conn is a client of one node that sends its requests, one at a time, through the user's
// client program. If a request times out, the next operation either waits for the late reply or
// restarts the program; see [Pool.mayReplace].
type Conn struct {
	pool     *Pool
	nodeData tmpl.NodeData
	// private is set if the client shares no process with other clients; see
	// [Conn.leaveSpare].
	private bool

	mu   sync.Mutex // guards proc, and is held during a request
	proc *clientProcess
}

// Close implements [sut.Conn]. It kills the program, or leaves it to the next client of the node.
func (c *Conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaveSpare()
	c.stopProgram()
	return nil
}

// stopProgram stops the program. The caller holds mu.
func (c *Conn) stopProgram() {
	if c.proc != nil {
		c.proc.stop()
		c.proc = nil
	}
}

// ensureStarted makes sure that c has a running program, and may replace a program that hangs. The
// caller holds mu.
func (c *Conn) ensureStarted() error {
	c.takeSpare()
	// A pending reply means that an earlier request timed out. But a program that has never replied
	// may still be starting, so it hangs only if [Conn.Send] has marked it as stuck.
	hangs := c.proc != nil && c.proc.replyPending && (c.proc.hasReplied || c.proc.stuck)
	if hangs && c.pool.mayReplace(c.nodeData.Node.ID, c.proc) {
		c.stopProgram()
	}
	if c.proc != nil {
		return nil
	}
	argv, err := tmpl.RenderArgs(c.pool.spec.Command, c.nodeData)
	if err != nil {
		return err
	}
	if len(argv) == 0 {
		argv = []string{c.nodeData.Program, c.nodeData.Node.Addr}
		if port := c.nodeData.Node.Port; port != 0 {
			argv = append(argv, strconv.Itoa(int(port)))
		}
	}
	name, path := argv[0], c.pool.launcher.executable(argv[0])
	if name == c.nodeData.Program {
		name = c.pool.spec.Binary
	}
	if !c.pool.programReplied.Load() {
		if err := checkScript(name, path); err != nil {
			return err
		}
	}
	c.proc, err = c.pool.launcher.startProcess(argv)
	return explainStartError(name, path, err)
}

// Send sends a request and waits for its reply until ctx is done. The error is definite if nothing
// was sent, or if the program says so.
func (c *Conn) Send(ctx context.Context, req Request) (resp Reply, err error) {
	req.Group = sut.GroupFrom(ctx)
	defer func() {
		// A cas that swapped has written, so ignore a claim that its result came from a read alone.
		swapped := resp.Swapped != nil && *resp.Swapped
		exchange.RecordOrigin(ctx, exchange.Origin{Read: resp.FromRead && !swapped})
		c.report(ctx, req, resp, err)
	}()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.ensureStarted(); err != nil {
		return Reply{}, sut.Failed(sut.Hopeless(fmt.Errorf("start the client program: %w", err)))
	}
	if previous := c.proc; previous.replyPending {
		if _, err := c.awaitReply(ctx); err != nil {
			// A program without a first reply is normally not replaced, because it may still be starting,
			// or may have a bug such as not flushing its output. But it has started if it has read the
			// request, and its code works if other programs have replied. Such a program is stuck, and
			// must be replaced so that it does not block all later requests.
			previous.stuck = c.pool.programReplied.Load() && isDrained(previous.stdin)
			return Reply{}, sut.Failed(fmt.Errorf("the client program still has an earlier request: %w",
				err))
		}
	}
	proc := c.proc
	proc.lastID++
	proc.replyPending, proc.requestedAt = true, time.Now()
	req.ID = proc.lastID
	// If writing fails, the program has exited, and readReplies reports that.
	go func() { _ = json.NewEncoder(proc.stdin).Encode(req) }()
	if resp, err = c.awaitReply(ctx); err != nil {
		return Reply{}, err
	}
	return resp, resp.Error.err()
}

// awaitReply waits for the reply to the latest request until ctx is done. The caller holds mu.
func (c *Conn) awaitReply(ctx context.Context) (Reply, error) {
	proc := c.proc
	var resp replyOrError
	select {
	case <-ctx.Done():
		return Reply{}, c.handleTimeout(ctx)
	case resp = <-proc.results:
	}
	if resp.err == nil && resp.ID != proc.lastID {
		resp.err = fmt.Errorf("it answered request %d instead of request %d", resp.ID, proc.lastID)
	}
	if resp.err != nil {
		c.stopProgram()
		return Reply{}, c.pool.programError(resp.err)
	}
	c.pool.recordReply(c.nodeData.Node.ID, proc, resp.Error == nil)
	proc.hasReplied, proc.replyPending = true, false
	proc.alwaysRefused = proc.alwaysRefused &&
		HasCode(resp.Error.err(), codeNodeNotFound, CodeUnavailable)
	c.pool.programReplied.Store(true)
	return resp.Reply, nil
}

// handleTimeout returns the error of an operation that ran out of time. It stops a program that
// never responded and has had enough time to start. The caller holds mu.
func (c *Conn) handleTimeout(ctx context.Context) error {
	if age := time.Since(c.proc.startedAt); !c.proc.hasReplied && age > startTimeout {
		noReplyErr := fmt.Errorf("it was started %v ago and has not answered once: does it end each "+
			"answer with a line feed, and flush it?%s", age.Round(time.Second),
			c.proc.stderr.errorSuffix())
		c.stopProgram()
		return c.pool.programError(noReplyErr)
	}
	if !c.pool.programReplied.Load() {
		return c.pool.programError(fmt.Errorf("it has not answered once: does it end each answer "+
			"with a line feed, and flush it?%s: %w", c.proc.stderr.errorSuffix(), context.Cause(ctx)))
	}
	return context.Cause(ctx)
}

// Status asks the program for the status of its node.
func (c *Conn) Status(ctx context.Context) (Status, error) {
	resp, err := c.Send(ctx, Request{Function: "status"})
	if err == nil && resp.Status == nil {
		err = errors.New("the client program answered without a status")
	}
	if err != nil {
		return Status{}, err
	}
	return *resp.Status, nil
}
