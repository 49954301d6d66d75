package check

import (
	"bytes"
	"cmp"
	"context"
	"regexp"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/internal/logalarm"
)

// threadEnded matches what Python, Java and Rust print when an exception or a panic ends a thread.
// The process keeps running, unless it was the main thread. Even if [NodeHealth] does not report
// the line, it often explains why a node serves no clients.
var threadEnded = regexp.MustCompile(
	`^(Exception in thread .+|thread '.*'( \(\d+\))? panicked at .+)$`)

// endedThread is the first message in a node's log that a thread ended.
type endedThread struct {
	node string
	log  *LogQuote
}

// addThreads adds the ended threads to the evidence of an outage.
func (f *Finding) addThreads(all []endedThread) {
	for _, t := range all {
		f.Text, f.Log = f.Text+t.log.evidence(t.node, false), cmp.Or(f.Log, t.log)
	}
}

// endedThreads returns an element for each node whose log reports that a thread ended.
func endedThreads(ctx context.Context, in *Input, nodes ...string) (all []endedThread) {
	if in.Dir == nil {
		return nil
	}
	for _, node := range nodes {
		var first []byte
		at := 0
		// Errors are ignored, since the quote is only additional evidence.
		_ = trace.ReadLog(ctx, in.Dir, node, func(n int, line []byte) bool {
			line = logalarm.WithoutTime(line)
			if first == nil {
				if !threadEnded.Match(line) {
					return true
				}
				first, at = bytes.Clone(line), n
				return bytes.HasSuffix(line, []byte(":")) // read on only if the message follows
			}
			// Python prints the stack trace before the message, so skip the trace.
			if len(line) == 0 || line[0] == ' ' || bytes.HasPrefix(line, []byte("Traceback ")) {
				return true
			}
			first = append(append(first, ' '), line...)
			return false
		})
		if first != nil {
			all = append(all, endedThread{node, quoteLogLine(at, first)})
		}
	}
	return all
}
