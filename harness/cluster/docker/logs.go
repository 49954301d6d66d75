package docker

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/pkg/stdcopy"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// follower copies the output of a node's container to a log, across restarts, each line exactly
// once.
//
// The engine's stream ends with each process. The next stream resumes a little before the last
// line, and follower skips the lines that it has already copied. It identifies a line by its
// stream, its time stamp, and its number among the lines with the same stream and stamp: time
// stamps only grow within standard output and within standard error, but not between the two. When
// the engine rotates a log, it may repeat lines within a stream.
type follower struct {
	engine    *Engine
	container string

	startSignal chan struct{} // has a token if a start has not been handled yet
	ctx         context.Context
	cancel      context.CancelFunc
	copier      sync.WaitGroup

	mu         sync.Mutex      // guards the fields below; several streams may be copied at once
	copiedUpTo [3]linePosition // by stream
	lines      [3]pod.Lines    // by stream
}

// linePosition is the position of a line in a stream.
type linePosition struct {
	timestamp time.Time
	ordinal   int // number among the lines with this stamp, from 1
	// firstText is the first line with this stamp, or the first chunk of that line. It detects
	// repeats: if the same text arrives again with the same nanosecond stamp, the engine has rewound
	// the stream. Podman's stamps have only whole seconds, but Podman never rewinds.
	firstText  string
	incomplete bool // the last line has not ended yet
}

// resumeSlack is how far before the last line a stream resumes.
const resumeSlack = 2 * time.Second

// newFollower returns a follower that copies the output of a container to log. It must be stopped.
func newFollower(e *Engine, container string, log io.Writer) *follower {
	f := &follower{engine: e, container: container, startSignal: make(chan struct{}, 1)}
	for stream := range f.lines {
		f.lines[stream].Log = log
	}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	f.copier.Go(f.run)
	return f
}

func (f *follower) follow(<-chan struct{}) error {
	select {
	case f.startSignal <- struct{}{}:
	default: // there is already a token
	}
	return nil
}

func (f *follower) drain(ctx context.Context) error { return f.copy(ctx, false) }

func (f *follower) stop() {
	f.cancel()
	f.copier.Wait()
}

func (f *follower) run() {
	for {
		select {
		case <-f.ctx.Done():
			return
		case <-f.startSignal:
		}
		for f.ctx.Err() == nil {
			err := f.copy(f.ctx, true)
			if err == nil {
				break // the process has ended
			}
			if f.ctx.Err() == nil {
				f.engine.log.Warn("follow a node's log", "container", f.container, "err", err)
				wait.Sleep(f.ctx, time.Second)
			}
		}
	}
}

// copy copies the engine's stream until its end. If follow is set, the stream ends when the process
// ends; otherwise it ends after the output so far.
func (f *follower) copy(ctx context.Context, follow bool) error {
	opts := container.LogsOptions{ShowStdout: true, ShowStderr: true, Timestamps: true,
		Follow: follow}
	f.mu.Lock()
	latest := f.copiedUpTo[stdcopy.Stdout].timestamp
	if t := f.copiedUpTo[stdcopy.Stderr].timestamp; t.After(latest) {
		latest = t
	}
	f.mu.Unlock()
	if !latest.IsZero() {
		opts.Since = stamp(latest.Add(-resumeSlack))
	}
	body, err := f.engine.cli.ContainerLogs(ctx, f.container, opts)
	if err != nil {
		return err
	}
	defer body.Close()
	var pos [3]linePosition
	r := bufio.NewReader(body)
	for {
		stream, payload, err := readFrame(r)
		if errors.Is(err, io.EOF) {
			if follow {
				return f.endLines()
			}
			return nil // the process may be in the middle of a line
		}
		if err != nil {
			return err
		}
		if err := f.copyLine(stream, payload, &pos[stream]); err != nil {
			return err
		}
	}
}

// copyLine copies a line, or a chunk of a line, unless it was copied before. pos is the current
// position in the stream.
func (f *follower) copyLine(stream stdcopy.StdType, payload []byte, pos *linePosition) error {
	at, text, err := splitStamp(payload)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	rewound := at.Nanosecond() != 0 && !pos.incomplete && pos.firstText == string(text)
	if at.Equal(pos.timestamp) && !rewound {
		pos.ordinal++
	} else {
		*pos = linePosition{timestamp: at, ordinal: 1, firstText: string(text)}
	}
	pos.incomplete = !bytes.HasSuffix(text, []byte("\n"))
	copied := &f.copiedUpTo[stream]
	if at.Before(copied.timestamp) || at.Equal(copied.timestamp) && pos.ordinal <= copied.ordinal {
		return nil
	}
	*copied = *pos
	return f.lines[stream].Add(text) // the engine splits lines of more than 16 KiB
}

// endLines writes incomplete lines after the process has ended.
func (f *follower) endLines() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return errors.Join(f.lines[stdcopy.Stdout].End(), f.lines[stdcopy.Stderr].End())
}

// maxFrame bounds a frame of the engine's stream, in bytes; lines are split into chunks of 16 KiB.
const maxFrame = 1 << 24

// readFrame reads a frame: the number of the stream, three zeros, a length, and the payload.
// Package stdcopy cannot do this, since each frame starts with a time stamp.
func readFrame(r io.Reader) (stdcopy.StdType, []byte, error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, err
	}
	stream := stdcopy.StdType(head[0])
	size := binary.BigEndian.Uint32(head[4:])
	if size > maxFrame {
		return 0, nil, fmt.Errorf("a frame of %d bytes", size)
	}
	payload := make([]byte, size)
	if _, err := io.ReadFull(r, payload); err != nil {
		return 0, nil, fmt.Errorf("truncated frame: %w", err)
	}
	if stream != stdcopy.Stdout && stream != stdcopy.Stderr {
		return 0, nil, fmt.Errorf("the engine says: %s", payload)
	}
	return stream, payload, nil
}

// splitStamp splits a line into the engine's time stamp and the text.
func splitStamp(payload []byte) (time.Time, []byte, error) {
	head, text, ok := bytes.Cut(payload, []byte(" "))
	if !ok {
		return time.Time{}, nil, fmt.Errorf("a log line without a time stamp: %.80q", payload)
	}
	at, err := time.Parse(time.RFC3339Nano, string(head))
	return at, text, err
}

// stamp returns a time in the format of the engine.
func stamp(t time.Time) string {
	return strconv.FormatInt(t.Unix(), 10) + fmt.Sprintf(".%09d", t.Nanosecond())
}

// lastLines returns the last n lines of a container's output, without time stamps.
func (e *Engine) lastLines(ctx context.Context, id string, n int) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, err := e.cli.ContainerLogs(ctx, id, container.LogsOptions{ShowStdout: true,
		ShowStderr: true, Tail: strconv.Itoa(n)})
	if err != nil {
		return "", err
	}
	defer body.Close()
	var text bytes.Buffer
	_, err = stdcopy.StdCopy(&text, &text, body)
	return strings.TrimSpace(tail.WithoutColour(text.String())), err
}
