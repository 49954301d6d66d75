//go:build linux

package crashfs

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// entry is a file, a directory or a symbolic link on a disk.
type entry struct {
	Name     string // the path relative to the backing directory
	Mode     fs.FileMode
	UID, GID int
	Size     int64
	Modified time.Time
	Target   string   // of a symbolic link
	SameAs   string   // for a hard link, the Name of an earlier entry; only set in crash states
	Parts    []extent // set by Copy; bytes outside these extents are zero
	dataEnd  int64    // the size of a file without the zeros at its end
}

// isDamageable reports whether e is a file with something written to it.
func (e entry) isDamageable() bool { return e.dataEnd > 0 }

// list returns everything on the disk, sorted by name, except for sockets and the like. It calls
// read for each file. The caller holds mu.
func (d *Disk) list(read func(*entry, *os.File) error) (all []entry, err error) {
	err = filepath.WalkDir(d.dir, func(path string, found fs.DirEntry, err error) error {
		if err != nil || path == d.dir {
			return err
		}
		if found.IsDir() && found.Name() == Hidden {
			return filepath.SkipDir
		}
		info, err := found.Info()
		if err != nil {
			return err
		}
		e, ok, err := entryOf(path, info)
		if !ok {
			return err
		}
		if e.Mode.IsRegular() {
			var f *os.File
			if f, err = os.Open(path); err == nil {
				err = errors.Join(read(&e, f), f.Close())
			}
		}
		e.Name, _ = filepath.Rel(d.dir, path) // path is inside d.dir
		all = append(all, e)
		return err
	})
	return all, err
}

// findDataEnd sets e.dataEnd from the contents of f.
func (e *entry) findDataEnd(f *os.File) (err error) {
	var buf []byte
	for _, c := range slices.Backward(slices.Collect(chunks(f, span{0, e.Size}))) {
		if buf, err = readSpan(f, c, buf); err != nil {
			return err
		}
		if data := trimZeros(buf); len(data) > 0 {
			e.dataEnd = c.from + int64(len(data))
			break
		}
	}
	return nil
}

// maxCopied limits the bytes that [Disk.Copy] holds in memory, and thus how long it blocks the
// node.
const maxCopied = 256 << 20

// Copy returns a point-in-time copy of all files, including unsynced changes. A node that was
// killed at that time would find the same files, so it must be able to start from the copy.
func (d *Disk) Copy() ([]byte, error) { return d.copyAtMost(maxCopied) }

func (d *Disk) copyAtMost(limit int) ([]byte, error) {
	var buf []byte
	copied := 0
	d.mu.Lock()
	all, err := d.list(func(e *entry, f *os.File) (err error) {
		for c := range chunks(f, span{0, e.Size}) {
			if buf, err = readSpan(f, c, buf); err != nil {
				return err
			}
			data := trimZeros(buf)
			copied += len(data)
			if copied > limit {
				return wire.Errorf(wire.Unable,
					"the node's files are too large to copy: they have more than %d MiB of data", limit>>20)
			}
			if len(data) > 0 {
				e.Parts = append(e.Parts, extent{c.from, bytes.Clone(data)})
			}
		}
		return nil
	})
	d.mu.Unlock()
	if err != nil {
		return nil, err
	}
	var packed bytes.Buffer
	zip := gzip.NewWriter(&packed)
	err = errors.Join(gob.NewEncoder(zip).Encode(all), zip.Close())
	return packed.Bytes(), err
}

// Replace replaces all files with those in packed, which [Disk.Copy] returned for this disk or
// another. If packed is nil, it empties the disk. As with [Disk.Damage], the node must not be
// running.
func (d *Disk) Replace(packed []byte) (damage Damaged, err error) {
	var all []entry
	if packed != nil {
		zip, err := gzip.NewReader(bytes.NewReader(packed))
		if err == nil {
			err = gob.NewDecoder(zip).Decode(&all)
		}
		if err != nil {
			return damage, fmt.Errorf("read the copy of a disk: %w", err)
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	files, err := d.beginDamage()
	if err != nil {
		return damage, err
	}
	damage = Damaged{File: ".", Offset: sizeOf(all), Size: sizeOf(files)}
	if err := d.undo.removeAll(d.dir); err != nil {
		return damage, err
	}
	for _, e := range all {
		dir, name := filepath.Split(filepath.Join(d.dir, e.Name))
		err := errors.Join(e.addTo(d.dir), d.undo.recordCreate(dir, name))
		if err != nil {
			return damage, err
		}
	}
	return damage, nil
}

// sizeOf returns the size of all files.
func sizeOf(all []entry) (size int64) {
	for _, e := range all {
		if e.Mode.IsRegular() {
			size += e.Size
		}
	}
	return size
}

// create creates a file with the contents of e.
func (e entry) create(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	err = f.Truncate(e.Size)
	for _, p := range e.Parts {
		if err == nil {
			_, err = f.WriteAt(p.Data, p.Offset)
		}
	}
	return errors.Join(err, f.Close())
}

// addTo creates a file, a directory or a link in the backing directory dir.
func (e entry) addTo(dir string) error {
	path := filepath.Join(dir, e.Name)
	var err error
	switch {
	case e.SameAs != "":
		return os.Link(filepath.Join(dir, e.SameAs), path)
	case e.Mode.IsDir():
		err = os.Mkdir(path, 0o700)
	case e.Mode.IsRegular():
		err = e.create(path)
	default:
		err = os.Symlink(e.Target, path)
	}
	if err == nil {
		err = os.Lchown(path, e.UID, e.GID)
	}
	if err == nil && e.Mode&fs.ModeSymlink == 0 {
		err = errors.Join(os.Chmod(path, e.Mode), os.Chtimes(path, time.Time{}, e.Modified))
	}
	return err
}
