package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"

	"github.com/raftcheck/raftcheck/internal/files/textfile"
)

// Reader reads a history line by line, without holding it in memory. It is owned by one goroutine.
type Reader struct {
	header    Header
	in        *bufio.Reader
	zst       *zstd.Decoder // nil if the file is not compressed
	file      *os.File      // nil if the caller owns the file
	dec       decoder
	longLine  []byte // collects a line that is longer than the read buffer
	line      int    // number of the line read last
	nextIndex int64  // the index that the next operation must have
	complete  bool   // the end mark was read
	isOld     bool   // the file has version 1
	err       error  // once set, Next keeps returning it
}

// Open opens the history file path. The content says whether it is compressed, not the name. The
// caller closes the reader.
func Open(path string) (*Reader, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	r, err := NewReader(f)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", path, err), f.Close())
	}
	r.file = f
	return r, nil
}

// NewReader reads the header from in, which may be compressed.
func NewReader(in io.Reader) (*Reader, error) {
	r := &Reader{in: bufio.NewReaderSize(in, 1<<16)}
	magic, err := r.in.Peek(4)
	if len(magic) == 0 {
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, err
		}
		return nil, errEmpty()
	}
	if zstdMagic := []byte{0x28, 0xb5, 0x2f, 0xfd}; bytes.Equal(magic, zstdMagic) {
		r.zst, err = zstd.NewReader(r.in, zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxWindow(64<<20), zstd.WithDecoderLowmem(true))
		if err != nil {
			return nil, err
		}
		r.in = bufio.NewReaderSize(r.zst, 1<<16)
	}
	if err := r.readHeader(); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// Close releases the reader's resources. It does not close the reader passed to [NewReader].
func (r *Reader) Close() error {
	if r.zst != nil {
		r.zst.Close()
	}
	if r.file != nil {
		return r.file.Close()
	}
	return nil
}

// Header returns the header of the file.
func (r *Reader) Header() Header { return r.header }

// Complete reports whether the end mark was read, which shows that nothing is missing.
func (r *Reader) Complete() bool { return r.complete }

// Line returns the number of the last line read, starting at 1.
func (r *Reader) Line() int { return r.line }

// Next returns the next operation. At the end it returns [io.EOF], whether the file is complete or
// truncated; a partial last line is dropped. Damage in the middle of the file is a [*FormatError].
func (r *Reader) Next() (Op, error) {
	if r.err != nil {
		return Op{}, r.err
	}
	line, terminated, err := r.readLine()
	if err != nil {
		r.err = err
		return Op{}, err
	}
	if bytes.HasPrefix(line, []byte(`{"complete"`)) {
		r.err = r.readEndMark(line, terminated)
		return Op{}, r.err
	}
	op, err := r.dec.decode(line)
	if err != nil && isEndMark(line) {
		r.err = r.readEndMark(line, terminated)
		return Op{}, r.err
	}
	switch {
	case err != nil && !terminated:
		r.err = io.EOF
	case err != nil:
		r.err = errCorrupt(r.line, "%v", err)
	case op.Index != r.nextIndex:
		r.err = errCorrupt(r.line, "index %d follows %d: operations are missing or out of order",
			op.Index, r.nextIndex-1)
	}
	if r.err != nil {
		return Op{}, r.err
	}
	r.nextIndex++
	if r.isOld {
		op = Upgrade(op)
	}
	return op, nil
}

// All returns an iterator over the remaining operations. It stops after the first error, which it
// yields with a zero Op. The end of the file is not an error.
func (r *Reader) All() iter.Seq2[Op, error] {
	return func(yield func(Op, error) bool) {
		for {
			op, err := r.Next()
			if errors.Is(err, io.EOF) || !yield(op, err) || err != nil {
				return
			}
		}
	}
}

