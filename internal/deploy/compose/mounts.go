package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/internal/deploy"
)

// maxCopyBytes and maxCopyFiles bound what is copied from the host into one container.
const maxCopyBytes, maxCopyFiles = 256 << 20, 20_000

// dataOf returns the path of a node's data: given, or else the path of its only volume.
func dataOf(s types.ServiceConfig, given string, required bool) (string, error) {
	if given != "" {
		return path.Clean(given), nil
	}
	var paths []string
	for _, v := range s.Volumes {
		if beginsEmpty(v) && !v.ReadOnly {
			paths = append(paths, v.Target)
		}
	}
	if len(paths) == 0 && !required {
		return "", nil
	}
	if len(paths) != 1 {
		return "", fmt.Errorf("it has %d volumes; set node.data to the directory in which the store "+
			"keeps its data", len(paths))
	}
	return path.Clean(paths[0]), nil
}

// beginsEmpty reports whether a mount is a volume, or a directory that Compose would create.
func beginsEmpty(v types.ServiceVolumeConfig) bool {
	if v.Type != types.VolumeTypeBind {
		return v.Type == types.VolumeTypeVolume
	}
	_, err := os.Stat(v.Source)
	return errors.Is(err, fs.ErrNotExist)
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir() && filepath.IsAbs(name)
}

// addMounts adds the volumes of a service. The user's volumes are replaced by empty volumes, and
// files of the host by copies, so that a run changes neither.
func addMounts(s *deploy.Service, from types.ServiceConfig) error {
	s.Tmpfs = map[string]string{}
	for _, t := range from.Tmpfs {
		at, options, _ := strings.Cut(t, ":")
		s.Tmpfs[at] = options
	}
	for _, v := range from.Volumes {
		at := path.Clean(v.Target)
		switch {
		case at == s.Data:
			s.DataVolume = v.Source
		case isBelow(at, s.Data) && !isFile(v.Source) && !v.ReadOnly:
			// It is a part of the data, which must be on one disk.
		case v.Type == types.VolumeTypeTmpfs:
			s.Tmpfs[at] = ""
		case beginsEmpty(v):
			s.Volumes = append(s.Volumes, deploy.Volume{
				Name: cmp.Or(v.Source, s.Name+":"+at), Path: at, ReadOnly: v.ReadOnly})
		default:
			if err := addCopy(s, v.Source, at); err != nil {
				return fmt.Errorf("volumes: copy %s: %w", v.Source, err)
			}
		}
	}
	delete(s.Tmpfs, s.Data)
	return nil
}

func isBelow(name, dir string) bool { return dir != "" && strings.HasPrefix(name, dir+"/") }

// addCopy adds a file or directory of the host at a path, without what a former cluster has left in
// the data directory.
func addCopy(s *deploy.Service, source, at string) error {
	root, err := filepath.EvalSymlinks(source)
	if err != nil {
		return err
	}
	s.Copies = append(s.Copies, source)
	var size int64
	return filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = d.Info()
		}
		if err != nil {
			return err
		}
		f := deploy.File{Path: path.Join(at, filepath.ToSlash(name[len(root):])), Mode: info.Mode(),
			Copied: true}
		if size += info.Size(); size > maxCopyBytes || len(s.Files) >= maxCopyFiles {
			return fmt.Errorf("it has more than %d MiB or %d files; if it holds the data of the store, "+
				"set node.data to %s", maxCopyBytes>>20, maxCopyFiles, at)
		}
		switch {
		case d.IsDir() && f.Path == s.Data:
			return fs.SkipDir
		case d.Type().IsRegular():
			var content []byte
			content, err = os.ReadFile(name)
			f.Content = string(content)
		case d.Type() == fs.ModeSymlink:
			f.Content, err = os.Readlink(name)
		case !d.IsDir():
			return fmt.Errorf("%s is a socket, a pipe or a device, which a run cannot use", name)
		}
		s.Files = append(s.Files, f)
		return err
	})
}

// addConfigs adds the configs and secrets of a service as files.
func addConfigs(s *deploy.Service, p *types.Project, from types.ServiceConfig) error {
	var errs []error
	add := func(ref types.FileReferenceConfig, object types.FileObjectConfig, dir string) {
		at := cmp.Or(ref.Target, ref.Source)
		if !path.IsAbs(at) {
			at = path.Join(dir, at)
		}
		var err error
		switch {
		case bool(object.External):
			err = errors.New("it is external; give it a file or a content")
		case object.File != "":
			err = addCopy(s, object.File, at)
		default:
			s.Files = append(s.Files, deploy.File{Path: at, Mode: 0o444,
				Content: cmp.Or(object.Content, p.Environment[object.Environment])})
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", ref.Source, err))
		}
	}
	for _, c := range from.Configs {
		add(types.FileReferenceConfig(c), types.FileObjectConfig(p.Configs[c.Source]), "/")
	}
	for _, c := range from.Secrets {
		add(types.FileReferenceConfig(c), types.FileObjectConfig(p.Secrets[c.Source]), "/run/secrets")
	}
	slices.SortStableFunc(s.Files, func(a, b deploy.File) int { return cmp.Compare(a.Path, b.Path) })
	return errors.Join(errs...)
}
