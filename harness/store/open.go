package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/compressed"
)

// Open opens a saved run, which the caller must close. store is the runs directory, and ref is:
//   - the path of a run directory, or of the history.jsonl in that directory;
//   - the path of an archive that [Run.Pack] wrote;
//   - the path of any other history file;
//   - the name of a run in store, or a unique prefix of the name; or
//   - "latest".
func Open(store, ref string) (*Run, error) {
	if ref == "" {
		return nil, &Error{errors.New("no run was named"), adviceOnNamingRun(store)}
	}
	if ref != Latest {
		if info, err := os.Stat(ref); err == nil {
			return openPath(ref, info)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("open run %s: %w", ref, err)
		}
	}
	return openName(store, ref)
}

// Join opens the directory of a run in progress, which [Create] has made, perhaps in another
// process. The caller closes the run.
func Join(path string) (*Run, error) {
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, fmt.Errorf("open run %s: %w", path, err)
	}
	return &Run{id: filepath.Base(path), runsDir: filepath.Dir(path), path: path, root: root}, nil
}

func openPath(path string, info fs.FileInfo) (*Run, error) {
	if info.IsDir() || runsdir.LatestRun(path) != "" {
		return openDir(path)
	}
	if !info.Mode().IsRegular() {
		return nil, &Error{fmt.Errorf("open %s: neither a directory nor a file", path),
			"name a run directory or a history file"}
	}
	dir, base := filepath.Dir(path), filepath.Base(path)
	if isHistory(base) && exists(filepath.Join(dir, ConfigFile)) {
		return openDir(dir)
	}
	if packed, err := isArchive(path); err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	} else if packed {
		return openArchive(path)
	}
	return &Run{id: base, historyPath: path}, nil
}

// isArchive reports whether a file begins with the magic number of a zip archive.
func isArchive(path string) (bool, error) {
	f, err := os.Open(path)
	if err != nil {
		return false, err
	}
	defer f.Close()
	var magic [4]byte
	_, err = io.ReadFull(f, magic[:])
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = nil
	}
	return string(magic[:]) == "PK\x03\x04", err
}

func openDir(path string) (*Run, error) {
	// Resolve "latest" now: the ID must be the run's real name, and the link may soon point to
	// another run.
	path = resolveLatest(path)
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, fmt.Errorf("open run %s: %w", path, err)
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open run %s: %w", path, err), root.Close())
	}
	r := &Run{id: filepath.Base(abs), runsDir: filepath.Dir(abs), path: path, root: root}
	if r.historyPath = historyIn(path); r.historyPath != "" {
		return r, nil
	}
	return nil, errors.Join(&Error{
		fmt.Errorf("open run %s: there is no %s in it", path, HistoryFile),
		adviceForNonRunDir(path)}, root.Close())
}

// resolveLatest returns the target of path if path is a "latest" link to an existing run. Otherwise
// it returns path.
func resolveLatest(path string) string {
	link := filepath.Clean(path)
	if name := runsdir.LatestRun(link); name != "" {
		if run := filepath.Join(filepath.Dir(link), name); exists(run) {
			return run
		}
	}
	return path
}

// adviceForNonRunDir returns advice for a directory that is not a run; it may be the runs
// directory.
func adviceForNonRunDir(path string) string {
	if runs, err := List(path); err == nil && len(runs) > 0 {
		return fmt.Sprintf("it holds %d runs; name one of them, such as the latest: %s",
			len(runs), filepath.Join(path, runs[0].ID))
	}
	return "name a run directory, a history file, or latest"
}

func openName(store, ref string) (*Run, error) {
	if ref == Latest {
		if dir := resolveLatest(filepath.Join(store, Latest)); historyIn(dir) != "" {
			return openDir(dir)
		}
		return nil, &Error{fmt.Errorf("there is no latest run in %s", store), adviceOnNamingRun(store)}
	}
	runs, err := List(store)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var found []string
	for _, e := range runs {
		if e.ID == ref {
			return openDir(filepath.Join(store, ref))
		}
		if strings.HasPrefix(e.ID, ref) {
			found = append(found, e.ID)
		}
	}
	switch len(found) {
	case 1:
		return openDir(filepath.Join(store, found[0]))
	case 0:
		return nil, &Error{
			fmt.Errorf("%s is neither a file, nor a directory, nor a run in %s", ref, store),
			adviceOnNamingRun(store)}
	}
	return nil, &Error{fmt.Errorf("%s matches %d runs in %s", ref, len(found), store),
		"use a longer prefix: " + strings.Join(found[:min(3, len(found))], ", ")}
}

// adviceOnNamingRun returns a hint on how to refer to a run.
func adviceOnNamingRun(store string) string {
	runs, err := List(store)
	if err != nil || len(runs) == 0 {
		return fmt.Sprintf("there is no run in %s yet; start one with raftcheck test, "+
			"or name the runs directory with --runs-dir", store)
	}
	return fmt.Sprintf("name a run directory, a history file, or latest; the last run is %s",
		runs[0].ID)
}

// Entry is a run in a store.
type Entry struct {
	// ID is the name of the run and of its directory.
	ID string
	// Began is the start of the run according to its name; zero if the name has no time.
	Began time.Time
}

// List returns the runs of a store directory, the latest first. A directory is a run if it contains
// a history. If the store does not exist, the error is [fs.ErrNotExist].
func List(store string) ([]Entry, error) {
	entries, err := os.ReadDir(store)
	if err != nil {
		return nil, fmt.Errorf("list runs in %s: %w", store, err)
	}
	var runs []Entry
	for _, e := range entries {
		if !e.IsDir() || e.Name() == Latest || historyIn(filepath.Join(store, e.Name())) == "" {
			continue
		}
		runs = append(runs, Entry{ID: e.Name(), Began: startTimeOf(e.Name())})
	}
	slices.SortFunc(runs, func(a, b Entry) int {
		if c := b.Began.Compare(a.Began); c != 0 {
			return c
		}
		return strings.Compare(b.ID, a.ID)
	})
	return runs, nil
}

// historyIn returns the path of the history in a directory, or "" if there is none.
func historyIn(dir string) string {
	for _, path := range []string{filepath.Join(dir, HistoryFile),
		filepath.Join(dir, HistoryFile+compressed.Ext)} {
		if exists(path) {
			return path
		}
	}
	return ""
}

func isHistory(base string) bool { return strings.TrimSuffix(base, compressed.Ext) == HistoryFile }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