func (r *Reader) readHeader() error {
	line, terminated, err := r.readLine()
	if errors.Is(err, io.EOF) {
		return errEmpty()
	}
	if err != nil {
		return err
	}
	var h struct {
		Format  string `json:"format"`
		Version int    `json:"version"`
	}
	if err := json.Unmarshal(line, &h); err != nil {
		if !terminated && bytes.HasPrefix(line, []byte(`{"format":"`+Format)) {
			return errNotHistory(r.line, "the header is cut short")
		}
		return errNotHistory(r.line, "the file has no header in its first line")
	}
	if h.Format != Format {
		return errNotHistory(r.line, "the file has no header in its first line")
	}
	if h.Version < 1 || h.Version > Version {
		return errVersion(r.line, h.Version)
	}
	if !utf8.Valid(line) {
		return errCorrupt(r.line, "%v", textfile.ErrNotUTF8)
	}
	if err := json.Unmarshal(line, &r.header); err != nil {
		return errCorrupt(r.line, "%v", err)
	}
	r.isOld, r.header.Version = h.Version < Version, Version
	var all map[string]json.RawMessage
	if err := json.Unmarshal(line, &all); err != nil {
		return errCorrupt(r.line, "%v", err)
	}
	for name := range headerFields() {
		delete(all, name)
	}
	if len(all) > 0 {
		r.header.Extra = all
	}
	return nil
}

// isEndMark reports whether a line that is not an operation is the end mark. Another program may
// have reordered its fields.
func isEndMark(line []byte) bool {
	var mark struct{ Complete *bool }
	return json.Unmarshal(line, &mark) == nil && mark.Complete != nil
}

// readEndMark reads the line that ends a complete file. It returns [io.EOF] on success.
func (r *Reader) readEndMark(line []byte, terminated bool) error {
	var mark struct {
		Complete bool  `json:"complete"`
		Ops      int64 `json:"ops"`
	}
	if err := json.Unmarshal(line, &mark); err != nil || !mark.Complete {
		if !terminated {
			return io.EOF
		}
		return errCorrupt(r.line, "the end mark is malformed")
	}
	if mark.Ops != r.nextIndex {
		return errCorrupt(r.line, "the end mark counts %d operations, but there are %d",
			mark.Ops, r.nextIndex)
	}
	if _, _, err := r.readLine(); err == nil {
		return errCorrupt(r.line, "there is data after the end mark")
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	r.complete = true
	return io.EOF
}

// readLine reads the next line that is not blank, see [Reader.readRawLine].
func (r *Reader) readLine() (line []byte, terminated bool, err error) {
	for {
		line, terminated, err = r.readRawLine()
		if err != nil || len(line) > 0 && line[0] == '{' || len(bytes.TrimSpace(line)) > 0 {
			return line, terminated, err
		}
	}
}

// readRawLine reads a line, without its newline. terminated is false for a last line that has no
// newline. The line is valid until the next call.
func (r *Reader) readRawLine() (line []byte, terminated bool, err error) {
	r.longLine = r.longLine[:0]
	for {
		part, err := r.in.ReadSlice('\n')
		if len(r.longLine)+len(part) > MaxLine {
			return nil, false, errCorrupt(r.line+1, "it is longer than %d MiB", MaxLine>>20)
		}
		if err == nil && len(r.longLine) == 0 {
			r.line++
			return part[:len(part)-1], true, nil
		}
		r.longLine = append(r.longLine, part...)
		switch {
		case err == nil:
			r.line++
			return r.longLine[:len(r.longLine)-1], true, nil
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			if len(r.longLine) == 0 {
				return nil, false, io.EOF
			}
			r.line++
			return r.longLine, false, nil
		case r.zst != nil:
			return nil, false, errCorrupt(r.line+1, "decompress: %v", err)
		default:
			return nil, false, fmt.Errorf("line %d: %w", r.line+1, err)
		}
	}
}

// Read reads a whole history, which may be compressed.
func Read(in io.Reader) (*History, error) {
	r, err := NewReader(in)
	if err != nil {
		return nil, err
	}
	return r.readAllAndClose()
}

// ReadFile reads the whole history file path.
func ReadFile(path string) (*History, error) {
	r, err := Open(path)
	if err != nil {
		return nil, err
	}
	h, err := r.readAllAndClose()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return h, nil
}

// readAllAndClose reads the remaining operations and closes r.
func (r *Reader) readAllAndClose() (*History, error) {
	h := &History{Header: r.Header()}
	r.dec.noCopy = true // Ops.Append copies each value
	for op, err := range r.All() {
		if err == nil && h.Ops.Len() == maxOps {
			err = errCorrupt(r.line, "there are more than %d operations", maxOps)
		}
		if err != nil {
			return nil, errors.Join(err, r.Close())
		}
		h.Ops.Append(op)
		h.lines.add(op.Index, r.line)
	}
	h.Complete = r.Complete()
	return h, r.Close()
}
