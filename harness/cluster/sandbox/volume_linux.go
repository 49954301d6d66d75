package sandbox

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

// owner is the user and the group of a file.
type owner struct{ uid, gid int }

func ownerOf(info fs.FileInfo) owner {
	st := info.Sys().(*syscall.Stat_t)
	return owner{int(st.Uid), int(st.Gid)}
}

// ownedFile is a file of an image.
type ownedFile struct {
	deploy.File
	owner
}

// mountNewVolume mounts a volume for a new container. If the volume is empty, it gets its own
// files, or else those that the image has at its path. As on Docker, it then belongs to the user.
func mountNewVolume(v deploy.Volume, detached int, user owner) error {
	var first []ownedFile
	own := deploy.FilesAt(v.Path, v.Files)
	for _, f := range own {
		first = append(first, ownedFile{File: f})
	}
	var err error
	if len(own) == 0 && !v.HidesImage && exists(v.Path) {
		first, err = readTree(v.Path)
	}
	if err := errors.Join(err, attach(detached, v.Path)); err != nil {
		return err
	}
	entries, err := os.ReadDir(v.Path)
	if len(entries) == 0 {
		for _, f := range first {
			err = errors.Join(err, writeFile(f.File, f.owner))
		}
	}
	if user.uid == 0 {
		return err
	}
	if !v.ReadOnly {
		err = errors.Join(err, os.Chown(v.Path, user.uid, user.gid))
	}
	for _, f := range own { // the first service that does not run as root gets them
		if info, statErr := os.Lstat(f.Path); statErr == nil && ownerOf(info).uid == 0 {
			err = errors.Join(err, os.Lchown(f.Path, user.uid, user.gid))
		}
	}
	return err
}

// readTree returns a directory, and the directories, regular files and links below it.
func readTree(dir string) (files []ownedFile, err error) {
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return nil, err
	}
	err = filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil || !slices.Contains([]fs.FileMode{0, fs.ModeDir, fs.ModeSymlink},
			info.Mode().Type()) {
			return err
		}
		f := deploy.File{Path: path, Mode: info.Mode()}
		if f.Mode.IsRegular() {
			var content []byte
			content, err = os.ReadFile(path)
			f.Content = string(content)
		} else if !f.Mode.IsDir() {
			f.Content, err = os.Readlink(path)
		}
		files = append(files, ownedFile{f, ownerOf(info)})
		return err
	})
	return files, err
}

// writeFiles writes files for a user. A directory that all users share, like /tmp, belongs to root.
func writeFiles(files []deploy.File, user owner) (err error) {
	for _, f := range files {
		o := user
		if f.Mode&fs.ModeSticky != 0 {
			o = owner{}
		}
		err = errors.Join(err, writeFile(f, o))
	}
	return err
}

// writeFile replaces a file. A directory that exists keeps its entries.
func writeFile(f deploy.File, o owner) error {
	err := os.MkdirAll(filepath.Dir(f.Path), 0o755)
	if !f.Mode.IsDir() && exists(f.Path) {
		err = errors.Join(err, os.RemoveAll(f.Path))
	}
	switch {
	case err != nil:
		return err
	case f.Mode.IsDir():
		err = os.MkdirAll(f.Path, 0o755)
	case f.Mode.IsRegular():
		err = os.WriteFile(f.Path, []byte(f.Content), 0o600)
	default:
		return errors.Join(os.Symlink(f.Content, f.Path), os.Lchown(f.Path, o.uid, o.gid))
	}
	return errors.Join(err, os.Chown(f.Path, o.uid, o.gid), os.Chmod(f.Path, f.Mode))
}
