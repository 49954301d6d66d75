package agent

import (
	"bytes"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
)

// logFile is one of the [logFiles].
type logFile struct {
	logfile.File
	info        os.FileInfo
	backingPath string // see [logFiles.bypassDisk]
}

func (f *logFile) isSame(other *logFile) bool { return os.SameFile(f.info, other.info) }

// isCopyOf reports whether f is the copy that a rotation makes before it truncates other.
func (f *logFile) isCopyOf(other *logFile) bool {
	n := min(f.info.Size(), logfile.ComparedBytes)
	return f.Path != other.Path && strings.HasPrefix(f.Path, other.Path) &&
		bytes.Equal(f.BytesBefore(n), other.BytesBefore(n))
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
	f.File.File, err = openUnnoticed(f.backingPath, syscall.O_NOFOLLOW)
	return err
}
