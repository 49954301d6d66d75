package runreport

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/tail"
)

// LogTailBytes is how much of the end of a log the page shows, in bytes.
const LogTailBytes = 16 << 10

// nodeLog is the end of one node's log.
type nodeLog struct {
	Node, Text string
	// OmittedBytes is the number of bytes before Text.
	OmittedBytes int64
}

// readLogs reads the ends of the nodes' logs. If a log cannot be read, the text is the error; the
// checkers decide whether that matters.
func readLogs(dir fs.FS, nodes []string) (logs []nodeLog) {
	if dir == nil {
		return nil
	}
	for _, node := range nodes {
		text, omitted, err := ReadTail(dir, path.Join("nodes", node+".log"), LogTailBytes)
		if err != nil {
			text = "(" + err.Error() + ")"
		}
		logs = append(logs, nodeLog{Node: node, Text: tail.WithoutColour(text), OmittedBytes: omitted})
	}
	return logs
}

// picture is a file next to the report that shows the first violation of linearizability.
type picture struct{ Name, File, Description string }

// findPictures returns the pictures in the run directory.
func findPictures(dir fs.FS) (found []picture) {
	if dir == nil {
		return nil
	}
	for _, p := range []picture{
		{"picture", "violation.svg", "a diagram of the operations that prove it"},
		{"porcupine", "porcupine.html", "all operations on that key, as porcupine shows them"},
	} {
		if _, err := fs.Stat(dir, p.File); err == nil {
			found = append(found, p)
		}
	}
	return found
}

// ReadTail returns the last complete lines of a file, up to maxBytes, and how many bytes
// come before them.
func ReadTail(dir fs.FS, name string, maxBytes int64) (text string, omitted int64, err error) {
	f, err := dir.Open(name)
	if err != nil {
		return "", 0, err
	}
	defer f.Close() //nolint:errcheck // read only
	info, err := f.Stat()
	if err != nil {
		return "", 0, err
	}
	if omitted = max(info.Size()-maxBytes, 0); omitted > 0 {
		s, ok := f.(io.Seeker)
		if !ok {
			return "", 0, errors.New(name + " is too long to be shown")
		}
		if _, err := s.Seek(omitted, io.SeekStart); err != nil {
			return "", 0, err
		}
	}
	b, err := io.ReadAll(io.LimitReader(f, maxBytes))
	if err != nil {
		return "", 0, err
	}
	text = strings.ToValidUTF8(string(b), "?")
	if omitted > 0 {
		_, rest, _ := strings.Cut(text, "\n")
		omitted += int64(len(text) - len(rest))
		text = rest
	}
	return text, omitted, nil
}
