package runreport

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// LogTail is how much of the end of a log the page shows, in bytes.
const LogTail = 16 << 10

// nodeLog is the end of one node's log.
type nodeLog struct {
	Node, Text string
	// Cut is the number of bytes before Text.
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

// picture is a file next to the report that shows the first violation of linearizability.
type picture struct{ Name, File, What string }

// pictures returns the pictures in the run directory.
func pictures(dir fs.FS) (there []picture) {
	if dir == nil {
		return nil
	}
	for _, p := range []picture{
		{"picture", "violation.svg", "a diagram of the operations that prove it"},
		{"porcupine", "porcupine.html", "all operations on that key, as porcupine shows them"},
	} {
		if _, err := fs.Stat(dir, p.File); err == nil {
			there = append(there, p)
		}
	}
	return there
}

// ReadTail returns the last complete lines of a file, up to most bytes, and how many bytes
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
