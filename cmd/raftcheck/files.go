package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/hint"
)

// writeFile writes a file atomically. It replaces only a regular file: as root it would otherwise
// replace /dev/null or the link /dev/stdout.
func writeFile(path string, write func(io.Writer) error) error {
	if info, err := os.Lstat(path); err == nil && !info.Mode().IsRegular() {
		return usage("name another file", "%s already exists, and is not a regular file", path)
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+"-")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	err = errors.Join(write(tmp), tmp.Chmod(0o644), tmp.Close())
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

// writeJSON writes v as indented JSON.
func writeJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// saveState writes what [readState] returns when the same command is called again.
func saveState(path string, state any) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return writeFile(path, func(w io.Writer) error { return writeJSON(w, state) })
}

// readState reads what an earlier command has saved. Without a file, state does not change.
func readState(path string, state any) error {
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = json.Unmarshal(raw, state)
	}
	if err != nil {
		return hint.Add(fmt.Errorf("read the earlier results: %s: %w", path, err),
			"remove the file to start over")
	}
	return nil
}
