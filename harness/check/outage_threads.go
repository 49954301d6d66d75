package check

import (
	"bytes"
	"context"
	"regexp"

	"github.com/raftcheck/raftcheck/harness/check/internal/nodelog"
	"github.com/raftcheck/raftcheck/harness/internal/alarm"
)

// threadEnded matches what Python, Java and Rust print when an exception or a panic ends a thread.
// The process keeps running, unless it was the main thread. Even if [NodeHealth] does not report
// the line, it often explains why a node serves no clients.
var threadEnded = regexp.MustCompile(
	`^(Exception in thread .+|thread '.*'( \(\d+\))? panicked at .+)$`)

// endedThreads returns a line for each node whose log reports that a thread ended, with the first
// message about that.
func endedThreads(ctx context.Context, in *Input, nodes ...string) (text string) {
	if in.Dir == nil {
		return ""
	}
	for _, node := range nodes {
		var first []byte
		at := 0
		// A log that cannot be read explains nothing.
		_ = nodelog.Read(ctx, in.Dir, node, func(n int, line []byte) bool {
			line = alarm.WithoutTime(line)
			if first == nil {
				if !threadEnded.Match(line) {
					return true
				}
				first, at = bytes.Clone(line), n
				return bytes.HasSuffix(line, []byte(":")) // the message follows
			}
			// Python prints the stack trace before the message.
			if len(line) == 0 || line[0] == ' ' || bytes.HasPrefix(line, []byte("Traceback ")) {
				return true
			}
			first = append(append(first, ' '), line...)
			return false
		})
		if first != nil {
			text += "\n  " + quoteLogLine(node, at, first)
		}
	}
	return text
}
