package launcher

import (
	"errors"
	"io"
	"os"
	"path"
	"path/filepath"
)

// The relative paths of the launcher's files.
const (
	// EntryFile is the file that a container executes: the launcher itself if it is linked
	// statically, and otherwise its dynamic loader.
	EntryFile = ".raftcheck/gate"
	// ProgramFile is the launcher if it is linked dynamically.
	ProgramFile = ".raftcheck/raftcheck"
)

// Files returns the files that a container needs to run program as its launcher. It maps the
// relative path of each file to the file to copy there. libraries lists the dynamic loader and then
// the shared libraries of program, and is empty for a static program.
func Files(program string, libraries []string) map[string]string {
	if len(libraries) == 0 {
		return map[string]string{EntryFile: program}
	}
	files := map[string]string{ProgramFile: program, EntryFile: libraries[0]}
	for _, library := range libraries[1:] {
		files[path.Join(path.Dir(EntryFile), path.Base(library))] = library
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
