package output

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// ReplaceText replaces the text of a user's file atomically. The file keeps its owner, its mode and
// its line endings, and a link to it stays a link. It fails if the file's text is no longer old.
func ReplaceText(name, old, text string) error {
	path, err := filepath.EvalSymlinks(name)
	if err != nil {
		return err
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if current, _ := yamldoc.ReadText(path); current != old || !info.Mode().IsRegular() {
		return fmt.Errorf("%s has changed since raftcheck read it, so it was left as it is", name)
	}
	if strings.Contains(old, "\r\n") {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	return Replace(path, func(f *os.File) error {
		_, err := f.WriteString(text)
		return errors.Join(err, f.Sync())
	})
}
