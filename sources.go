// Package raftcheck is the root of the module. The programs are below cmd, and docs/ARCHITECTURE.md
// has a map of the other packages.
package raftcheck

import (
	"bytes"
	"embed"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
)

// goFiles matches the files that Go compiles in a directory, and their tests.
const goFiles = "[^._]*.go"

// nodeSources are the sources of raftnode as they were when this program was built.
//
//go:embed go.mod go.sum cmd/raftnode/[^._]*.go cmd/raftnode/program/[^._]*.go
//go:embed node/kv/[^._]*.go node/peer/[^._]*.go node/raft/[^._]*.go node/server/[^._]*.go
//go:embed node/snapshot/[^._]*.go node/wal/[^._]*.go node/wire/[^._]*.go
var nodeSources embed.FS

// ContainsNodeOf reports whether the raftnode in this program was compiled from the sources that
// the checkout has now.
func ContainsNodeOf(checkout string) bool {
	now := os.DirFS(checkout)
	changed := errors.New("changed")
	return fs.WalkDir(nodeSources, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			before, _ := fs.Glob(nodeSources, path.Join(name, goFiles)) // the pattern is valid
			after, _ := fs.Glob(now, path.Join(name, goFiles))
			if len(before) > 0 && !slices.Equal(before, after) {
				return changed
			}
			return nil
		}
		before, err := nodeSources.ReadFile(name)
		if err != nil {
			return err
		}
		if after, err := fs.ReadFile(now, name); err != nil || !bytes.Equal(before, after) {
			return changed
		}
		return nil
	}) == nil
}
