package bisect

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// submodule is a submodule at one commit of its parent.
type submodule struct {
	path, hash string
	repo       *Repository // nil if the user has not initialized it
}

// submodules returns the submodules of a commit. It fails if an initialized submodule lacks the
// commit that its parent names.
func (r *Repository) submodules(ctx context.Context, commit string) (all []submodule, err error) {
	out, err := r.read(ctx, "ls-tree", "-r", "-d", "-z", "--full-tree", commit)
	if err != nil {
		return nil, err
	}
	for entry := range strings.SplitSeq(out, "\x00") {
		rest, ok := strings.CutPrefix(entry, "160000 commit ") // git's file mode for a submodule
		if !ok {
			continue
		}
		var s submodule
		s.hash, s.path, _ = strings.Cut(rest, "\t")
		if s.repo = r.findSubmodule(ctx, commit, s.path); s.repo != nil {
			if _, err := s.repo.resolve(ctx, s.hash); err != nil {
				return nil, s.missingCommitError(ctx, commit)
			}
		}
		all = append(all, s)
	}
	return all, nil
}

// missingCommitError returns the error for a submodule that lacks the commit that parent needs.
func (s submodule) missingCommitError(ctx context.Context, parent string) error {
	advice := "run git fetch origin " + s.hash + " in " + s.repo.RootDir
	if s.repo.isShallow(ctx) {
		advice = "run git fetch --unshallow in " + s.repo.RootDir +
			"; on GitHub set fetch-depth: 0 for actions/checkout, on GitLab GIT_DEPTH: 0"
	}
	return exit.WithHint(fmt.Errorf("the submodule %s lacks the commit %.10s, which %.10s needs",
		s.path, s.hash, parent), advice)
}

// findSubmodule returns the user's repository for the submodule at a path of a commit, or nil. It
// looks the submodule up by name first, since a later commit may have moved or removed it.
func (r *Repository) findSubmodule(ctx context.Context, commit, path string) *Repository {
	top := filepath.Join(r.RootDir, path)
	var places []string
	paths, _ := r.read(ctx, "config", "-z", "--blob", commit+":.gitmodules", "--get-regexp",
		`^submodule\..*\.path$`) // without that file there are no names
	for entry := range strings.SplitSeq(paths, "\x00") {
		if key, ok := strings.CutSuffix(entry, ".path\n"+path); ok {
			places = append(places,
				filepath.Join(r.gitDir, "modules", strings.TrimPrefix(key, "submodule.")))
		}
	}
	for _, place := range append(places, filepath.Join(top, ".git")) {
		if _, err := os.Stat(place); err != nil {
			continue
		}
		if gitDir, err := r.read(ctx, "rev-parse", "--resolve-git-dir", place); err == nil {
			return &Repository{RootDir: top, gitDir: gitDir, env: r.env}
		}
	}
	return nil
}

// checkSubmodules fails if an initialized submodule of the last commit lacks a revision that any of
// the commits needs.
func (r *Repository) checkSubmodules(ctx context.Context, commits []Commit) error {
	first, last := commits[0], commits[len(commits)-1]
	subs, err := r.submodules(ctx, last.Hash)
	if err != nil || len(subs) == 0 {
		return err
	}
	var paths []string
	for _, s := range subs {
		paths = append(paths, s.path)
	}
	changes, err := r.log(ctx, first.Hash+".."+last.Hash, paths...)
	if err != nil {
		return err
	}
	for _, c := range append(changes, first) {
		if _, err := r.EmptySubmodules(ctx, c.Hash); err != nil {
			return err
		}
	}
	return nil
}

// EmptySubmodules returns the paths of a commit's submodules that the user has not initialized.
// Builds find them empty, as in the user's checkout.
func (r *Repository) EmptySubmodules(ctx context.Context, commit string) ([]string, error) {
	subs, err := r.submodules(ctx, commit)
	var paths []string
	for _, s := range subs {
		if s.repo == nil {
			paths = append(paths, s.path)
			continue
		}
		inner, err := s.repo.EmptySubmodules(ctx, s.hash)
		if err != nil {
			return nil, err
		}
		for _, path := range inner {
			paths = append(paths, s.path+"/"+path)
		}
	}
	return paths, err
}
