//go:build linux

package crashfs

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"github.com/raftcheck/raftcheck/harness/wire"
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

// Damage damages one file, chosen by seed, or removes all files. It never picks an offset in the
// zeros at the end of a file, because many stores preallocate their logs and ignore that part.
// [Disk.Restore] undoes the damage and every later change, synced or not. The node must not be
// running.
func (d *Disk) Damage(kind string, seed uint64) (damage Damaged, err error) {
	if kind == Empty {
		return d.Replace(nil)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	files, err := d.beginDamage()
	if err != nil {
		return damage, err
	}
	files = slices.DeleteFunc(files, func(f entry) bool { return !f.isDamageable() })
	rng := rand.New(rand.NewPCG(seed, 0))
	target := files[rng.IntN(len(files))]
	damage.File, damage.Size, damage.Offset = target.Name, target.Size, rng.Int64N(target.dataEnd)
	path := filepath.Join(d.dir, damage.File)
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return damage, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	file, err := d.undo.markDirty(inodeOf(path), f)
	changed := int64(1)
	if kind == Truncate {
		changed = damage.Size - damage.Offset
	}
	if err == nil {
		err = file.backUp(damage.Offset, changed)
	}
	if err != nil {
		return damage, err
	}
	if kind == Truncate {
		return damage, f.Truncate(damage.Offset)
	}
	one := make([]byte, 1)
	if _, err := f.ReadAt(one, damage.Offset); err != nil {
		return damage, err
	}
	one[0] ^= 1 << rng.IntN(8)
	_, err = f.WriteAt(one, damage.Offset)
	return damage, err
}

// beginDamage lets [Disk.Restore] undo every later change, and returns what is on the disk. The
// caller holds mu.
func (d *Disk) beginDamage() ([]entry, error) {
	if d.undo.keepAll {
		return nil, errors.New("the disk is already damaged")
	}
	files, err := d.list((*entry).findDataEnd)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(files, entry.isDamageable) {
		return nil, errors.New("there is no file to damage")
	}
	if err := d.undo.checkpoint(); err != nil {
		return nil, err
	}
	d.undo.keepAll = true
	return files, nil
}

// removeAll removes everything in dir except our own directory.
func (n *nameLog) removeAll(dir string) error {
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
	if !d.undo.keepAll {
		return nil
	}
	_, err := d.undo.rollBack(wire.Ext4)
	d.undo.keepAll = err != nil
	return err
}
