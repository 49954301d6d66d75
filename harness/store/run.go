package store

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/internal/files/runsdir"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// Run is the directory of a run, or a single history file. Its methods may be called concurrently,
// but not to write the same name.
type Run struct {
	id    string
	store string
	path  string
	// root is nil for a single history file.
	root    *os.Root
	history string
	bundle  *bundle      // the archive that the run was opened from, or nil
	held    *flock.Flock // see Hold
}

// ID returns the name of the run. For a single history file it is the name of the file.
func (r *Run) ID() string { return r.id }

// Dir returns the path of the run directory, or of the archive that contains it; empty for a single
// history file.
func (r *Run) Dir() string {
	if r.bundle != nil {
		return r.bundle.file
	}
	return r.path
}

// FS returns the files in the run directory, or nil for a single history file. Files that
// [Run.Thin] compressed are read as before.
func (r *Run) FS() fs.FS {
	if r.root == nil {
		return nil
	}
	return unpacked{r.root.FS()}
}

// Path returns the path of the file name in the run directory, for messages and other programs.
func (r *Run) Path(name string) string { return filepath.Join(r.path, name) }

// HistoryPath returns the path of the history, which need not exist yet.
func (r *Run) HistoryPath() string {
	if r.history != "" {
		return r.history
	}
	return r.Path(HistoryFile)
}

// Close releases the directory. Written files stay, unless the run came from an archive.
func (r *Run) Close() error {
	if r.root == nil {
		return nil
	}
	if r.held != nil {
		_ = r.held.Close()
		_ = r.root.Remove(runningFile) // if the file stays, it is at least no longer locked
	}
	err := r.root.Close()
	if r.bundle != nil {
		r.bundle.remove()
	}
	return err
}

// errSingleFile is returned by writers of a run that is a single history file.
var errSingleFile = errors.New("a single history file has no run directory to write to")

// Append creates the file name, which must not exist yet, for evidence that is written as it
// happens. The caller closes it.
func (r *Run) Append(name string) (*os.File, error) {
	if r.root == nil {
		return nil, errSingleFile
	}
	f, err := r.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL|os.O_APPEND, 0o644)
	if err != nil {
		return nil, storeWriteError(r.path, err)
	}
	return f, nil
}

// Write writes the file name atomically: to a temporary file, which is synced and renamed. After an
// error, such as a full disk, the old file is unchanged.
func (r *Run) Write(name string, write func(io.Writer) error) error {
	if r.root == nil {
		return errSingleFile
	}
	tmp := filepath.Join(filepath.Dir(name), "."+filepath.Base(name)+".tmp")
	f, err := r.root.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err != nil {
		return storeWriteError(r.path, err)
	}
	buffered := bufio.NewWriterSize(f, 64<<10)
	err = errors.Join(cmp.Or(secret.Output(buffered, write), buffered.Flush(), f.Sync()), f.Close())
	if err == nil {
		err = r.root.Rename(tmp, name)
	}
	if err != nil {
		return errors.Join(r.writeError(name, err), r.root.Remove(tmp))
	}
	runsdir.Reseal(r.path, name)
	return nil
}

// writeError explains why name could not be written, without the name of the temporary file.
func (r *Run) writeError(name string, err error) error {
	if isDiskFull(err) {
		return storeWriteError(r.path, err)
	}
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		err = p.Err
	}
	return fmt.Errorf("write %s: %w", r.Path(name), err)
}

// WriteJSON writes v as indented JSON, atomically. Equal values give equal bytes.
func (r *Run) WriteJSON(name string, v any) error {
	return r.Write(name, func(w io.Writer) error {
		enc := json.NewEncoder(w)
		enc.SetEscapeHTML(false)
		enc.SetIndent("", "  ")
		return enc.Encode(v)
	})
}

