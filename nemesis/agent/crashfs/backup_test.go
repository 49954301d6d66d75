//go:build linux

package crashfs

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/raftcheck/raftcheck/harness/wire"
)

const punchHole = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE

// allocated returns how many bytes of memory work allocates, without what the FUSE library
// allocates. Its large buffers come from a pool, which the race detector empties at random.
func allocated(work func()) int64 {
	defer func(rate int) { runtime.MemProfileRate = rate }(runtime.MemProfileRate)
	runtime.MemProfileRate = 1
	before := allocatedOutsideFUSE()
	work()
	return allocatedOutsideFUSE() - before
}

// allocatedOutsideFUSE sums up the memory profile, without the FUSE library and without itself.
func allocatedOutsideFUSE() (total int64) {
	runtime.GC() // completes the profile
	var records []runtime.MemProfileRecord
	n, ok := runtime.MemProfile(nil, true)
	for !ok {
		records = make([]runtime.MemProfileRecord, 2*n)
		n, ok = runtime.MemProfile(records, true)
	}
	for _, r := range records[:n] {
		frames := runtime.CallersFrames(r.Stack())
		frame, more := frames.Next()
		for more && strings.HasPrefix(frame.Function, "runtime.") {
			frame, more = frames.Next()
		}
		if !strings.Contains(frame.Function, "/go-fuse/") &&
			!strings.HasSuffix(frame.Function, ".allocatedOutsideFUSE") {
			total += r.AllocBytes
		}
	}
	return total
}

// spaceOf returns how many bytes a file takes on the disk.
func spaceOf(t *testing.T, path string) int64 {
	t.Helper()
	st, err := os.Stat(path)
	do(t, err)
	return allocatedBlocks(st) * statBlock
}

func fallocate(t *testing.T, path string, mode uint32, offset, size int64) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	do(t, err)
	defer f.Close()
	if err = unix.Fallocate(int(f.Fd()), mode, offset, size); errors.Is(err, unix.EOPNOTSUPP) {
		t.Skip(err)
	}
	do(t, err)
}

// Whatever happens to a large file with little data takes little memory, and leaves its holes.
func TestHolesCostNothing(t *testing.T) {
	const size, little = 1 << 30, 8 << 20
	for name, change := range map[string]func(t *testing.T, d *Disk, path string){
		"truncate": func(t *testing.T, _ *Disk, path string) { do(t, os.Truncate(path, 1)) },
		"O_TRUNC": func(t *testing.T, _ *Disk, path string) {
			f, err := os.Create(path)
			do(t, err)
			t.Cleanup(func() { _ = f.Close() }) // closing it would write it
		},
		"punch":  func(t *testing.T, _ *Disk, path string) { fallocate(t, path, punchHole, 1, size) },
		"unlink": func(t *testing.T, _ *Disk, path string) { do(t, os.Remove(path)) },
		"rename over": func(t *testing.T, _ *Disk, path string) {
			put(t, path+"2", 0, "other", false)
			do(t, os.Rename(path+"2", path))
		},
		"damage": func(t *testing.T, d *Disk, _ string) {
			_, err := d.Damage(Truncate, 1)
			do(t, errors.Join(err, d.Restore()))
		},
		"copy": func(t *testing.T, d *Disk, _ string) {
			packed, err := d.Copy()
			do(t, err)
			_, err = d.Replace(packed)
			do(t, errors.Join(err, d.undo.checkpoint())) // the copy stays
		},
	} {
		t.Run(name, func(t *testing.T) {
			d, at := mounted(t)
			put(t, at+"/a", 0, "first", false)
			put(t, at+"/a", size, "last", true)
			if got := allocated(func() { change(t, d, at+"/a"); crash(t, d, at) }); got > little {
				t.Errorf("allocated %d bytes", got)
			}
			if got := spaceOf(t, at+"/a"); got > little {
				t.Errorf("the file takes %d bytes", got)
			}
			f, err := os.Open(at + "/a")
			do(t, err)
			defer f.Close()
			for offset, want := range map[int64]string{0: "first", size: "last"} {
				if got, err := readSpan(f, span{offset, offset + 5}, nil); string(got) != want {
					t.Errorf("at %d: got %q, %v, want %q", offset, got, err, want)
				}
			}
		})
	}
}

func TestLargeBackupIsNotInMemory(t *testing.T) {
	d, at := mounted(t)
	d.undo.space.freeMemory = 1 << 20
	text := strings.Repeat("0123456789abcde", 1<<20)
	put(t, at+"/a", 0, text, true)
	got := allocated(func() { do(t, os.Truncate(at+"/a", 1)); crash(t, d, at) })
	if got > int64(len(text)/2) {
		t.Errorf("allocated %d bytes for a file of %d", got, len(text))
	}
	wants(t, at+"/a", text)
	if _, err := d.copyAtMost(1 << 20); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("a copy beyond the limit: got %v", err)
	}
}

