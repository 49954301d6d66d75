package formats

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// A line of Jepsen's text log has the process, type, function, value and error, separated by tabs,
// which some editors turn into spaces. In jepsen.log the time, a level and a thread name come
// first, and other lines are mixed in. If the process is neither a number nor the nemesis, the
// fields must be separated by tabs; otherwise a logged map such as {:type :ok :f :read} would match
// as an operation.
var (
	operation = regexp.MustCompile(
		`(?:^|[ \t])(:?nemesis|\d+)[ \t]+(:invoke|:ok|:fail|:info)[ \t]+([^ \t\r\n]+)([^\r\n]*)`)
	namedOperation = regexp.MustCompile(
		`(\S+) *\t(:invoke|:ok|:fail|:info) *\t([^ \t\r\n]+)([^\r\n]*)`)
)

// matchOperation returns the submatches of the first operation in text, or nil.
func matchOperation(text []byte) [][]byte {
	if op := operation.FindSubmatch(text); op != nil || !bytes.Contains(text, []byte("\t:")) {
		return op
	}
	return namedOperation.FindSubmatch(text)
}

// isJepsenLog reports whether head looks like the start of Jepsen's text log.
func isJepsenLog(head []byte) bool {
	return operation.Match(head) || bytes.Contains(head, []byte("jepsen"))
}

// jepsenLogReader reads history.txt and jepsen.log.
type jepsenLogReader struct {
	lines      *bufio.Scanner
	line       int
	pushedBack bool   // the current line has been scanned, but not used
	text       []byte // the text of the last operation
	skip       func(line int)
}

// newJepsenLogReader returns a reader that calls skip for each line that is not an operation.
func newJepsenLogReader(in io.Reader, skip func(line int)) *jepsenLogReader {
	r := &jepsenLogReader{lines: bufio.NewScanner(in), skip: skip}
	r.lines.Buffer(nil, ednjson.MaxForm)
	return r
}

// Text implements [Records].
func (r *jepsenLogReader) Text() string { return string(r.text) }

// scan advances to the next line that has not been used.
func (r *jepsenLogReader) scan() bool {
	if r.pushedBack {
		r.pushedBack = false
		return true
	}
	r.line++
	return scanLine(r.lines, r.line)
}

// Next implements [Records].
func (r *jepsenLogReader) Next() ([]ednjson.Entry, int, error) {
	for r.scan() {
		if op := matchOperation(r.lines.Bytes()); op != nil {
			line := r.line
			r.text = append(r.text[:0], r.lines.Bytes()...)
			entries, err := r.parse(op)
			return entries, line, inLine(line, err)
		}
		if len(bytes.TrimSpace(r.lines.Bytes())) > 0 {
			r.skip(r.line)
		}
	}
	switch {
	case errors.Is(r.lines.Err(), ednjson.ErrTruncated):
		return nil, r.line, ednjson.ErrTruncated
	case r.lines.Err() != nil:
		return nil, r.line, inLine(r.line, r.lines.Err())
	case r.text == nil:
		return nil, r.line, ErrUnknown
	}
	return nil, r.line, io.EOF
}

// parse returns the fields of an operation. In old logs an error replaces the value.
func (r *jepsenLogReader) parse(op [][]byte) ([]ednjson.Entry, error) {
	failed := string(op[2]) == ":fail" || string(op[2]) == ":info"
	all := []ednjson.Entry{
		{Key: []byte("process"), Value: ednjson.Quote(op[1])},
		{Key: []byte("type"), Value: ednjson.Quote(op[2])},
		{Key: []byte("f"), Value: ednjson.Quote(op[3])},
	}
	value, rest, err := ednjson.Value(bytes.TrimRight(op[4], " \t"))
	if errors.Is(err, ednjson.ErrUnfinished) {
		value, rest, err = r.continueValue(op[4])
	}
	if err != nil {
		return nil, err
	}
	reason := ednjson.Quote(bytes.TrimSpace(rest))
	if failed && string(reason) == `""` && len(value) > 1 && value[1] == ':' {
		value, reason = nil, value
	}
	all = append(all, ednjson.Entry{Key: []byte("error"), Value: reason})
	if value != nil {
		all = append(all, ednjson.Entry{Key: []byte("value"), Value: value})
	}
	return all, nil
}

// continueValue reads a value of several lines, such as an exception, that starts with begin. The
// value must end before the next operation. rest is what follows it in its last line.
func (r *jepsenLogReader) continueValue(begin []byte) (value, rest []byte, err error) {
	text, line := slices.Clone(begin), r.line
	for len(text) < ednjson.MaxForm && r.scan() {
		r.pushedBack = matchOperation(r.lines.Bytes()) != nil
		if r.pushedBack {
			break
		}
		text = append(append(text, '\n'), r.lines.Bytes()...)
	}
	if value, rest, err = ednjson.Value(text); err != nil {
		return nil, nil, cmp.Or(r.lines.Err(), err)
	}
	rest, others, _ := bytes.Cut(rest, []byte{'\n'})
	more := text[len(begin) : len(text)-len(others)]
	r.text = append(r.text, bytes.TrimRight(more, "\n")...)
	line += bytes.Count(more, []byte{'\n'})
	for other := range bytes.Lines(others) {
		if len(bytes.TrimSpace(other)) > 0 {
			r.skip(line)
		}
		line++
	}
	return value, rest, nil
}
