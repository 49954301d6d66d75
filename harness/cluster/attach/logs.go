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
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

const (
	// connectTime is how long a log command may take to print old lines or to fail.
	connectTime = time.Second
	// backlogLines tells old lines from new output: an idle node prints fewer lines than this in
	// connectTime, so a command that prints more is still printing old lines.
	backlogLines = 5000
	// reconnectPause is the time between the end of a log command and its next start.
	reconnectPause = 500 * time.Millisecond
	// maxFailureDelay is how long a log command may take to notice that its host is unreachable.
	maxFailureDelay = 20 * time.Second
	// maxSeenLines bounds the size of logStream.seenHashes.
	maxSeenLines = 1 << 22
)

// logStream copies the output of a node's log command to the node's log. It restarts the command
// whenever the command ends, as "docker logs" does when the node exits. Many commands first print
// old lines. The stream drops these lines, since an old error message would be reported as a
// finding of this run.
type logStream struct {
	log  *pod.Log
	stop func() // ends the command, and waits for it

	mu           sync.Mutex // guards the fields below
	seed         maphash.Seed
	seenHashes   map[uint64]bool // hashes of the lines received so far
	isBacklog    bool            // the command is still printing lines from before the run
	isReplaying  bool            // since its start, the command has only repeated known lines
	startedAt    time.Time       // when the current command started; zero if none is running
	lastErr      error           // the error of the last command that ended
	lastDuration time.Duration   // how long that command ran
}

// streamLog starts the log command of a node, and returns when the command has printed its old
// lines. The stream must be closed, even after an error.
func (h *host) streamLog(ctx context.Context, spec cluster.Spec) error {
	c := h.cluster
	command, err := c.description.Commands[attachspec.Log](
		attachspec.Call{Action: attachspec.Log, Node: h.id, Since: time.Now()})
	if err != nil {
		return err
	}
	s := &logStream{seed: maphash.MakeSeed(), seenHashes: map[uint64]bool{}, isBacklog: true}
	if s.log, err = pod.OpenLog(spec, h.id); err != nil {
		return err
	}
	streamCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var follower sync.WaitGroup
	follower.Go(func() {
		for ; streamCtx.Err() == nil; wait.Sleep(streamCtx, reconnectPause) {
			if h.state() != cluster.Gone {
				s.runCommand(streamCtx, c.journal, command)
			}
		}
	})
	h.stream, s.stop = s, func() { cancel(); follower.Wait() }
	ctx, cancelTimeout := context.WithTimeout(ctx, c.description.Timeout)
	defer cancelTimeout()
	return s.skipBacklog(ctx)
}

// skipBacklog waits until the command has printed the lines from before the run, which is when its
// output slows to at most backlogLines per connectTime. It returns the command's error, if the
// command has failed.
func (s *logStream) skipBacklog(ctx context.Context) (err error) {
	for lineCount, flooding := 0, true; flooding; {
		wait.Sleep(ctx, connectTime)
		s.mu.Lock()
		flooding = len(s.seenHashes)-lineCount > backlogLines
		lineCount, s.isBacklog, err = len(s.seenHashes), flooding, s.lastErr
		s.mu.Unlock()
	}
	return err
}

// runCommand runs the command once.
func (s *logStream) runCommand(ctx context.Context, j *journal, command []string) {
	s.mu.Lock()
	s.startedAt, s.isReplaying = time.Now(), true
	s.mu.Unlock()
	lines, outputTail := &pod.Lines{Log: s}, &tail.Buffer{MaxBytes: maxQuotedBytes}
	// With a limit of 0, a later cleanup kills the command without waiting for it.
	err := errors.Join(j.execute(ctx, command, 0, io.MultiWriter(lines, outputTail)), lines.End())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastDuration = time.Since(s.startedAt)
	s.startedAt, s.lastErr = time.Time{}, commandError(command, err, outputTail.String())
}

// Write takes complete lines, drops the old lines at their beginning, and writes the rest to the
// log.
func (s *logStream) Write(lines []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldBytes := 0
	for line := range bytes.Lines(lines) {
		hash := maphash.Bytes(s.seed, line)
		s.isReplaying = s.isReplaying && s.seenHashes[hash]
		if s.isReplaying || s.isBacklog {
			oldBytes += len(line)
		}
		if len(s.seenHashes) < maxSeenLines {
			s.seenHashes[hash] = true
		}
	}
	if oldBytes == len(lines) {
		return oldBytes, nil
	}
	n, err := s.log.Write(lines[oldBytes:])
	return oldBytes + n, err
}

// awaitConnection waits until the log command works, since an incomplete log could hide a finding.
// After a failure, the restarted command counts as working once it has run for much longer than the
// failed command did. If ctx ends first, awaitConnection returns the last failure.
func (s *logStream) awaitConnection(ctx context.Context) (lastErr error) {
	_ = wait.Until(ctx, wait.Interval, func() bool { // lastErr says more than the error of ctx
		s.mu.Lock()
		defer s.mu.Unlock()
		minUptime := min(2*s.lastDuration+3*connectTime, maxFailureDelay)
		lastErr = s.lastErr
		if !s.startedAt.IsZero() && time.Since(s.startedAt) > minUptime {
			lastErr = nil
		}
		return lastErr == nil
	})
	return lastErr
}

func (s *logStream) close() error {
	if s == nil {
		return nil
	}
	s.stop()
	return s.log.Close()
}

// forEachLog calls do concurrently for each node that has a log command.
func (c *attachedCluster) forEachLog(do func(*host) error) error {
	if !c.description.Can(attachspec.Log) {
		return nil
	}
	errs := make([]error, len(c.description.Nodes))
	var wg sync.WaitGroup
	for i, n := range c.description.Nodes {
		wg.Go(func() {
			if err := do(c.hosts[n.ID]); err != nil {
				errs[i] = fmt.Errorf("read the log of %s: %w", n.ID, err)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}
