package driver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// ProgramPath is the path of a client executable in the container of the client driver.
const ProgramPath = "/raftcheck-client"

// programConn is a client of one node that sends its requests, one at a time, through the user's
// client program. If a request times out, the next operation either waits for the late reply or
// restarts the program; see [System.mayReplace].
type programConn struct {
	system   *System
	spec     *sysfile.ProgramSpec
	program  string // the executable, or empty
	nodeData tmpl.NodeData
	// private is set if the client shares no process with other clients; see
	// [programConn.leaveSpare].
	private bool

	mu   sync.Mutex // guards proc, and is held during a request
	proc *clientProcess
}

func (s *System) newProgramConn(n sut.Node) *programConn {
	c := &programConn{system: s, spec: s.spec.Program, nodeData: s.nodeDataOf(n)}
	if c.spec.Binary != "" {
		c.program = ProgramPath
		if _, err := os.Stat(ProgramPath); err != nil { // not in the container of the client driver
			c.program = s.resolvePath(c.spec.Binary)
			if abs, err := filepath.Abs(c.program); err == nil {
				c.program = abs
			}
		}
		c.nodeData.Program = c.program
	}
	return c
}

// A request is a line of JSON that is sent to the program, and a reply is a line that the program
// sends back.
type (
	request struct {
		ID uint64 `json:"id"`
		// Workload is empty for get, put, cas and status.
		Workload string          `json:"workload,omitempty"`
		Function string          `json:"f"`
		Key      string          `json:"key,omitempty"`
		Value    json.RawMessage `json:"value,omitempty"`
		Old      *string         `json:"old,omitempty"`
		New      *string         `json:"new,omitempty"`
		Task     string          `json:"task,omitempty"`
		To       sut.Node        `json:"to,omitzero"`
		tmpl.Arguments
	}
	reply struct {
		ID uint64 `json:"id"`
		// Value is raw to tell null, which means an absent key, from a missing field.
		Value    json.RawMessage `json:"value,omitempty"`
		Swapped  *bool           `json:"swapped,omitempty"`
		FromRead bool            `json:"from_read,omitempty"` // see [exchange.Origin]
		Status   *sut.Status     `json:"status,omitempty"`
		Error    *replyError     `json:"error,omitempty"`
		line     []byte          // the whole reply, see [replyOutcome]
	}
	replyError struct {
		Code     int    `json:"code"`
		Text     string `json:"text,omitempty"`
		Definite *bool  `json:"definite,omitempty"`
	}
)

// The error codes come from Maelstrom's protocol.
const (
	codeNodeNotFound       = 1
	codeUnavailable        = 11
	codeKeyAbsent          = 20
	codePreconditionFailed = 22
)

// definiteCodes has the default text of each code which means that the operation certainly did not
// happen.
var definiteCodes = map[int]string{
	codeNodeNotFound:       "node not found",
	10:                     "not supported",
	codeUnavailable:        "temporarily unavailable",
	12:                     "malformed request",
	14:                     "aborted",
	codeKeyAbsent:          "key does not exist",
	21:                     "key already exists",
	codePreconditionFailed: "precondition failed",
	30:                     "transaction conflict",
}

// Close implements [sut.Conn]. It kills the program, or leaves it to the next client of the node.
func (c *programConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaveSpare()
	c.stopProgram()
	return nil
}

// maxRestartFraction is the fraction of the time that may be spent on starting replacement
// programs.
const maxRestartFraction = 0.5

// mayReplace reports whether a program that does not respond may be replaced now. If its node has
// served other programs since, the program itself is stuck. Otherwise replacements are
// rate-limited: a program can take a second of CPU time to start, and dozens of starts would keep a
// node that is down from coming back.
func (s *System) mayReplace(node string, p *clientProcess) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastServed[node].After(p.requestedAt) {
		return true
	}
	if time.Now().Before(s.nextReplacement) {
		return false
	}
	s.nextReplacement = time.Now().Add(time.Duration(float64(s.programStartup) / maxRestartFraction))
	return true
}

// recordReply records a reply of the program p. served says that the node served the request. A
// first reply also updates the estimate of a program's startup time. The estimate is the minimum
// over all programs, since a slow node may have delayed some first replies.
func (s *System) recordReply(node string, p *clientProcess, served bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if served {
		s.lastServed[node] = time.Now()
	}
	took := time.Since(p.startedAt)
	if !p.hasReplied && (s.programStartup == 0 || took < s.programStartup) {
		s.programStartup = took
	}
}

// stopProgram stops the program. The caller holds mu.
func (c *programConn) stopProgram() {
	if c.proc != nil {
		c.proc.stop()
		c.proc = nil
	}
}

