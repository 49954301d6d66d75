package bisect

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/owned"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/run/cli/output"
)

// Builds builds revisions of a git repository in a clone, each revision once. It changes neither
// the user's checkout nor the repository. The caller keeps other searches out of Dir, and calls
// Close.
type Builds struct {
	Repo *Repository
	Dir  string // where the programs and the clone are kept
	// Command is the shell command that builds a revision in the clone. It leaves the program at
	// Binary, a local path (see [filepath.IsLocal]) in the clone.
	Command, Binary string

	clone     *clone
	cloneDirs []string // the directories that were created for clones
}

// BuildError says that a revision cannot be built. Log is the file with the command's output.
type BuildError struct {
	Err error
	Log string
}

func (e *BuildError) Error() string { return fmt.Sprintf("%v; see %s", e.Err, e.Log) }
func (e *BuildError) Unwrap() error { return e.Err }

// Build returns the path of the program of a commit. The error is a [BuildError] if the commit
// itself does not build.
func (b *Builds) Build(ctx context.Context, c Commit) (program string, err error) {
	program = filepath.Join(b.Dir, c.Hash)
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	if err := b.checkOut(ctx, c); err != nil {
		return "", err
	}
	log, err := os.Create(program + ".log")
	if err != nil {
		return "", err
	}
	defer func() {
		_ = log.Close() // only the command writes to it
		if hideSecrets(log.Name()) != nil {
			_ = os.Remove(log.Name()) // a night publishes this directory
		}
		for _, name := range []string{c.Hash + ".log", c.Hash} {
			_ = runsdir.Record(b.Dir, name) // there may be no program
		}
	}()
	commandErr, err := runShell(ctx, b.Command, b.clone.tree, b.Repo.env, log)
	switch {
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err != nil:
		return "", err
	case commandErr != nil:
		return "", buildError(c, commandErr, log)
	}
	content, err := os.ReadFile(filepath.Join(b.clone.tree, b.Binary))
	if err != nil {
		return "", buildError(c, fmt.Errorf("the build command created no executable: %w", err), log)
	}
	if err := os.WriteFile(program+".part", content, 0o755); err != nil {
		return "", errors.Join(err, os.Remove(program+".part"))
	}
	return program, os.Rename(program+".part", program)
}

// hideSecrets rewrites a file without the secrets of the system.
func hideSecrets(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return output.Replace(path, func(f *os.File) error {
		_, err := secret.Stream{To: f}.Write(text)
		return err
	})
}

// buildError returns the error for a build that failed: a [BuildError], unless a disk is full. A
// disk counts as full if the end of the log says so, or if the log cannot grow.
func buildError(c Commit, why error, log *os.File) error {
	tail := make([]byte, 64<<10)
	size, err := log.Seek(0, io.SeekEnd)
	if err == nil {
		_, err = log.Write(tail) // only to see whether the log can grow
		err = errors.Join(err, log.Truncate(size))
	}
	n, _ := log.ReadAt(tail, max(size-int64(len(tail)), 0)) // a short log ends early
	if err == nil && bytes.Contains(bytes.ToLower(tail[:n]), []byte(syscall.ENOSPC.Error())) {
		err = syscall.ENOSPC
	}
	if err != nil {
		return fmt.Errorf("build %.10s: %w; see %s", c.Hash, err, log.Name())
	}
	return &BuildError{why, log.Name()}
}

// checkOut checks out a commit. If the last build has left the clone unusable, for example with
// files that git cannot delete, it starts over with a new clone.
func (b *Builds) checkOut(ctx context.Context, c Commit) error {
	if b.clone != nil && b.removeProgram() == nil && b.clone.checkOut(ctx, c.Hash) == nil {
		return nil
	}
	b.clone = nil
	tree, err := b.makeTree()
	if err != nil {
		return err
	}
	fresh, err := newClone(ctx, b.Repo, tree)
	if err == nil {
		err = fresh.checkOut(ctx, c.Hash)
	}
	if err == nil {
		b.clone = fresh
	}
	return err
}

// removeProgram removes the program of the last build, so that it is not mistaken for the program
// of the next build. If its path contains a symbolic link, which may lead out of the clone,
// removeProgram removes that link instead.
func (b *Builds) removeProgram() error {
	tree := b.clone.tree
	parts := strings.Split(filepath.Clean(b.Binary), string(filepath.Separator))
	path := filepath.Dir(tree)
	for _, part := range append([]string{filepath.Base(tree)}, parts...) {
		path = filepath.Join(path, part)
		info, err := os.Lstat(path)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || !info.IsDir() {
			break
		}
	}
	return os.Remove(path)
}

// makeTree returns an empty directory for a clone. The path is the same each time, so that the
// caches of compilers stay valid, unless it holds something that cannot or must not be removed.
func (b *Builds) makeTree() (string, error) {
	base, err := filepath.Abs(b.Dir)
	if err == nil {
		base, err = filepath.EvalSymlinks(base)
	}
	if err != nil {
		return "", err
	}
	var dir string
	for n := 1; ; n++ {
		dir = filepath.Join(base, fmt.Sprintf("clone-%d", n))
		_ = owned.Remove(dir) // if it stays, the next name is used
		if err = owned.Mkdir(dir); !errors.Is(err, fs.ErrExist) {
			break
		}
	}
	if err != nil {
		return "", err
	}
	if !slices.Contains(b.cloneDirs, dir) {
		b.cloneDirs = append(b.cloneDirs, dir)
	}
	// The store is usually inside the user's checkout. If a build loses the clone's .git, its git
	// commands search upwards; an invalid .git ends that search with an error.
	const barrier = "This file keeps git from finding the repository above.\n"
	tree := filepath.Join(dir, "tree")
	return tree, errors.Join(os.WriteFile(filepath.Join(dir, ".git"), []byte(barrier), 0o644),
		os.Mkdir(tree, 0o755))
}

// Close removes the clone. The programs stay, for the next search.
func (b *Builds) Close() error {
	var errs []error
	for _, dir := range b.cloneDirs {
		if err := owned.Remove(dir); err != nil {
			errs = append(errs, exit.WithHint(err, "remove "+dir+" yourself; later searches do not need it"))
		}
	}
	b.clone, b.cloneDirs = nil, nil
	return errors.Join(errs...)
}
