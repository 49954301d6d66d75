package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/store/runsdir"
)

// maxCopyBytes and maxCopyFiles bound what is copied from one path of the host.
const maxCopyBytes, maxCopyFiles = 256 << 20, 20_000

// copyOf returns a file or directory of the host, with paths relative to it. It leaves out saved
// runs, and the data that a former cluster has left.
func (r *reader) copyOf(source string) (files []deploy.File, err error) {
	if files, known := r.copies[source]; known {
		return files, nil
	}
	root, err := filepath.EvalSymlinks(source)
	if err != nil {
		return nil, err
	}
	var size int64
	err = filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		skip := name != root && runsdir.IsResults(name)
		if !skip {
			f, err := readFile(name, maxCopyBytes-size)
			if err != nil {
				return err
			}
			f.Path = filepath.ToSlash(name[len(root):])
			files, size = append(files, f), size+int64(len(f.Content))
		}
		if len(files) > maxCopyFiles {
			return errTooLarge
		}
		if d.IsDir() && (skip || r.hostDataDirs[filepath.Join(source, name[len(root):])]) {
			return fs.SkipDir
		}
		return nil
	})
	if err == nil {
		r.copies[source] = files
	}
	return files, err
}

var errTooLarge = fmt.Errorf("it has more than %d MiB or %d files; if it holds the data of the "+
	"store, set node.data to where it is mounted", maxCopyBytes>>20, maxCopyFiles)

// readFile returns the mode and the content of a file with at most limit bytes.
func readFile(name string, limit int64) (f deploy.File, err error) {
	info, err := os.Lstat(name)
	if err != nil {
		return f, err
	}
	f = deploy.File{Mode: info.Mode(), Copied: true}
	switch {
	case info.Size() > limit:
		err = errTooLarge
	case f.Mode.IsRegular():
		var content []byte
		content, err = os.ReadFile(name)
		f.Content = string(content)
	case f.Mode.Type() == fs.ModeSymlink:
		f.Content, err = os.Readlink(name)
	case !f.Mode.IsDir():
		err = fmt.Errorf("%s is a socket, a pipe or a device, which a run cannot use", name)
	}
	return f, err
}

// addCopy adds a file or directory of the host to the files of a service.
func (r *reader) addCopy(s *deploy.Service, source, target string) error {
	files, err := r.copyOf(source)
	s.Copies, s.Files = append(s.Copies, source), append(s.Files, deploy.FilesAt(target, files)...)
	return err
}

// addConfigs adds the configs and secrets of a service as files.
func (r *reader) addConfigs(s *deploy.Service, config types.ServiceConfig) error {
	var errs []error
	add := func(ref types.FileReferenceConfig, object types.FileObjectConfig, key, dir string) {
		target := cmp.Or(ref.Target, ref.Source)
		if !path.IsAbs(target) {
			target = path.Join(dir, target)
		}
		err := unsupportedError(displayKeys(keysIn(reflect.ValueOf(object), key, refused)))
		switch {
		case err != nil:
		case object.File != "":
			err = r.addCopy(s, object.File, target)
		default:
			s.Files = append(s.Files, deploy.File{Path: target,
				Mode:    fs.FileMode(*cmp.Or(ref.Mode, new(types.FileMode(0o444)))).Perm(),
				Content: cmp.Or(object.Content, r.project.Environment[object.Environment])})
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", ref.Source, err))
		}
	}
	for _, c := range config.Configs {
		add(types.FileReferenceConfig(c), types.FileObjectConfig(r.project.Configs[c.Source]),
			"/configs", "/")
	}
	files, copies := len(s.Files), len(s.Copies)
	for _, c := range config.Secrets {
		add(types.FileReferenceConfig(c), types.FileObjectConfig(r.project.Secrets[c.Source]),
			"/secrets", "/run/secrets")
	}
	s.SecretCopies = s.Copies[copies:]
	for i := files; i < len(s.Files); i++ {
		s.Files[i].Secret = true
	}
	slices.SortStableFunc(s.Files, func(a, b deploy.File) int { return cmp.Compare(a.Path, b.Path) })
	return errors.Join(errs...)
}
