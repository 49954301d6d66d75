package importer

import (
	"bufio"
	"bytes"
	"io"
	"regexp"

	"github.com/raftcheck/raftcheck/harness/importer/internal/forms"
)

// operation matches a line of Jepsen's text log: the process, type, function, value and error,
// separated by tabs, which some editors turn into spaces. In jepsen.log the time, a level and a
// thread name come first, and other lines are mixed in.

var operation = regexp.MustCompile(
	`(?:^|[ \t])(:?nemesis|\d+)[ \t]+(:invoke|:ok|:fail|:info)[ \t]+([^ \t\r\n]+)([^\r\n]*)`)

// hasOperations reports whether a file that begins with head is such a log.
func hasOperations(head []byte) bool {
	return operation.Match(head) || bytes.Contains(head, []byte("jepsen"))
}

// parseJepsenLine returns the operation in a line of such a log. An error may continue on the next
// line, and in old logs it replaces the value.
func parseJepsenLine(line []byte) ([]forms.Entry, error) {
	op := operation.FindSubmatch(line)
	if op == nil {
		return nil, nil
	}
	value, rest, err := forms.Value(bytes.TrimRight(op[4], " \t"))
	if err != nil {
		return nil, err
	}
	why := quoted(bytes.TrimSpace(rest))
	failed := string(op[2]) == ":fail" || string(op[2]) == ":info"
	if failed && string(why) == `""` && len(value) > 1 && value[1] == ':' {
		value, why = nil, value
	}
	all := []forms.Entry{
		{Key: []byte("process"), Value: quoted(op[1])},
		{Key: []byte("type"), Value: quoted(op[2])},
		{Key: []byte("f"), Value: quoted(op[3])},
		{Key: []byte("error"), Value: why},
	}
	if value != nil {
		all = append(all, forms.Entry{Key: []byte("value"), Value: value})
	}
	return all, nil
}

// quoted returns text as a JSON string.
func quoted(text []byte) []byte { return forms.Quote(text) }

// lineReader reads a text line by line.
type lineReader struct {
	*bufio.Scanner
	line int
	// take returns the fields of an operation, or nil for an unrelated line.
	take  func(line []byte) ([]forms.Entry, error)
	taken bool // whether any line had an operation
}

func newLineReader(in io.Reader, take func([]byte) ([]forms.Entry, error)) *lineReader {
	r := &lineReader{Scanner: bufio.NewScanner(in), take: take}
	r.Buffer(nil, forms.MaxForm)
	return r
}

// Next implements records.
func (r *lineReader) Next() ([]forms.Entry, int, error) {
	for r.Scan() {
		r.line++
		entries, err := r.take(r.Bytes())
		if err != nil || entries != nil {
			r.taken = true
			return entries, r.line, inLine(r.line, err)
		}
	}
	if r.Err() != nil {
		return nil, r.line, inLine(r.line+1, r.Err())
	}
	if !r.taken {
		return nil, r.line, errUnknown()
	}
	return nil, r.line, io.EOF
}

// wholeLine returns the whole line as a field named "line".
func wholeLine(line []byte) ([]forms.Entry, error) {
	return []forms.Entry{{Key: []byte("line"), Value: quoted(line)}}, nil
}
