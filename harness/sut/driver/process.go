package driver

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

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// clientProcess is a running client program.
type clientProcess struct {
	cmd      *exec.Cmd
	kill     func()      // acts only once, since the process ID may be reused later
	in       *os.File    // its standard input
	results  chan result // its replies; closed when it has ended
	errs     outputTail
	since    time.Time
	answered bool // it has sent a reply
	// onlyRefused is set while all its replies say that its node is unavailable.
	onlyRefused bool
	secondHand  bool // another client has started it
	// stuck is set if the program has read its first request, and two operations have timed out
	// waiting for the reply.
	stuck    bool
	busy     bool      // it has not replied to its latest request
	asked    time.Time // when the latest request was sent
	requests uint64
}

// isBusy reports whether the program may still reply to its latest request.
func (p *clientProcess) isBusy() bool { return p.busy && time.Since(p.asked) < startTimeout }

// isBroken reports whether an idle program has exited, or has replied without a request.
func (p *clientProcess) isBroken() bool {
	select {
	case <-p.results:
		return true
	default:
		return false
	}
}

// result is a reply, or the reason why there is none.
type result struct {
	reply
	err error
}

const (
	// startTimeout is how long a program may take to start, or to answer a request that its client has
	// abandoned.
	startTimeout = 30 * time.Second
	// exitTimeout is how long a program may keep running after it closed its output.
	exitTimeout = 300 * time.Millisecond
)

func (s *System) startProcess(argv []string) (*clientProcess, error) {
	p := &clientProcess{cmd: s.newCommand(context.Background(), argv), results: make(chan result),
		since: time.Now(), onlyRefused: true}
	p.cmd.Stderr = &p.errs
	if s.spec.Attach != nil { // our standard error is the user's terminal
		p.cmd.Stderr = &p.errs.Buffer
	}
	p.kill = sync.OnceFunc(func() { _ = p.cmd.Cancel() }) // it fails only if the process has exited
	readEnd, writeEnd, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer readEnd.Close()
	p.cmd.Stdin, p.in = readEnd, writeEnd
	out, err := p.cmd.StdoutPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(err, writeEnd.Close())
	}
	go p.listen(bufio.NewReaderSize(out, 1<<16))
	return p, nil
}

// listen reads replies until a reply cannot be read, and then waits for the process to exit.
func (p *clientProcess) listen(out *bufio.Reader) {
	defer close(p.results)
	for {
		line, err := readLine(out)
		if err != nil {
			p.results <- result{err: p.ended(line)}
			return
		}
		t := result{reply: reply{line: line}}
		if err := json.Unmarshal(line, &t.reply); err != nil {
			t.err = protocolError{fmt.Errorf("it wrote %.200q, which is not an answer; other output "+
				"belongs on its standard error%s", bytes.TrimSpace(line), p.errs.quoted())}
			p.results <- t
			p.kill()
			_ = p.cmd.Wait() // the error is that it was killed
			return
		}
		p.results <- t
	}
}

// maxAnswerLine bounds the memory for a program that writes without line feeds.
const maxAnswerLine = 64 << 20

// readLine reads a line, or its beginning if it is longer than any response.
func readLine(out *bufio.Reader) (line []byte, _ error) {
	for len(line) < maxAnswerLine {
		piece, err := out.ReadSlice('\n')
		if line = append(line, piece...); !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
	return line, nil
}

// protocolError is the error of a program that violates the protocol.
type protocolError struct{ error }

// ended waits for the process and returns how it ended; rest is its last output, without a line
// feed.
func (p *clientProcess) ended(rest []byte) error {
	timer := time.AfterFunc(exitTimeout, p.kill)
	defer timer.Stop()
	defer p.kill() // it may have left children
	how := "with exit code 0"
	if err := p.cmd.Wait(); err != nil {
		how = "with " + strings.Replace(err.Error(), "exit status", "exit code", 1)
	}
	text := "it ended " + how + p.errs.quoted()
	if rest = bytes.TrimSpace(rest); len(rest) > 0 {
		text += fmt.Sprintf("; on its standard output it wrote %.200q", rest)
	}
	return errors.New(text)
}

// end kills the process.
func (p *clientProcess) end() {
	_ = p.in.Close()
	p.kill()
	for range p.results { // discard the remaining replies
	}
}

// outputTail keeps the end of what a program writes to its standard error, and also forwards the
// output to our standard error, where the harness looks for the last messages of a driver.
type outputTail struct{ tail.Buffer }

// Write implements [io.Writer].
func (w *outputTail) Write(p []byte) (int, error) {
	_, _ = os.Stderr.Write(p) // the tail is kept even if this fails
	return w.Buffer.Write(p)
}

// quoted returns the output as the end of a sentence.
func (w *outputTail) quoted() string {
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

// programError wraps an error of a client program. As long as no client program of the system has
// ever answered, the error is attributed to the program and not to a node.
func (s *System) programError(err error) error {
	err = fmt.Errorf("the client program: %w", err)
	if s.answered.Load() {
		return err
	}
	if _, ok := errors.AsType[protocolError](err); ok {
		return sut.Hopeless(err)
	}
	return sut.Own(err)
}
