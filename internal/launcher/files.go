package launcher

import (
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
)

// The gate is the first program in a node's container. It takes the pipes, waits for the node's
// disk, and executes the node's program. If the gate is not a static program, GateFile is its
// loader, and GateProgram is the gate.
const (
	GateFile    = ".raftcheck/gate"
	GateProgram = ".raftcheck/raftcheck"
)

// NoDisk is the first argument of a gate that waits for no disk.
const NoDisk = "--no-disk"

// GateFiles returns the sources of the gate's files, by their relative paths. libraries are the
// loader and then the libraries of program; none if it is static.
func GateFiles(program string, libraries []string) map[string]string {
	if len(libraries) == 0 {
		return map[string]string{GateFile: program}
	}
	files := map[string]string{GateProgram: program, GateFile: libraries[0]}
	for _, library := range libraries[1:] {
		files[path.Join(path.Dir(GateFile), path.Base(library))] = library
	}
	return files
}

// CopyProgram copies source to path, where all users may execute it.
func CopyProgram(path, source string) error {
	from, err := os.Open(source)
	if err != nil {
		return err
	}
	defer from.Close()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	to, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o755)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Close(), os.Chmod(path, 0o755))
}
