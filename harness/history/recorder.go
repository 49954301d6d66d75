package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
)

// flushEvery is how long appended operations may stay buffered, on the run's clock. Once flushed to
// the operating system, they survive a crash of the harness.
const flushEvery = time.Second

// Recorder writes a history to a file during the run. It is owned by one goroutine: calls of its
// methods must not overlap. The first error is sticky: nothing is written after it.
//
//	Append ─► line ─► buffer ─► [zstd] ─► file
//	                    ▲
//	        Flush, each second of the run's time, Close
type Recorder struct {
	out       *bufio.Writer
	zst       *zstd.Encoder // nil if the file is not compressed
	file      *os.File      // nil if the caller owns the file
	nextIndex int64
	lineBuf   []byte
	flushedAt time.Duration // time of the last operation that triggered a flush
	end       time.Duration
	err       error
}

// NewRecorder writes the header to w and returns a recorder for the operations. The caller owns w
// and closes it after [Recorder.Close].
func NewRecorder(w io.Writer, h Header) (*Recorder, error) {
	r := &Recorder{out: bufio.NewWriterSize(w, 1<<16)}
	line, err := appendHeader(nil, h)
	if err != nil {
		return nil, fmt.Errorf("write the header: %w", err)
	}
	r.write(line)
	return r, r.Flush()
}

// Create creates the file path, which must not exist, and writes the header. If path ends in
// ".zst", the file is compressed. The recorder closes the file.
func Create(path string, h Header) (*Recorder, error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	var w io.Writer = f
	var zst *zstd.Encoder
	if strings.HasSuffix(path, ".zst") {
		zst, err = zstd.NewWriter(f, zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(1<<20))
		if err != nil {
			return nil, errors.Join(err, f.Close())
		}
		w = zst
	}
	r, err := NewRecorder(w, h)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	r.file, r.zst = f, zst
	return r, r.Flush()
}

// Append writes op as the next line with the next index, ignoring op.Index. It does not retain op.
// It rejects an operation that could not be read back, and writes nothing then. An observation from
// before the run's clock started is recorded at time zero.
func (r *Recorder) Append(op Op) error {
	if r.err != nil {
		return r.err
	}
	op.Index = r.nextIndex
	if !op.Process.IsClient() {
		op.Time = max(op.Time, 0)
	}
	line, err := appendOp(r.lineBuf[:0], &op)
	if err != nil {
		return fmt.Errorf("operation %d: %w", op.Index, err)
	}
	r.lineBuf = line
	r.nextIndex++
	r.end = max(r.end, op.Time)
	r.write(line)
	if op.Time-r.flushedAt >= flushEvery {
		r.flushedAt = op.Time
		return r.Flush()
	}
	return r.err
}

// Len returns the number of operations appended.
func (r *Recorder) Len() int64 { return r.nextIndex }

// End returns the latest time of an operation.
func (r *Recorder) End() time.Duration { return r.end }

// Flush writes buffered operations to the operating system. [Recorder.Append] calls it when a
// second of run time has passed since its last flush; the owner calls Flush when nothing has
// happened for a while.
func (r *Recorder) Flush() error {
	if r.err != nil {
		return r.err
	}
	r.err = r.out.Flush()
	if r.err == nil && r.zst != nil {
		r.err = r.zst.Flush()
	}
	return r.err
}

// Close marks the history complete and syncs it to disk. A history whose recorder was not closed
// can still be checked.
func (r *Recorder) Close() error {
	if r.err == nil {
		line := append(r.lineBuf[:0], `{"complete":true,"ops":`...)
		line = strconv.AppendInt(line, r.nextIndex, 10)
		r.write(append(line, "}\n"...))
	}
	return r.Abandon()
}

// Abandon syncs the history to disk without marking it complete.
func (r *Recorder) Abandon() error {
	err := r.Flush()
	if r.err == nil {
		r.err = errors.New("the history is closed")
	}
	if r.zst != nil {
		err = errors.Join(err, r.zst.Close())
	}
	if r.file != nil {
		err = errors.Join(err, r.file.Sync(), r.file.Close())
	}
	return err
}

func (r *Recorder) write(line []byte) {
	if r.err == nil {
		_, r.err = r.out.Write(line)
	}
}

// appendHeader appends the header's line. A header is written once, so encoding/json is fast
// enough.
func appendHeader(b []byte, h Header) ([]byte, error) {
	h.Format, h.Version = Format, Version
	raw, err := json.Marshal(h)
	if err != nil {
		return b, err
	}
	known := headerFields()
	b = append(b, raw[:len(raw)-1]...)
	if b, err = appendExtra(b, h.Extra, func(name string) bool { return known[name] }); err != nil {
		return b, err
	}
	if len(b) > MaxLine-2 {
		return b, fmt.Errorf("a header of %d bytes is too long", len(b))
	}
	return append(b, "}\n"...), nil
}

// headerFields returns the names of the header fields that this version knows.
func headerFields() map[string]bool {
	known := map[string]bool{}
	t := reflect.TypeFor[Header]()
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		known[name] = true
	}
	return known
}
