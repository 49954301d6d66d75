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

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/baseline"
	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
)

// outsideData tracks the data that a node keeps outside its disk. A crash state restores only the
// disk, so it is valid only while that data is as it was at the time of the state. Its methods may
// be called concurrently.
type outsideData struct {
	mu        sync.Mutex // guards the fields below
	since     time.Time  // a time just before the node's first start
	needsScan bool       // a crash state was loaded since the last scan
	afterRun  *dataScan  // the data at the end of the run; nil before the first scan
	err       error      // if set, no further crash state can be tested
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
	o.needsScan = true
}

// beforeStart scans the data if the node is about to start on a crash state. The first scan records
// the data at the end of the run, and later scans must match it. The scan cannot be done when the
// state is loaded, because a container's files are visible only while its launcher runs.
func (o *outsideData) beforeStart(scan func(*dataScan) error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.needsScan || o.err != nil {
		return
	}
	o.needsScan = false
	s := &dataScan{since: o.since, deadline: time.Now().Add(scanTimeout), files: map[string]string{}}
	if err := scan(s); err != nil {
		o.err = wire.Errorf(wire.Unable, "cannot tell whether it has data outside node.data: %v", err)
	} else if o.afterRun == nil {
		o.afterRun = s
	} else if name := s.firstDifference(o.afterRun); name != "" {
		o.err = wire.Errorf(wire.Unable, "%s", crashstate.DescribeOutside(name))
	}
}

// check returns an error if the node may have changed the data since the end of the run.
func (o *outsideData) check() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.err
}

// changedAfter returns a path that the node changed between at and the end of the run, or "" if
// there is none.
func (o *outsideData) changedAfter(at time.Time) string {
	const tick = 10 * time.Millisecond // file timestamps may lag by this much
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.afterRun == nil || at.After(o.afterRun.latestChange.Add(tick)) {
		return ""
	}
	return o.afterRun.latestPath
}

// dataScan finds the data files that a node has written. Logs and scratch files are not data.
type dataScan struct {
	since       time.Time // older files are ignored
	deadline    time.Time // the scan fails if it is not done by then
	root        string    // the node's root directory, as the agent sees it
	mountPoints []string  // the scan does not descend into these

	files        map[string]string // a digest of each file, by its path
	scratchFiles int               // counts the written files that are not data
	latestChange time.Time         // when data last changed, at latestPath
	latestPath   string
}

var (
	// scratchName matches files that programs and their runtimes write anew at each start.
	scratchName = regexp.MustCompile(`(?i)[./](pid|lock|lck|so|pyc)$|/(hsperfdata_[^/]*|\.cache)/`)
	// tempDirs are the only directories, other than its data directory, that a node without a
	// container can write to.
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
	case time.Now().After(s.deadline):
		err = errors.New("it has too many files")
	case info.IsDir():
		err = s.addDir(name, info, inVolume)
	case !s.isWritten(info):
	case s.isScratch(name, info):
		s.scratchFiles++
	default:
		s.recordChange(name, info)
		s.files[name], err = digestOf(s.root+name, info)
	}
	if errors.Is(err, fs.ErrNotExist) { // another service has removed it
		return nil
	}
	return err
}

func (s *dataScan) addDir(dir string, info fs.FileInfo, inVolume bool) error {
	files, scratch := len(s.files), s.scratchFiles
	entries, err := os.ReadDir(s.root + dir)
	for _, e := range entries {
		if name := path.Join(dir, e.Name()); err == nil && !slices.Contains(s.mountPoints, name) {
			err = s.add(name, inVolume)
		}
	}
	// If data was removed or renamed, only the directory's modification time shows it. But the
	// container engine, logs and temporary files change that time too, so it counts only for
	// directories that seem to hold data.
	isForData := len(s.files) > files ||
		inVolume && s.scratchFiles == scratch && !slices.Contains(tempDirs, dir)
	if isForData && s.isWritten(info) {
		s.recordChange(dir, info)
	}
	return err
}

// isWritten reports whether a process has changed a file. It ignores a modification time in whole
// seconds, which marks a file that was copied into the container.
func (s *dataScan) isWritten(info fs.FileInfo) bool {
	return info.ModTime().After(s.since) && info.ModTime().Nanosecond() != 0
}

// isScratch reports whether a file is not data. A text log is data once it is read, since it may be
// a write-ahead log.
func (s *dataScan) isScratch(name string, info fs.FileInfo) bool {
	fullPath := s.root + name
	if target, err := os.Readlink(fullPath); err == nil {
		return logfile.Name.MatchString(target)
	}
	return !info.Mode().IsRegular() || scratchName.MatchString(name) ||
		logfile.Name.MatchString(name) && !wasRead(fullPath) &&
			(path.Ext(name) == ".gz" || isText(fullPath))
}

// wasRead reports whether a file is known to have been read since it was created.
func wasRead(name string) bool {
	const times = unix.STATX_ATIME | unix.STATX_BTIME
	var st unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, times, &st)
	timeOf := func(t unix.StatxTimestamp) time.Time { return time.Unix(t.Sec, int64(t.Nsec)) }
	// touch(1) also updates the access time, but sets it equal to the modification time.
	return err == nil && st.Mask&times == times && timeOf(st.Atime).After(timeOf(st.Btime)) &&
		st.Atime != st.Mtime
}

func (s *dataScan) recordChange(name string, info fs.FileInfo) {
	if info.ModTime().After(s.latestChange) {
		s.latestChange, s.latestPath = info.ModTime(), name
	}
}

// digestOf returns a string that changes when a file or symbolic link changes. Small files are
// hashed, so that their digest stays the same if a start script rewrites the same configuration.
func digestOf(name string, info fs.FileInfo) (string, error) {
	const maxHashedSize = 1 << 20
	switch {
	case !info.Mode().IsRegular():
		return os.Readlink(name)
	case info.Size() > maxHashedSize:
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
