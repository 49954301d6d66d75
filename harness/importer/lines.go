package importer

import (
	"bufio"
	"bytes"
	"io"

	"github.com/raftcheck/raftcheck/harness/importer/internal/forms"
)

// quoted returns text as a JSON string.
func quoted(text []byte) []byte { return forms.Quote(text) }

// lineReader reads a text line by line.
type lineReader struct {
	*bufio.Scanner
	line int
	// parse returns the fields of a line.
	parse func(line []byte) []forms.Entry
}

func newLineReader(in io.Reader, parse func([]byte) []forms.Entry) *lineReader {
	r := &lineReader{Scanner: bufio.NewScanner(in), parse: parse}
	r.Buffer(nil, forms.MaxForm)
	return r
}

// Next implements records.
func (r *lineReader) Next() ([]forms.Entry, int, error) {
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
func wholeLine(line []byte) []forms.Entry {
	return []forms.Entry{{Key: []byte("line"), Value: quoted(line)}}
}
