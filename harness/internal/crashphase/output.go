package crashphase

import (
	"bytes"
	"sync"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/internal/logexcerpt"
	"github.com/raftcheck/raftcheck/harness/nodelog/logalarm"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
)

// processOutput is what one process of a node has written.
type processOutput struct {
	text []byte // the end of the output
	// pattern and line describe the first alarm; pattern is nil if there was none.
	pattern *logalarm.Pattern
	line    string
	// isReport says that the alarm is a report of several lines; see [logalarm.Alarm.Lines].
	isReport bool
}

// outputReader reads the output of a node that is started alone. Its methods may be called
// concurrently.
type outputReader struct {
	patterns *logalarm.Set

	mu     sync.Mutex // guards the fields below
	output processOutput
	stream *logalarm.Stream
	// alarms counts the alarms so far. Only the first is kept; later lines may add to its text.
	alarms int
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
	for _, a := range r.stream.Next(line) {
		if !a.Amends {
			r.alarms++
		}
		if r.alarms > 1 {
			continue
		}
		o.pattern, o.line, o.isReport = a.Pattern, a.String(), a.Lines != nil
		if a.Name == logalarm.FatalSignal {
			signal, _ := childcrash.Find(a.Text)
			o.line = cause.SignalPrefix + signal
		}
	}
}

// take returns the output since the last call.
func (r *outputReader) take() processOutput {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := r.output
	r.output, r.stream, r.alarms = processOutput{}, nil, 0
	return o
}
