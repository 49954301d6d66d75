package agent

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// comparedBytes is how much of two texts is compared to tell whether they are the same.
const comparedBytes = 256

// logFile is one of the [logFiles]. It stays open, so it is followed when it is renamed.
type logFile struct {
	*os.File
	position
	info        os.FileInfo
	path        string // as the node sees it
	backingPath string // see [logFiles.bypassDisk]
}

// position is how far a file has been read.
type position struct {
	offset int64
	before []byte // the bytes before offset; if they change, the file was truncated
}

func (f *logFile) isSame(other *logFile) bool { return os.SameFile(f.info, other.info) }

// isCopyOf reports whether f is the copy that a rotation makes before it truncates other.
func (f *logFile) isCopyOf(other *logFile) bool {
	n := min(f.info.Size(), comparedBytes)
	return f.path != other.path && strings.HasPrefix(f.path, other.path) &&
		bytes.Equal(f.bytesBefore(n), other.bytesBefore(n))
}

// created returns when the file was created, or else last changed, if the file system records only
// that.
func (f *logFile) created() time.Time {
	var st unix.Statx_t
	err := unix.Statx(int(f.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_BTIME, &st)
	if err != nil || st.Mask&unix.STATX_BTIME == 0 {
		return f.info.ModTime()
	}
	return time.Unix(st.Btime.Sec, int64(st.Btime.Nsec))
}

// reopen opens the file that now has the name, if it is on the disk.
func (f *logFile) reopen() (err error) {
	if f.backingPath == "" {
		return nil
	}
	f.Close()
	f.File, err = openUnnoticed(f.backingPath, syscall.O_NOFOLLOW)
	return err
}

// skip moves to the end of the file.
func (f *logFile) skip() {
	if end, err := f.Seek(0, io.SeekEnd); err == nil { // or else it cannot be read either
		f.moveTo(end)
	}
}

func (f *logFile) moveTo(offset int64) { f.offset, f.before = offset, f.bytesBefore(offset) }

func (f *logFile) bytesBefore(offset int64) []byte {
	text := make([]byte, min(offset, comparedBytes))
	n, _ := f.ReadAt(text, offset-int64(len(text))) // it is short after a truncation
	return text[:n]
}

// read returns the new lines, unless they exceed limit bytes. isDone says that the file was
// deleted, or has turned out to be binary.
func (f *logFile) read(limit int64, isRunning func() bool) (res wire.LogText, isDone bool) {
	res.Path = f.path
	if !bytes.Equal(f.before, f.bytesBefore(f.offset)) {
		if f.moveTo(0); !isRunning() { // a power failure has cut it, and the rest is old
			f.skip()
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
	case f.offset == 0 && !beginsWithText(f.File):
		return res, true
	case size > limit:
		res.Missed = "it grew too fast"
		f.skip()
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
