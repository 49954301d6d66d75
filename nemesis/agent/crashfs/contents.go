//go:build linux

package crashfs

import (
	"bytes"
	"errors"
	"math"
	"os"
	"slices"
)

// contentCache has the contents of files as they were when they were last read, by inode. Crash
// states share these bytes, so a capture reads only what has changed since the last capture.
type contentCache map[uint64]*cachedFile

// cachedFile is the contents of a file. Its parts do not overlap, and their data never changes.
type cachedFile struct {
	parts []part
	stale spans // has changed since it was read
}

// everything is all bytes of a file of any size.
var everything = span{0, math.MaxInt64}

// changed records that the bytes s of a file have changed.
func (c contentCache) changed(ino uint64, s span) {
	if f := c[ino]; f != nil {
		f.stale.add(s)
	}
}

// errTooMuch says that the files have more new data than may be read now.
var errTooMuch = errors.New("the files are too large")

// read returns the data of a file, without most of its zeros. It calls allow with the number of
// bytes that it is about to read, and keep with the number that it keeps in memory. If allow
// returns false, the error is errTooMuch, and the next call goes on from there.
func (c contentCache) read(
	ino uint64, file *inode, allow func(n int64) bool, keep func(n int64),
) ([]part, error) {
	f := c[ino]
	if f == nil {
		f = &cachedFile{stale: spans{everything}}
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
				return nil, errTooMuch
			}
			data, err := readSpan(in, next, buf[:])
			if err != nil {
				return nil, err
			}
			if data = trimZeros(data); len(data) > 0 {
				keep(int64(len(data)))
				f.parts = append(f.parts, part{next.from, bytes.Clone(data)})
			}
			f.stale.remove(span{s.from, next.to})
		}
	}
	f.stale = nil
	return f.parts, nil
}

// without returns a new list with the data of parts that is outside some spans.
func without(parts []part, outside spans) (rest []part) {
	for _, p := range parts {
		for _, s := range outside.missing(span{p.Offset, p.Offset + int64(len(p.Data))}) {
			rest = append(rest, part{s.from, p.Data[s.from-p.Offset : s.to-p.Offset]})
		}
	}
	return rest
}