// Preallocating space saves nothing, and a power failure does not take the space away.
func TestPreallocatedSpace(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/a", 0, "kept", true)
	fallocate(t, at+"/a", 0, 0, 1<<20)
	if d.undo.space.freeMemory != backupMemory {
		t.Error("preallocation saved contents")
	}
	do(t, syncPath(at+"/a"))
	put(t, at+"/a", 1<<19, "lost", false)
	crash(t, d, at)
	d.Set(wire.DiskFaults{Full: true})
	put(t, at+"/a", 1<<19, "there is room", true)
}

// A file that nobody synced takes no space once it is deleted.
func TestDeletedFilesAreForgotten(t *testing.T) {
	d, at := mounted(t)
	put(t, at+"/old", 0, "synced", true)
	put(t, at+"/old", 0, "not synced", false)
	put(t, at+"/new", 0, "not synced", false)
	do(t, errors.Join(os.Remove(at+"/old"), os.Remove(at+"/new")))
	syncDir(t, at)
	d.mu.Lock()
	defer d.mu.Unlock()
	kept, err := os.ReadDir(d.undo.stashDir)
	if len(d.undo.files) > 0 || len(kept) > 0 || err != nil {
		t.Errorf("%d files are open and %d kept aside, %v", len(d.undo.files), len(kept), err)
	}
}

// plainFile is a simple model of a file: its contents in the cache and on the disk.
type plainFile struct {
	cache, disk   []byte
	changed, lost map[int]bool // by block
}

func resized(data []byte, size int) []byte {
	return append(data[:min(size, len(data))], make([]byte, max(size-len(data), 0))...)
}

// change records that the blocks from one offset to another change.
func (m *plainFile) change(from, to int, written bool) {
	for b := from / blockSize; from < to && b*blockSize < to; b++ {
		m.changed[b] = true
		m.lost[b] = m.lost[b] && !written
	}
}

func (m *plainFile) sync() {
	m.disk = resized(m.disk, len(m.cache))
	for b := range m.changed {
		if from := b * blockSize; from >= len(m.cache) {
			delete(m.lost, b)
		} else if !m.lost[b] {
			copy(m.disk[from:], m.cache[from:min(from+blockSize, len(m.cache))])
		}
		if !m.lost[b] {
			delete(m.changed, b)
		}
	}
}

// step does something random to the file h and to the model.
func (m *plainFile) step(t *testing.T, rng *rand.Rand, h *file) {
	from, n := rng.IntN(100*blockSize), 1+rng.IntN(1<<rng.IntN(20))
	var e syscall.Errno
	switch op := rng.IntN(8); op {
	case 0:
		e = h.truncate(int64(from))
		m.change(from, len(m.disk), false)
		m.cache = resized(m.cache, from)
	case 1:
		if e = h.Allocate(t.Context(), uint64(from), uint64(n), punchHole); e == unix.EOPNOTSUPP {
			t.Skip(e)
		}
		m.change(from, min(from+n, len(m.disk)), false)
		clear(m.cache[min(from, len(m.cache)):min(from+n, len(m.cache))])
	case 2:
		e = h.Fsync(t.Context(), 0)
		m.sync()
	default:
		data := bytes.Repeat([]byte{byte(1 + rng.IntN(255))}, n)
		_, e = h.Write(t.Context(), data, int64(from))
		m.change(from, from+n, true)
		m.cache = resized(m.cache, max(len(m.cache), from+n))
		copy(m.cache[from:], data)
		if op == 3 {
			h.disk.Set(wire.DiskFaults{Sync: true})
			if h.Fsync(t.Context(), 0) == 0 {
				t.Fatal("the sync succeeded")
			}
			h.disk.Set(wire.DiskFaults{})
			for b := range m.changed {
				m.lost[b] = true
			}
		}
	}
	if e != 0 {
		t.Fatal(e)
	}
}

// After random changes and syncs, of which some fail, a crash leaves what the model has on its
// disk, wherever the backup is.
func TestRandomContents(t *testing.T) {
	for _, memory := range []int64{0, 20 * blockSize, backupMemory} {
		t.Run(fmt.Sprint(memory), func(t *testing.T) {
			d := opened(t)
			d.undo.space.freeMemory = memory
			f, err := os.Create(d.dir + "/a")
			do(t, err)
			defer f.Close()
			rng, h, m := rand.New(rand.NewPCG(uint64(memory), 0)), d.newFile(f, 0), &plainFile{}
			for round := range 100 {
				m.cache, m.changed, m.lost = slices.Clone(m.disk), map[int]bool{}, map[int]bool{}
				for range rng.IntN(20) {
					m.step(t, rng, h)
				}
				do(t, d.FailAt(t.Context(), 0, Moment{FileSystem: wire.XFS}))
				_, err := d.Recover()
				do(t, err)
				if got, err := os.ReadFile(f.Name()); err != nil || !bytes.Equal(got, m.disk) {
					t.Fatalf("round %d: the file differs from the model; %v", round, err)
				}
				if d.undo.space.freeMemory != memory {
					t.Fatalf("round %d: %d bytes are free, want %d", round, d.undo.space.freeMemory, memory)
				}
			}
		})
	}
}
