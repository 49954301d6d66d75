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
	"syscall"
	"time"

	"github.com/gofrs/flock"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/compressed"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/internal/text/secret"
)

// Run is the directory of a run, or a single history file. Its methods may be called concurrently,
// as long as they do not write the same file.
type Run struct {
	id string
	// runsDir is the parent of the run directory, and path is the run directory itself. Both are
	// empty for a single history file.
	runsDir string
	path    string
	// root is the open run directory. It is nil for a single history file.
	root *os.Root
	// historyPath is the path of the history file. It is empty for a newly created run.
	historyPath string
	archive     *sourceArchive // the archive that the run was opened from, or nil
	runningLock *flock.Flock   // taken by Hold and released by Close; nil without Hold
}

// ID returns the name of the run. For a single history file it is the name of the file.
func (r *Run) ID() string { return r.id }

// Dir returns the path of the run directory, or of the archive that contains it; empty for a single
// history file.
func (r *Run) Dir() string {
	if r.archive != nil {
		return r.archive.file
	}
	return r.path
}

// FS returns the files in the run directory, or nil for a single history file. Files that
// [Run.Thin] compressed are decompressed transparently.
func (r *Run) FS() fs.FS {
	if r.root == nil {
		return nil
	}
	return compressed.FS{FS: r.root.FS()}
}

// Path returns the path of the file name in the run directory, for messages and other programs.
func (r *Run) Path(name string) string { return filepath.Join(r.path, name) }

// HistoryPath returns the path of the history, which need not exist yet.
func (r *Run) HistoryPath() string {
	if r.historyPath != "" {
		return r.historyPath
	}
	return r.Path(HistoryFile)
}

// Close releases the directory. Written files stay, unless the run came from an archive.
func (r *Run) Close() error {
	if r.root == nil {
		return nil
	}
	if r.runningLock != nil {
		_ = r.runningLock.Close()
		_ = r.root.Remove(runningFile) // if the file stays, it is at least no longer locked
	}
	err := r.root.Close()
	if r.archive != nil {
		r.archive.remove()
	}
	return err
}

// errSingleFile is returned by methods that write, if the run is a single history file.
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
	// Update the file's checksum, so that this write is not mistaken for an edit by the user.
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
	switch err := fileformat.Decode(b, v); {
	case errors.Is(err, fileformat.ErrNewer):
		return fmt.Errorf("read %s: %w", r.Path(name), err)
	case err != nil:
		return fmt.Errorf("%s is damaged: %w", r.Path(name), err)
	}
	return nil
}

// MarkLatest makes the link "latest" in the store point to this run. The link is replaced
// atomically. An archiver may have turned the link into a copy of a run, or into a file that holds
// the target; these are replaced too. If anything else has that name, MarkLatest leaves it in place
// and returns an error.
//
// MarkLatest does nothing for a positive control, a run in which raftcheck injected misbehaviour on
// purpose. Such a run has a [PlantedFile].
func (r *Run) MarkLatest() error {
	if r.runsDir == "" {
		return errSingleFile
	}
	if r.id == Latest || exists(r.Path(PlantedFile)) {
		return nil
	}
	root, err := os.OpenRoot(r.runsDir)
	if err != nil {
		return storeWriteError(r.runsDir, err)
	}
	defer root.Close()
	link := filepath.Join(r.runsDir, Latest)
	switch info, err := root.Lstat(Latest); {
	case err != nil:
	case runsdir.LatestRun(link) == "" && exists(link):
		return &Error{fmt.Errorf("%s is %w", link, runsdir.ErrForeign),
			"move it away, or name another directory with --runs-dir"}
	case info.IsDir():
		if err := runsdir.RemoveLatest(link); err != nil {
			return storeWriteError(r.runsDir, err)
		}
	}
	tmp := "." + Latest + "-" + r.id
	if err := root.Remove(tmp); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return storeWriteError(r.runsDir, err)
	}
	if root.Symlink(r.id, tmp) != nil { // on Windows, only privileged users can create links
		if err := root.WriteFile(tmp, []byte(r.id+"\n"), 0o644); err != nil {
			return storeWriteError(r.runsDir, err)
		}
	}
	if err := root.Rename(tmp, Latest); err != nil {
		return errors.Join(storeWriteError(r.runsDir, err), root.Remove(tmp))
	}
	return nil
}

// Discard removes the directory of a run that never started. It refuses to remove a run that has a
// history, which is evidence, or that contains files of the user.
func (r *Run) Discard() error {
	if r.runsDir == "" {
		return errSingleFile
	}
	if info, err := os.Stat(historyIn(r.path)); err == nil && info.Size() > 0 {
		return fmt.Errorf("cannot discard run %s because it has a history", r.id)
	}
	if err := runsdir.Remove(filepath.Join(r.runsDir, r.id)); err != nil {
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
		return fmt.Errorf("lock %s: %w", lock.Path(), syscall.EWOULDBLOCK)
	}
	r.runningLock = lock
	return nil
}

// Running reports whether a process on this machine is carrying out the run in dir.
func Running(dir string) bool {
	lock := flock.New(filepath.Join(dir, runningFile), flock.SetFlag(os.O_RDONLY))
	defer lock.Close()
	free, err := lock.TryRLock()
	return err == nil && !free
}
