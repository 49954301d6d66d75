// Package retention bounds the size of a runs directory.
//
// It removes only files that raftcheck wrote and the user has not changed: runs, the builds of
// bisections, measured failure rates, and the regression files that a suite no longer needs.
package retention

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/dirlock"
)

// Limits say what stays in a runs directory.
type Limits struct {
	// NightStart is the start of the night. Nothing that began since then is removed.
	NightStart time.Time
	// OldestNightStart is the start of the oldest night that stays; zero for no limit.
	OldestNightStart time.Time
	// SizeBytes is the size down to which the oldest runs are removed; 0 for no limit.
	SizeBytes int64
}

// Result says what [Prune] has done.
type Result struct {
	// Removed counts the runs, bisections and rates that were removed.
	Removed int
	// FreedBytes is their size, and LeftBytes the size of those that stay.
	FreedBytes, LeftBytes int64
}

// Prune removes from the runs directory what is older than the limits allow, and then the oldest of
// the rest until it is small enough. It keeps
//
//  1. the protected paths, and the runs in which they are;
//  2. what is in use, or began tonight;
//  3. what the reports of other suites and commands name. out has the caller's own reports.
//
// Prune continues after an error.
func Prune(runsDir, out string, limits Limits, protected []string) (res Result, err error) {
	all, inOtherReports := itemsOf(runsDir), runsInOtherReports(runsDir, out)
	keep := newPathSet(protected)
	for _, it := range all {
		res.LeftBytes += it.sizeBytes
	}
	for _, it := range all {
		// Names have whole seconds.
		tooOld := it.began.Before(limits.OldestNightStart.Truncate(time.Second))
		tooLarge := limits.SizeBytes > 0 && res.LeftBytes > limits.SizeBytes
		if !tooOld && !tooLarge || !it.began.Before(limits.NightStart.Truncate(time.Second)) ||
			keep.has(it.path) || inOtherReports[filepath.Base(it.path)] {
			continue
		}
		switch removeErr := it.remove(it.path); {
		case removeErr == nil:
			res = Result{res.Removed + 1, res.FreedBytes + it.sizeBytes, res.LeftBytes - it.sizeBytes}
		case !errors.Is(removeErr, errInUse):
			err = errors.Join(err, removeErr)
		}
	}
	return res, err
}

// PrunePlans removes the regression files that a suite has written into out, except for the
// protected paths and the files that were written tonight, perhaps by another shard of the suite.
func PrunePlans(out string, tonight time.Time, protected []string) (err error) {
	names, _ := fs.Glob(os.DirFS(out), runsdir.PlanPattern) // the pattern is valid
	for _, name := range names {
		written := modTime(filepath.Join(out, name))
		if written.Before(tonight) || written.After(time.Now()) {
			err = errors.Join(err, RemovePlan(out, name, protected))
		}
	}
	return err
}

// RemovePlan removes the regression file name, a path relative to out, if it is not protected and
// still has the content that a suite recorded. Earlier releases recorded no content. Their files
// are kept, since a name alone does not distinguish them from the user's copies.
func RemovePlan(out, name string, protected []string) error {
	path := filepath.Join(out, name)
	if !runsdir.IsUnchanged(out, name) || newPathSet(protected).has(path) {
		return nil
	}
	return os.Remove(path)
}

// item is a run, a bisection or a file of failure rates, which is removed as a whole.
type item struct {
	path      string
	began     time.Time
	sizeBytes int64
	remove    func(path string) error
}

// errInUse says that another process is working with an item.
var errInUse = errors.New("in use")

// itemsOf returns what may be removed from a runs directory, the oldest first.
func itemsOf(runsDir string) (all []item) {
	add := func(path, run string, remove func(string) error) {
		began, ok := runsdir.StartTime(run) // unlike the time of a file, a name survives an archive
		if !ok {
			began = modTime(path)
		}
		all = append(all, item{path, began, sizeOf(path), remove})
	}
	for _, path := range glob(runsDir, "*", "controls/*", "doctor/*") {
		if runsdir.IsOriginal(path) {
			add(path, filepath.Base(path), removeRun)
		}
	}
	for _, path := range glob(runsDir, runsdir.BisectionPattern) {
		if runsdir.IsOriginalBisection(path) {
			add(path, filepath.Base(filepath.Dir(path)), removeBisection)
		}
	}
	for _, path := range glob(runsDir, "replays/*.json") {
		if runsdir.IsUnmodifiedRateFile(path) {
			add(path, strings.TrimSuffix(filepath.Base(path), ".json"), os.Remove)
		}
	}
	slices.SortFunc(all, func(a, b item) int {
		return cmp.Or(a.began.Compare(b.began), strings.Compare(a.path, b.path))
	})
	return all
}

func removeRun(dir string) error {
	if store.Running(dir) {
		return errInUse
	}
	return runsdir.Remove(dir)
}

func removeBisection(dir string) error {
	lock, err := dirlock.TryLock(dir, dirlock.Exclusive)
	if err != nil {
		return errInUse
	}
	defer lock.Close()
	err = os.RemoveAll(dir)
	_ = os.Remove(filepath.Dir(dir)) // it stays if it has other bisections
	return err
}

// glob returns the paths below dir that match the patterns. dir itself is no pattern.
func glob(dir string, patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // the patterns are valid
		for _, name := range names {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

// modTime returns the time of a file; now if that is not known.
func modTime(path string) time.Time {
	info, err := os.Lstat(path)
	if err != nil {
		return time.Now()
	}
	return info.ModTime()
}

// sizeOf returns the size of the files at and below path, as far as they can be read.
func sizeOf(path string) (sizeBytes int64) {
	_ = filepath.WalkDir(path, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			if info, err := e.Info(); err == nil {
				sizeBytes += info.Size()
			}
		}
		return nil
	})
	return sizeBytes
}

// pathSet holds the canonical forms of paths and of all their parent directories.
type pathSet map[string]bool

func newPathSet(paths []string) pathSet {
	set := pathSet{}
	for _, path := range paths {
		if path == "" {
			continue
		}
		for path = canonical(path); !set[path]; path = filepath.Dir(path) {
			set[path] = true
		}
	}
	return set
}

func (s pathSet) has(path string) bool { return s[canonical(path)] }

// canonical returns an absolute path without links. A missing end of the path stays as it is.
func canonical(path string) string {
	abs, _ := filepath.Abs(path) // without a current directory, no run is found either
	if resolved, err := filepath.EvalSymlinks(abs); err == nil {
		return resolved
	}
	if dir := filepath.Dir(abs); dir != abs {
		return filepath.Join(canonical(dir), filepath.Base(abs))
	}
	return abs
}
