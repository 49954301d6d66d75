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
	"github.com/raftcheck/raftcheck/internal/observe/exchange"
)

// ProgramPath is the path of a client executable in the container of the client driver.
const ProgramPath = "/raftcheck-client"

// programConn is a client of one node that uses a separate program, with one request at a time. If
// the program does not respond in time, the next operation waits for the program or replaces the
// program; see [System.mayReplace].
type programConn struct {
	system  *System
	spec    *programSpec
	program string // the executable, or empty
	at      place
	private bool // it neither takes nor leaves a spare program

	mu   sync.Mutex // guards proc, and is held during a request
	proc *clientProcess
}

func (s *System) program(n sut.Node) *programConn {
	c := &programConn{system: s, spec: s.spec.Program, at: s.placeOf(n)}
	if c.spec.Binary != "" {
		c.program = ProgramPath
		if _, err := os.Stat(ProgramPath); err != nil { // not in the container of the client driver
			c.program = s.resolve(c.spec.Binary)
			if abs, err := filepath.Abs(c.program); err == nil {
				c.program = abs
			}
		}
		c.at.Program = c.program
	}
	return c
}

// request is a line to the program, reply a line from it.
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
		arguments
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

// The error codes are those of Maelstrom's protocol, which defines for each whether it is definite.
const (
	nodeNotFound  = 1
	unavailable   = 11
	keyAbsent     = 20
	preconditions = 22
)

var definiteCodes = map[int]string{
	nodeNotFound: "node not found", 10: "not supported", unavailable: "temporarily unavailable",
	12: "malformed request", 14: "aborted", keyAbsent: "key does not exist",
	21: "key already exists", preconditions: "precondition failed", 30: "transaction conflict",
}

// Close implements [sut.Conn]. It kills the program, or leaves it to the next client of the node.
func (c *programConn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaveSpare()
	c.end()
	return nil
}

// replaceShare is the fraction of the time that may be spent on starting replacement programs.
const replaceShare = 0.5

// mayReplace reports whether a program that does not respond may be replaced now. If its node has
// answered other programs since, the program itself is stuck. Otherwise replacements are
// rate-limited: a program can take a second of CPU time to start, and dozens of starts would keep a
// node that is down from coming back.
func (s *System) mayReplace(node string, p *clientProcess) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lastAnswer[node].After(p.asked) {
		return true
	}
	if time.Now().Before(s.nextReplaced) {
		return false
	}
	s.nextReplaced = time.Now().Add(time.Duration(float64(s.startTime) / replaceShare))
	return true
}

// sawAnswer records that a program answered, whether the node served the request, and how long a
// new program took to start and to respond. The shortest such time counts, since the node may have
// been slow.
func (s *System) sawAnswer(node string, p *clientProcess, served bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if served {
		s.lastAnswer[node] = time.Now()
	}
	if took := time.Since(p.since); !p.answered && (s.startTime == 0 || took < s.startTime) {
		s.startTime = took
	}
}

// end stops the program. The caller holds mu.
func (c *programConn) end() {
	if c.proc != nil {
		c.proc.end()
		c.proc = nil
	}
}

// start starts the program unless it is running. The caller holds mu.
func (c *programConn) start() error {
	c.takeSpare()
	if c.proc != nil && c.proc.busy && (c.proc.answered || c.proc.stuck) &&
		c.system.mayReplace(c.at.Node.ID, c.proc) {
		c.end()
	}
	if c.proc != nil {
		return nil
	}
	argv, err := fillAll(c.spec.Command, c.at)
	if err != nil {
		return err
	}
	if len(argv) == 0 {
		argv = []string{c.program, c.at.Node.Addr}
		if port := c.at.Node.Port; port != 0 {
			argv = append(argv, strconv.Itoa(int(port)))
		}
	}
	name, path := argv[0], c.system.executable(argv[0])
	if name == c.program {
		name = c.spec.Binary
	}
	if !c.system.answered.Load() {
		if err := checkScript(name, path); err != nil {
			return err
		}
	}
	c.proc, err = c.system.startProcess(argv)
	return explainStart(name, path, err)
}

// do sends a request and waits for its reply until ctx is done. The error is definite if nothing
// was sent, or if the program says so.
func (c *programConn) do(ctx context.Context, a request) (t reply, err error) {
	defer func() {
		exchange.NoteOrigin(ctx, exchange.Origin{Read: t.FromRead && (t.Swapped == nil || !*t.Swapped)})
		c.report(ctx, a, t, err)
	}()
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.start(); err != nil {
		return reply{}, sut.Failed(sut.Hopeless(fmt.Errorf("start the client program: %w", err)))
	}
	if late := c.proc; late.busy {
		if _, err := c.await(ctx); err != nil {
			// A new program may be slow to start, or may never flush its output. If neither is the case, its
			// first request hangs like any other request, and must not keep all later requests from the
			// node.
			late.stuck = c.system.answered.Load() && isDrained(late.in)
			return reply{}, sut.Failed(fmt.Errorf("the client program still has an earlier request: %w",
				err))
		}
	}
	proc := c.proc
	proc.requests++
	proc.busy, proc.asked = true, time.Now()
	a.ID = proc.requests
	// If writing fails, the program has exited, and listen reports that.
	go func() { _ = json.NewEncoder(proc.in).Encode(a) }()
	if t, err = c.await(ctx); err != nil {
		return reply{}, err
	}
	return t, t.Error.err()
}

// await waits for the reply to the latest request until ctx is done. The caller holds mu.
func (c *programConn) await(ctx context.Context) (reply, error) {
	proc := c.proc
	var t result
	select {
	case <-ctx.Done():
		return reply{}, c.timedOut(ctx)
	case t = <-proc.results:
	}
	if t.err == nil && t.ID != proc.requests {
		t.err = fmt.Errorf("it answered request %d instead of request %d", t.ID, proc.requests)
	}
	if t.err != nil {
		c.end()
		return reply{}, c.system.programError(t.err)
	}
	c.system.sawAnswer(c.at.Node.ID, proc, t.Error == nil)
	proc.answered, proc.busy = true, false
	proc.onlyRefused = proc.onlyRefused && hasCode(t.Error.err(), nodeNotFound, unavailable)
	c.system.answered.Store(true)
	return t.reply, nil
}

// timedOut returns the error of an operation that ran out of time. It stops a program that never
// responded and has had enough time to start. The caller holds mu.
func (c *programConn) timedOut(ctx context.Context) error {
	if age := time.Since(c.proc.since); !c.proc.answered && age > startTimeout {
		silent := fmt.Errorf("it was started %v ago and has not answered once: does it end each answer "+
			"with a line feed, and flush it?%s", age.Round(time.Second), c.proc.errs.quoted())
		c.end()
		return c.system.programError(silent)
	}
	if !c.system.answered.Load() {
		return c.system.programError(fmt.Errorf("it has not answered once: does it end each answer "+
			"with a line feed, and flush it?%s: %w", c.proc.errs.quoted(), context.Cause(ctx)))
	}
	return context.Cause(ctx)
}

// err converts the error of a reply.
func (r *replyError) err() error {
	if r == nil {
		return nil
	}
	known, definite := definiteCodes[r.Code]
	if r.Definite != nil {
		definite = *r.Definite
	}
	if r.Text == "" {
		r.Text = known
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
	t, err := c.do(ctx, request{Function: "status"})
	if err == nil && t.Status == nil {
		err = errors.New("the client program answered without a status")
	}
	if err != nil {
		return sut.Status{}, err
	}
	return *t.Status, nil
}
