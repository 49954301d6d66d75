package agent

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/raftcheck/raftcheck/harness/observe/coverage"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/op"
	"github.com/raftcheck/raftcheck/nemesis/agent/internal/procfs"
	"github.com/raftcheck/raftcheck/nemesis/agent/logfile"
)

// openWithin is how long a program may take to open a log that it has created.
const openWithin = 500 * time.Millisecond

// logFiles follows the text logs that the node's processes have open for writing. It reports lines
// soon after they were written, or never: the time of an alarm decides whether it is exempt.
type logFiles struct {
	living  func() ([]procfs.Stat, error)
	backing func() (dir string, ok bool)
	// isShared reports whether a second process runs, whose lines cannot be told from the node's.
	isShared func() bool

	mu    sync.Mutex // guards the fields below
	files []*logFile
	// ends has the ends of the logs before the node's latest start, by path; nil if it is not known.
	ends map[string]*logfile.Position
	// newAfter is the time after which a file must have been created to be read from its beginning.
	newAfter time.Time
	nextScan time.Time
}

func (l *logFiles) family() op.Family {
	skip := func(context.Context, json.RawMessage) (any, error) { l.skip(); return nil, nil }
	return op.Family{Ops: map[string]op.Handler{wire.OpReadLogs: l.read, wire.OpSkipLogs: skip},
		Close: l.close}
}

// read handles [wire.OpReadLogs].
func (l *logFiles) read(context.Context, json.RawMessage) (any, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	living, err := l.living()
	if err != nil || l.isShared() {
		return nil, err
	}
	texts, left := l.scan(living), int64(logfile.MaxBytes)
	isRunning := func() bool { now, _ := l.living(); return len(now) > 0 }
	l.files = slices.DeleteFunc(l.files, func(f *logFile) bool {
		text, isDone := f.ReadNew(left, isRunning)
		if left -= int64(len(text.Text)); len(text.Text) > 0 || text.Missed != "" {
			texts = append(texts, text)
		}
		if isDone {
			f.Close()
		}
		return isDone
	})
	if l.isShared() { // it began during the read
		return nil, nil
	}
	return texts, nil
}

// scan begins to follow new logs, and returns those that it cannot follow.
func (l *logFiles) scan(living []procfs.Stat) (missed []wire.LogText) {
	began, descriptors := time.Now(), 0
	if began.Before(l.nextScan) {
		return nil
	}
	isOwn := map[int]bool{os.Getpid(): true} // the agent adopts daemons
	for i, p := range living {
		if isOwn[p.PID] = i == 0 || isOwn[p.Parent]; !isOwn[p.PID] {
			continue // a health check, or the command of a fault
		}
		fds, _ := procfs.IDs(fmt.Sprintf("/proc/%d/fd", p.PID)) // the process may have ended
		descriptors += len(fds)
		for _, fd := range fds {
			path, err := l.follow(p.PID, fd)
			if err != nil && !procfs.Gone(err) {
				missed = append(missed, wire.LogText{Path: path, Missed: err.Error()})
			}
		}
	}
	if t := began.Add(-openWithin); t.After(l.newAfter) {
		l.newAfter = t
	}
	l.nextScan = began.Add(min(time.Duration(descriptors)*time.Second/entriesPerSecond, time.Second))
	return missed
}

// follow begins to follow the file of a descriptor, if it is a new log.
func (l *logFiles) follow(pid, fd int) (path string, err error) {
	link := fmt.Sprintf("/proc/%d/fd/%d", pid, fd)
	path, _ = os.Readlink(link) // the descriptor may have been closed
	isOutput := fd == 1 || fd == 2
	if !filepath.IsAbs(path) || !isOutput && !logfile.Name.MatchString(path) ||
		strings.HasPrefix(path, coverage.Dir) {
		return path, nil
	}
	// The link has the permissions with which the file was opened.
	if info, err := os.Lstat(link); err != nil || info.Mode()&0o200 == 0 {
		return path, err
	}
	f := &logFile{File: logfile.File{Path: path}}
	if f.backingPath, err = l.bypassDisk(pid, path); err != nil {
		return path, err
	}
	reachable := cmp.Or(f.backingPath, fmt.Sprintf("/proc/%d/root%s", pid, path))
	if f.info, err = os.Lstat(reachable); err != nil || !f.info.Mode().IsRegular() ||
		slices.ContainsFunc(l.files, f.isSame) {
		return path, err
	}
	if f.File.File, err = openUnnoticed(reachable, syscall.O_NOFOLLOW); err != nil {
		return path, err
	}
	switch end, isKnown := l.ends[path]; {
	case !logfile.BeginsWithText(f.File.File) || slices.ContainsFunc(l.files, f.isCopyOf):
		return path, f.Close()
	case len(l.files) == logfile.MaxFiles:
		f.Close()
		return path, fmt.Errorf("the node has more than %d log files", logfile.MaxFiles)
	case end != nil:
		f.Position = *end
	case isKnown || f.created().Before(l.newAfter):
		f.Skip()
	}
	delete(l.ends, path)
	l.files = append(l.files, f)
	return path, nil
}

// bypassDisk returns the path of a file behind the mount that injects faults, or "" if the file is
// not on that disk.
func (l *logFiles) bypassDisk(pid int, path string) (string, error) {
	backing, hasFaults := l.backing()
	if !hasFaults {
		return "", nil
	}
	list, err := os.ReadFile(fmt.Sprintf("/proc/%d/mountinfo", pid))
	if err != nil {
		return "", os.ErrNotExist // the process is ending
	}
	mounts, err := mountinfo.GetMountsFromReader(bytes.NewReader(list), nil)
	if below, ok := pathOnDisk(mounts, path); ok {
		return filepath.Join(backing, below), nil
	}
	return "", err
}

// pathOnDisk returns the path of a file from the top of the disk, if the innermost mount above it
// is the disk. The disk covers a volume at the same place, wherever the kernel lists the two.
func pathOnDisk(mounts []*mountinfo.Info, path string) (below string, ok bool) {
	below = path
	for _, m := range mounts {
		rest, contains := strings.CutPrefix(path, m.Mountpoint+"/")
		isDisk := m.FSType == "fuse"
		if contains && (len(rest) < len(below) || rest == below && isDisk) {
			below, ok = rest, isDisk
		}
	}
	return below, ok
}

// skip records where every log ends, and closes it: its file system may be mounted anew, and a
// fault may have replaced it.
func (l *logFiles) skip() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for path := range l.ends {
		l.ends[path] = nil // a process may have written to it between two scans
	}
	for _, f := range l.files {
		if f.reopen() == nil {
			f.Skip()
			l.ends[f.Path] = &f.Position
		}
		f.Close()
	}
	const clockTick = 10 * time.Millisecond // the times of files lag behind by up to this
	l.files, l.newAfter, l.nextScan = nil, time.Now().Add(-clockTick), time.Time{}
}

func (l *logFiles) close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, f := range l.files {
		f.Close()
	}
	l.files = nil
	return nil
}
