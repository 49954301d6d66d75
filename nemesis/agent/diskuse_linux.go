package agent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/crashfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
)

const (
	// maxEntries and maxWalkTime bound one measurement of a node's files.
	maxEntries, maxWalkTime = 20_000, 300 * time.Millisecond
	// entriesPerSecond bounds the average cost: a node with more files is measured less often.
	entriesPerSecond = 5_000
	// blockSize is the size to which a file is rounded up.
	blockSize = 4096
)

// diskUse returns the space that the node's files take, or nil if it was not measured. pid is a
// process of the node. The caller holds mu.
func (m *meter) diskUse(pid int, args wire.UsageArgs) *uint64 {
	if args.Data == "" || time.Now().Before(m.nextWalk) {
		return nil
	}
	root := fmt.Sprintf("/proc/%d/root", pid)
	data, hasFaults := m.disks.backing() // bypass the mount, which injects faults
	if !hasFaults {
		data = filepath.Join(root, args.Data)
	}
	w := diskWalk{deadline: time.Now().Add(maxWalkTime), linked: map[[2]uint64]bool{}}
	err := w.addDir(data, false)
	for _, dir := range args.Volumes {
		err = errors.Join(err, w.addDir(filepath.Join(root, dir), logfile.Name.MatchString(dir)))
	}
	m.nextWalk = time.Now().Add(time.Duration(w.entries) * time.Second / entriesPerSecond)
	if err != nil {
		return nil
	}
	return &w.size
}

// diskWalk adds up the space that files take, without text logs. It follows no symbolic links.
type diskWalk struct {
	deadline time.Time
	entries  int
	size     uint64
	linked   map[[2]uint64]bool // hard-linked files already counted, by device and inode
}

// addDir adds the files below dir. inLogs is true if dir or one of its parents matches
// logfile.Name.
func (w *diskWalk) addDir(dir string, inLogs bool) error {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if errors.Is(err, syscall.ENOTDIR) { // a volume may be a single file
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	for {
		batch, err := f.Readdir(256)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		w.entries += len(batch)
		if w.entries > maxEntries || time.Now().After(w.deadline) {
			return errors.New("too many files")
		}
		for _, info := range batch {
			err := w.add(filepath.Join(dir, info.Name()), info,
				inLogs || logfile.Name.MatchString(info.Name()))
			if err != nil && !errors.Is(err, fs.ErrNotExist) { // the node may delete files meanwhile
				return err
			}
		}
	}
}

func (w *diskWalk) add(path string, info fs.FileInfo, mayBeLog bool) error {
	if info.IsDir() && info.Name() != crashfs.Hidden {
		return w.addDir(path, mayBeLog)
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok || !info.Mode().IsRegular() || mayBeLog && isText(path) {
		return nil
	}
	if id := [2]uint64{st.Dev, st.Ino}; st.Nlink > 1 {
		if w.linked[id] {
			return nil
		}
		w.linked[id] = true
	}
	// Neither holes nor blocks that are reserved beyond the end of the file count.
	w.size += uint64(min(st.Blocks*512, (st.Size+blockSize-1)/blockSize*blockSize))
	return nil
}

// isText reports whether a file begins with text. A write-ahead log often has the same kind of name
// as a text log, but is binary.
func isText(path string) bool {
	f, err := openUnnoticed(path, syscall.O_NOFOLLOW)
	if err != nil {
		return true // an unreadable file is assumed to be a log
	}
	defer f.Close()
	return logfile.BeginsWithText(f)
}

// openUnnoticed opens a file for reading. It leaves the access time unchanged, because [wasRead]
// depends on it.
func openUnnoticed(path string, flags int) (*os.File, error) {
	flags |= os.O_RDONLY | syscall.O_NONBLOCK
	f, err := os.OpenFile(path, flags|syscall.O_NOATIME, 0)
	if errors.Is(err, syscall.EPERM) { // an agent without a disk lacks CAP_FOWNER
		return os.OpenFile(path, flags, 0)
	}
	return f, err
}
