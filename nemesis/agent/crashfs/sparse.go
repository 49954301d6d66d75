//go:build linux

package crashfs

import (
	"bytes"
	"errors"
	"io"
	"iter"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// chunkSize is how many bytes of a file are read or written at a time.
const chunkSize = 256 << 10

// chunkBuffers holds buffers for reading chunks. New memory costs a page fault for each block.
var chunkBuffers = sync.Pool{New: func() any { return new([chunkSize]byte) }}

// zeroChunk is never written, so parts that consist of zeros can share it.
var zeroChunk = [chunkSize]byte{}

// chunks returns the parts of s in which f may have data, in order, each of at most chunkSize
// bytes. It skips holes and preallocated space, of which some stores have gigabytes. The parts are
// block-aligned if s is.
func chunks(f *os.File, s span) iter.Seq[span] {
	return func(yield func(span) bool) {
		for from := s.from; from < s.to; {
			data, err := unix.Seek(int(f.Fd()), from, unix.SEEK_DATA)
			if errors.Is(err, unix.ENXIO) { // nothing but holes follows
				return
			}
			if err == nil { // without SEEK_DATA, treat everything as data
				from = max(from, data/blockSize*blockSize)
			}
			to := s.to
			if to-from > chunkSize { // SEEK_HOLE may scan the whole file, so skip it for short spans
				if hole, err := unix.Seek(int(f.Fd()), data, unix.SEEK_HOLE); err == nil && hole > from {
					to = min(to, span{from, hole}.blocks().to)
				}
			}
			for ; from < to; from = min(from+chunkSize, to) {
				if !yield(span{from, min(from+chunkSize, to)}) {
					return
				}
			}
		}
	}
}

// readSpan returns the contents of s, or less if f ends there. It uses buf if that is large enough.
func readSpan(f *os.File, s span, buf []byte) ([]byte, error) {
	if int64(cap(buf)) < s.size() {
		buf = make([]byte, s.size())
	}
	n, err := f.ReadAt(buf[:s.size()], s.from)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return buf[:n], err
}

// readChunk returns the contents of a chunk, which the caller must not modify. All-zero chunks,
// which make up most of a preallocated log, share one buffer.
func readChunk(f *os.File, c span) ([]byte, error) {
	buf := chunkBuffers.Get().(*[chunkSize]byte)
	defer chunkBuffers.Put(buf)
	data, err := readSpan(f, c, buf[:])
	if zeros := zeroChunk[:len(data):len(data)]; bytes.Equal(data, zeros) {
		return zeros, err
	}
	return bytes.Clone(data), err
}

// copyData copies the data in s to the same offsets of another file.
func copyData(to, from *os.File, s span) (err error) {
	var buf []byte
	for c := range chunks(from, s) {
		if buf, err = readSpan(from, c, buf); err != nil {
			return err
		}
		if _, err = to.WriteAt(buf, c.from); err != nil {
			return err
		}
	}
	return nil
}

// erase makes s, which must end within f, read as zeros.
func erase(f *os.File, s span) error {
	const punch = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
	if s.size() <= 0 || unix.Fallocate(int(f.Fd()), punch, s.from, s.size()) == nil {
		return nil
	}
	for c := range chunks(f, s) { // the file system cannot make holes
		if _, err := f.WriteAt(zeroChunk[:c.size()], c.from); err != nil {
			return err
		}
	}
	return nil
}

// trimZeros returns data without the zeros at its end.
func trimZeros(data []byte) []byte {
	for bytes.HasSuffix(data, zeroChunk[:blockSize]) {
		data = data[:len(data)-blockSize]
	}
	return bytes.TrimRight(data, "\x00")
}
