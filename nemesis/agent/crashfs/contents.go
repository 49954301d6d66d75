//go:build linux

package crashfs

import (
	"bytes"
	"errors"
	"math"
	"os"
	"slices"
)

// contentCache holds the last read contents of each file, by inode. Crash states share these bytes,
// so capturing a state reads only the data that has changed since the previous capture.
type contentCache map[uint64]*cachedFile

// cachedFile is the contents of a file. Its parts do not overlap, and their data never changes.
type cachedFile struct {
	parts []extent
	stale spans // the bytes that have changed since they were read
}

// wholeFile covers all bytes of a file of any size.
var wholeFile = span{0, math.MaxInt64}

// invalidate records that the bytes s of a file have changed.
func (c contentCache) invalidate(ino uint64, s span) {
	if f := c[ino]; f != nil {
		f.stale.add(s)
	}
}

// errTooLarge says that the files have more new data than may be read now.
var errTooLarge = errors.New("the files are too large")

// read returns the data of a file, omitting most runs of zeros. Before it reads a chunk, it calls
// allow with the chunk's size; afterwards it calls keep with the number of bytes added to the
// cache. If allow returns false, read returns errTooLarge, and the next read resumes at that chunk.
func (c contentCache) read(
	ino uint64, file *inode, allow func(n int64) bool, keep func(n int64),
) ([]extent, error) {
	f := c[ino]
	if f == nil {
		f = &cachedFile{stale: spans{wholeFile}}
		c[ino] = f
	}
	if len(f.stale) == 0 {
		return f.parts, nil
	}
	in, err := openFile(file.path, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	f.parts = without(f.parts, f.stale)
	buf := chunkBuffers.Get().(*[chunkSize]byte)
	defer chunkBuffers.Put(buf)
	for _, s := range slices.Clone(f.stale) {
		for next := range chunks(in, span{s.from, min(s.to, file.Size)}) {
			if !allow(next.size()) {
				return nil, errTooLarge
			}
			data, err := readSpan(in, next, buf[:])
			if err != nil {
				return nil, err
			}
			data = trimZeros(data)
			if len(data) > 0 {
				keep(int64(len(data)))
				f.parts = append(f.parts, extent{next.from, bytes.Clone(data)})
			}
			f.stale.remove(span{s.from, next.to})
		}
	}
	f.stale = nil
	return f.parts, nil
}

// without returns a new list that has the data of parts, except for the excluded bytes.
func without(parts []extent, excluded spans) (rest []extent) {
	for _, p := range parts {
		for _, s := range excluded.missing(span{p.Offset, p.Offset + int64(len(p.Data))}) {
			rest = append(rest, extent{s.from, p.Data[s.from-p.Offset : s.to-p.Offset]})
		}
	}
	return rest
}
