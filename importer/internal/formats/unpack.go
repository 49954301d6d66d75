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

	"github.com/klauspost/compress/zstd"
)

// unpack returns the content of in, which may be compressed with gzip, zstd or zip.
func unpack(in io.Reader) (*bufio.Reader, error) {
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
		return unpack(z)
	case bytes.HasPrefix(head, []byte{0x28, 0xb5, 0x2f, 0xfd}):
		z, err := zstd.NewReader(buf, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return nil, fmt.Errorf("decompress: %w", err)
		}
		return unpack(z)
	case bytes.HasPrefix(head, []byte("PK\x03\x04")):
		return unzip(buf)
	}
	return buf, nil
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
	return unpack(file)
}
