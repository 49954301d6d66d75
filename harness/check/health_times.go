package check

import (
	"bufio"
	"errors"
	"io/fs"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
)

// receiveSlack allows for the coarse times at which log lines are marked as received, and for the
// drift between their clock and that of the history.
const receiveSlack = 100 * time.Millisecond

// precedesItsFault reports whether a crash report was logged before any fault that could exempt it.
// That happens if a child process crashes, and its parent exits later under a fault.
func precedesItsFault(in *Input, f *Finding) bool {
	at, known := receivedAt(in, f.Node, f.Log.Number)
	return known && !in.timeline().MayHaveProvokedCrash(f.Node, at, at+receiveSlack)
}

// receivedAt returns when raftcheck received line n of a node's log. Older runs lack these times.
func receivedAt(in *Input, node string, n int) (at time.Duration, known bool) {
	started, logPath := in.History.Header.Started, trace.LogPath(node)
	times, err := in.Dir.Open(strings.TrimSuffix(logPath, ".log") + logtimes.Extension)
	if err != nil {
		return 0, false
	}
	defer times.Close()
	offset, err := lineOffset(in.Dir, logPath, n)
	if err != nil || started.IsZero() {
		return 0, false
	}
	for mark := range logtimes.Read(times) {
		if mark.Offset > offset {
			break
		}
		at, known = mark.Time.Sub(started), true
	}
	return at, known
}

// lineOffset returns the offset in bytes at which line n of a file begins.
func lineOffset(dir fs.FS, path string, n int) (offset int64, err error) {
	f, err := dir.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	for lines := bufio.NewReader(f); n > 1; {
		part, err := lines.ReadSlice('\n')
		offset += int64(len(part))
		if err == nil {
			n--
		} else if !errors.Is(err, bufio.ErrBufferFull) {
			return 0, err
		}
	}
	return offset, nil
}
