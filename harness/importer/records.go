package importer

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/importer/internal/forms"
)

// records yields the operations of a file, each as the fields of an object. Next also returns the
// line number, and its result is valid until the next call. At the end it returns [io.EOF] or
// [forms.ErrCut].
type records interface {
	Next() ([]forms.Entry, int, error)
	// Text returns the source text of the last record.
	Text() string
}

// readRecords reads operations, or events of operations.
func (r *reader) readRecords(from records) error {
	for {
		entries, line, err := from.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, forms.ErrCut):
			r.out.complete = false
			return nil
		case err != nil:
			return r.withFormatHint(err)
		}
		m, _ := from.(*mapped)
		if !m.repeats() {
			r.number++
		}
		r.count.read++
		line = r.historyLine(line)
		if entries == nil {
			r.skipUnmapped(m, line)
			continue
		}
		if err := r.add(entries, place{line, r.number}); err != nil {
			return r.withFormatHint(r.inCurrentFile(err))
		}
	}
}

// skipUnmapped counts a record without fields. m is the map that left it out, or nil.
func (r *reader) skipUnmapped(m *mapped, line int) {
	switch {
	case m == nil:
		r.count.skip(skipNoOperation, line)
	case m.ignored != nil:
		r.count.skip(skipIgnored, line)
		r.spans(r.names.factsOf(nil, m.ignored))
	default:
		r.count.skip(skipNoFields, line)
		if _, isText := m.records.(*lineReader); isText {
			r.noteUnmatched(m.Text(), line)
		}
	}
}

// withFormatHint adds the list of supported formats to err if no operation has been read yet.
func (r *reader) withFormatHint(err error) error {
	if len(r.all) > 0 {
		return err
	}
	if e, ok := errors.AsType[*Error](err); ok && e.hint != "" {
		return err
	}
	return &Error{Text: ErrUnknown.Error() + ": " + err.Error(), Kind: ErrUnknown, hint: hintForms()}
}

// delimiters lists the cell separators that programs use. Hand-written tables may instead align
// their columns with two or more spaces.
const delimiters = ",;\t|"

// delimiterOf returns the most frequent delimiter in a line, and its count.
func delimiterOf(line []byte) (delimiter string, n int) {
	for _, c := range delimiters {
		if k := bytes.Count(line, []byte(string(c))); k > n {
			delimiter, n = string(c), k
		}
	}
	if n == 0 {
		return "  ", bytes.Count(bytes.TrimSpace(line), []byte("  "))
	}
	return delimiter, n
}

// headerOf returns the line with the column names, or nil. Since spreadsheets put titles above it,
// this is the first line with two recognised names, or else the first line with several cells that
// is followed by a line with as many.
func headerOf(head []byte) (header []byte, above int) {
	const most = 20
	n, at := 0, 0
	for line := range bytes.Lines(head) {
		delimiter, cells := delimiterOf(line)
		known := 0
		for cell := range strings.SplitSeq(string(line), delimiter) {
			if partOf(strings.Trim(cell, "\" \r\n")) != partUnknown {
				known++
			}
		}
		if cells >= 2 &&
			(known >= 2 || header == nil && looksLikeHeader(line, head[at+len(line):], delimiter)) {
			header, above = line, n
		}
		at += len(line)
		if n++; known >= 2 && cells >= 2 || n == most {
			break
		}
	}
	return header, above
}

// isTable reports whether a file begins with the names of columns.
func isTable(head []byte) bool {
	header, _ := headerOf(head)
	return header != nil && !bytes.ContainsAny(header, "<>{}")
}

// tableReader reads CSV and the variants that spreadsheets write.
type tableReader struct {
	in      *csv.Reader
	row     *rowText
	above   int // lines above the names
	names   []string
	entries []forms.Entry
	columns []extent // positions of the names in a space-aligned table
	// ruled is set if a line is drawn below the names, as in database output and Markdown. Such a
	// table can end with a row count.
	ruled bool
	skip  func(line int) // counts a line that is not a row
}

// Text implements records.
func (r *tableReader) Text() string { return string(r.row.text) }

func newTableReader(in *bufio.Reader, head []byte, skip func(line int)) (*tableReader, error) {
	header, above := headerOf(head)
	for i := range above {
		title, err := in.ReadString('\n')
		if err != nil {
			return nil, err
		}
		if strings.Trim(title, delimiters+" \r\n") != "" {
			skip(i + 1)
		}
	}
	row := &rowText{in: in}
	delimiter, _ := delimiterOf(header)
	if delimiter == "  " {
		delimiter, row.aligned = "\t", true
	}
	r := csv.NewReader(row)
	r.Comma = rune(delimiter[0])
	r.FieldsPerRecord = -1
	return &tableReader{in: r, row: row, above: above, skip: skip}, nil
}

