package bisect

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Commit is one revision of a repository.
type Commit struct{ Hash, Subject string }

// Short returns the abbreviated hash and the subject of the commit.
func (c Commit) Short() string { return fmt.Sprintf("%.10s %s", c.Hash, c.Subject) }

// Repository is a git repository of the user. This package never changes it.
type Repository struct {
	// RootDir is the root directory of the work tree.
	RootDir string
	gitDir  string
	env     []string // the environment, without the variables that select a repository
}

// Find returns the repository that git would use in dir.
func Find(ctx context.Context, dir string) (*Repository, error) {
	cmd := exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel", "--absolute-git-dir",
		"--local-env-vars")
	cmd.Dir = dir
	stdout, err := runGit(cmd, "rev-parse")
	if err != nil {
		return nil, exit.WithHint(err, "run raftcheck in the git repository of the store")
	}
	lines := strings.Split(stdout, "\n")
	// Hooks and scripts set variables such as GIT_DIR and GIT_INDEX_FILE. They would lead every git
	// command, including those of a build, to the user's checkout.
	selectsRepo := map[string]bool{"GIT_NAMESPACE": true, "GIT_QUARANTINE_PATH": true}
	for _, name := range lines[2:] {
		selectsRepo[name] = name != "GIT_CONFIG_COUNT" && name != "GIT_CONFIG_PARAMETERS"
	}
	r := &Repository{RootDir: lines[0], gitDir: lines[1]}
	for _, v := range cmd.Environ() {
		if name, _, _ := strings.Cut(v, "="); !selectsRepo[name] && name != "PWD" {
			r.env = append(r.env, v)
		}
	}
	return r, nil
}

// ErrNoCommits says that the good revision is also the bad revision.
var ErrNoCommits = errors.New("there is no commit")

// Between returns the commits after good up to bad, the oldest first. A merge counts as one commit.
// Between fails if the repository lacks any of these commits, or a commit that their submodules
// need.
func (r *Repository) Between(ctx context.Context, good, bad string) ([]Commit, error) {
	var hashes [2]string
	for i, rev := range []string{good, bad} {
		var err error
		if hashes[i], err = r.resolve(ctx, rev); err != nil {
			return nil, r.explainShallow(ctx,
				fmt.Errorf("%q is not a commit of the repository in %s", rev, r.RootDir))
		}
	}
	if _, err := r.read(ctx, "merge-base", "--is-ancestor", hashes[0], hashes[1]); err != nil {
		if r.isShallow(ctx) {
			return nil, r.explainShallow(ctx, fmt.Errorf("the git history has no path from %s to %s",
				good, bad))
		}
		return nil, fmt.Errorf("%s is not an ancestor of %s", good, bad)
	}
	all, err := r.log(ctx, hashes[0]+".."+hashes[1])
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w between %s and %s", ErrNoCommits, good, bad)
	}
	// In a shallow clone, good may be reachable through a merge although the chain of first parents is
	// cut off.
	if _, err := r.resolve(ctx, all[0].Hash+"^"); err != nil && r.isShallow(ctx) {
		return nil, r.explainShallow(ctx, fmt.Errorf("the history of %s ends at %.10s", bad, all[0].Hash))
	}
	return all, r.checkSubmodules(ctx, all)
}

// resolve returns the hash of a commit.
func (r *Repository) resolve(ctx context.Context, rev string) (string, error) {
	return r.read(ctx, "rev-parse", "--verify", "-q", "--end-of-options", rev+"^{commit}")
}

// log returns the first parents in a range, the oldest first; if there are paths, only the commits
// that change them.
func (r *Repository) log(ctx context.Context, span string, paths ...string) ([]Commit, error) {
	stdout, err := r.read(ctx, append([]string{"log", "--first-parent", "--reverse", "--no-follow",
		"--no-show-signature", "--format=%H %s", span, "--"}, paths...)...)
	var all []Commit
	for line := range strings.Lines(stdout) {
		hash, subject, _ := strings.Cut(strings.TrimSpace(line), " ")
		all = append(all, Commit{hash, subject})
	}
	return all, err
}

func (r *Repository) isShallow(ctx context.Context) bool {
	stdout, _ := r.read(ctx, "rev-parse", "--is-shallow-repository") // an error counts as false
	return stdout == "true"
}

// explainShallow adds the reason and the remedy to an error about missing history, if the
// repository is a shallow clone.
func (r *Repository) explainShallow(ctx context.Context, err error) error {
	if !r.isShallow(ctx) {
		return err
	}
	return exit.WithHint(fmt.Errorf("%w; the clone is shallow", err),
		"run git fetch --unshallow --tags; "+
			"on GitHub set fetch-depth: 0 for actions/checkout, on GitLab GIT_DEPTH: 0")
}

// path returns the path of a file in the git directory, such as "objects". Work trees share some of
// these files with the main repository.
func (r *Repository) path(ctx context.Context, name string) (string, error) {
	path, err := r.read(ctx, "rev-parse", "--git-path", name)
	if !filepath.IsAbs(path) {
		path = filepath.Join(r.gitDir, path)
	}
	return path, err
}

// read runs a git command that changes nothing.
func (r *Repository) read(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", append([]string{"--git-dir=" + r.gitDir,
		"--work-tree=" + r.gitDir, "--literal-pathspecs"}, args...)...)
	cmd.Dir, cmd.Env = r.gitDir, r.env // not RootDir, which a removed submodule no longer has
	return runGit(cmd, args[0])
}

// runGit runs the git command with the given name, and returns its output without the last newline.
func runGit(cmd *exec.Cmd, name string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("git %s: %w: %s", name, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSuffix(stdout.String(), "\n"), nil
}
