package runsdir

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// originFile marks a run that was made on this machine. It contains its own number in the file
// system, a space, and the name of the run. An unpacked file gets a new number, which the sender of
// an archive can neither choose nor know. The place or the content of a run would not do: an
// archive can be unpacked anywhere, and can contain anything.
const originFile = ".raftcheck-origin"

// MarkOwn marks a run that the caller has just created.
func MarkOwn(dir string) error {
	f, err := os.Create(filepath.Join(dir, originFile))
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(f, fileNumber(f.Name()), " ", filepath.Base(dir))
	return errors.Join(err, f.Close())
}

// IsOwn reports whether the run in dir was made on this machine. It may have been moved or edited.
// A copy counts if the original is in runsDir, and both have the same mark and the same files with
// the given names. A bundle has no mark.
func IsOwn(dir, runsDir string, names ...string) bool {
	name, isOriginal := readOrigin(dir)
	if isOriginal {
		return true
	}
	original := filepath.Join(runsDir, filepath.Base(name))
	differs := func(name string) bool {
		want, wantErr := os.ReadFile(filepath.Join(original, name))
		got, err := os.ReadFile(filepath.Join(dir, name))
		return wantErr != nil || err != nil || !bytes.Equal(got, want)
	}
	_, isOriginal = readOrigin(original)
	return name != "" && isOriginal && !differs(originFile) && !slices.ContainsFunc(names, differs)
}

// readOrigin returns the name in the mark of a run, and whether the mark was created in place.
func readOrigin(dir string) (name string, isOriginal bool) {
	path := filepath.Join(dir, originFile)
	number, name, _ := strings.Cut(string(readHead(path)), " ")
	return name, number != "0" && number == fmt.Sprint(fileNumber(path))
}
