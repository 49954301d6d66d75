package agent

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/internal/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/baseline"
	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// outsideData tracks the data that a node keeps outside its disk. A crash state restores only the
// disk, so it is valid only while that data is as it was at the time of the state. Its methods may
// be called concurrently.
type outsideData struct {
	mu    sync.Mutex // guards the fields below
	since time.Time  // before the node's first start
	isDue bool       // the next start is on restored files
	atEnd *dataScan  // what the run left; nil before the first such start
	err   error      // why no state is valid any more
}

// begin notes that the node is about to start for the first time.
func (o *outsideData) begin() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.since = time.Now()
}

// diskRestored makes the next call of beforeStart scan the files.
func (o *outsideData) diskRestored() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.isDue = true
}

// beforeStart compares the data with what the run left. A container's files can be seen only from
// its launcher, so that cannot be done when the state is loaded.
func (o *outsideData) beforeStart(scan func(*dataScan) error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.isDue || o.err != nil {
		return
	}
	o.isDue = false
	s := &dataScan{since: o.since, end: time.Now().Add(scanLimit), files: map[string]string{}}
	if err := scan(s); err != nil {
		o.err = wire.Errorf(wire.Unable, "cannot tell whether it has data outside node.data: %v", err)
	} else if o.atEnd == nil {
		o.atEnd = s
	} else if name := s.firstDifference(o.atEnd); name != "" {
		o.err = wire.Errorf(wire.Unable, "%s", crashstate.DescribeOutside(name))
	}
}

// check returns an error if a start since the end of the run may have changed the data.
func (o *outsideData) check() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}

// changedAfter returns a path that the run changed after a time, or "".
func (o *outsideData) changedAfter(at time.Time) string {
	const tick = 10 * time.Millisecond // by which the clock of files may lag
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.atEnd == nil || at.After(o.atEnd.latest.Add(tick)) {
		return ""
	}
	return o.atEnd.latestPath
}

// dataScan finds the data that was written since a time. Logs and scratch files are not data.
type dataScan struct {
	since, end  time.Time
	root        string   // the node's root directory, as the agent sees it
	mountPoints []string // where a walk ends

	files      map[string]string // a digest of each file, by its path
	scratch    int               // counts the written files that are not data
	latest     time.Time         // of the last change
	latestPath string
}

var (
	// scratchName matches files that programs and their runtimes write anew at each start.
	scratchName = regexp.MustCompile(`(?i)[./](pid|lock|lck|so|pyc)$|/(hsperfdata_[^/]*|\.cache)/`)
	// tempDirs are the only directories beside its data to which a node in namespaces can write.
	tempDirs = []string{"/tmp", "/dev/shm"}
)

// addNode scans the files that survive a restart of a node, except those in the directory disk. pid
// is the node's launcher, or the agent if the node gets a copy of the agent's mounts.
func (s *dataScan) addNode(pid int, disk string) (err error) {
	s.root = fmt.Sprintf("/proc/%d/root", pid)
	dirs := tempDirs
	if pid != os.Getpid() {
		dirs, s.mountPoints, err = baseline.Storage(pid, disk)
	}
	for _, dir := range dirs {
		err = errors.Join(err, s.add(dir, dir != "/"))
	}
	return err
}

// add scans a file or a directory.
func (s *dataScan) add(name string, inVolume bool) error {
	info, err := os.Lstat(s.root + name)
	switch {
	case err != nil:
	case time.Now().After(s.end):
		err = errors.New("it has too many files")
	case info.IsDir():
		err = s.addDir(name, info, inVolume)
	case !s.isWritten(info):
	case s.isScratch(name, info):
		s.scratch++
	default:
		s.noteChange(name, info)
		s.files[name], err = digestOf(s.root+name, info)
	}
	if errors.Is(err, fs.ErrNotExist) { // another service has removed it
		return nil
	}
	return err
}

func (s *dataScan) addDir(dir string, info fs.FileInfo, inVolume bool) error {
	files, scratch := len(s.files), s.scratch
	entries, err := os.ReadDir(s.root + dir)
	for _, e := range entries {
		if name := path.Join(dir, e.Name()); err == nil && !slices.Contains(s.mountPoints, name) {
			err = s.add(name, inVolume)
		}
	}
	// Only the time of a directory shows that data was removed or renamed. But the engine, logs and
	// temporary files change that time too.
	isForData := len(s.files) > files ||
		inVolume && s.scratch == scratch && !slices.Contains(tempDirs, dir)
	if isForData && s.isWritten(info) {
		s.noteChange(dir, info)
	}
	return err
}

// isWritten reports whether a process has changed a file. Files that were copied into a container
// have times in whole seconds.
func (s *dataScan) isWritten(info fs.FileInfo) bool {
	return info.ModTime().After(s.since) && info.ModTime().Nanosecond() != 0
}

// isScratch reports whether a file is not data. A text log is data once it is read, since it may be
// a write-ahead log.
func (s *dataScan) isScratch(name string, info fs.FileInfo) bool {
	at := s.root + name
	if target, err := os.Readlink(at); err == nil {
		return logName.MatchString(target)
	}
	return !info.Mode().IsRegular() || scratchName.MatchString(name) ||
		logName.MatchString(name) && !wasRead(at) && (path.Ext(name) == ".gz" || isText(at))
}

// wasRead reports whether a file is known to have been read since it was created.
func wasRead(name string) bool {
	const times = unix.STATX_ATIME | unix.STATX_BTIME
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, times, &st)
	timeOf := func(t unix.StatxTimestamp) time.Time { return time.Unix(t.Sec, int64(t.Nsec)) }
	// touch sets the time of access too, but to the time of the change.
	return err == nil && st.Mask&times == times && timeOf(st.Atime).After(timeOf(st.Btime)) &&
		st.Atime != st.Mtime
}

func (s *dataScan) noteChange(name string, info fs.FileInfo) {
	if info.ModTime().After(s.latest) {
		s.latest, s.latestPath = info.ModTime(), name
	}
}

// digestOf returns a text that changes with a file or a symbolic link. It stays the same if a start
// script writes the same settings again.
func digestOf(name string, info fs.FileInfo) (string, error) {
	const largestSettings = 1 << 20
	switch {
	case !info.Mode().IsRegular():
		return os.Readlink(name)
	case info.Size() > largestSettings:
		return info.ModTime().String(), nil
	}
	content, err := os.ReadFile(name)
	return fmt.Sprint(crc32.ChecksumIEEE(content)), err
}

// firstDifference returns a file in which two scans differ, or "".
func (s *dataScan) firstDifference(other *dataScan) string {
	all := maps.Clone(s.files)
	maps.Copy(all, other.files)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if s.files[name] != other.files[name] {
			return name
		}
	}
	return ""
}
