package local

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/gofrs/flock"
	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
	"github.com/raftcheck/raftcheck/internal/files/owned"
)

// runDir is the directory of a run. Besides the nodes' data it holds a list of the run's control
// groups, which outlive the run's processes and must be removed. raftcheck locks a file in the
// directory while it runs, so that other processes can see whether the run is alive.
type runDir struct {
	dir  string
	lock *flock.Flock // nil until this process has locked the directory
}

const (
	lockName   = "lock"
	groupsName = "groups.json"
)

// runsDir returns the directory that contains the directories of all runs. It prefers the user's
// cache to the temporary directory, which may be in memory, where syncs take no time.
func runsDir(dir string) string {
	if dir != "" {
		return dir
	}
	cache, err := os.UserCacheDir()
	if err != nil || !canHoldPrograms(cache) {
		cache = filepath.Join(os.TempDir(), fmt.Sprintf("raftcheck-%d", os.Getuid()))
	}
	return filepath.Join(cache, "raftcheck", "local")
}

// canHoldPrograms reports whether programs can be stored in dir and run there. It creates dir.
func canHoldPrograms(dir string) bool {
	var fs unix.Statfs_t
	return os.MkdirAll(dir, 0o755) == nil && unix.Access(dir, unix.W_OK) == nil &&
		unix.Statfs(dir, &fs) == nil && fs.Flags&unix.MS_NOEXEC == 0
}

// makeRunDir creates and locks the directory of a run. base is the Dir of the [Config].
func makeRunDir(base, run string) (*runDir, error) {
	base = runsDir(base)
	d := &runDir{dir: filepath.Join(base, run)}
	if err := os.MkdirAll(base, 0o755); err != nil {
		return nil, err
	}
	if err := owned.Mkdir(d.dir); err != nil {
		return nil, err
	}
	if err := d.tryLock(os.O_CREATE | os.O_RDWR); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", d.dir, err), owned.Remove(d.dir))
	}
	return d, nil
}

// tryLock opens the lock file with openFlags and locks it. It returns EWOULDBLOCK if the file is
// already locked.
func (d *runDir) tryLock(openFlags int) error {
	lock := flock.New(filepath.Join(d.dir, lockName), flock.SetFlag(openFlags),
		flock.SetPermissions(0o644))
	locked, err := lock.TryLock()
	if err != nil {
		return err
	}
	if !locked {
		return unix.EWOULDBLOCK
	}
	d.lock = lock
	return nil
}

// saveGroups records the control groups, for a later cleanup by another process.
func (d *runDir) saveGroups(groups []controlGroup) error {
	text, err := json.Marshal(groups)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(d.dir, groupsName), text, 0o644)
}

// removeTimeout bounds how long a removal waits for processes to end.
const removeTimeout = 20 * time.Second

// remove removes the control groups and the directory. The run's processes must have ended or be
// about to end. It is idempotent.
func (d *runDir) remove() error {
	var groups []controlGroup
	text, err := os.ReadFile(filepath.Join(d.dir, groupsName))
	if err == nil {
		err = json.Unmarshal(text, &groups)
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = nil // not written yet, or already removed
	}
	errs := []error{err}
	deadline := time.Now().Add(removeTimeout)
	for _, g := range groups {
		errs = append(errs, g.remove(deadline))
	}
	for {
		err = owned.Remove(d.dir)
		if err == nil || !owned.Is(d.dir) || time.Now().After(deadline) {
			break
		}
		time.Sleep(10 * time.Millisecond) // a process of the run is still writing
	}
	if d.lock != nil {
		_ = d.lock.Close() // the lock ends with this process at the latest
	}
	return errors.Join(append(errs, err)...)
}

// remove kills the processes in the group and removes it.
func (g controlGroup) remove(deadline time.Time) error {
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	var errs []error
	for _, dir := range g.dirs() {
		if _, err := os.Stat(dir); err != nil {
			continue
		}
		if dir == g.Freezer || dir == g.Unified {
			if err := errors.Join(g.kill(), g.freeze(ctx, false)); err != nil && exists(dir) {
				errs = append(errs, err)
			}
		}
		errs = append(errs, removeGroup(ctx, dir))
		_ = os.Remove(filepath.Dir(dir)) // the directory of the run, if it is empty
	}
	return errors.Join(errs...)
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// removeGroup removes a control group after its last process has ended.
func removeGroup(ctx context.Context, dir string) error {
	for {
		err := os.Remove(dir)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(time.Millisecond):
		}
	}
}

// ReapDead removes everything that is left of runs whose raftcheck has died, and returns their
// names. dir is the Dir of the [Config].
func ReapDead(dir string, log *slog.Logger) ([]string, error) {
	base := runsDir(dir)
	entries, err := os.ReadDir(base)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var reaped []string
	var errs = []error{err}
	for _, e := range entries {
		d := &runDir{dir: filepath.Join(base, e.Name())}
		if !d.claimIfDead() {
			continue
		}
		log.Debug("remove the leftovers of a dead run", "run", e.Name())
		if err := d.remove(); err != nil {
			errs = append(errs, fmt.Errorf("remove run %s: %w", e.Name(), err))
			continue
		}
		reaped = append(reaped, e.Name())
	}
	return reaped, errors.Join(errs...)
}

// claimIfDead reports whether the directory belongs to a run whose raftcheck has died. If so, it
// takes over the run's lock, if there is a lock file.
func (d *runDir) claimIfDead() bool {
	if !owned.Is(d.dir) {
		return false
	}
	err := d.tryLock(os.O_RDWR)
	if errors.Is(err, fs.ErrNotExist) {
		// A run that is starting has a directory before it has a lock file, so only an old
		// directory counts as abandoned.
		info, err := os.Stat(d.dir)
		return err == nil && time.Since(info.ModTime()) > time.Minute
	}
	return err == nil
}

// reaperCommand returns the command that runs this program as the reaper of a run.
func reaperCommand(argv []string, run string) *exec.Cmd {
	return &exec.Cmd{Path: selfExe, Args: append(slices.Clone(argv), run),
		Env: append(os.Environ(), sandbox.SkipProcessScan)}
}

// Guard is the main function of the reaper, the process that cleans up after a run. It reads its
// input until EOF, which means that the harness has died or finished, and then removes whatever is
// left of the run. dir is the Dir of the [Config].
func Guard(dir, run string, in io.Reader) error {
	sc := bufio.NewScanner(in)
	for sc.Scan() { // discard the input until EOF
	}
	base := runsDir(dir)
	d := &runDir{dir: filepath.Join(base, run)}
	for deadline := time.Now().Add(removeTimeout); exists(d.dir); {
		if d.claimIfDead() {
			return d.remove()
		}
		if time.Now().After(deadline) {
			return fmt.Errorf(
				"clean up run %s: the raftcheck process that started the run still locks %s", run, d.dir)
		}
		time.Sleep(time.Millisecond)
	}
	return nil
}
