// Package store keeps the files of runs: one directory for each run, below one store directory.
//
//	store/
//	  latest -> 20261121T071500Z-register-00000000000004d2
//	  20261121T071500Z-register-00000000000004d2/
//	    PLANTED.txt     present only if raftcheck injected misbehaviour on purpose, as a control
//	    config.json     the configuration
//	    schedule.json   the fault plan generated from the seed
//	    history.jsonl   the history, written as it happens
//	    nodes/n1.log    the log of each node
//	    nodes/n1.times  when the lines of that log were received
//	    nodes/n1.*.tar.gz  the crash states on which the node failed, and their baseline
//	    usage.jsonl     the resource usage of each node
//	    timing.json     the limits of the run, and how long its phases took
//	    raftcheck.log   the log of the harness
//	    raftcheck.sums  checksums, which show whether the user has changed the run
//	    .raftcheck-origin  shows that the run was made on this machine
//	    verdict.json    the results of the checkers
//	    report.json     the report, also as report.txt, report.md, report.html and junit.xml
//
// Files that grow (the history, the logs) are written in place, so that a crash loses at most what
// was not flushed. All other files are written under a temporary name, synced, and renamed: a file
// with its final name is complete.
package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
)

// Names of the files in a run directory.
const (
	ConfigFile   = "config.json"
	ScheduleFile = "schedule.json"
	HistoryFile  = "history.jsonl"
	LogFile      = "raftcheck.log"
	NodesDir     = "nodes"
	VerdictFile  = "verdict.json"
	ReportJSON   = "report.json"
	ReportText   = "report.txt"
	ReportHTML   = "report.html"
	JUnitFile    = "junit.xml"
	PlantedFile  = "PLANTED.txt"
)

// Latest is the name of the link to the run that was saved last.
const Latest = "latest"

// Error is an error that the user can correct.
type Error struct {
	// Err is what went wrong.
	Err error
	// Advice says what to do next, as a sentence without "hint:".
	Advice string
}

func (e *Error) Error() string { return e.Err.Error() }

// Unwrap returns Err.
func (e *Error) Unwrap() error { return e.Err }

// Hint returns Advice.
func (e *Error) Hint() string { return e.Advice }

// NewID returns the name of a run that started at t. Names sort by time and contain workload and
// seed. Two runs of one seed in one second get the same name; [Create] makes it unique.
func NewID(t time.Time, workload string, seed uint64) string {
	return fmt.Sprintf("%s-%s-%016x", t.UTC().Format("20060102T150405Z"), sanitizeName(workload), seed)
}

// sanitizeName reduces s to lower-case letters, digits and hyphens, which are valid in file names
// on every platform and in container labels.
func sanitizeName(s string) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '-':
			return r
		case r >= 'A' && r <= 'Z':
			return r - 'A' + 'a'
		}
		return '-'
	}, s)
	if s = strings.Trim(s, "-"); s == "" {
		return "run"
	}
	return s
}

// Create creates the directory of a new run, and its parent if needed. It also creates the
// folder for the nodes' logs, so that a run that could not be saved never starts. The name is id,
// with a number appended if that name is taken. The caller closes the run.
func Create(store, id string) (*Run, error) {
	if id != filepath.Base(id) || id == Latest || strings.HasPrefix(id, ".") {
		return nil, fmt.Errorf("create run %q: invalid name", id)
	}
	if err := os.MkdirAll(store, 0o755); err != nil {
		return nil, storeWriteError(store, err)
	}
	root, err := os.OpenRoot(store)
	if err != nil {
		return nil, storeWriteError(store, err)
	}
	defer root.Close()
	name, err := mkdirUnique(root, id)
	if err != nil {
		return nil, storeWriteError(store, err)
	}
	dir, err := root.OpenRoot(name)
	if err != nil {
		return nil, storeWriteError(store, err)
	}
	r := &Run{id: name, runsDir: store, path: filepath.Join(store, name), root: dir}
	if err := errors.Join(dir.Mkdir(NodesDir, 0o755), runsdir.MarkOwn(r.path)); err != nil {
		return nil, errors.Join(storeWriteError(r.path, err), r.Close())
	}
	return r, nil
}

// mkdirUnique creates a directory named id, or id-2, id-3 … if that is taken. Since Mkdir is
// atomic, two runs never share a directory.
func mkdirUnique(root *os.Root, id string) (string, error) {
	name := id
	for n := 2; ; n++ {
		err := root.Mkdir(name, 0o755)
		if !errors.Is(err, fs.ErrExist) || n > 1000 {
			return name, err
		}
		name = fmt.Sprintf("%s-%d", id, n)
	}
}

// storeWriteError explains why the store cannot be written to.
func storeWriteError(dir string, err error) error {
	advice := "name another directory with --runs-dir"
	switch {
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		advice = "make it writable, or name another directory with --runs-dir"
	case isDiskFull(err):
		advice = "free some space (old runs can simply be deleted), " +
			"or name another directory with --runs-dir"
	}
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	return &Error{Err: fmt.Errorf("write to the runs directory %s: %w", dir, err), Advice: advice}
}

// isDiskFull reports whether err means that the disk is full.
func isDiskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}
