package sandbox

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// A file of a command that is inside the data directory is written there. Any other file
// is written to the directory filesName of the node's disk, and mounted at its path for each start.

// splitPath returns the directory of the disk that holds a node's file, and the path within it.
func splitPath(dataDir, path string) (dir, name string) {
	name, err := filepath.Rel(dataDir, path)
	if dataDir != "" && err == nil && filepath.IsLocal(name) {
		return dataName, name
	}
	return filesName, filepath.Clean(path)
}

// DataDir returns the directory of the host that holds the node's data.
func (d Disk) DataDir() string { return filepath.Join(string(d), dataName) }

// Wipe leaves the data directory empty, and creates it if necessary.
func (d Disk) Wipe() error {
	return errors.Join(os.RemoveAll(d.DataDir()), os.MkdirAll(d.DataDir(), 0o755))
}

// Write writes the files of a command, by path, except for those that have been written with the
// same text. As in a container, the node's changes to them survive a restart. hasData says whether
// it has changed the data directory, which the node sees at dataDir.
func (d Disk) Write(files, written map[string]string, dataDir string) (hasData bool, err error) {
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if old, isWritten := written[path]; isWritten && old == files[path] {
			continue
		}
		dir, name := splitPath(dataDir, path)
		target := filepath.Join(string(d), dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(target), 0o755),
			os.WriteFile(target, []byte(files[path]), 0o755)); err != nil {
			return hasData, fmt.Errorf("write the node's file %s: %w", path, err)
		}
		hasData = hasData || dir == dataName
	}
	return hasData, nil
}

// mountFiles mounts the files that are outside the data directory at their paths.
func (p Process) mountFiles() error {
	for _, path := range p.Files {
		dir, path := splitPath(p.DataDir, path)
		if dir != filesName {
			continue
		}
		source := filepath.Join(diskDir, filesName, path)
		var err error
		if !exists(path) {
			err = makeWritable(filepath.Dir(path))
		}
		if err == nil {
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
		const staging = Dir + "/staging"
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
