package relay

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// maxMessage bounds the length of a message, in bytes. A longer message means that the framing is
// wrong.
const maxMessage = 1 << 30

// frameReader reads the messages of a connection.
type frameReader struct {
	wire.Framing
	r *bufio.Reader
}

// hasOpening reports whether the connection starts with the preamble f.Opening. It peeks no further
// than necessary, because the node that dialed may be waiting for a response.
func (f frameReader) hasOpening() (bool, error) {
	if f.Opening == "" { // every connection has messages, unless it is encrypted
		_, err := f.r.Peek(1)
		return err == nil && (f.r.Buffered() < 2 || !f.isTLS()), err
	}
	for i := range len(f.Opening) {
		head, err := f.r.Peek(i + 1)
		if err != nil {
			return false, err
		}
		if head[i] != f.Opening[i] {
			return false, nil
		}
	}
	return true, nil
}

// isTLS reports whether the connection starts with a TLS handshake record.
func (f frameReader) isTLS() bool {
	head, err := f.r.Peek(min(2, f.r.Buffered()))
	return err == nil && len(head) > 0 && head[0] == 0x16 && (len(head) < 2 || head[1] == 3)
}

// readOpening reads the bytes before the first message.
func (f frameReader) readOpening() ([]byte, error) {
	var head bytes.Buffer
	if _, err := io.CopyN(&head, f.r, int64(f.OpeningSize)); err != nil {
		return nil, err
	}
	for range f.OpeningTexts {
		n, err := f.r.ReadByte()
		if err != nil {
			return nil, err
		}
		head.WriteByte(n)
		if _, err := io.CopyN(&head, f.r, int64(n)); err != nil {
			return nil, err
		}
	}
	if f.Lines && head.Len() > 0 && !bytes.HasSuffix(head.Bytes(), []byte("\n")) {
		rest, err := f.readLine()
		return append(head.Bytes(), rest...), err
	}
	return head.Bytes(), nil
}

// maxPreallocated limits the memory that is allocated for a message before its bytes arrive. If the
// framing is wrong, the length field may hold any number.
const maxPreallocated = 1 << 20

// next reads the next message, including its header. It returns [io.EOF] only between messages.
func (f frameReader) next() ([]byte, error) {
	if f.Lines {
		return f.readLine()
	}
	head := make([]byte, f.HeaderSize)
	if _, err := io.ReadFull(f.r, head); err != nil {
		return nil, err
	}
	length := f.length(head[f.LengthAt:][:f.LengthSize])
	if length > maxMessage {
		return nil, fmt.Errorf(
			"the system's framing is wrong: it yields a message of %d bytes, which is too long", length)
	}
	text := head
	for left := int(length); left > 0; left -= maxPreallocated {
		read := len(text)
		text = append(text, make([]byte, min(left, maxPreallocated))...)
		if _, err := io.ReadFull(f.r, text[read:]); err != nil {
			return nil, unexpectedEOF(err)
		}
	}
	return text, nil
}

// unexpectedEOF converts [io.EOF] to [io.ErrUnexpectedEOF], for reads in the middle of a message.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func (f frameReader) length(b []byte) uint64 {
	var all [8]byte
	if f.BigEndian {
		copy(all[8-len(b):], b)
		return binary.BigEndian.Uint64(all[:])
	}
	copy(all[:], b)
	return binary.LittleEndian.Uint64(all[:])
}

// maxLine bounds the length of a line, in bytes.
const maxLine = 64 << 20

// readLine reads up to and including the next line feed.
func (f frameReader) readLine() (text []byte, err error) {
	for len(text) <= maxLine {
		part, err := f.r.ReadSlice('\n')
		text = append(text, part...)
		if len(text) == 0 {
			return nil, err
		}
		if !errors.Is(err, bufio.ErrBufferFull) {
			return text, unexpectedEOF(err)
		}
	}
	return nil, fmt.Errorf("the system's framing is wrong: it yields a line of more than %d bytes",
		maxLine)
}

// hasFrames reports whether f says where messages end. If not, the relay looks for HTTP and gRPC.
func hasFrames(f wire.Framing) bool { return f.HeaderSize > 0 || f.Lines }
