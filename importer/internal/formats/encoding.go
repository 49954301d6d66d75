package formats

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// decodedText returns the text of in as UTF-8 with line feeds. It decompresses gzip, zstd and zip,
// removes a byte order mark, and converts UTF-16, Windows-1252 and lone carriage returns.
func decodedText(in io.Reader) (*bufio.Reader, error) {
	buf := bufio.NewReaderSize(in, headSize)
	head, err := buf.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	switch {
	case bytes.HasPrefix(head, []byte{0x1f, 0x8b}):
		z, err := gzip.NewReader(buf)
		if err != nil {
			return nil, fmt.Errorf("decompress: %w", err)
		}
		return decodedText(z)
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(buf, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, fmt.Errorf("decompress: %w", err)
		}
		return decodedText(z)
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) {
		return unzip(buf)
	}
	if order, isUTF16 := utf16Order(head); isUTF16 {
		utf16 := unicode.UTF16(order, unicode.UseBOM)
		return bufio.NewReaderSize(transform.NewReader(buf, utf16.NewDecoder()), headSize), nil
	}
	if bytes.HasPrefix(head, []byte{0xef, 0xbb, 0xbf}) {
		if _, err := buf.Discard(3); err != nil {
			return nil, err
		}
	}
	head, _ = buf.Peek(headSize)
	if bytes.IndexByte(head, '\r') >= 0 && bytes.IndexByte(head, '\n') < 0 {
		return bufio.NewReaderSize(crToLF{buf}, headSize), nil
	}
	if whole := head[:max(0, len(head)-utf8.UTFMax)]; !utf8.Valid(head) && !isUTF8Prefix(whole) {
		return bufio.NewReaderSize(charmap.Windows1252.NewDecoder().Reader(buf), headSize), nil
	}
	return buf, nil
}

// isUTF8Prefix reports whether text is valid UTF-8, allowing its last character to be truncated.
func isUTF8Prefix(text []byte) bool {
	for n := range min(utf8.UTFMax, len(text)) {
		if utf8.Valid(text[:len(text)-n]) {
			return true
		}
	}
	return false
}

// unzip opens the only file in an archive.
func unzip(in io.Reader) (*bufio.Reader, error) {
	const maxArchiveBytes = 1 << 30
	packed, err := io.ReadAll(io.LimitReader(in, maxArchiveBytes))
	if err != nil {
		return nil, err
	}
	z, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		return nil, fmt.Errorf("unpack: %w", err)
	}
	files := slices.DeleteFunc(z.File, func(f *zip.File) bool {
		return f.FileInfo().IsDir() || strings.HasPrefix(f.Name, "__MACOSX/")
	})
	if len(files) != 1 {
		return nil, &Error{Text: fmt.Sprintf("the archive has %d files, not one", len(files)),
			Hint: "unpack it, and name the file with the history"}
	}
	file, err := files[0].Open()
	if err != nil {
		return nil, fmt.Errorf("unpack %s: %w", files[0].Name, err)
	}
	return decodedText(file)
}

// crToLF converts carriage returns to newlines.
type crToLF struct{ io.Reader }

// Read implements [io.Reader].
func (r crToLF) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	for i, c := range b[:n] {
		if c == '\r' {
			b[i] = '\n'
		}
	}
	return n, err
}

// utf16Order reports whether head looks like UTF-16, and returns its byte order.
func utf16Order(head []byte) (order unicode.Endianness, isUTF16 bool) {
	switch {
	case len(head) < 4:
		return order, false
	case head[0] == 0xff && head[1] == 0xfe, head[0] != 0 && head[1] == 0 && head[3] == 0:
		return unicode.LittleEndian, true
	case head[0] == 0xfe && head[1] == 0xff, head[0] == 0 && head[1] != 0 && head[2] == 0:
		return unicode.BigEndian, true
	}
	return order, false
}
