package pod

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Log writes the output of one node to <id>.log, across restarts. If the log exceeds its limit,
// only the beginning and the end are kept, with a line between them that says so. Lines of the
// middle that checkers look for, such as crashes, are kept too, before that line. A second file has
// the times at which the lines were received; see package logtimes.
type Log struct {
	id          sut.NodeID
	path        string
	limit       int64             // in bytes; 0 for no limit
	onLine      func(line []byte) // called with each line, without its newline; may be nil
	hideSecrets func(text []byte) []byte
	patterns    *logalarm.Set

	mu    sync.Mutex       // guards the fields below
	file  *os.File         // nil if no log is wanted, or after Close
	times *logtimes.Writer // open as long as file is
	size  int64
	// divertTo receives all lines instead of the file and onLine, unless it is nil.
	divertTo func(line []byte)
	// A shortened log consists of a head, a notice about the cut, and a tail. headSize is the size of
	// the head, tailOffset is where the tail begins, and cutBytes counts all bytes that were removed.
	// All are 0 if nothing was cut.
	headSize, tailOffset, cutBytes int64
	// alarms holds the lines from the removed part that match patterns. They stay in the log, since
	// checkers look for them. lostAlarms says that some were dropped nevertheless, because alarms may
	// take only an eighth of the limit.
	alarms     []byte
	lostAlarms bool
}

// OpenLog opens the log of a node. It must be closed.
func OpenLog(spec cluster.Spec, id sut.NodeID) (*Log, error) {
	patterns, err := logalarm.Of(spec.System)
	if err != nil {
		return nil, err
	}
	l := &Log{id: id, limit: spec.LogLimit, hideSecrets: spec.Hide, patterns: patterns}
	if spec.Lines != nil {
		l.onLine = func(line []byte) { spec.Lines(id, line) }
	}
	if spec.LogDir == "" {
		return l, nil
	}
	l.path = filepath.Join(spec.LogDir, string(id)+".log")
	l.file, err = os.OpenFile(l.path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	info, err := l.file.Stat()
	if err == nil {
		l.times, err = logtimes.Open(filepath.Join(spec.LogDir, string(id)+logtimes.Extension))
	}
	if err != nil {
		return nil, errors.Join(err, l.file.Close())
	}
	l.size = info.Size()
	return l, nil
}

// Write writes complete lines.
func (l *Log) Write(lines []byte) (int, error) {
	text := lines
	if l.hideSecrets != nil {
		text = l.hideSecrets(text)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dispatchLines(text)
	if err := l.appendToFile(text); err != nil {
		return 0, err
	}
	return len(lines), nil
}

// divert sets l.divertTo.
func (l *Log) divert(onLine func(line []byte)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.divertTo = onLine
}

func (l *Log) isDiverted() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.divertTo != nil
}

// notifyWithoutSaving passes a line of the harness to the line callback, but does not write it to
// the file. The file must end with the node's own last line, because that line identifies the cause
// of an exit.
func (l *Log) notifyWithoutSaving(line string) {
	text := []byte(line)
	if l.hideSecrets != nil {
		text = l.hideSecrets(text)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.dispatchLines(text)
}

// dispatchLines passes each line of text to the line callback: divertTo if it is set, or else
// onLine. The caller holds mu.
func (l *Log) dispatchLines(text []byte) {
	onLine := l.onLine
	if l.divertTo != nil {
		onLine = l.divertTo
	}
	if onLine != nil {
		for line := range bytes.Lines(text) {
			onLine(bytes.TrimSuffix(line, []byte("\n")))
		}
	}
}

// appendToFile writes text to the file. The caller holds mu.
func (l *Log) appendToFile(text []byte) error {
	if l.file == nil || l.divertTo != nil {
		return nil
	}
	if err := l.times.Add(logtimes.Mark{Offset: l.size, Time: time.Now()}); err != nil {
		return err
	}
	n, err := l.file.Write(text)
	l.size += int64(n)
	if err == nil && l.limit > 0 && l.size > l.limit {
		err = l.shorten()
	}
	return err
}

// Close closes the file. It is idempotent.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file == nil {
		return nil
	}
	err := errors.Join(l.file.Close(), l.times.Close())
	l.file = nil
	return err
}