// ReadJSON reads a file that [Run.WriteJSON] wrote. If it does not exist, the error is
// [fs.ErrNotExist].
func (r *Run) ReadJSON(name string, v any) error {
	if r.root == nil {
		return fmt.Errorf("read %s: %w", name, fs.ErrNotExist)
	}
	b, err := r.root.ReadFile(name)
	if err != nil {
		return fmt.Errorf("read %s: %w", r.Path(name), err)
	}
	if err := json.Unmarshal(b, v); err != nil {
		return fmt.Errorf("%s is damaged: %w", r.Path(name), err)
	}
	return nil
}

// MarkLatest makes the link "latest" in the store point to this run. The link is replaced
// atomically. An archiver may have turned the link into a copy of a run, or into a file that holds
// the target; these are replaced too. Anything else with that name stays, and is an error. For the
// run of a control, which has a [PlantedFile], MarkLatest does nothing.
func (r *Run) MarkLatest() error {
	if r.store == "" {
		return errSingleFile
	}
	if r.id == Latest || exists(r.Path(PlantedFile)) {
		return nil
	}
	root, err := os.OpenRoot(r.store)
	if err != nil {
		return storeWriteError(r.store, err)
	}
	defer root.Close()
	link := filepath.Join(r.store, Latest)
	switch info, err := root.Lstat(Latest); {
	case err != nil:
	case runsdir.LatestRun(link) == "" && exists(link):
		return &Error{fmt.Errorf("%s is %w", link, runsdir.ErrForeign),
			"move it away, or name another directory with --runs-dir"}
	case info.IsDir():
		if err := runsdir.RemoveLatest(link); err != nil {
			return storeWriteError(r.store, err)
		}
	}
	tmp := "." + Latest + "-" + r.id
	if err := root.Remove(tmp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storeWriteError(r.store, err)
	}
	if root.Symlink(r.id, tmp) != nil { // on Windows, only privileged users can create links
		if err := root.WriteFile(tmp, []byte(r.id+"\n"), 0o644); err != nil {
			return storeWriteError(r.store, err)
		}
	}
	if err := root.Rename(tmp, Latest); err != nil {
		return errors.Join(storeWriteError(r.store, err), root.Remove(tmp))
	}
	return nil
}

// Discard removes the directory of a run without a history, which never started. A run with a
// history is evidence, and is not removed. Neither is a run with files of the user.
func (r *Run) Discard() error {
	if r.store == "" {
		return errSingleFile
	}
	if info, err := os.Stat(historyIn(r.path)); err == nil && info.Size() > 0 {
		return fmt.Errorf("cannot discard run %s because it has a history", r.id)
	}
	if err := runsdir.Remove(filepath.Join(r.store, r.id)); err != nil {
		return fmt.Errorf("discard run %s: %w", r.id, err)
	}
	return nil
}

// startTimeOf returns the time in a name that [NewID] created; zero if the name has no time.
func startTimeOf(id string) time.Time {
	stamp, _, _ := strings.Cut(id, "-")
	t, _ := time.Parse("20060102T150405Z", stamp)
	return t
}

// runningFile is locked by the process that carries out the run, until that process ends.
const runningFile = "running"

// Hold marks the run as running until [Run.Close]. The mark is a file lock, which the kernel
// releases when the process ends in any way; see [Running].
func (r *Run) Hold() error {
	if r.root == nil {
		return errSingleFile
	}
	lock := flock.New(r.Path(runningFile),
		flock.SetFlag(os.O_WRONLY|os.O_CREATE), flock.SetPermissions(0o644))
	locked, err := lock.TryLock()
	if err != nil {
		return storeWriteError(r.path, err)
	}
	if !locked {
		return fmt.Errorf("lock %s: another process holds the lock", lock.Path())
	}
	r.held = lock
	return nil
}

// Running reports whether a process on this machine is carrying out the run in dir.
func Running(dir string) bool {
	lock := flock.New(filepath.Join(dir, runningFile), flock.SetFlag(os.O_RDONLY))
	defer lock.Close()
	free, err := lock.TryRLock()
	return err == nil && !free
}
