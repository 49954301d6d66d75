//go:build linux

package crashfs

import (
	"errors"
	"os"
	"slices"
)

// backupMemory is how many bytes the backups of a disk keep in memory together.
const backupMemory = 16 << 20

// backupSpace is where the backups of a disk keep their data.
type backupSpace struct {
	dir  string // for what does not fit into memory
	free int64  // bytes of memory
}

// backup holds the synced contents of the blocks of a file that have changed since. Its cost
// depends on the data in these blocks: holes take neither time nor space.
type backup struct {
	space *backupSpace
	// saved is the set of the changed blocks. Saved data that is neither in memory nor in file was
	// zeros.
	saved  spans
	memory []part
	file   *os.File // unnamed; has the data at its own offsets; nil until memory is full
}

// part is some data of a file.
type part struct {
	Offset int64
	Data   []byte
}

// save saves the blocks of s that are not saved yet. size is the synced size of f.
func (b *backup) save(f *os.File, s span, size int64) error {
	for _, gap := range b.saved.missing(s.blocks()) {
		for c := range chunks(f, span{gap.from, min(gap.to, size)}) {
			if c.size() > b.space.free {
				if err := b.spill(f, span{c.from, min(gap.to, size)}); err != nil {
					return err
				}
				break
			}
			data, err := readChunk(f, c)
			if err != nil {
				return err
			}
			b.remember(part{c.from, data})
		}
		b.saved.add(gap)
	}
	return nil
}

func (b *backup) remember(p part) {
	b.memory = append(b.memory, p)
	b.space.free -= int64(len(p.Data))
}

// spill saves s in the backup's file.
func (b *backup) spill(f *os.File, s span) (err error) {
	if b.file == nil {
		if b.file, err = os.CreateTemp(b.space.dir, "backup"); err != nil {
			return err
		}
		if err := os.Remove(b.file.Name()); err != nil {
			return err
		}
	}
	return copyData(b.file, f, s)
}

// restore writes the saved contents to f, which must have its synced size.
func (b *backup) restore(f *os.File, size int64) error {
	var errs []error
	zeros := slices.Clone(b.saved)
	for _, p := range b.memory {
		zeros.remove(span{p.Offset, p.Offset + int64(len(p.Data))})
		_, err := f.WriteAt(p.Data, p.Offset)
		errs = append(errs, err)
	}
	for _, s := range zeros {
		s.to = min(s.to, size)
		errs = append(errs, erase(f, s))
		if b.file != nil {
			errs = append(errs, copyData(f, b.file, s))
		}
	}
	return errors.Join(errs...)
}

// keepOnly forgets all blocks except the given blocks, and all data from size on.
func (b *backup) keepOnly(blocks spans, size int64) error {
	memory, file, dropped := b.memory, b.file, blocks.missing(span{0, size})
	b.memory, b.saved = nil, slices.Clone(blocks)
	for _, p := range memory {
		b.space.free += int64(len(p.Data))
		for _, s := range dropped.missing(span{p.Offset, min(p.Offset+int64(len(p.Data)), size)}) {
			b.remember(part{s.from, slices.Clone(p.Data[s.from-p.Offset : s.to-p.Offset])})
		}
	}
	if file == nil {
		return nil
	}
	if len(blocks) == 0 {
		b.file = nil
		return file.Close()
	}
	errs := []error{file.Truncate(size)}
	for _, s := range dropped {
		errs = append(errs, erase(file, s))
	}
	return errors.Join(errs...)
}
