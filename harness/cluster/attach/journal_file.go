package attach

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gofrs/flock"
	"github.com/moby/sys/atomicwriter"

	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/internal/stdext/wait"
)

const (
	journalVersion = 1
	// lockTimeout is how long to wait for the lock of a journal. It is long enough for another
	// process that only reads the journal to release the lock.
	lockTimeout = 250 * time.Millisecond
)

var errInUse = errors.New("another run of raftcheck is testing this cluster; wait until it ends")

// journalDir returns the directory of the user's journals. raftcheck executes the commands in a
// journal, so journals must not be stored with results or caches, which CI jobs restore from other
// machines.
func journalDir() (string, error) {
	if state := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(state) {
		return filepath.Join(state, "raftcheck"), nil
	}
	home, err := os.UserHomeDir()
	return filepath.Join(home, ".local", "state", "raftcheck"), err
}

// beginJournal returns an empty journal for a run on a cluster.
func beginJournal(ctx context.Context, system string, c *attachspec.Cluster) (*journal, error) {
	dir, err := journalDir()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return nil, fmt.Errorf("create the directory for the commands that heal faults: %w; set "+
			"XDG_STATE_HOME to a directory that outlasts the run", err)
	}
	// The file is named after the endpoints, so that runs on the same cluster use the same lock.
	var endpoints []string
	for _, n := range c.Nodes {
		endpoints = append(endpoints, cmp.Or(n.Endpoint, c.Balancer.Endpoint))
	}
	slices.Sort(endpoints)
	endpoints = slices.Compact(endpoints)
	name := fmt.Sprintf("undo-%.8x.json", sha256.Sum256(fmt.Append(nil, endpoints)))
	j, err := openJournal(ctx, filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	if err := errors.Join(j.unhealedError(leftByEarlierRun), j.awaitOrphans(ctx)); err != nil {
		return nil, errors.Join(err, j.close())
	}
	j.System, j.OwnData, j.Dir, j.Timeout = system, c.OwnData, c.Dir, c.Timeout
	return j, nil
}

// openJournal locks and reads a journal. The journal is empty if its file does not exist.
func openJournal(ctx context.Context, path string) (*journal, error) {
	j := &journal{path: path, lock: flock.New(path + ".lock"), Version: journalVersion}
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	var locked bool
	var err error
	if wait.Until(ctx, wait.Interval, func() bool {
		locked, err = j.lock.TryLock()
		return locked || err != nil
	}) != nil {
		return nil, errInUse
	}
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	if err := j.read(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		if !errors.Is(err, fileformat.ErrNewer) {
			err = fmt.Errorf("%w; check that the cluster has no faults, and delete the file", err)
		}
		return nil, errors.Join(fmt.Errorf("read %s: %w", path, err), j.close())
	}
	return j, nil
}

// read loads the journal from its file. It rejects a file that another user could have written,
// since the commands in the file will be executed.
func (j *journal) read() error {
	info, err := os.Lstat(j.path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || !isPrivate(info) {
		return errors.New("another user may have written it")
	}
	text, err := os.ReadFile(j.path)
	if err != nil {
		return err
	}
	err = json.Unmarshal(text, j)
	if err := cmp.Or(fileformat.Check(j.Version, journalVersion), err); err != nil {
		return err
	}
	if j.Version != journalVersion || slices.Contains(j.Processes, nil) ||
		slices.ContainsFunc(j.Undos, func(u undo) bool { return len(u.Command) == 0 }) {
		return errors.New("it is damaged")
	}
	return nil
}

// update makes a change to the journal, and returns when the change is on the disk.
func (j *journal) update(change func()) error {
	j.mu.Lock()
	defer j.mu.Unlock()
	change()
	if len(j.Undos)+len(j.Processes) == 0 {
		if err := os.Remove(j.path); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		return nil
	}
	text, err := json.MarshalIndent(j, "", "  ")
	if err == nil {
		err = atomicwriter.WriteFile(j.path, text, 0o600)
	}
	if err == nil {
		err = syncDir(filepath.Dir(j.path))
	}
	if err != nil {
		return fmt.Errorf("save the commands that heal faults: %w", err)
	}
	return nil
}

func (j *journal) close() error { return j.lock.Close() }

// peekJournal reads a journal without its lock. The result must not be changed on the disk.
func peekJournal(path string) *journal {
	j := &journal{path: path}
	_ = j.read() // its run removes the file when all faults are healed
	return j
}

// ignoreInUse returns nil if err says that the run of a journal is in progress.
func ignoreInUse(err error) error {
	if errors.Is(err, errInUse) {
		return nil
	}
	return err
}

// forEachJournal calls do with the path of each journal.
func forEachJournal(do func(path string) error) error {
	dir, err := journalDir()
	if err == nil {
		_, err = os.Stat(dir)
	}
	if err != nil {
		return nil //nolint:nilerr // without the directory there are no journals
	}
	files, err := os.ReadDir(dir)
	errs := []error{err}
	for _, f := range files {
		if isJournal, _ := filepath.Match("undo-*.json", f.Name()); isJournal {
			errs = append(errs, do(filepath.Join(dir, f.Name())))
		}
	}
	return errors.Join(errs...)
}
