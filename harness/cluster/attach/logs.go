package attach

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

const (
	// connectTime is how long a log command may take to print old lines or to fail.
	connectTime = time.Second
	// backlogLines is more lines than a node prints in connectTime before clients begin.
	backlogLines = 5000
	// reconnectPause is the time between the end of a log command and its next start.
	reconnectPause = 500 * time.Millisecond
	// slowestFailure is how long a log command may take to notice that its host is unreachable.
	slowestFailure = 20 * time.Second
	// rememberedLines bounds the memory for recognizing the lines of a node.
	rememberedLines = 1 << 22
)

// logStream copies the output of a node's log command to the node's log. It restarts the command
// whenever the command ends, as "docker logs" does when the node exits. Many commands begin with
// old lines, in which an alarm would be false, so the stream drops those.
type logStream struct {
	log  *pod.Log
	stop func() // ends the command, and waits for it

	mu        sync.Mutex // guards the fields below
	seed      maphash.Seed
	seen      map[uint64]bool // the hashes of lines
	isBacklog bool            // the run has not begun
	repeating bool            // the command has printed no new line since its start
	started   time.Time       // of the command; zero between two commands
	err       error           // of the last command that ended
	lasted    time.Duration   // how long that command ran
}

// streamLog starts the log command of a node, and returns when the command has printed its old
// lines. The stream must be closed, even after an error.
func (h *host) streamLog(ctx context.Context, spec cluster.Spec) error {
	c := h.cluster
	command, err := c.described.Commands[attachspec.Log](
		attachspec.Call{Action: attachspec.Log, Node: h.id, Since: time.Now()})
	if err != nil {
		return err
	}
	s := &logStream{seed: maphash.MakeSeed(), seen: map[uint64]bool{}, isBacklog: true}
	if s.log, err = pod.OpenLog(spec, h.id); err != nil {
		return err
	}
	open, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var following sync.WaitGroup
	following.Go(func() {
		for ; open.Err() == nil; wait.Sleep(open, reconnectPause) {
			if h.state() != cluster.Gone {
				s.follow(open, c.journal, command)
			}
		}
	})
	h.stream, s.stop = s, func() { cancel(); following.Wait() }
	ctx, done := context.WithTimeout(ctx, c.described.Timeout)
	defer done()
	return s.skipBacklog(ctx)
}

// skipBacklog waits until the command no longer prints a flood of lines.
func (s *logStream) skipBacklog(ctx context.Context) (err error) {
	for lines, flooding := 0, true; flooding; {
		wait.Sleep(ctx, connectTime)
		s.mu.Lock()
		flooding = len(s.seen)-lines > backlogLines
		lines, s.isBacklog, err = len(s.seen), flooding, s.err
		s.mu.Unlock()
	}
	return err
}

// follow runs the command once.
func (s *logStream) follow(ctx context.Context, j *journal, command []string) {
	s.mu.Lock()
	s.started, s.repeating = time.Now(), true
	s.mu.Unlock()
	lines, last := &pod.Lines{Log: s}, &tail.Buffer{Size: quotedOutput}
	err := errors.Join(j.execute(ctx, command, 0, io.MultiWriter(lines, last)), lines.End())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lasted = time.Since(s.started)
	s.started, s.err = time.Time{}, commandError(command, err, last.String())
}

// Write writes the new lines among complete lines to the log.
func (s *logStream) Write(lines []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	old := 0
	for line := range bytes.Lines(lines) {
		hash := maphash.Bytes(s.seed, line)
		if s.repeating = s.repeating && s.seen[hash]; s.repeating || s.isBacklog {
			old += len(line)
		}
		if len(s.seen) < rememberedLines {
			s.seen[hash] = true
		}
	}
	if old == len(lines) {
		return old, nil
	}
	n, err := s.log.Write(lines[old:])
	return old + n, err
}

// awaitConnection waits until the command works: a log that ends early could hide an alarm. After
// a failure, the next command works once it has run for much longer than the failure took.
func (s *logStream) awaitConnection(ctx context.Context) (last error) {
	_ = wait.Until(ctx, wait.Interval, func() bool { // last says why ctx ended first
		s.mu.Lock()
		defer s.mu.Unlock()
		enough := min(2*s.lasted+3*connectTime, slowestFailure)
		if last = s.err; !s.started.IsZero() && time.Since(s.started) > enough {
			last = nil
		}
		return last == nil
	})
	return last
}

func (s *logStream) close() error {
	if s == nil {
		return nil
	}
	s.stop()
	return s.log.Close()
}

// forLogs calls do concurrently for each node that has a log command.
func (c *running) forLogs(do func(*host) error) error {
	if !c.described.Can(attachspec.Log) {
		return nil
	}
	errs := make([]error, len(c.described.Nodes))
	var all sync.WaitGroup
	for i, n := range c.described.Nodes {
		all.Go(func() {
			if err := do(c.hosts[n.ID]); err != nil {
				errs[i] = fmt.Errorf("read the log of %s: %w", n.ID, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
