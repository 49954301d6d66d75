package program

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// clientProcess is a running client program.
type clientProcess struct {
	cmd     *exec.Cmd
	kill    func()            // acts only once, since the process ID may be reused later
	stdin   *os.File          // its standard input
	results chan replyOrError // its replies; closed when it has ended
	// stderr keeps the end of its standard error.
	stderr     outputTail
	startedAt  time.Time
	hasReplied bool // it has sent a reply
	// alwaysRefused is true as long as every reply has said that the node is unavailable.
	alwaysRefused bool
	// reused is set once the client that started the program has left it as a spare.
	reused bool
	// stuck is set if the program has read its first request, and two operations have timed out
	// waiting for the reply.
	stuck        bool
	replyPending bool      // it has not replied to its latest request
	requestedAt  time.Time // when the latest request was sent
	// lastID is the ID of the latest request. IDs count from 1.
	lastID uint64
}

// mayStillReply reports whether the program may still reply to its latest request.
func (p *clientProcess) mayStillReply() bool {
	return p.replyPending && time.Since(p.requestedAt) < startTimeout
}

// isBroken reports whether an idle program has exited, or has replied without a request.
func (p *clientProcess) isBroken() bool {
	select {
	case <-p.results:
		return true
	default:
		return false
	}
}

// replyOrError is a reply of the program, or the error that occurred while reading it.
type replyOrError struct {
	Reply
	err error
}

const (
	// startTimeout is how long a program may take to start, or to answer a request that its client has
	// abandoned.
	startTimeout = 30 * time.Second
	// exitTimeout is how long a program may keep running after it closed its output.
	exitTimeout = 300 * time.Millisecond
)

func (l Launcher) startProcess(argv []string) (*clientProcess, error) {
	p := &clientProcess{cmd: l.Command(context.Background(), argv),
		results: make(chan replyOrError), startedAt: time.Now(), alwaysRefused: true}
	p.cmd.Stderr = &p.stderr
	if l.Attached { // do not forward the output, which would reach the user's terminal
		p.cmd.Stderr = &p.stderr.Buffer
	}
	p.kill = sync.OnceFunc(func() { _ = p.cmd.Cancel() }) // it fails only if the process has exited
	readEnd, writeEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer readEnd.Close()
	p.cmd.Stdin, p.stdin = readEnd, writeEnd
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(err, writeEnd.Close())
	}
	go p.readReplies(bufio.NewReaderSize(out, 1<<16))
	return p, nil
}

// readReplies reads replies until a reply cannot be read, and then waits for the process to exit.
func (p *clientProcess) readReplies(out *bufio.Reader) {
	defer close(p.results)
	for {
		line, err := readLine(out)
		if err != nil {
			p.results <- replyOrError{err: p.waitForExit(line)}
			return
		}
		res := replyOrError{Reply: Reply{Line: line}}
		if err := json.Unmarshal(line, &res.Reply); err != nil {
			res.err = protocolError{fmt.Errorf("it wrote %.200q, which is not an answer; other output "+
				"belongs on its standard error%s", bytes.TrimSpace(line), p.stderr.errorSuffix())}
			p.results <- res
			p.kill()
			_ = p.cmd.Wait() // the error is that it was killed
			return
		}
		p.results <- res
	}
}

// maxReplyBytes bounds the memory for a program that writes without line feeds.
const maxReplyBytes = 64 << 20

// readLine reads a line. It returns early once it has read maxReplyBytes bytes.
func readLine(out *bufio.Reader) (line []byte, _ error) {
	for len(line) < maxReplyBytes {
		chunk, err := out.ReadSlice('\n')
		line = append(line, chunk...)
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
	return line, nil
}

// protocolError is the error of a program that violates the protocol.
type protocolError struct{ error }

// waitForExit waits for the process to exit, and returns an error that describes the exit. rest is
// the incomplete last line of its output.
func (p *clientProcess) waitForExit(rest []byte) error {
	timer := time.AfterFunc(exitTimeout, p.kill)
	defer timer.Stop()
	defer p.kill() // it may have left children
	exitStatus := "with exit code 0"
	if err := p.cmd.Wait(); err != nil {
		exitStatus = "with " + strings.Replace(err.Error(), "exit status", "exit code", 1)
	}
	text := "it ended " + exitStatus + p.stderr.errorSuffix()
	rest = bytes.TrimSpace(rest)
	if len(rest) > 0 {
		text += fmt.Sprintf("; on its standard output it wrote %.200q", rest)
	}
	return errors.New(text)
}

// stop kills the process.
func (p *clientProcess) stop() {
	_ = p.stdin.Close()
	p.kill()
	for range p.results { // discard the remaining replies
	}
}

// outputTail keeps the end of a program's standard error. It also forwards the output to the
// standard error of this process, where the harness looks for the last messages of the client
// driver.
type outputTail struct{ tail.Buffer }

// Write implements [io.Writer].
func (w *outputTail) Write(p []byte) (int, error) {
	_, _ = os.Stderr.Write(p) // the tail is kept even if this fails
	return w.Buffer.Write(p)
}

// errorSuffix returns the output in a form that can be appended to an error message, or "".
func (w *outputTail) errorSuffix() string {
	text := w.String()
	if text == "" {
		return ""
	}
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = strings.Trim(fmt.Sprintf("%q", strings.TrimRight(line, "\r")), `"`)
	}
	return "; it said:\n  " + strings.Join(lines, "\n  ")
}
