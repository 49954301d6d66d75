//go:build linux

package crashfs

import (
	"errors"
	"os"
	"slices"
)

// backupMemory is the number of bytes that all backups of a disk may keep in memory.
const backupMemory = 16 << 20

// backupSpace is where the backups of a disk keep their data.
type backupSpace struct {
	dir        string // holds the spill files, for data that does not fit into memory
	freeMemory int64  // the unused part of backupMemory
}

// backup holds the old contents of those blocks of a file that have changed since its last sync.
// Holes take neither time nor space.
type backup struct {
	space *backupSpace
	// saved is the set of blocks in the backup. Bytes of these blocks that are in neither memory nor
	// spillFile are zeros.
	saved     spans
	memory    []extent
	spillFile *os.File // unlinked; has the data at its original offsets; nil until memory is full
}

// extent is a contiguous run of a file's data.
type extent struct {
	Offset int64
	Data   []byte
}

// save saves the blocks of s that are not saved yet. size is the synced size of f.
func (b *backup) save(f *os.File, s span, size int64) error {
	for _, gap := range b.saved.missing(s.blocks()) {
		for c := range chunks(f, span{gap.from, min(gap.to, size)}) {
			if c.size() > b.space.freeMemory {
				if err := b.spill(f, span{c.from, min(gap.to, size)}); err != nil {
					return err
				}
				break
			}
			data, err := readChunk(f, c)
			if err != nil {
				return err
			}
			b.keepInMemory(extent{c.from, data})
		}
		b.saved.add(gap)
	}
	return nil
}

func (b *backup) keepInMemory(p extent) {
	b.memory = append(b.memory, p)
	b.space.freeMemory -= int64(len(p.Data))
}

// spill copies the bytes s of f to the spill file, which it creates if necessary.
func (b *backup) spill(f *os.File, s span) (err error) {
	if b.spillFile == nil {
		if b.spillFile, err = os.CreateTemp(b.space.dir, "backup"); err != nil {
			return err
		}
		if err := os.Remove(b.spillFile.Name()); err != nil {
			return err
		}
	}
	return copyData(b.spillFile, f, s)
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
		if b.spillFile != nil {
			errs = append(errs, copyData(f, b.spillFile, s))
		}
	}
	return errors.Join(errs...)
}

// keepOnly drops all saved data that is outside blocks or at an offset of size or more.
func (b *backup) keepOnly(blocks spans, size int64) error {
	memory, file, dropped := b.memory, b.spillFile, blocks.missing(span{0, size})
	b.memory, b.saved = nil, slices.Clone(blocks)
	for _, p := range memory {
		b.space.freeMemory += int64(len(p.Data))
		for _, s := range dropped.missing(span{p.Offset, min(p.Offset+int64(len(p.Data)), size)}) {
			b.keepInMemory(extent{s.from, slices.Clone(p.Data[s.from-p.Offset : s.to-p.Offset])})
		}
	}
	if file == nil {
		return nil
	}
	if len(blocks) == 0 {
		b.spillFile = nil
		return file.Close()
	}
	errs := []error{file.Truncate(size)}
	for _, s := range dropped {
		errs = append(errs, erase(file, s))
	}
	return errors.Join(errs...)
}
