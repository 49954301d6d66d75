package crashphase

import (
	"bytes"
	"sync"

	"github.com/raftcheck/raftcheck/harness/internal/logalarm"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/observe/childcrash"
)

// processOutput is what one process of a node has written.
type processOutput struct {
	text []byte // the end of the output
	// pattern and line describe the first alarm; pattern is nil if there was none.
	pattern *logalarm.Pattern
	line    string
}

// outputReader reads the output of a node that is started alone. Its methods may be called
// concurrently.
type outputReader struct {
	patterns *logalarm.Set

	mu     sync.Mutex // guards the fields below
	output processOutput
	stream *logalarm.Stream
	// topFrame finds the function that crashed in the stack trace after the alarm.
	topFrame      logalarm.TopFrame
	awaitsMessage bool // the message of the alarm is on the next line
}

// read processes one line of output. It quotes an alarm exactly as the log checker does, so that a
// bug gets the same name whether it appears during the run or on a crash state.
func (r *outputReader) read(line []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := &r.output
	o.text = append(append(o.text, line...), '\n')
	if len(o.text) > 2*logexcerpt.EndBytes {
		_, rest, _ := bytes.Cut(o.text[len(o.text)-logexcerpt.EndBytes:], []byte("\n"))
		o.text = bytes.Clone(rest)
	}
	if r.stream == nil {
		r.stream = r.patterns.Stream()
	}
	switch {
	case r.awaitsMessage:
		o.line, r.awaitsMessage = o.line+" "+logalarm.Quote(line), false
	case o.pattern != nil:
		o.line += r.topFrame.Next(logalarm.WithoutTime(line))
	default:
		if a := r.stream.Next(line); a.Pattern != nil {
			o.pattern, o.line = a.Pattern, logalarm.Quote(a.Text)
			if a.Name == logalarm.FatalSignal {
				signal, _ := childcrash.Find(a.Text)
				o.line = cause.SignalPrefix + signal
			}
			r.awaitsMessage = a.Kind.Timed() && bytes.HasSuffix(a.Text, []byte(":"))
			if !a.Kind.Timed() {
				r.topFrame = logalarm.TopFrameAfter(a.Text)
			}
		}
	}
}

// take returns the output since the last call.
func (r *outputReader) take() processOutput {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := r.output
	r.output, r.stream, r.topFrame, r.awaitsMessage = processOutput{}, nil, logalarm.TopFrame{}, false
	return o
}
