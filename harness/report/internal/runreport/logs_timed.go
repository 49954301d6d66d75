package runreport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"io/fs"
	"iter"
	"path"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/internal/logtimes"
)

// maxLogScan bounds how much of a log is read, in bytes.
const maxLogScan = 256 << 20

// timedLines returns the lines of a node's log, each with its time in the run. A line is valid only
// until the next line. A log that cannot be read has no lines; [readLogs] reports the error.
func (r *Report) timedLines(dir fs.FS, node string) iter.Seq2[time.Duration, []byte] {
	return func(yield func(time.Duration, []byte) bool) {
		f, err := dir.Open(path.Join("nodes", node+".log"))
		if err != nil {
			return
		}
		defer f.Close() //nolint:errcheck // read only
		clock := lineClock{began: r.Run.Started}
		clock.marks, clock.received = r.marksOf(dir, node)
		in := bufio.NewScanner(io.LimitReader(f, maxLogScan))
		in.Buffer(nil, maxLogScan)
		in.Split(splitAfterNewline)
		for offset := int64(0); in.Scan(); offset += int64(len(in.Bytes())) {
			line := bytes.TrimRight(in.Bytes(), "\r\n")
			if !yield(clock.timeOf(offset, line), line) {
				return
			}
		}
	}
}

// splitAfterNewline is a [bufio.SplitFunc] for lines with their ends, so that offsets add up.
func splitAfterNewline(data []byte, atEOF bool) (int, []byte, error) {
	n := bytes.IndexByte(data, '\n') + 1
	if n == 0 && atEOF {
		n = len(data)
	}
	if n == 0 {
		return 0, nil, nil
	}
	return n, data[:n], nil
}

func timesPath(node string) string { return path.Join("nodes", node+logtimes.Extension) }

// marksOf returns the times at which raftcheck received the lines of a node. Earlier releases did
// not record them: received is then false, and the marks are the sizes of the log in the samples of
// usage, which are a second apart.
func (r *Report) marksOf(dir fs.FS, node string) (marks []logtimes.Mark, received bool) {
	if f, err := dir.Open(timesPath(node)); err == nil {
		defer f.Close() //nolint:errcheck // read only
		return slices.Collect(logtimes.Read(io.LimitReader(f, maxLogScan))), true
	}
	for _, u := range r.Usage {
		if u.Node == node {
			for _, s := range u.samples {
				marks = append(marks, logtimes.Mark{Offset: s.Logged, Time: r.Run.Started.Add(s.Time)})
			}
		}
	}
	return marks, false
}

// lineClock gives the lines of a log their times, in order. If it is not known when they were
// received, it prefers their own timestamps to the marks.
type lineClock struct {
	began    time.Time
	marks    []logtimes.Mark // those that no line has reached yet
	received bool
	marked   time.Time // the latest mark
	stamped  time.Time // the latest timestamp
	process  time.Time // when the process began, from which the times of trace events count
}

// tracePrefix begins the events of a trace.
const tracePrefix = `{"seq":`

// timestamp matches a timestamp as most programs write it.
var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)`)

// timeOf returns the time of the next line, which begins at offset; 0 if nothing is known.
func (c *lineClock) timeOf(offset int64, line []byte) time.Duration {
	for len(c.marks) > 0 && c.marks[0].Offset <= offset {
		c.marked, c.marks = c.marks[0].Time, c.marks[1:]
	}
	at := c.marked
	if !c.received {
		if own := c.ownTime(line); !own.IsZero() {
			at = own
		}
	}
	if at.IsZero() {
		return 0
	}
	return at.Sub(c.began)
}

// ownTime returns the time that a line names, or else that of an earlier line, or else zero.
func (c *lineClock) ownTime(line []byte) time.Time {
	var event struct {
		T  time.Duration `json:"t"`
		Ev string        `json:"ev"`
	}
	if !bytes.HasPrefix(line, []byte(tracePrefix)) {
		found := timestamp.Find(line[:min(len(line), 200)])
		if t, err := time.Parse(time.RFC3339Nano, string(found)); err == nil {
			c.stamped = t
		}
	} else if json.Unmarshal(line, &event) == nil && !c.stamped.IsZero() {
		if event.Ev == "start" {
			c.process = c.stamped.Add(-event.T)
		}
		if !c.process.IsZero() {
			return c.process.Add(event.T)
		}
	}
	return c.stamped
}
