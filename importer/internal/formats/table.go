package formats

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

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

// headerOf returns the line with the column names, or nil, and the number of lines above it.
// Spreadsheets may put titles above the header, so it is not always the first line. It is the first
// line with two recognised names or, failing that, the first line that [looksLikeHeader].
func headerOf(head []byte, isFieldName func(string) bool) (header []byte, linesAbove int) {
	const maxLines = 20
	n, offset := 0, 0
	for line := range bytes.Lines(head) {
		delimiter, separators := delimiterOf(line)
		knownNames := 0
		for cell := range strings.SplitSeq(string(line), delimiter) {
			if isFieldName(strings.Trim(cell, "\" \r\n")) {
				knownNames++
			}
		}
		if separators >= 2 &&
			(knownNames >= 2 || header == nil && looksLikeHeader(line, head[offset+len(line):], delimiter)) {
			header, linesAbove = line, n
		}
		offset += len(line)
		n++
		if knownNames >= 2 && separators >= 2 || n == maxLines {
			break
		}
	}
	return header, linesAbove
}

// isTable reports whether a file begins with the names of columns.
func isTable(head []byte, isFieldName func(string) bool) bool {
	header, _ := headerOf(head, isFieldName)
	return header != nil && !bytes.ContainsAny(header, "<>{}")
}

// tableReader reads CSV and the variants that spreadsheets write.
type tableReader struct {
	in         *csv.Reader
	row        *rowText
	titleLines int // lines above the names
	names      []string
	entries    []ednjson.Entry
	columns    []extent // positions of the names in a space-aligned table
	// hasSeparatorLine is set if a line is drawn below the names, as in database output and Markdown.
	// Such a table can end with a row count.
	hasSeparatorLine bool
	skip             func(line int) // counts a line that is not a row
}

// Text implements [Records].
func (r *tableReader) Text() string { return string(r.row.text) }

func newTableReader(in *bufio.Reader, head []byte, opts Options) (*tableReader, error) {
	header, linesAbove := headerOf(head, opts.IsFieldName)
	for i := range linesAbove {
		title, err := in.ReadString('\n')
		if err != nil {
			return nil, err
		}
		if strings.Trim(title, delimiters+" \r\n") != "" {
			opts.SkipLine(i + 1)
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
	return &tableReader{in: r, row: row, titleLines: linesAbove, skip: opts.SkipLine}, nil
}

// rowText reads one line at a time and keeps the text of the current row. It rejects a row that is
// too long, so that a broken file cannot exhaust memory.
type rowText struct {
	in      *bufio.Reader
	rest    []byte // the part of the current line that Read has not returned yet
	text    []byte // the source text of the current row
	aligned bool   // cells have spaces between them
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
		if len(r.text) > ednjson.MaxForm {
			return 0, fmt.Errorf("a row is longer than %d MiB", ednjson.MaxForm>>20)
		}
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// decimalComma matches a number with a decimal comma, as in semicolon-separated spreadsheets.
var decimalComma = regexp.MustCompile(`^\s*-?\d+,\d+\s*$`)

// Next implements [Records].
func (r *tableReader) Next() ([]ednjson.Entry, int, error) {
	for {
		r.row.text = r.row.text[:0]
		cells, err := r.in.Read()
		if e, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, 0, &Error{Line: r.titleLines + e.Line, Text: e.Err.Error()}
		}
		if err != nil {
			return nil, 0, err
		}
		line, _ := r.in.FieldPos(0)
		line += r.titleLines
		switch {
		case !slices.ContainsFunc(cells, func(c string) bool { return strings.TrimSpace(c) != "" }):
		case r.names == nil:
			r.names, r.columns = slices.Clone(cells), alignedCells(r.row.text)
		case strings.Trim(strings.Join(cells, ""), " -+:=") == "":
			r.hasSeparatorLine = true
		case (r.hasSeparatorLine || r.row.aligned) && len(cells) == 1:
			// A footer, such as the number of rows.
			r.skip(line)
		case len(cells) != len(r.names) && (!r.row.aligned || !r.assignColumns(&cells)):
			return nil, line, &Error{Line: line, Text: fmt.Sprintf("the row has %d cells, but the header "+
				"has %d", len(cells), len(r.names))}
		default:
			r.entries = r.entries[:0]
			for i, cell := range cells {
				if (r.in.Comma == ';' || r.row.aligned) && decimalComma.MatchString(cell) {
					cell = strings.Replace(cell, ",", ".", 1)
				}
				name, value := strings.TrimSpace(r.names[i]), CellValue(cell)
				if name == "" && string(value) == "null" {
					continue
				}
				if name == "" {
					name = NamelessColumn(i)
				}
				r.entries = append(r.entries, ednjson.Entry{Key: []byte(name), Value: value})
			}
			return r.entries, line, nil
		}
	}
}

// NamelessColumn returns the name for the column at index i if the table gives it none.
func NamelessColumn(i int) string { return fmt.Sprintf("column%d", i+1) }

// nullWords lists how people, databases and languages spell null.
var nullWords = []string{"", "-", "NULL", `\N`, "(nil)", "nil", "<nil>", "None", "(none)", "NaN",
	"N/A", "undefined", "()"}

// IsNullWord reports whether text is a common spelling of null.
func IsNullWord(text string) bool { return slices.Contains(nullWords, text) }

// CellValue converts a cell to JSON: a number, a list, a string, or null if it is empty.
func CellValue(cell string) []byte {
	cell = strings.TrimSpace(cell)
	if n := len(cell); n > 1 && cell[0] == '\'' && cell[n-1] == '\'' {
		return ednjson.Quote([]byte(cell[1 : n-1]))
	}
	if IsNullWord(cell) {
		return []byte("null")
	}
	if word := strings.ToLower(cell); word == "true" || word == "false" { // Python has True
		return []byte(word)
	}
	var b bytes.Buffer
	if json.Compact(&b, []byte(cell)) == nil {
		return b.Bytes()
	}
	return ednjson.Quote([]byte(cell))
}
