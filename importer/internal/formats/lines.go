package formats

import (
	"bufio"
	"bytes"
	"io"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// LineReader reads a text line by line.
type LineReader struct {
	*bufio.Scanner
	line int
	// parse returns the fields of a line.
	parse func(line []byte) []ednjson.Entry
}

func newLineReader(in io.Reader, parse func([]byte) []ednjson.Entry) *LineReader {
	r := &LineReader{Scanner: bufio.NewScanner(in), parse: parse}
	r.Buffer(nil, ednjson.MaxForm)
	return r
}

// Next implements [Records].
func (r *LineReader) Next() ([]ednjson.Entry, int, error) {
	for r.Scan() {
		r.line++
		if len(bytes.TrimSpace(r.Bytes())) > 0 {
			return r.parse(r.Bytes()), r.line, nil
		}
	}
	if r.Err() != nil {
		return nil, r.line, inLine(r.line+1, r.Err())
	}
	return nil, r.line, io.EOF
}

// wholeLine returns the whole line as a field named "line".
func wholeLine(line []byte) []ednjson.Entry {
	return []ednjson.Entry{{Key: []byte("line"), Value: ednjson.Quote(line)}}
}
