package logtimes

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

	"github.com/raftcheck/raftcheck/harness/observe/nodeusage"
	"github.com/raftcheck/raftcheck/harness/observe/raftevent"
)

// MaxScan bounds how much of a log is read, in bytes.
const MaxScan = 256 << 20

// Lines returns the lines of a node's log in a run's directory, each with its time since runStart.
// The bytes of a line are valid only until the next iteration. A log that cannot be read has no
// lines.
func Lines(dir fs.FS, node string, runStart time.Time) iter.Seq2[time.Duration, []byte] {
	return func(yield func(time.Duration, []byte) bool) {
		f, err := dir.Open(path.Join("nodes", node+".log"))
		if err != nil {
			return
		}
		defer f.Close() //nolint:errcheck // read only
		clock := lineClock{runStart: runStart}
		clock.marks, clock.hasReceiveTimes = marksOf(dir, node, runStart)
		in := bufio.NewScanner(io.LimitReader(f, MaxScan))
		in.Buffer(nil, MaxScan)
		in.Split(splitAfterNewline)
		for offset := int64(0); in.Scan(); offset += int64(len(in.Bytes())) {
			line := bytes.TrimRight(in.Bytes(), "\r\n")
			if !yield(clock.timeOf(offset, line), line) {
				return
			}
		}
	}
}

// splitAfterNewline is a [bufio.SplitFunc] that keeps line endings, so that the lengths of the
// lines add up to the offset in the file.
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

// Path returns the path of the file with a node's marks, within a run's directory.
func Path(node string) string { return path.Join("nodes", node+Extension) }

// marksOf returns marks that map offsets in a node's log to the times at which raftcheck received
// them. Earlier releases did not record these times. For their runs hasReceiveTimes is false, and
// the marks are estimated from the log sizes in the resource samples, which are a second apart.
func marksOf(dir fs.FS, node string, runStart time.Time) (marks []Mark, hasReceiveTimes bool) {
	if f, err := dir.Open(Path(node)); err == nil {
		defer f.Close() //nolint:errcheck // read only
		return slices.Collect(Read(io.LimitReader(f, MaxScan))), true
	}
	f, err := dir.Open(nodeusage.File)
	if err != nil {
		return nil, false
	}
	defer f.Close()                 //nolint:errcheck // read only
	samples, _ := nodeusage.Read(f) // none after an error
	for _, s := range samples {
		if s.Node == node {
			marks = append(marks, Mark{s.Logged, runStart.Add(s.Time)})
		}
	}
	return marks, false
}

// lineClock assigns a time to each line of a log. It must see the lines in order. It uses the
// receive times if the run recorded them. Otherwise it uses the timestamps in the lines, and falls
// back to the estimated marks.
type lineClock struct {
	runStart        time.Time
	marks           []Mark // the marks beyond the current offset
	hasReceiveTimes bool
	lastMark        time.Time // the time of the last mark that was passed
	lastTimestamp   time.Time // the last timestamp that was found in a line
	processStart    time.Time // the times of trace events are relative to this time
}

// timestamp matches a timestamp as most programs write it.
var timestamp = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)`)

// timeOf returns the time of the next line, which begins at offset; 0 if nothing is known.
func (c *lineClock) timeOf(offset int64, line []byte) time.Duration {
	for len(c.marks) > 0 && c.marks[0].Offset <= offset {
		c.lastMark, c.marks = c.marks[0].Time, c.marks[1:]
	}
	at := c.lastMark
	if !c.hasReceiveTimes {
		if logged := c.loggedTime(line); !logged.IsZero() {
			at = logged
		}
	}
	if at.IsZero() {
		return 0
	}
	return at.Sub(c.runStart)
}

// loggedTime returns the timestamp in line. If line has none, it returns the last timestamp of an
// earlier line, or the zero time.
func (c *lineClock) loggedTime(line []byte) time.Time {
	var event struct {
		T  time.Duration `json:"t"`
		Ev string        `json:"ev"`
	}
	if !bytes.HasPrefix(line, []byte(raftevent.TracePrefix)) {
		found := timestamp.Find(line[:min(len(line), 200)])
		if t, err := time.Parse(time.RFC3339Nano, string(found)); err == nil {
			c.lastTimestamp = t
		}
	} else if json.Unmarshal(line, &event) == nil && !c.lastTimestamp.IsZero() {
		if event.Ev == "start" {
			c.processStart = c.lastTimestamp.Add(-event.T)
		}
		if !c.processStart.IsZero() {
			return c.processStart.Add(event.T)
		}
	}
	return c.lastTimestamp
}
