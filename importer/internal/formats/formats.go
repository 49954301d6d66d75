// Package formats detects the format of a history file, and splits the file into records. It does
// not know what the fields of a record mean: where detection depends on that, it asks the functions
// in [Options].
package formats

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/internal/files/textfile"
	"github.com/raftcheck/raftcheck/internal/text/jsonscan"
)

// Records yields the records of a file, each as the fields of an object.
type Records interface {
	// Next returns the next record, which is valid until the next call, and its line number. At the
	// end it returns [io.EOF] or [ednjson.ErrTruncated].
	Next() ([]ednjson.Entry, int, error)
	// Text returns the source text of the last record.
	Text() string
}

// Options holds what [Open] needs from its caller. No function may be nil.
type Options struct {
	// HasFieldsRule is set if the caller finds the operations in the records itself. WholeLines is
	// set if it wants each line of a text file as one field, named "line".
	HasFieldsRule, WholeLines bool

	// IsFieldName reports whether a column name is a known field of operations.
	IsFieldName func(name string) bool
	// IsOperation reports whether a record looks like an operation.
	IsOperation func([]ednjson.Entry) bool
	// PathToOperations returns the members that lead to the operations in a JSON file that begins
	// with head. HasColumns reports whether such a file is one object of columns.
	PathToOperations func(head []byte) []string
	HasColumns       func(head []byte) bool

	// SkipLine is called for each line that is not a record, and SkipMember for each member of a
	// JSON object that is not on the path to the operations.
	SkipLine   func(line int)
	SkipMember func(name string, value []byte, line int)
}

// File is an opened history file.
type File struct {
	// Format describes the format for users. It may be set even if [Open] returns an error.
	Format string
	// History is set for a raftcheck history, and Records for any other format.
	History *history.History
	Records Records
	// Columns is set if the records hold columns, which the caller must turn into rows.
	Columns bool
}

// headSize is how many bytes of a file are examined to detect its format.
const headSize = 1 << 16

// Open detects the format of a file, which may be compressed. It returns [history.ErrEmpty] for an
// empty file, and [ErrUnknown] for an unsupported format.
func Open(in io.Reader, opts Options) (f File, err error) {
	raw, err := unpack(in)
	if err != nil {
		return f, err
	}
	switch head, _ := raw.Peek(headSize); { // the next read fails again
	case bytes.HasPrefix(head, []byte("JEPSEN")):
		return f, &Error{Text: "this is Jepsen's binary store format",
			Hint: "pass history.edn from the same directory"}
	case bytes.HasPrefix(head, []byte(`{"format":"`+history.Format)):
		// As raftcheck writes it. Its reader validates UTF-8, and drops a torn last line.
		err = f.readHistory(raw)
		return f, err
	}
	text := bufio.NewReaderSize(textfile.NewReader(raw), headSize)
	head, err := text.Peek(headSize)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, textfile.ErrCut) {
		return f, err
	}
	if !opts.HasFieldsRule && opts.HasColumns(head) {
		f.Columns, opts.HasFieldsRule = true, true
	}
	err = f.open(text, head, opts)
	return f, err
}

// open chooses the reader for text, which begins with head.
func (f *File) open(text *bufio.Reader, head []byte, opts Options) (err error) {
	rest := SkipComments(head)
	maps, json := hasMaps(rest)
	switch {
	case len(rest) == 0:
		return history.ErrEmpty
	case json && magic.Match(rest):
		return f.readHistory(text)
	case !opts.HasFieldsRule && isJepsenJSONLog(head):
		f.Format, f.Records = "Jepsen's log as JSON", newJepsenJSONLogReader(text, opts.SkipLine)
	case json:
		var path []string
		if !opts.HasFieldsRule {
			path = opts.PathToOperations(head)
		}
		objects := ednjson.NewJSONReader(text, path...)
		objects.OnSkip = opts.SkipMember
		f.Format, f.Records = "operations as JSON", objects
	case maps:
		f.Format, f.Records = "operations as EDN", ednjson.NewReader(text)
	case opts.WholeLines:
		f.Format, f.Records = "lines of text", newLineReader(text, wholeLine)
	case bytes.Contains(head, []byte("<title>Porcupine</title>")):
		f.Format = PorcupinePage
		f.Records, err = newPorcupineReader(text)
	case isJepsenLog(head):
		f.Format, f.Records = "Jepsen's text log", newJepsenLogReader(text, opts.SkipLine)
	case isYAML(rest):
		var converted io.Reader
		if converted, err = fromYAML(text); err == nil {
			*f, err = Open(converted, opts)
			f.Format = "operations as YAML"
		}
	case hasPairs(head, opts.IsOperation):
		f.Format, f.Records = "lines of name=value", newLineReader(text, parsePairs)
	case isTable(head, opts.IsFieldName):
		f.Format = "a table"
		f.Records, err = newTableReader(text, head, opts)
	default:
		return ErrUnknown
	}
	return err
}

func (f *File) readHistory(in io.Reader) (err error) {
	f.Format = "a raftcheck history"
	f.History, err = history.Read(in)
	return err
}

// SkipComments skips leading white space, commas and comments. A comment begins with a semicolon
// or, as above some tables, with #. A # line with brackets or quotes may be an EDN tag instead.
func SkipComments(b []byte) []byte {
	for {
		b = bytes.TrimLeft(b, " \t\r\n\f\v,")
		line, rest, _ := bytes.Cut(b, []byte{'\n'})
		if !bytes.HasPrefix(b, []byte(";")) && !bytes.HasPrefix(b, []byte("# ")) &&
			(!bytes.HasPrefix(b, []byte("#")) || bytes.ContainsAny(line, `{}[]()"`)) {
			return b
		}
		b = rest
	}
}

// hasMaps reports whether a file consists of maps, possibly in a list, and whether they are JSON or
// Python literals.
func hasMaps(file []byte) (maps, json bool) {
	if inner := SkipComments(bytes.TrimPrefix(file, []byte{'['})); bytes.HasPrefix(inner,
		[]byte{'{'}) {
		file = inner
	}
	if !bytes.HasPrefix(file, []byte{'{'}) {
		return len(file) > 0 && strings.IndexByte("([#^", file[0]) >= 0, false
	}
	first := SkipComments(file[1:])
	if len(first) == 0 || first[0] != '"' {
		return true, len(first) > 0 && first[0] == '\''
	}
	after := bytes.TrimLeft(first[jsonscan.Extent(first):], " \t\r\n")
	return true, len(after) > 0 && after[0] == ':'
}

// magic matches the header of a raftcheck history.
var magic = regexp.MustCompile(`"format"\s*:\s*"` + history.Format + `"`)

// ErrUnknown means that a file is not in a supported format.
var ErrUnknown = errors.New("unknown format")

// Error says what is wrong with a file, and where.
type Error struct {
	Line       int // 0 if the error concerns the whole file
	Text, Hint string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.Text
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Text)
}

// inLine adds a line number to err. It returns nil if err is nil.
func inLine(line int, err error) error {
	if _, hasLine := errors.AsType[*textfile.Error](err); hasLine || err == nil {
		return err
	}
	return &Error{Line: line, Text: err.Error()}
}
