package runreport

import (
	"bytes"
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
	end, omitted, err := readEnd(f, maxBytes)
	if err != nil {
		return "", 0, err
	}
	if omitted > 0 {
		_, rest, _ := bytes.Cut(end, []byte("\n"))
		end, omitted = rest, omitted+int64(len(end)-len(rest))
	}
	return strings.ToValidUTF8(string(end), "?"), omitted, nil
}

// readEnd returns the last maxBytes of f, and their offset. If f cannot seek, for example because
// it is compressed, readEnd reads all of it and keeps only the end in memory.
func readEnd(f io.Reader, maxBytes int64) (end []byte, offset int64, err error) {
	if s, ok := f.(io.Seeker); ok {
		size, err := s.Seek(0, io.SeekEnd)
		if err != nil {
			return nil, 0, err
		}
		if offset, err = s.Seek(max(size-maxBytes, 0), io.SeekStart); err != nil {
			return nil, 0, err
		}
		f = io.LimitReader(f, maxBytes) // the file may be growing
	}
	var kept bytes.Buffer
	for {
		n, err := kept.ReadFrom(io.LimitReader(f, 64<<10))
		if n == 0 || err != nil {
			return kept.Bytes(), offset, err
		}
		offset += int64(len(kept.Next(max(kept.Len()-int(maxBytes), 0))))
	}
}
