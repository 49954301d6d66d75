package bisect

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// clone is a repository of our own that reads the objects of the user's repository. The user's
// repository does not know of the clone, and is not a remote of the clone.
type clone struct {
	source *Repository
	tree   string // the work tree: an absolute path without symbolic links
	env    []string
	subs   map[string]*clone // the submodules that are checked out, by path
}

// newClone creates a clone in the empty directory tree.
func newClone(ctx context.Context, from *Repository, tree string) (*clone, error) {
	c := &clone{source: from, tree: tree, env: from.env, subs: map[string]*clone{}}
	args := []string{"init", "-q", "--template="}
	if format, _ := from.read(ctx, "rev-parse", "--show-object-format"); format == "sha256" {
		args = append(args, "--object-format=sha256")
	}
	if err := c.git(ctx, "", args...); err != nil {
		return nil, err
	}
	if err := c.shareObjects(ctx); err != nil {
		return nil, err
	}
	if err := c.configure(ctx); err != nil {
		return nil, err
	}
	// Builds often take their version from git describe.
	refs, err := from.read(ctx, "for-each-ref", "--format=create %(refname) %(objectname)",
		"refs/tags", "refs/heads", "refs/remotes")
	if err != nil || refs == "" {
		return c, err
	}
	return c, c.git(ctx, refs+"\n", "update-ref", "--stdin")
}

// shareObjects lets the clone read the user's objects, and copies the boundary of a shallow
// history.
func (c *clone) shareObjects(ctx context.Context) error {
	objects, objectsErr := c.source.path(ctx, "objects")
	shallow, shallowErr := c.source.path(ctx, "shallow")
	if err := errors.Join(objectsErr, shallowErr); err != nil {
		return err
	}
	gitDir := filepath.Join(c.tree, ".git")
	boundary, err := os.ReadFile(shallow)
	if err == nil {
		err = os.WriteFile(filepath.Join(gitDir, "shallow"), boundary, 0o644)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.WriteFile(filepath.Join(gitDir, "objects", "info", "alternates"),
		[]byte(objects+"\n"), 0o644)
}

// fetchSettings matches the settings that git needs to fetch what the user's repository lacks: the
// files of a partial clone, or of Git LFS.
const fetchSettings = `^(remote\..*\.(promisor|partialclonefilter)$|core\.sshcommand$|` +
	`(http|credential|url|filter\.lfs)\.|lfs\.url$)`

// configure turns off hooks and background work, and copies the settings for fetching. These
// settings may hold secrets, and the runs directory may be published, so they are passed in the
// environment and not written to a file.
func (c *clone) configure(ctx context.Context) error {
	config, err := os.OpenFile(filepath.Join(c.tree, ".git", "config"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = config.WriteString("[core]\nhooksPath = " + os.DevNull + "\nfsmonitor = false\n" +
		"[gc]\nauto = 0\n[maintenance]\nauto = false\n")
	if err := errors.Join(err, config.Close()); err != nil {
		return err
	}
	if origin, err := c.source.read(ctx, "config", "remote.origin.url"); err == nil {
		if u, err := url.Parse(origin); err == nil && strings.HasPrefix(u.Scheme, "http") {
			u.User = nil
			origin = u.String()
		}
		if err := c.git(ctx, "", "config", "remote.origin.url", origin); err != nil {
			return err
		}
	}
	found, _ := c.source.read(ctx, "config", "-z", "--local", "--includes", "--get-regexp",
		fetchSettings) // it fails if there are none
	n, _ := strconv.Atoi(os.Getenv("GIT_CONFIG_COUNT"))
	for entry := range strings.SplitSeq(found, "\x00") {
		if key, value, ok := strings.Cut(entry, "\n"); ok {
			c.env = append(slices.Clip(c.env), fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", n, key),
				fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n, value), fmt.Sprintf("GIT_CONFIG_COUNT=%d", n+1))
			n++
		}
	}
	return nil
}

// checkOut checks out a commit with its submodules. It removes the files of earlier builds, except
// for ignored files, which may make the next build faster.
func (c *clone) checkOut(ctx context.Context, commit string) error {
	subs, err := c.source.submodules(ctx, commit)
	if err != nil {
		return err
	}
	for path := range c.subs {
		if !slices.ContainsFunc(subs, func(s submodule) bool { return s.path == path }) {
			return fmt.Errorf("the files of the former submodule %s are in the way", path)
		}
	}
	err = c.git(ctx, "", "checkout", "-q", "--detach", "--force", "--no-recurse-submodules", commit)
	if err != nil {
		return err
	}
	if err := c.git(ctx, "", "clean", "-ffdq"); err != nil {
		return err
	}
	for _, s := range subs {
		if s.repo == nil {
			continue
		}
		if c.subs[s.path] == nil {
			if c.subs[s.path], err = newClone(ctx, s.repo, filepath.Join(c.tree, s.path)); err != nil {
				return err
			}
		}
		if err := c.subs[s.path].checkOut(ctx, s.hash); err != nil {
			return err
		}
	}
	return nil
}

// git runs a git command in the clone, with input on its standard input. It passes the path of the
// repository, so that git never searches for a repository, and fails if a build has put a symbolic
// link in that path.
func (c *clone) git(ctx context.Context, input string, args ...string) error {
	gitDir := filepath.Join(c.tree, ".git")
	resolved, err := filepath.EvalSymlinks(c.tree)
	if err != nil {
		return err
	}
	if info, err := os.Lstat(gitDir); resolved != c.tree || err == nil && !info.IsDir() {
		return fmt.Errorf("%s may point to another repository: its path has a symbolic link, or it "+
			"is not a directory", gitDir)
	}
	cmd := exec.CommandContext(ctx, "git", append([]string{"--git-dir=" + gitDir,
		"--work-tree=" + c.tree, "-c", "core.hooksPath=" + os.DevNull}, args...)...)
	cmd.Dir, cmd.Env, cmd.Stdin = c.tree, c.env, strings.NewReader(input)
	_, err = runGit(cmd, args[0])
	return err
}
