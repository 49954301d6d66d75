package coverage

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/fileformat"
)

// Folder is the name of the folder with the coverage of a run, a night or a comparison.
const Folder = "coverage"

// stateFile has everything in a [Set] except the raw profiles. It marks the folder as raftcheck's.
const stateFile = "raftcheck-coverage.json"

// state is the content of the stateFile.
type state struct {
	Schema int `json:"schema"`
	*Set
}

// ownFile matches the names of the files that [Set.Save] writes.
var ownFile = regexp.MustCompile(`^(coverage(-\d+)?\.out|llvm-[\w-]*\.profraw)$`)

// profileName returns the name of the profile of the program with this index.
func profileName(index int) string {
	if index == 0 {
		return "coverage.out"
	}
	return fmt.Sprintf("coverage-%d.out", index+1)
}

// WriteFunc writes a file atomically.
type WriteFunc func(path string, write func(io.Writer) error) error

// Save writes the set to the [Folder] in dir, for [Load] and for the tools of Go and LLVM. It
// returns an error if the folder has files and was not created by Save.
func (s *Set) Save(dir string, writeFile WriteFunc) error {
	dir = filepath.Join(dir, Folder)
	if files, _ := os.ReadDir(dir); len(files) > 0 && !IsFolder(dir) {
		return fmt.Errorf("%s already exists, and raftcheck did not write it", dir)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	err := writeFile(filepath.Join(dir, stateFile),
		func(w io.Writer) error { return json.NewEncoder(w).Encode(state{1, s}) })
	if err != nil {
		return err
	}
	for i, p := range s.Programs {
		err = errors.Join(err, writeFile(filepath.Join(dir, profileName(i)), p.WriteProfile))
	}
	for _, name := range s.rawProfileNames() {
		err = errors.Join(err, writeFile(filepath.Join(dir, name), func(w io.Writer) error {
			_, err := w.Write(s.RawProfiles[name])
			return err
		}))
	}
	return err
}

// rawProfileNames returns the sorted names of the raw profiles. A node can choose any name, so
// unexpected names are left out.
func (s *Set) rawProfileNames() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.RawProfiles)),
		func(name string) bool { return !ownFile.MatchString(name) })
}

// IsFolder reports whether [Set.Save] has written to a folder.
func IsFolder(folder string) bool {
	info, err := os.Lstat(filepath.Join(folder, stateFile))
	return err == nil && info.Mode().IsRegular()
}

// Load reads what [Set.Save] has written to dir. If there is nothing, the set is empty.
func Load(dir string) (*Set, error) {
	dir = filepath.Join(dir, Folder)
	path, saved := filepath.Join(dir, stateFile), state{Set: &Set{RawProfiles: map[string][]byte{}}}
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return saved.Set, nil
	}
	if err != nil {
		return nil, err
	}
	if err = fileformat.Decode(data, &saved); errors.Is(err, fileformat.ErrNewer) {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if err != nil || saved.Schema != 1 || slices.ContainsFunc(saved.Programs, (*Program).isDamaged) {
		return nil, fmt.Errorf("%s: %w", path, errDamaged)
	}
	files, err := os.ReadDir(dir)
	for _, f := range files {
		if err == nil && filepath.Ext(f.Name()) == RawProfileSuffix && ownFile.MatchString(f.Name()) {
			saved.RawProfiles[f.Name()], err = os.ReadFile(filepath.Join(dir, f.Name()))
		}
	}
	return saved.Set, err
}

func (p *Program) isDamaged() bool {
	return p == nil || p.Meta == nil || p.Runs < 1 || len(p.FirstRun) != p.Meta.Blocks
}

// Remove removes what [Set.Save] has written to dir.
func Remove(dir string) error {
	if dir = filepath.Join(dir, Folder); !IsFolder(dir) {
		return nil
	}
	files, err := os.ReadDir(dir)
	for _, f := range files {
		if filepath.Ext(f.Name()) == RawProfileSuffix && ownFile.MatchString(f.Name()) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, f.Name())))
		}
	}
	// Stop at the first missing profile. Save numbers them without gaps, so a file such as
	// coverage-2026.out is the user's.
	for i := range files {
		removeErr := os.Remove(filepath.Join(dir, profileName(i)))
		if errors.Is(removeErr, fs.ErrNotExist) {
			break
		}
		err = errors.Join(err, removeErr)
	}
	if err != nil {
		return err
	}
	return removeState(dir)
}

// removeState removes the state file and the folder. If the user has added files, it only empties
// the state file, which still marks the folder so that [Set.Save] can use it again.
func removeState(folder string) error {
	path := filepath.Join(folder, stateFile)
	if files, _ := os.ReadDir(folder); len(files) > 1 {
		return os.WriteFile(path, []byte(`{"schema":1}`), 0o644)
	}
	return errors.Join(os.Remove(path), os.Remove(folder))
}

// WriteProfile writes the profile that go tool cover reads.
func (p *Program) WriteProfile(w io.Writer) error {
	out := bufio.NewWriter(w)
	fmt.Fprintln(out, "mode: set")
	for _, f := range p.functions() {
		for i, b := range f.Blocks {
			fmt.Fprintf(out, "%s:%d.%d,%d.%d %d %d\n", f.File, b.StartLine, b.StartColumn, b.EndLine,
				b.EndColumn, b.Statements, min(p.FirstRun[f.Offset+i], 1))
		}
	}
	return out.Flush()
}
