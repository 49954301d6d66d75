// Package output writes the output files of commands, and the state from which a command continues.
package output

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"github.com/raftcheck/raftcheck/harness/store/runsdir"
	"github.com/raftcheck/raftcheck/internal/files/fileformat"
	"github.com/raftcheck/raftcheck/internal/text/secret"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Write writes a file atomically, without secrets. It replaces only a regular file: as root it
// would otherwise replace /dev/null or the link /dev/stdout. It also refuses to replace a run's
// file if the user has edited that file. In a results directory, it marks the file as a result, so
// that the file is never mistaken for source code of the store.
func Write(path string, write func(io.Writer) error) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return exit.Usagef("name another file", "%s already exists, and is not a regular file", path)
	}
	if err := RefuseEdited(path); err != nil {
		return err
	}
	_ = runsdir.ClaimFile(path) // if this fails, so does the write below
	if err := Replace(path, func(f *os.File) error { return secret.Output(f, write) }); err != nil {
		return err
	}
	runsdir.Reseal(filepath.Dir(path), filepath.Base(path))
	return nil
}

// Replace writes a temporary file, and renames it to path. An existing file keeps its mode and its
// owner. If it cannot keep its owner, it is replaced only if it is one of raftcheck's results.
func Replace(path string, write func(*os.File) error) error {
	tmp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	err = errors.Join(write(tmp), copyPermissions(tmp, path), tmp.Close())
	if err == nil {
		err = os.Rename(tmp.Name(), path)
	}
	if err != nil {
		if p, ok := errors.AsType[*fs.PathError](err); ok { // it names the temporary file
			err = p.Err
		}
		return errors.Join(fmt.Errorf("write %s: %w", path, err), os.Remove(tmp.Name()))
	}
	return nil
}

// copyPermissions gives f the owner and the mode of the file at path, or the mode of a new file.
func copyPermissions(f *os.File, path string) error {
	old, err := os.Stat(path)
	if err != nil {
		return f.Chmod(0o644)
	}
	if copyOwner(f, old) != nil && !runsdir.IsResults(path) {
		return errors.New("the file would lose its owner or its group; run the command as its owner")
	}
	return f.Chmod(old.Mode())
}

// RefuseEdited returns an error if path is a file of a run, and the user has edited it.
func RefuseEdited(path string) error {
	if runsdir.IsEdited(filepath.Dir(path), filepath.Base(path)) {
		return exit.Usagef("rename or remove it; nothing is overwritten", "%s was edited", path)
	}
	return nil
}

// WriteJSON writes v as indented JSON.
func WriteJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// SaveState saves the state from which a command resumes; see [ReadState]. It marks the file's
// directory as a results directory.
func SaveState(path string, state any) error {
	if err := runsdir.Claim(filepath.Dir(path)); err != nil {
		return err
	}
	return Write(path, func(w io.Writer) error { return WriteJSON(w, state) })
}

// ReadState reads what an earlier command has saved. Without a file, state does not change.
func ReadState(path string, state any) error {
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = fileformat.Decode(raw, state)
	}
	if errors.Is(err, fileformat.ErrNewer) {
		return fmt.Errorf("read %s: %w", path, err)
	}
	if err != nil {
		return exit.WithHint(fmt.Errorf("read the earlier results: %s: %w", path, err),
			"remove the file to start over")
	}
	return nil
}

// IsRegular reports whether path is a regular file, and not a link to one.
func IsRegular(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular()
}

// BeginsWith reports whether path is a regular file whose beginning matches signature.
func BeginsWith(path string, signature *regexp.Regexp) bool {
	if !IsRegular(path) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, 4<<10)) // an unreadable file does not match
	return signature.Match(head)
}
