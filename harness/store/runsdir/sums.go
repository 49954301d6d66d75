package runsdir

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// SumsFile holds the checksums of files that raftcheck has written below a directory, and may later
// remove or replace. After sumsHeader, each line has a checksum, a space and a relative path. The
// last line for a path counts. The file does not rely on modification times and is not hidden, so
// it still works after being archived.
const SumsFile = "raftcheck.sums"

const sumsHeader = "# raftcheck sums 1. Size and CRC-32 of the files that raftcheck wrote.\n"

// sums is the content of the [SumsFile] of a directory.
type sums struct {
	dir    string
	exists bool
	byName map[string]string
}

func readSums(dir string) sums {
	text, err := os.ReadFile(filepath.Join(dir, SumsFile)) // an unreadable file matches nothing
	s := sums{dir, !errors.Is(err, fs.ErrNotExist), map[string]string{}}
	for line := range strings.Lines(string(text)) {
		sum, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		s.byName[name] = sum
	}
	return s
}

func (s sums) has(name string) bool { return s.byName[name] != "" }

// matches reports whether a file has the recorded content.
func (s sums) matches(name string) bool {
	if !s.has(name) {
		return false
	}
	sum, err := checksum(filepath.Join(s.dir, name))
	return err == nil && sum == s.byName[name]
}

// checksum returns the size and the CRC of a regular file. It has to detect edits, not forgeries,
// and a search computes it for all logs of every run.
func checksum(path string) (string, error) {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	crc := crc32.NewIEEE()
	size, err := io.Copy(crc, f)
	return fmt.Sprintf("%d:%08x", size, crc.Sum32()), err
}

// Record saves the checksums of files that the caller has just written. Their names are relative to
// dir, with slashes. Several processes may call it at once.
func Record(dir string, names ...string) error {
	var text strings.Builder
	old := readSums(dir)
	if !old.exists {
		text.WriteString(sumsHeader)
	}
	for _, name := range names {
		sum, err := checksum(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if sum != old.byName[name] {
			fmt.Fprintln(&text, sum, name)
		}
	}
	return appendText(filepath.Join(dir, SumsFile), text.String())
}

// IsUnchanged reports whether a file has the content that [Record] recorded.
func IsUnchanged(dir, name string) bool { return readSums(dir).matches(name) }

// appendText appends to a file with a single write. It creates the file if needed.
func appendText(path, text string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}
