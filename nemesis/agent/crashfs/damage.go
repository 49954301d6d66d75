//go:build linux

package crashfs

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/nemesis/agent/wire"
)

// The kinds of damage.
const (
	Flip     = "flip"     // flip one bit of a file
	Truncate = "truncate" // cut off the end of a file
	Empty    = "empty"    // remove all files, as if another disk had been mounted
)

// Damaged describes the damage to a file, or to all files.
type Damaged struct {
	File   string // below the backing directory; "." for all
	Offset int64  // of the changed byte, the new end of the file, or the new size of all files
	Size   int64  // before the damage
}

// Damage damages one file, chosen by seed, or removes all files. From then on every change can be
// undone, synced or not: see [Disk.Restore]. It damages only written parts: many stores preallocate
// their logs, which then end in zeros. The node must not run.
func (d *Disk) Damage(kind string, seed uint64) (what Damaged, err error) {
	if kind == Empty {
		return d.Replace(nil)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	files, err := d.beginDamage()
	if err != nil {
		return what, err
	}
	files = slices.DeleteFunc(files, func(f entry) bool { return !f.isDamageable() })
	rng := rand.New(rand.NewPCG(seed, 0))
	hit := files[rng.IntN(len(files))]
	what.File, what.Size, what.Offset = hit.Name, hit.Size, rng.Int64N(hit.written)
	path := filepath.Join(d.dir, what.File)
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return what, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	file, err := d.undo.touch(inodeOf(path), f)
	changed := int64(1)
	if kind == Truncate {
		changed = what.Size - what.Offset
	}
	if err == nil {
		err = file.keep(what.Offset, changed)
	}
	if err != nil {
		return what, err
	}
	if kind == Truncate {
		return what, f.Truncate(what.Offset)
	}
	one := make([]byte, 1)
	if _, err := f.ReadAt(one, what.Offset); err != nil {
		return what, err
	}
	one[0] ^= 1 << rng.IntN(8)
	_, err = f.WriteAt(one, what.Offset)
	return what, err
}

// beginDamage lets [Disk.Restore] undo every later change, and returns what is on the disk. The
// caller holds mu.
func (d *Disk) beginDamage() ([]entry, error) {
	if d.undo.all {
		return nil, errors.New("the disk is already damaged")
	}
	files, err := d.list((*entry).findWritten)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(files, entry.isDamageable) {
		return nil, errors.New("there is no file to damage")
	}
	if err := d.undo.forget(); err != nil {
		return nil, err
	}
	d.undo.all = true
	return files, nil
}

// removeAll removes everything in dir except our own directory.
func (n *names) removeAll(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		switch {
		case err != nil:
			return err
		case !e.IsDir():
			err = n.unlink(dir, e.Name())
		case e.Name() != Hidden:
			if err = n.removeAll(filepath.Join(dir, e.Name())); err == nil {
				err = n.rmdir(dir, e.Name())
			}
		}
	}
	return err
}

// Restore undoes the damage, and everything that has changed since. The node must not run. Restore
// is idempotent.
func (d *Disk) Restore() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.undo.all {
		return nil
	}
	_, err := d.undo.rollBack(wire.Ext4)
	d.undo.all = err != nil
	return err
}
