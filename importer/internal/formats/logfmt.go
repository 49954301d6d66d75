package formats

import (
	"bytes"
	"regexp"
	"strconv"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// Many programs log lines of name=value pairs (logfmt), mixed with other words:
//
//	time=2026-05-01T10:00:00Z level=info msg="request done" op=put key=x value=1 start=1.2 end=1.3

// parsePairs returns the fields of a logfmt line. A timestamp at the start of the line becomes the
// field "time", and adds a field "level", which tells the importer that the file is a log.
func parsePairs(line []byte) []ednjson.Entry {
	entries := append([]ednjson.Entry{}, entriesIn(line)...) // not nil: the line is a record
	if date := lineDate.FindSubmatch(line); date != nil {
		text := bytes.Join(bytes.Fields(date[1]), []byte(" "))
		entries = append(entries, ednjson.Entry{Key: []byte("level"), Value: []byte(`"log"`)},
			ednjson.Entry{Key: []byte("time"), Value: ednjson.Quote(text)})
	}
	return entries
}

// objectStart matches the start of a JSON object or a Python dict.
var objectStart = regexp.MustCompile(`\{\s*["']`)

// pair matches name=value, where the value may be quoted.
var pair = regexp.MustCompile(`(?:^|\s)([A-Za-z_][\w.\-]*)=("(?:[^"\\]|\\.)*"|\S*)`)

// hasPairs reports whether head has a line with at least three fields that look like an operation.
func hasPairs(head []byte, isOperation func([]ednjson.Entry) bool) bool {
	for line := range bytes.Lines(head) {
		if all := entriesIn(line); len(all) >= 3 && isOperation(all) {
			return true
		}
	}
	return false
}

// entriesIn returns the pairs of a line, or the fields of the object at its end.
func entriesIn(line []byte) (all []ednjson.Entry) {
	if at := objectStart.FindIndex(line); at != nil {
		value, rest, err := ednjson.JSONValue(line[at[0]:])
		if err == nil && len(bytes.TrimSpace(rest)) == 0 {
			return ednjson.EntriesOf(value)
		}
	}
	for _, p := range pair.FindAllSubmatch(line, -1) {
		value := string(p[2])
		if text, err := strconv.Unquote(value); err == nil && value[0] == '"' {
			value = text
		}
		all = append(all, ednjson.Entry{Key: p[1], Value: CellValue(value)})
	}
	return all
}

// lineDate matches the timestamp that a logging library puts before a line.
var lineDate = regexp.MustCompile(`^\[?((?:\d{4}[-/]\d\d[-/]\d\d[T ]+)?` +
	`\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?)\b`)
