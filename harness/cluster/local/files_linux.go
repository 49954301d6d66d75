package local

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// A file of [sut.Command.Files] that is inside the data directory is written there. Any other file
// is written to the directory filesName of the node's disk, and mounted at its path for each start.

// splitPath returns the directory of the disk that holds a node's file, and the path within it.
func splitPath(cmd sut.Command, path string) (dir, name string) {
	name, err := filepath.Rel(cmd.DataDir, path)
	if cmd.DataDir != "" && err == nil && filepath.IsLocal(name) {
		return dataName, name
	}
	return filesName, filepath.Clean(path)
}

// writeFiles writes the files of cmd, unless the node has them already. As in a container, the
// node's changes to them survive a restart.
func (n *node) writeFiles(ctx context.Context, cmd sut.Command) error {
	if maps.Equal(n.files, cmd.Files) {
		return nil
	}
	hasData := false
	for path, content := range cmd.Files {
		if old, written := n.files[path]; written && old == content {
			continue
		}
		dir, name := splitPath(cmd, path)
		target := filepath.Join(n.dir, "disk", dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(target), 0o755),
			os.WriteFile(target, []byte(content), 0o755)); err != nil {
			return fmt.Errorf("write the node's file %s: %w", path, err)
		}
		hasData = hasData || dir == dataName
	}
	n.files = cmd.Files
	if hasData {
		return n.openDisk(ctx, false) // so that the files count as synced
	}
	return nil
}

// filesToMount returns the paths of the files of cmd that are outside the data directory.
func filesToMount(cmd sut.Command) (paths []string) {
	for path := range cmd.Files {
		if dir, name := splitPath(cmd, path); dir == filesName {
			paths = append(paths, name)
		}
	}
	return paths
}

// mountFiles mounts files of the disk at their paths, for the process that this thread starts next.
func mountFiles(paths []string) error {
	for _, path := range paths {
		source := filepath.Join(podDisk, filesName, path)
		var err error
		if exists(path) {
			err = bind(source, path)
		} else if err = makeWritable(filepath.Dir(path)); err == nil {
			err = bindFile(source, path)
		}
		if err != nil {
			return fmt.Errorf("create the node's file %s: %w", path, err)
		}
	}
	return nil
}

// makeWritable creates dir if necessary, and makes it possible to add files to it. A read-only
// directory of the host is replaced by a tmpfs in which each of its entries is mounted.
func makeWritable(dir string) error {
	parent := dir
	for !exists(parent) {
		parent = filepath.Dir(parent)
	}
	var fileSystem unix.Statfs_t
	if err := unix.Statfs(parent, &fileSystem); err != nil {
		return err
	}
	if fileSystem.Flags&unix.ST_RDONLY != 0 {
		const staging = podDir + "/staging"
		entries, err := os.ReadDir(parent)
		if err := errors.Join(err, os.MkdirAll(staging, 0o755),
			unix.Mount("raftcheck", staging, "tmpfs", unix.MS_NOSUID, "mode=755")); err != nil {
			return err
		}
		for _, e := range entries {
			if err := share(filepath.Join(parent, e.Name()), filepath.Join(staging, e.Name())); err != nil {
				return err
			}
		}
		if err := bind(staging, parent); err != nil {
			return err
		}
	}
	return os.MkdirAll(dir, 0o755)
}
