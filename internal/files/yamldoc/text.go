package yamldoc

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"

	"github.com/raftcheck/raftcheck/internal/files/textfile"
)

// ReadText reads a text file written by a person, such as settings or a plan in YAML, and decodes
// it with package textfile. It refuses files above maxFileBytes. Errors start with the path.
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
	return textfile.Decode(path, raw)
}
