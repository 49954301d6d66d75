package runreport

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"path"
	"regexp"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/tail"
)

// LogTail is how much of the end of a log the page shows, in bytes.
const LogTail = 16 << 10

// nodeLog is an excerpt of one node's log.
type nodeLog struct {
	Node, Text string
	// Cut is how much was left out before Text: bytes for the end of a log, lines for the excerpt
	// around a violation.
	Cut int64
}

// readLogs reads the ends of the nodes' logs. If a log cannot be read, the text is the error; the
// checkers decide whether that matters.
func readLogs(dir fs.FS, nodes []string) (logs []nodeLog) {
	if dir == nil {
		return nil
	}
	for _, node := range nodes {
		text, cut, err := ReadTail(dir, path.Join("nodes", node+".log"), LogTail)
		if err != nil {
			text = "(" + err.Error() + ")"
		}
		logs = append(logs, nodeLog{Node: node, Text: tail.WithoutColour(text), Cut: cut})
	}
	return logs
}

const (
	// logAround is how much time before and after the evidence the excerpts of the logs cover.
	logAround = 20 * time.Millisecond
	// logLines is the maximum number of lines of one node in an excerpt; the last lines are shown.
	logLines = 40
	// maxLogScan bounds how much of a log is searched, and maxLogLine bounds the length of a line.
	// Both are in bytes.
	maxLogScan, maxLogLine = 256 << 20, 300
	// logMoments is the number of violations that are shown with excerpts of the logs.
	logMoments = 2
)

// addLogs adds what the nodes logged around the first violations. Nodes whose lines have no
// timestamps are left out.
func addLogs(dir fs.FS, run Run, ms []Moment) {
	if dir == nil || run.Started.IsZero() || len(ms) == 0 {
		return
	}
	ms = ms[:min(len(ms), logMoments)]
	for _, node := range run.Nodes {
		f, err := dir.Open(path.Join("nodes", node+".log"))
		if err != nil {
			continue // readLogs reports the error
		}
		logged := make([][]string, len(ms))
		eachLine(f, run.Started, func(at time.Duration, line string) {
			for i := range ms {
				from, to := ms[i].Evidence()
				if at >= from-logAround && at <= to+logAround {
					logged[i] = append(logged[i], render.Seconds(at)+"  "+line)
				}
			}
		})
		_ = f.Close() // it was only read
		for i, lines := range logged {
			if cut := max(len(lines)-logLines, 0); len(lines) > 0 {
				ms[i].logs = append(ms[i].logs, nodeLog{node, strings.Join(lines[cut:], "\n"), int64(cut)})
			}
		}
	}
}

// stamp matches a timestamp as most programs write it.
var stamp = regexp.MustCompile(
	`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:?\d\d)`)

// eachLine calls do for each line of a log with its time in the run. The times of trace events
// count from the start of their process; the timestamp before the "start" event relates them to the
// run.
func eachLine(f fs.File, began time.Time, do func(time.Duration, string)) {
	in := bufio.NewScanner(f)
	in.Buffer(nil, maxLogScan)
	var last time.Time    // the latest timestamp
	var process time.Time // when the process began
	for read := 0; in.Scan() && read < maxLogScan; read += len(in.Bytes()) {
		line := in.Bytes()
		at := last
		if bytes.HasPrefix(line, []byte(`{"seq":`)) {
			var event struct {
				T  time.Duration `json:"t"`
				Ev string        `json:"ev"`
			}
			if json.Unmarshal(line, &event) != nil || last.IsZero() {
				continue
			}
			if event.Ev == "start" {
				process = last.Add(-event.T)
			}
			at = process.Add(event.T)
		} else if found := stamp.Find(line[:min(len(line), 200)]); found != nil {
			if t, err := time.Parse(time.RFC3339Nano, string(found)); err == nil {
				at, last = t, t
			}
		}
		if !at.IsZero() {
			text := tail.WithoutColour(string(line))
			do(at.Sub(began), strings.ToValidUTF8(text[:min(len(text), maxLogLine)], "?"))
		}
	}
}

// picture is a file next to the report that shows the first violation of linearizability.
type picture struct{ Name, File, What string }

// pictures returns the pictures in the run directory.
func pictures(dir fs.FS) (there []picture) {
	if dir == nil {
		return nil
	}
	for _, p := range []picture{
		{"picture", "violation.svg", "the operations that prove it, as a picture"},
		{"porcupine", "porcupine.html", "all operations on that key, as porcupine shows them"},
	} {
		if _, err := fs.Stat(dir, p.File); err == nil {
			there = append(there, p)
		}
	}
	return there
}

// ReadTail returns the last complete lines of a file, at most so many bytes, and how many bytes
// come before them.
func ReadTail(dir fs.FS, name string, most int64) (text string, cut int64, err error) {
	f, err := dir.Open(name)
	if err != nil {
		return "", 0, err
	}
	defer f.Close() //nolint:errcheck // read only
	info, err := f.Stat()
	if err != nil {
		return "", 0, err
	}
	if cut = max(info.Size()-most, 0); cut > 0 {
		s, ok := f.(io.Seeker)
		if !ok {
			return "", 0, errors.New(name + " is too long to be shown")
		}
		if _, err := s.Seek(cut, io.SeekStart); err != nil {
			return "", 0, err
		}
	}
	b, err := io.ReadAll(io.LimitReader(f, most))
	if err != nil {
		return "", 0, err
	}
	text = strings.ToValidUTF8(string(b), "?")
	if cut > 0 {
		_, rest, _ := strings.Cut(text, "\n")
		cut += int64(len(text) - len(rest))
		text = rest
	}
	return text, cut, nil
}
