package harness

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// logPath returns the path of a node's log.
func (r *run) logPath(id sut.NodeID) string {
	return filepath.Join(r.Spec.LogDir, string(id)+".log")
}

// lastLogLines returns the last lines of a node's log, as far as it has been written.
func (r *run) lastLogLines(id sut.NodeID) []string {
	return logexcerpt.ReadLastLines(r.logPath(id))
}

// lastLinesOf returns the last lines that a process logged before an exit, without any lines of the
// node's next process.
func (r *run) lastLinesOf(x cluster.Exit) []string {
	lines := r.lastLogLines(x.Node) // first, since the node may restart at any time
	if host, ok := r.cluster.Host(x.Node).(cluster.Pod); ok {
		if kept, restarted := host.LinesBeforeRestart(x.At); restarted {
			lines = kept
		}
	}
	return withoutTrailingTrace(lines)
}

// withoutTrailingTrace removes the trace events that follow the last other line. They may go to
// another stream than the reason for an exit, and so arrive before or after it by chance.
func withoutTrailingTrace(lines []string) []string {
	for i, line := range slices.Backward(lines) {
		if !strings.HasPrefix(line, raftevent.TracePrefix) {
			return lines[:i+1]
		}
	}
	return lines
}

// logExcerpt returns the beginning and the end of a node's log, for an error message.
func (r *run) logExcerpt(id sut.NodeID) string { return logexcerpt.Read(r.logPath(id)) }

const (
	// logStableFor is how long a log has to stay unchanged to count as complete, and logWaitLimit
	// bounds the wait for that. The last output of a process may arrive after its exit was reported.
	logStableFor, logWaitLimit = 50 * time.Millisecond, time.Second
)

// recordLastLogLines records the last lines that a node logged before it exited, once its log is
// complete. It waits even if ctx ends, since the exit of a node is often what ends the run.
func (w *watcher) recordLastLogLines(ctx context.Context, x cluster.Exit) {
	lines := w.lastLogLines(x)
	for waited := time.Duration(0); waited < logWaitLimit; waited += logStableFor {
		time.Sleep(logStableFor)
		newLines := w.lastLogLines(x)
		if len(newLines) > 0 && strings.Join(newLines, "\n") == strings.Join(lines, "\n") {
			break
		}
		lines = newLines
	}
	if len(lines) > 0 {
		w.send(ctx, observation(w.now(), history.LastWords, string(x.Node), map[string][]string{
			"lines": lines}))
	}
}