// shorten keeps the first and the last part of the log, each a quarter of the limit. So each byte
// is copied once on average, however much the node writes. Programs that are reading the log
// continue with the old file.
func (l *Log) shorten() (err error) {
	part := l.limit / 4
	if l.cutBytes == 0 {
		if l.headSize, err = l.lineAfter(part); err != nil {
			return err
		}
		l.tailOffset = l.headSize
	}
	tailStart, err := l.lineAfter(l.size - part)
	if err != nil {
		return err
	}
	l.cutBytes += tailStart - l.tailOffset
	removed := io.NewSectionReader(l.file, l.tailOffset, tailStart-l.tailOffset)
	if err := l.keepAlarms(removed); err != nil {
		return err
	}
	alarmsKeptField := "," + logalarm.Kept
	if l.lostAlarms {
		alarmsKeptField = ""
	}
	// The notice is an event of the node's trace, so that readers of the trace know about the gap.
	notice := fmt.Sprintf("%s{\"seq\":1,\"node\":%q,\"ev\":\"cut\",\"detail\":\"raftcheck cut %d "+
		"bytes here: this log had grown beyond the %d of --node-log-limit\"%s}\n",
		l.alarms, l.id, l.cutBytes, l.limit, alarmsKeptField)
	newFile, err := os.OpenFile(l.path+".new", os.O_CREATE|os.O_TRUNC|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	size, err := io.Copy(newFile, io.MultiReader(io.NewSectionReader(l.file, 0, l.headSize),
		strings.NewReader(notice), io.NewSectionReader(l.file, tailStart, l.size-tailStart)))
	if err = errors.Join(err, newFile.Close()); err == nil {
		err = l.replaceFile(newFile.Name())
	}
	if err != nil {
		return errors.Join(fmt.Errorf("shorten %s: %w", l.path, err), os.Remove(newFile.Name()))
	}
	l.size, l.tailOffset = size, l.headSize+int64(len(notice))
	return l.times.Cut(l.headSize, tailStart, l.tailOffset)
}

// replaceFile replaces the log's file with the file at newPath. It closes the log for the rename,
// since Windows cannot replace an open file.
func (l *Log) replaceFile(newPath string) error {
	renameErr := errors.Join(l.file.Close(), os.Rename(newPath, l.path))
	file, err := os.OpenFile(l.path, os.O_RDWR|os.O_APPEND, 0)
	if err == nil {
		l.file = file
	}
	return errors.Join(renameErr, err)
}

// keepAlarms adds the alarms in a part of the log to l.alarms.
func (l *Log) keepAlarms(part io.Reader) error {
	lines := bufio.NewScanner(part)
	lines.Buffer(nil, math.MaxInt)
	for lines.Scan() {
		line := lines.Bytes()
		switch p := l.patterns.Find(line).Pattern; {
		case p == nil || p.Kind.Timed(): // a timed alarm is already in the history
		case int64(len(l.alarms)+len(line)) >= l.limit/8:
			l.lostAlarms = true
		default:
			l.alarms = append(append(l.alarms, line...), '\n')
		}
	}
	return lines.Err()
}

// lineAfter returns the offset of the next line after offset, or offset itself if that is in a line
// longer than a quarter of the limit.
func (l *Log) lineAfter(offset int64) (int64, error) {
	buf := make([]byte, min(l.limit/4, 1<<20))
	n, err := l.file.ReadAt(buf, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	if i := bytes.IndexByte(buf[:n], '\n'); i >= 0 && offset+int64(i)+1 < l.size {
		return offset + int64(i) + 1, nil
	}
	return offset, nil
}

// LastLines returns the last lines of the file.
func (l *Log) LastLines() []string { return logexcerpt.ReadLastLines(l.path) }
