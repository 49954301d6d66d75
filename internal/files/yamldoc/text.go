package yamldoc

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// ReadText reads a text file written by a person, such as settings or a plan in YAML. It accepts
// UTF-8, and UTF-16 with a byte order mark, as some editors save it, and returns UTF-8 without a
// mark. It refuses files above maxFileBytes. Errors start with the path.
func ReadText(path string) (string, error) { return ReadLargeText(path, maxFileBytes) }

// ReadLargeText is [ReadText] with another limit, for a text that this package will not parse.
func ReadLargeText(path string, maxBytes int) (string, error) {
	// Without O_NONBLOCK, opening a pipe that has no writer would block forever.
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return "", err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", err
	}
	raw, err := io.ReadAll(io.LimitReader(f, int64(maxBytes)+1))
	if err != nil {
		return "", err
	}
	if len(raw) > maxBytes {
		return "", fmt.Errorf("%s: it is larger than %d MiB, which is %w", path, maxBytes>>20, ErrLimit)
	}
	if len(raw) == 0 && info.Mode()&fs.ModeNamedPipe != 0 {
		return "", fmt.Errorf("%s: it is a pipe, and no program writes to it", path)
	}
	raw, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	line := 0
	for text := range strings.Lines(string(raw)) {
		line++
		if !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
			return "", fmt.Errorf("%s:%d: %w", path, line, errNotText)
		}
	}
	return string(raw), nil
}

var errNotText = errors.New("this is not UTF-8 text; save the file as UTF-8")
