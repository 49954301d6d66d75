package importer

import (
	"errors"
	"io"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
	"github.com/raftcheck/raftcheck/importer/internal/formats"
	"github.com/raftcheck/raftcheck/internal/files/textfile"
)

// readRecords reads all records of a file, and adds them to r.calls. A truncated file is not an
// error, but makes the history incomplete.
func (r *reader) readRecords(from formats.Records) error {
	for {
		entries, line, err := from.Next()
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.Is(err, ednjson.ErrTruncated), errors.Is(err, textfile.ErrCut):
			r.out.complete = false
			return nil
		case err != nil:
			return r.withFormatHint(formatError(err))
		}
		m, _ := from.(*mappedRecords)
		if !m.continuesRecord() {
			r.recordNumber++
		}
		r.count.read++
		line = r.historyLine(line)
		if entries == nil {
			r.skipUnmapped(m, line)
			continue
		}
		if err := r.addRecord(entries, location{line, r.recordNumber}); err != nil {
			return r.withFormatHint(r.inCurrentFile(err))
		}
	}
}

// skipUnmapped counts a record without fields. m is the map that left it out, or nil.
func (r *reader) skipUnmapped(m *mappedRecords, line int) {
	switch {
	case m == nil:
		r.count.skip(skipNoOperation, line)
	case m.ignored:
		r.count.skip(skipIgnored, line)
	default:
		r.count.skip(skipNoFields, line)
		if _, isText := m.Records.(*formats.LineReader); isText {
			r.recordUnmatched(m.Text(), line)
		}
	}
}

// withFormatHint adds the list of supported formats to err if no operation has been read yet.
func (r *reader) withFormatHint(err error) error {
	if _, undecodable := errors.AsType[*textfile.Error](err); undecodable || len(r.calls) > 0 {
		return err
	}
	if e, ok := errors.AsType[*Error](err); ok && e.hint != "" {
		return err
	}
	return &Error{Text: ErrUnknown.Error() + ": " + err.Error(), Kind: ErrUnknown, hint: formatsHint()}
}
