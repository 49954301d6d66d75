// Package logtimes records when raftcheck received the lines of a node's log.
//
// The times are in a file beside the log, so that the log stays what the node wrote. Each line of
// that file is a mark: an offset in the log in bytes, a space, and a Unix time in microseconds. The
// lines of the log from that offset up to the next mark were received within a millisecond after
// that time.
package logtimes

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"strconv"
	"strings"
	"time"
)

// Extension replaces ".log" in the name of the file.
const Extension = ".times"

// resolution is the least time between two marks.
const resolution = time.Millisecond

// Mark says when the line at an offset was received.
type Mark struct {
	Offset int64
	Time   time.Time
}

// Read returns the marks of a file, up to the first line that is not a mark.
func Read(r io.Reader) iter.Seq[Mark] {
	return func(yield func(Mark) bool) {
		for lines := bufio.NewScanner(r); lines.Scan(); {
			first, second, _ := strings.Cut(lines.Text(), " ")
			offset, offsetErr := strconv.ParseInt(first, 10, 64)
			micros, err := strconv.ParseInt(second, 10, 64)
			if offsetErr != nil || err != nil || !yield(Mark{offset, time.UnixMicro(micros)}) {
				return
			}
		}
	}
}

// Writer appends marks to a file. Its methods must not be called concurrently.
type Writer struct {
	file *os.File
	last time.Time
}

// Open opens or creates the file at path. The writer must be closed.
func Open(path string) (*Writer, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	return &Writer{file: f}, nil
}

// Add records that a line was received, unless the previous mark is recent enough.
func (w *Writer) Add(m Mark) error {
	if m.Time.Sub(w.last) < resolution {
		return nil
	}
	w.last = m.Time
	_, err := w.file.Write(m.appendTo(nil))
	return err
}

func (m Mark) appendTo(b []byte) []byte {
	return fmt.Appendf(b, "%d %d\n", m.Offset, m.Time.UnixMicro())
}

// Cut updates the marks after the log's bytes in the range [from, to) were replaced. newTo is the
// new offset of the byte that was at the offset to.
func (w *Writer) Cut(from, to, newTo int64) error {
	if _, err := w.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	var before, first, after []byte // first is the mark of the first line after the cut
	for m := range Read(w.file) {
		switch {
		case m.Offset < from:
			before = m.appendTo(before)
		case m.Offset <= to:
			first = Mark{newTo, m.Time}.appendTo(first[:0])
		default:
			after = Mark{m.Offset - to + newTo, m.Time}.appendTo(after)
		}
	}
	truncateErr := os.Truncate(w.file.Name(), 0) // on Windows, a handle that appends cannot truncate
	_, err := w.file.Write(append(append(before, first...), after...))
	return errors.Join(truncateErr, err)
}

// Close closes the file.
func (w *Writer) Close() error { return w.file.Close() }
