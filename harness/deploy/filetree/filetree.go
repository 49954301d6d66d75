// Package filetree identifies the files of the host that go into an image or a container.
package filetree

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"
)

// Digest returns a digest of the names and contents of the files in and below root, which is the
// same for each checkout of the same sources. It leaves out the files that match the ignored
// patterns, and the files and directories for which skip returns true.
func Digest(root string, ignored []string, skip func(path string) bool) (string, error) {
	sum := sha256.New()
	err := walk(root, ignored, func(path, _ string) bool { return skip(path) },
		func(path, name string, kind fs.FileMode) error {
			content, err := contentOf(path, kind)
			fmt.Fprintf(sum, "%q %q\n", filepath.ToSlash(name), content)
			return err
		})
	return fmt.Sprintf("sha256:%x", sum.Sum(nil)), err
}

// walk visits the files in and below root that are neither ignored nor skipped. A name is a path
// relative to root.
func walk(root string, ignored []string, skip func(path, name string) bool,
	visit func(path, name string, kind fs.FileMode) error,
) error {
	patterns, err := patternmatcher.New(ignored)
	if err != nil {
		return err
	}
	if root, err = filepath.EvalSymlinks(root); err != nil {
		return err
	}
	// An ignored directory may be huge, so it is entered only if a "!" pattern could include a file
	// in it again.
	hasNestedException := slices.ContainsFunc(ignored, func(p string) bool {
		return strings.HasPrefix(p, "!") && (strings.Contains(p, "/") || strings.Contains(p, "**"))
	})
	return filepath.WalkDir(root, func(path string, e fs.DirEntry, walkErr error) error {
		name, _ := filepath.Rel(root, path) // path is below root
		isIgnored, err := patterns.MatchesOrParentMatches(name)
		isIgnored = isIgnored && path != root
		switch skipped := path != root && skip(path, name); {
		case err != nil || walkErr != nil && !isIgnored:
			return errors.Join(err, walkErr)
		case e.IsDir() && (skipped || isIgnored && !hasNestedException):
			return fs.SkipDir
		case e.IsDir() || skipped || isIgnored:
			return nil
		}
		return visit(path, name, e.Type())
	})
}

// contentOf returns the digest of a regular file, or the target of a link.
func contentOf(path string, kind fs.FileMode) (string, error) {
	if kind == fs.ModeSymlink {
		return os.Readlink(path)
	}
	if !kind.IsRegular() {
		return "", nil
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return string(sum.Sum(nil)), err
}

// Ignored returns the patterns of files that a build in dir excludes. The Dockerfile itself is
// always included.
func Ignored(dir, dockerfile string) ([]string, error) {
	f, err := os.Open(filepath.Join(dir, dockerfile+".dockerignore"))
	if errors.Is(err, fs.ErrNotExist) {
		f, err = os.Open(filepath.Join(dir, ".dockerignore"))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	patterns, err := ignorefile.ReadAll(f)
	return append(patterns, "!"+dockerfile), err
}