// ensureStarted makes sure that c has a running program, and may replace a program that hangs. The
// caller holds mu.
func (c *programConn) ensureStarted() error {
	c.takeSpare()
	if c.proc != nil && c.proc.replyPending && (c.proc.hasReplied || c.proc.stuck) &&
		c.system.mayReplace(c.nodeData.Node.ID, c.proc) {
		c.stopProgram()
	}
	if c.proc != nil {
		return nil
	}
	argv, err := tmpl.RenderArgs(c.spec.Command, c.nodeData)
	if err != nil {
		return err
	}
	if len(argv) == 0 {
		argv = []string{c.program, c.nodeData.Node.Addr}
		if port := c.nodeData.Node.Port; port != 0 {
			argv = append(argv, strconv.Itoa(int(port)))
		}
	}
	name, path := argv[0], c.system.executable(argv[0])
	if name == c.program {
		name = c.spec.Binary
	}
	if !c.system.programReplied.Load() {
		if err := checkScript(name, path); err != nil {
			return err
		}
	}
	c.proc, err = c.system.startProcess(argv)
	return explainStartError(name, path, err)
}

// do sends a request and waits for its reply until ctx is done. The error is definite if nothing
// was sent, or if the program says so.
func (c *programConn) do(ctx context.Context, req request) (resp reply, err error) {
	defer func() {
		swapped := resp.Swapped != nil && *resp.Swapped
		exchange.RecordOrigin(ctx, exchange.Origin{Read: resp.FromRead && !swapped})
		c.report(ctx, req, resp, err)
	}()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.ensureStarted(); err != nil {
		return reply{}, sut.Failed(sut.Hopeless(fmt.Errorf("start the client program: %w", err)))
	}
	if previous := c.proc; previous.replyPending {
		if _, err := c.awaitReply(ctx); err != nil {
			// A program without a first reply is normally not replaced, because it may still be starting,
			// or may have a bug such as not flushing its output. But it has started if it has read the
			// request, and its code works if other programs have replied. Such a program is stuck, and
			// must be replaced so that it does not block all later requests.
			previous.stuck = c.system.programReplied.Load() && isDrained(previous.stdin)
			return reply{}, sut.Failed(fmt.Errorf("the client program still has an earlier request: %w",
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
		return reply{}, err
	}
	return resp, resp.Error.err()
}

// awaitReply waits for the reply to the latest request until ctx is done. The caller holds mu.
func (c *programConn) awaitReply(ctx context.Context) (reply, error) {
	proc := c.proc
	var resp replyOrError
	select {
	case <-ctx.Done():
		return reply{}, c.handleTimeout(ctx)
	case resp = <-proc.results:
	}
	if resp.err == nil && resp.ID != proc.lastID {
		resp.err = fmt.Errorf("it answered request %d instead of request %d", resp.ID, proc.lastID)
	}
	if resp.err != nil {
		c.stopProgram()
		return reply{}, c.system.programError(resp.err)
	}
	c.system.recordReply(c.nodeData.Node.ID, proc, resp.Error == nil)
	proc.hasReplied, proc.replyPending = true, false
	proc.alwaysRefused = proc.alwaysRefused &&
		hasCode(resp.Error.err(), codeNodeNotFound, codeUnavailable)
	c.system.programReplied.Store(true)
	return resp.reply, nil
}

// handleTimeout returns the error of an operation that ran out of time. It stops a program that
// never responded and has had enough time to start. The caller holds mu.
func (c *programConn) handleTimeout(ctx context.Context) error {
	if age := time.Since(c.proc.startedAt); !c.proc.hasReplied && age > startTimeout {
		noReplyErr := fmt.Errorf("it was started %v ago and has not answered once: does it end each "+
			"answer with a line feed, and flush it?%s", age.Round(time.Second),
			c.proc.stderr.errorSuffix())
		c.stopProgram()
		return c.system.programError(noReplyErr)
	}
	if !c.system.programReplied.Load() {
		return c.system.programError(fmt.Errorf("it has not answered once: does it end each answer "+
			"with a line feed, and flush it?%s: %w", c.proc.stderr.errorSuffix(), context.Cause(ctx)))
	}
	return context.Cause(ctx)
}

// err converts the error of a reply.
func (r *replyError) err() error {
	if r == nil {
		return nil
	}
	defaultText, definite := definiteCodes[r.Code]
	if r.Definite != nil {
		definite = *r.Definite
	}
	if r.Text == "" {
		r.Text = defaultText
	}
	err := codedError{fmt.Errorf("code %d: %s", r.Code, r.Text), r.Code}
	if definite {
		return sut.Failed(err)
	}
	return err
}

// codedError is an error from the program, with its code.
type codedError struct {
	error
	code int
}

// hasCode reports whether err is definite and has one of the codes.
func hasCode(err error, codes ...int) bool {
	coded, ok := errors.AsType[codedError](err)
	return ok && slices.Contains(codes, coded.code) && sut.Definite(err)
}

// status asks the program for the status of its node.
func (c *programConn) status(ctx context.Context) (sut.Status, error) {
	resp, err := c.do(ctx, request{Function: "status"})
	if err == nil && resp.Status == nil {
		err = errors.New("the client program answered without a status")
	}
	if err != nil {
		return sut.Status{}, err
	}
	return *resp.Status, nil
}