// rowText reads one line at a time and keeps the text of the current row. It rejects a row that is
// too long, so that a broken file cannot exhaust memory.
type rowText struct {
	in         *bufio.Reader
	rest, text []byte
	aligned    bool // cells have spaces between them
}

func (r *rowText) Read(b []byte) (int, error) {
	if len(r.rest) == 0 {
		line, err := r.in.ReadSlice('\n')
		if len(line) == 0 {
			return 0, err
		}
		r.text = append(r.text, line...)
		if r.aligned {
			line = gaps.ReplaceAll(bytes.TrimRight(line, " \r\n"), []byte{'\t'})
			line = append(line, '\n')
		}
		r.rest = line
		if len(r.text) > forms.MaxForm {
			return 0, fmt.Errorf("a row is longer than %d MiB", forms.MaxForm>>20)
		}
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// decimal matches a number with a decimal comma, as in semicolon-separated spreadsheets.
var decimal = regexp.MustCompile(`^\s*-?\d+,\d+\s*$`)

// Next implements records.
func (r *tableReader) Next() ([]forms.Entry, int, error) {
	for {
		r.row.text = r.row.text[:0]
		cells, err := r.in.Read()
		if e, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, 0, &Error{Line: r.above + e.Line, Text: e.Err.Error()}
		}
		if err != nil {
			return nil, 0, err
		}
		line, _ := r.in.FieldPos(0)
		line += r.above
		switch {
		case !slices.ContainsFunc(cells, func(c string) bool { return strings.TrimSpace(c) != "" }):
		case r.names == nil:
			r.names, r.columns = slices.Clone(cells), alignedCells(r.row.text)
		case strings.Trim(strings.Join(cells, ""), " -+:=") == "":
			r.ruled = true
		case (r.ruled || r.row.aligned) && len(cells) == 1: // such as how many rows there are
			r.skip(line)
		case len(cells) != len(r.names) && (!r.row.aligned || !r.place(&cells)):
			return nil, line, &Error{Line: line, Text: fmt.Sprintf("the row has %d cells, and there are "+
				"names for %d", len(cells), len(r.names))}
		default:
			r.entries = r.entries[:0]
			for i, cell := range cells {
				if (r.in.Comma == ';' || r.row.aligned) && decimal.MatchString(cell) {
					cell = strings.Replace(cell, ",", ".", 1)
				}
				name, value := strings.TrimSpace(r.names[i]), cellValue(cell)
				if name == "" && isNull(value) {
					continue
				}
				if name == "" {
					name = namelessColumn(i)
				}
				r.entries = append(r.entries, forms.Entry{Key: []byte(name), Value: value})
			}
			return r.entries, line, nil
		}
	}
}

// namelessColumn returns the name for the column at index i if the table gives it none.
func namelessColumn(i int) string { return fmt.Sprintf("column%d", i+1) }

// nullWords lists how people, databases and languages spell null.
var nullWords = []string{"", "-", "NULL", `\N`, "(nil)", "nil", "<nil>", "None", "(none)", "NaN",
	"N/A", "undefined", "()"}

// cellValue converts a cell to JSON: a number, a list, a string, or null if it is empty.
func cellValue(cell string) []byte {
	cell = strings.TrimSpace(cell)
	if n := len(cell); n > 1 && cell[0] == '\'' && cell[n-1] == '\'' {
		return quoted([]byte(cell[1 : n-1]))
	}
	if slices.Contains(nullWords, cell) {
		return []byte("null")
	}
	if word := strings.ToLower(cell); word == "true" || word == "false" { // Python has True
		return []byte(word)
	}
	var b bytes.Buffer
	if json.Compact(&b, []byte(cell)) == nil {
		return b.Bytes()
	}
	return quoted([]byte(cell))
}

// newPictureReader reads porcupine's HTML visualization of a history. There, each operation has the
// description that the test program gave it, such as get('x') -> 'y'.
func newPictureReader(in *bufio.Reader) (records, error) {
	for lines := 0; ; lines++ {
		line, err := in.ReadString('\n')
		if _, data, found := strings.Cut(line, "const data = "); found {
			var all json.RawMessage
			if err := json.NewDecoder(io.MultiReader(strings.NewReader(data), in)).Decode(&all); err != nil {
				return nil, fmt.Errorf("the data of the picture: %w", err)
			}
			all = append(bytes.Repeat([]byte{'\n'}, lines), all...) // so that lines keep their numbers
			return forms.NewJSONReader(bytes.NewReader(all), "Partitions", "History"), nil
		}
		if err != nil {
			return nil, errors.New("the picture has no data")
		}
	}
}
