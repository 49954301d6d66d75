package compose

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/internal/files/textfile"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// limitGuard applies the limits of package yamldoc to each file that the library is about to read,
// including those of "include" and "extends". The library offers every such path to its resource
// loaders. This loader claims only the files that exceed a limit or cannot be decoded, and returns
// an error when asked to load them.
type limitGuard struct {
	// dirs has the directories that a relative path may start from; the library does not say which.
	dirs []string
	err  error // about the file that was accepted
}

// Accept reports whether path names such a file. It leaves all other errors to the library.
func (g *limitGuard) Accept(path string) bool {
	for _, dir := range g.dirs {
		file := resolve(dir, path)
		if info, err := os.Stat(file); err != nil || info.Mode()&os.ModeNamedPipe != 0 {
			continue // a pipe can be read only once
		}
		doc, err := yamldoc.Read(file)
		_, undecodable := errors.AsType[*textfile.Error](err)
		if undecodable || errors.Is(err, yamldoc.ErrLimit) {
			g.err = err
			return true
		}
		g.dirs = collect.AppendUnique(g.dirs, filepath.Dir(file))
		for _, include := range doc.At("include").List() {
			projectDir, _ := include.At("project_directory").Text() // it is optional
			g.dirs = collect.AppendUnique(g.dirs, resolve(filepath.Dir(file), projectDir))
		}
	}
	return false
}

// Load returns the error about the file that was accepted.
func (g *limitGuard) Load(context.Context, string) (string, error) { return "", g.err }

// Dir is never called, since Load fails.
func (*limitGuard) Dir(path string) string { return filepath.Dir(path) }

// resolve returns path as seen from dir.
func resolve(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
