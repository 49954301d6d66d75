package check

import (
	"cmp"
	"context"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
)

// endedThread is the first message in a node's log that a thread ended. Even if
// [NodeHealth] does not report it, it often explains why a node serves no clients.
type endedThread struct {
	node string
	log  *LogQuote
}

// addThreads adds the ended threads to the evidence of an outage.
func (f *Finding) addThreads(all []endedThread) {
	for _, t := range all {
		f.Text += t.log.evidence(t.node, false)
		f.Log = cmp.Or(f.Log, t.log)
	}
}

// endedThreads returns an element for each node whose log reports that a thread ended.
func endedThreads(ctx context.Context, in *Input, nodes ...string) (all []endedThread) {
	patterns, err := logalarm.Of(nil) // a thread may explain an outage even if its alarm is off
	if in.Dir == nil || err != nil {
		return nil
	}
	for _, node := range nodes {
		var first *LogQuote
		stream := patterns.Stream()
		// Errors are ignored, since the quote is only additional evidence.
		_ = trace.ReadLog(ctx, in.Dir, node, func(n int, line []byte) bool {
			for _, a := range stream.Next(line) {
				switch {
				case first != nil && !a.Amends:
					return false
				case first != nil:
					first.Line = a.String()
				case a.Class == class.UncaughtException || a.Name == logalarm.RustPanic:
					first = &LogQuote{Number: n, Line: a.String()}
				}
			}
			return true
		})
		if first != nil {
			all = append(all, endedThread{node, first})
		}
	}
	return all
}
