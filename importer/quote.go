package importer

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// location is the position of an operation in its file: the numbers of its line and of its record.
// The line alone is not enough, because one line can hold several records.
type location struct{ line, record int }

// Quote returns the source text of the given operations, each prefixed with its line number. For a
// completed operation it returns both the start and the end. It returns nil for a history that was
// not read from a file.
func (r *Reading) Quote(indices []int64) (quotes []string, err error) {
	const maxQuotes = 12
	calls, err := r.History.Calls()
	if err != nil || len(r.locations) == 0 {
		return nil, err
	}
	var wantedRecords []int // the numbers of the records
	for i := range calls {
		if c := &calls[i]; c.IsAmong(indices) {
			for _, index := range []int32{c.Invoke, c.Done} {
				if n := int(index) - r.insertedOps(); index >= 0 && n >= 0 {
					wantedRecords = append(wantedRecords, r.locations[n].record)
				}
			}
		}
	}
	slices.Sort(wantedRecords)
	wantedRecords = slices.Compact(wantedRecords)
	wantedRecords = wantedRecords[:min(len(wantedRecords), maxQuotes)]
	recordsRead := 0
	for _, file := range r.files {
		if quotes, err = file.quote(wantedRecords, &recordsRead, quotes); err != nil {
			return nil, err
		}
	}
	return quotes, nil
}

// insertedOps counts the operations that were inserted before the operations of the file.
func (r *Reading) insertedOps() int { return r.History.Ops.Len() - len(r.locations) }

// Line returns the line number of an operation in its file, or 0 if it has none.
func (r *Reading) Line(index int64) int {
	_, line := r.locate(r.historyLine(index))
	return line
}

// historyLine is like Line, but counts through all files.
func (r *Reading) historyLine(index int64) int {
	if n := int(index) - r.insertedOps(); n >= 0 && len(r.locations) > 0 {
		return r.locations[n].line
	}
	return 0
}

// quote appends the text of the wanted records to quotes. Records are numbered through all files,
// so *recordsRead carries the count from one file to the next.
func (file sourceFile) quote(
	wantedRecords []int, recordsRead *int, quotes []string,
) ([]string, error) {
	const maxBytes = 300
	f, err := os.Open(file.path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	rereader := reader{out: &Reading{fieldsRule: file.fieldsRule}}
	from, err := rereader.open(f)
	if errors.Is(err, history.ErrEmpty) {
		return quotes, nil
	}
	if err != nil || from == nil {
		return quotes, err
	}
	for len(quotes) < len(wantedRecords) {
		_, line, err := from.Next()
		if err != nil { // the end of the file, or the same error as on the first read
			return quotes, nil
		}
		*recordsRead++
		if *recordsRead != wantedRecords[len(quotes)] {
			continue
		}
		text := oneLine(from.Text())
		if len(text) > maxBytes {
			text = strings.ToValidUTF8(text[:maxBytes], "") + " …"
		}
		quotes = append(quotes, lineIn(file.name, line)+": "+text)
	}
	return quotes, nil
}

// oneLine removes line breaks, indentation and tabs from text. Quoted strings are unchanged.
func oneLine(text string) string {
	var parts []string
	for line := range strings.Lines(text) {
		parts = append(parts, strings.TrimSpace(line))
	}
	return strings.ReplaceAll(strings.Join(parts, " "), "\t", " ")
}

// Explain describes how the first operations were interpreted, one per line.
func (r *Reading) Explain(limit int) (lines []string, err error) {
	calls, err := r.History.Calls()
	if err != nil {
		return nil, err
	}
	for i := range calls[:min(limit, len(calls))] {
		c := &calls[i]
		begin, end := r.History.Invocation(c), r.History.Completion(c)
		text := r.where(r.historyLine(begin.Index))
		if last := r.Line(end.Index); c.Done >= 0 && last != r.Line(begin.Index) {
			text += fmt.Sprintf(" and %d", last)
		}
		text += fmt.Sprintf(": process %v, %s", begin.Process, begin.F)
		if begin.Key != "" {
			text += " of " + begin.Key
		}
		if !isNull(begin.Value) {
			text += fmt.Sprintf(" %.100s", begin.Value)
		}
		switch {
		case c.Done < 0:
			text += ": it has not ended"
		case c.Outcome == history.Ok && !returnsValue(begin.F):
			text += ": it happened"
		case c.Outcome == history.Ok:
			text += fmt.Sprintf(": it happened, and returned %.100s", orNull(end.Value))
		case c.Outcome == history.Fail:
			text += ": it did not happen"
		default:
			text += ": its outcome is unknown"
		}
		lines = append(lines, text)
	}
	return lines, nil
}
