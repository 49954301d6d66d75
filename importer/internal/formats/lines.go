package formats

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/internal/files/textfile"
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
	for scanLine(r.Scanner, r.line+1) {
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

// scanLine advances s to the line with this number. It leaves out a line that can be decoded only
// in part, so that the caller reports s.Err instead of a syntax error.
func scanLine(s *bufio.Scanner, line int) bool {
	scanned := s.Scan()
	e, undecodable := errors.AsType[*textfile.Error](s.Err())
	return scanned && (!undecodable || e.Line > line)
}

// wholeLine returns the whole line as a field named "line".
func wholeLine(line []byte) []ednjson.Entry {
	return []ednjson.Entry{{Key: []byte("line"), Value: ednjson.Quote(line)}}
}
