// Package logfile reads what a node adds to its text logs, for the agent and for the simulation.
package logfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"regexp"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// MaxFiles bounds the files that are followed, and MaxBytes the text that is read at once.
const MaxFiles, MaxBytes = 256, 4 << 20

// ComparedBytes is how much of two texts is compared to tell whether they are the same.
const ComparedBytes = 256

// Name matches the names of files and directories that may have diagnostic output.
var Name = regexp.MustCompile(`(?i)log|trace|std(out|err)|\.(out|err|txt|jsonl)\b`)

// File is a log that is followed. It stays open, so it is followed when it is renamed.
type File struct {
	*os.File
	Position
	Path string // as the node sees it
}

// Position is how far a file has been read.
type Position struct {
	offset int64
	before []byte // the bytes before offset; if they change, the file was truncated
}

// BeginsWithText reports whether a file seems to hold text. An empty file may.
func BeginsWithText(f *os.File) bool {
	var head [256]byte
	n, _ := f.ReadAt(head[:], 0)
	return !bytes.ContainsFunc(head[:n], func(r rune) bool { return r < '\t' })
}

// Skip moves to the end of the file.
func (f *File) Skip() {
	if end, err := f.Seek(0, io.SeekEnd); err == nil { // or else it cannot be read either
		f.moveTo(end)
	}
}

func (f *File) moveTo(offset int64) { f.offset, f.before = offset, f.BytesBefore(offset) }

// BytesBefore returns up to [ComparedBytes] that precede an offset.
func (f *File) BytesBefore(offset int64) []byte {
	text := make([]byte, min(offset, ComparedBytes))
	n, _ := f.ReadAt(text, offset-int64(len(text))) // it is short after a truncation
	return text[:n]
}

// ReadNew returns the new lines, unless they exceed limit bytes. isDone says that the file was
// deleted, or has turned out to be binary.
func (f *File) ReadNew(limit int64, isRunning func() bool) (res wire.LogText, isDone bool) {
	res.Path = f.Path
	if !bytes.Equal(f.before, f.BytesBefore(f.offset)) {
		if f.moveTo(0); !isRunning() { // a power failure has cut it, and the rest is old
			f.Skip()
		}
	}
	info, err := f.Stat()
	if err != nil {
		res.Missed = err.Error()
		return res, true
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	isDone = ok && st.Nlink == 0
	switch size := info.Size() - f.offset; {
	case size <= 0:
	case f.offset == 0 && !BeginsWithText(f.File):
		return res, true
	case size > limit:
		res.Missed = "it grew too fast"
		f.Skip()
	default:
		text := make([]byte, size)
		n, err := f.ReadAt(text, f.offset)
		if err != nil && !errors.Is(err, io.EOF) {
			res.Missed = err.Error()
		}
		if res.Text = text[:n]; !bytes.HasSuffix(res.Text, []byte("\n")) && !isDone && isRunning() {
			res.Text = res.Text[:bytes.LastIndexByte(res.Text, '\n')+1] // the line may go on
		}
		f.moveTo(f.offset + int64(len(res.Text)))
	}
	return res, isDone
}
