package wal

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
)

// Memory is an in-memory [FS] that loses data like a disk: after a power failure it keeps what was
// synced, and a random choice of the other sectors. Tests and the simulator keep their logs in it.
//
// A failed sync behaves as on ext4, XFS and Btrfs (Rebello et al., ATC 2020): reads still return
// the data, the next sync succeeds without writing it, and a power failure loses it. Only writing
// it again helps.
type Memory struct {
	names   map[string]*memoryFile // what a reader sees
	durable map[string]*memoryFile // the directory as it is on disk
	ops     int
	failAt  int // the operation with this number fails, and all after it; 0 for never
}

type memoryFile struct {
	fs     *Memory
	data   []byte // what a reader sees
	synced []byte // what is on the disk
	// dirty are the sectors that the next sync writes. Those between cut and the end of synced are
	// gone with the next sync: the file was shorter meanwhile.
	dirty map[int]struct{}
	cut   int
}

const sector = 512

var errInjected = errors.New("injected disk error")

// NewMemory returns an empty directory.
func NewMemory() *Memory {
	return &Memory{names: map[string]*memoryFile{}, durable: map[string]*memoryFile{}}
}

// Fail lets that many more changes succeed; the next one fails, and all after it.
func (m *Memory) Fail(after int) { m.failAt = m.ops + after + 1 }

// Failing reports whether changes fail, now or from some later change on.
func (m *Memory) Failing() bool { return m.failAt > 0 }

// Mend undoes Fail, as when a new process starts on a machine that kept running.
func (m *Memory) Mend() { m.failAt = 0 }

func (m *Memory) step() error {
	m.ops++
	if m.failAt > 0 && m.ops >= m.failAt {
		return errInjected
	}
	return nil
}

// Create implements [FS].
func (m *Memory) Create(name string) (File, error) {
	if err := m.step(); err != nil {
		return nil, err
	}
	f := &memoryFile{fs: m, dirty: map[int]struct{}{}}
	m.names[name] = f
	return f, nil
}

// Open implements [FS].
func (m *Memory) Open(name string) (File, error) {
	if f, ok := m.names[name]; ok {
		return f, nil
	}
	return nil, fs.ErrNotExist
}

// List implements [FS].
func (m *Memory) List() ([]string, error) { return slices.Sorted(maps.Keys(m.names)), nil }

// Rename implements [FS].
func (m *Memory) Rename(from, to string) error {
	if err := m.step(); err != nil {
		return err
	}
	m.names[to] = m.names[from]
	delete(m.names, from)
	return nil
}

// Remove implements [FS].
func (m *Memory) Remove(name string) error {
	if err := m.step(); err != nil {
		return err
	}
	delete(m.names, name)
	return nil
}

// SyncDir implements [FS].
func (m *Memory) SyncDir() error {
	if err := m.step(); err != nil {
		return err
	}
	m.durable = maps.Clone(m.names)
	return nil
}

// Crash returns the directory as a machine finds it after power was lost.
func (m *Memory) Crash(rng *rand.Rand) *Memory {
	after := NewMemory()
	names := m.durable
	if rng.IntN(2) == 0 { // the directory happened to reach the disk
		names = m.names
	}
	for _, name := range slices.Sorted(maps.Keys(names)) { // the same seed, the same crash
		kept := names[name].tear(rng)
		after.names[name] = newMemoryFile(after, kept)
	}
	after.durable = maps.Clone(after.names)
	return after
}

// newMemoryFile returns a file whose contents are all on disk.
func newMemoryFile(m *Memory, data []byte) *memoryFile {
	return &memoryFile{
		fs: m, data: data, synced: slices.Clone(data), dirty: map[int]struct{}{}, cut: len(data),
	}
}

// tear returns the contents on disk after a crash, including some of the sectors that the next sync
// would have written. The size may be the old or the new one.
func (f *memoryFile) tear(rng *rand.Rand) []byte {
	out := slices.Clone(f.synced)
	if rng.IntN(2) == 0 {
		out = f.resize(out)
	}
	for _, i := range slices.Sorted(maps.Keys(f.dirty)) {
		if rng.IntN(2) == 0 {
			f.copySector(out, i)
		}
	}
	return out
}

// resize returns the on-disk contents, resized to the file's current size.
func (f *memoryFile) resize(disk []byte) []byte {
	disk = disk[:min(f.cut, len(disk))]
	return append(disk, make([]byte, len(f.data)-len(disk))...)
}

func (f *memoryFile) copySector(to []byte, i int) {
	if end := min((i+1)*sector, len(to), len(f.data)); i*sector < end {
		copy(to[i*sector:end], f.data[i*sector:end])
	}
}

func (f *memoryFile) ReadAt(p []byte, off int64) (int, error) {
	if off >= int64(len(f.data)) {
		return 0, io.EOF
	}
	n := copy(p, f.data[off:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memoryFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.fs.step(); err != nil {
		n := len(p) / 2
		f.write(p[:n], off)
		return n, err
	}
	f.write(p, off)
	return len(p), nil
}

func (f *memoryFile) write(p []byte, off int64) {
	if grow := off + int64(len(p)) - int64(len(f.data)); grow > 0 {
		f.data = append(f.data, make([]byte, grow)...)
	}
	copy(f.data[off:], p)
	for i := int(off) / sector; i*sector < int(off)+len(p); i++ {
		f.dirty[i] = struct{}{}
	}
}

func (f *memoryFile) Sync() error {
	err := f.fs.step()
	if err == nil {
		f.synced = f.resize(f.synced)
		f.cut = len(f.data)
		for i := range f.dirty {
			f.copySector(f.synced, i)
		}
	}
	clear(f.dirty)
	return err
}

func (f *memoryFile) Truncate(size int64) error {
	if err := f.fs.step(); err != nil {
		return err
	}
	f.data = slices.Clone(f.data[:size])
	f.cut = min(f.cut, int(size))
	return nil
}

func (f *memoryFile) Size() (int64, error) { return int64(len(f.data)), nil }
func (f *memoryFile) Close() error         { return nil }
