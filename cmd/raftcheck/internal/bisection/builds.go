package bisection

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Commit is one revision of a repository.
type Commit struct{ Hash, Subject string }

// Short is a human-readable description of the commit.
func (c Commit) Short() string { return fmt.Sprintf("%.10s %s", c.Hash, c.Subject) }

// Builds builds revisions of a git repository, each once, in a separate work tree. It does not
// change the user's work tree.
type Builds struct {
	Repo string // a folder of the repository
	Dir  string // where builds and the work tree are kept
	// Command is what the shell runs in the work tree. It leaves the program at Binary, a path in the
	// work tree.
	Command, Binary string
}

// NotBuilt says that a revision cannot be built. Log is the file with the command's output.
type NotBuilt struct {
	Why error
	Log string
}

func (e *NotBuilt) Error() string { return fmt.Sprintf("%v; see %s", e.Why, e.Log) }
func (e *NotBuilt) Unwrap() error { return e.Why }

// Top returns the repository's top folder.
func (b *Builds) Top(ctx context.Context) (string, error) {
	out, err := b.git(ctx, b.Repo, "rev-parse", "--show-toplevel")
	return strings.TrimSpace(out), err
}

// Between returns the commits after good up to bad, the oldest first. A merge counts as one commit.
func (b *Builds) Between(ctx context.Context, good, bad string) ([]Commit, error) {
	for _, rev := range []string{good, bad} {
		if _, err := b.git(ctx, b.Repo, "rev-parse", "--verify", "-q", "--end-of-options",
			rev+"^{commit}"); err != nil {
			return nil, fmt.Errorf("%q is not a commit of the repository in %s", rev, b.Repo)
		}
	}
	if _, err := b.git(ctx, b.Repo, "merge-base", "--is-ancestor", good, bad); err != nil {
		return nil, fmt.Errorf("%s is not an ancestor of %s", good, bad)
	}
	out, err := b.git(ctx, b.Repo, "log", "--first-parent", "--reverse", "--format=%H %s",
		good+".."+bad)
	if err != nil {
		return nil, err
	}
	var all []Commit
	for line := range strings.Lines(out) {
		hash, subject, _ := strings.Cut(strings.TrimSpace(line), " ")
		all = append(all, Commit{hash, subject})
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("there is no commit between %s and %s", good, bad)
	}
	return all, nil
}

// Build returns the program of a commit. The error is a [NotBuilt] if the commit is to blame.
func (b *Builds) Build(ctx context.Context, c Commit) (program string, err error) {
	program = filepath.Join(b.Dir, c.Hash)
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	tree := filepath.Join(b.Dir, "tree")
	if err := b.checkOut(ctx, tree, c); err != nil {
		return "", err
	}
	log := program + ".log"
	out, err := os.Create(log)
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, "sh", "-c", b.Command)
	cmd.Dir, cmd.Stdout, cmd.Stderr = tree, out, out
	err = errors.Join(cmd.Run(), out.Close())
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	if err == nil {
		err = copyProgram(program, filepath.Join(tree, b.Binary))
	}
	if err != nil {
		return "", &NotBuilt{err, log}
	}
	return program, nil
}

// checkOut checks out a commit in the work tree. It removes files of earlier builds, except for
// those that git ignores, which may make the next build faster.
func (b *Builds) checkOut(ctx context.Context, tree string, c Commit) error {
	if _, err := os.Stat(tree); err != nil {
		// A work tree that was deleted by hand is still registered.
		if _, err := b.git(ctx, b.Repo, "worktree", "prune"); err != nil {
			return err
		}
		_, err := b.git(ctx, b.Repo, "worktree", "add", "--detach", "--force", tree, c.Hash)
		return err
	}
	if _, err := b.git(ctx, tree, "checkout", "--detach", "--force", c.Hash); err != nil {
		return err
	}
	if _, err := b.git(ctx, tree, "clean", "-ffdq"); err != nil {
		return err
	}
	// An ignored program of another commit must not be mistaken for this one's.
	if err := os.Remove(filepath.Join(tree, b.Binary)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// Close removes the work tree. The programs stay, for the next search.
func (b *Builds) Close() error {
	tree := filepath.Join(b.Dir, "tree")
	if _, err := os.Stat(tree); errors.Is(err, os.ErrNotExist) {
		return nil
	}
	_, err := b.git(context.Background(), b.Repo, "worktree", "remove", "--force", tree)
	return err
}

func (b *Builds) git(ctx context.Context, dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir = dir
	var out, complaint bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &complaint
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(complaint.Bytes()))
	}
	return out.String(), nil
}

// copyProgram copies an executable atomically.
func copyProgram(to, from string) error {
	program, err := os.ReadFile(from)
	if err != nil {
		return fmt.Errorf("the build command left no program: %w", err)
	}
	if err := os.WriteFile(to+".part", program, 0o755); err != nil {
		return err
	}
	return os.Rename(to+".part", to)
}
