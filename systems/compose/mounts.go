package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/raftcheck/raftcheck/harness/deploy"
)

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

// addAllMounts adds the volumes and files of all services. The user's volumes are replaced by empty
// volumes, and files of the host by copies, so that a run changes neither.
func (r *reader) addAllMounts() {
	for i := range r.Nodes {
		r.findData(&r.Nodes[i])
	}
	r.separateData()
	for _, all := range [][]deploy.Service{r.Nodes, r.Others} {
		for i := range all {
			s, config := &all[i], r.project.Services[all[i].Origin]
			r.addError(s.Origin, errors.Join(r.addMounts(s, config), r.addConfigs(s, config)))
		}
	}
	r.addListNote("each run starts with copies of the writable directories %s, which may hold "+
		"data of an earlier cluster; empty them, or mount them with :ro", r.copiedDirs)
	r.addListNote("these directories are below node.data and begin empty: %s; mount them with :ro to "+
		"have them copied", r.emptiedDirs)
}

// findData records where Compose would keep the data of a node.
func (r *reader) findData(n *deploy.Service) {
	for _, v := range r.project.Services[n.Origin].Volumes {
		target := path.Clean(v.Target)
		if target != n.Data && !deploy.IsBelow(n.Data, target) {
			continue
		}
		n.DataHidesImage = n.DataHidesImage || hidesImage(v)
		source := filepath.Join(v.Source, n.Data[len(target):])
		if r.holdsProject(source) {
			continue
		}
		if target == n.Data {
			n.DataVolume = r.volumeName(v)
		}
		if v.Type == types.VolumeTypeBind {
			r.hostDataDirs[source] = true
		}
	}
}

// separateData gives each node its own disk if several nodes mount the same data volume.
func (r *reader) separateData() {
	count := map[string]int{}
	for _, n := range r.Nodes {
		count[n.DataVolume]++
	}
	for i, n := range r.Nodes {
		if n.DataVolume != "" && count[n.DataVolume] > 1 {
			r.addNote("several nodes keep their data in %s; in a run, each node has its own disk there",
				r.displayPath(n.DataVolume))
			r.Nodes[i].DataVolume = ""
		}
	}
}

func hidesImage(v types.ServiceVolumeConfig) bool {
	return v.Type == types.VolumeTypeBind || v.Volume != nil && v.Volume.NoCopy
}

// holdsProject reports whether the Compose file is in or below a directory of the host.
func (r *reader) holdsProject(dir string) bool {
	return dir == r.project.WorkingDir || deploy.IsBelow(r.project.WorkingDir, dir)
}

// volumeName returns [deploy.Volume.Name], or "" for an anonymous volume.
func (r *reader) volumeName(v types.ServiceVolumeConfig) string {
	if v.Type == types.VolumeTypeBind {
		return filepath.Clean(v.Source)
	}
	return r.project.Volumes[v.Source].Name
}

// addMounts adds the volumes of a service.
func (r *reader) addMounts(s *deploy.Service, config types.ServiceConfig) (err error) {
	s.Tmpfs = map[string]string{}
	for _, t := range config.Tmpfs {
		target, options, _ := strings.Cut(t, ":")
		s.Tmpfs[path.Clean(target)] = options
	}
	for _, v := range config.Volumes {
		target := path.Clean(v.Target)
		volume := deploy.Volume{Name: cmp.Or(r.volumeName(v), s.Name+":"+target), Path: target,
			ReadOnly: v.ReadOnly, HidesImage: hidesImage(v)}
		r.checkNestedMount(s, v)
		switch {
		case target == s.Data:
		case isFile(v.Source):
			err = r.addCopy(s, v.Source, target)
		case v.Type == types.VolumeTypeBind && !beginsEmpty(v) && !r.hostDataDirs[volume.Name]:
			err = r.addDirectory(s, volume)
		case deploy.IsBelow(target, s.Data) && !v.ReadOnly: // a part of the data, which is on one disk
			if v.Source != "" && r.countMounts(volume.Name) > 1 {
				r.addNote("%s is below node.data, so nodes do not share it", r.displayPath(v.Source))
			}
		case v.Type == types.VolumeTypeTmpfs:
			s.Tmpfs[target] = tmpfsOptions(v)
		default:
			if deploy.IsBelow(target, s.Data) {
				r.addNote("in a run with disk faults, the disk at node.data hides the volume at %s", target)
			}
			s.Volumes = append(s.Volumes, volume)
		}
		if err != nil {
			return fmt.Errorf("volumes: %s: %w", r.displayPath(v.Source), err)
		}
	}
	delete(s.Tmpfs, s.Data)
	return nil
}

func tmpfsOptions(v types.ServiceVolumeConfig) string {
	var options []string
	if v.ReadOnly {
		options = append(options, "ro")
	}
	if t := v.Tmpfs; t != nil && t.Size != 0 {
		options = append(options, fmt.Sprintf("size=%d", t.Size))
	}
	if t := v.Tmpfs; t != nil && t.Mode != 0 {
		options = append(options, fmt.Sprintf("mode=%o", t.Mode))
	}
	return strings.Join(options, ",")
}

// checkNestedMount adds a note if s mounts a path inside a directory to which another service may
// write. In a run the two mounts are separate copies, so s does not see those writes.
func (r *reader) checkNestedMount(s *deploy.Service, part types.ServiceVolumeConfig) {
	for _, name := range r.project.ServiceNames() {
		for _, v := range r.project.Services[name].Volumes {
			if name != s.Origin && !v.ReadOnly && deploy.IsBelow(part.Source, v.Source) {
				r.addNote("writes to %s are not visible to services that mount only a path inside that "+
					"directory",
					r.displayPath(v.Source))
			}
		}
	}
}

// countMounts returns how often the containers mount a volume.
func (r *reader) countMounts(name string) (n int) {
	for _, s := range r.project.Services {
		for _, v := range s.Volumes {
			if r.volumeName(v) == name {
				n += s.GetScale()
			}
		}
	}
	return n
}

// addDirectory adds the mount of a directory that exists on the host. A writable directory may hold
// configuration, which the service needs, or the state of an earlier cluster, which a node must not
// start with. Depending on which seems likely, it is copied, left empty or rejected.
func (r *reader) addDirectory(s *deploy.Service, v deploy.Volume) error {
	files, err := r.copyOf(v.Name)
	v.Files = files
	inData, private := deploy.IsBelow(v.Path, s.Data), r.countMounts(v.Name) == 1
	isNode := slices.ContainsFunc(r.Nodes, func(n deploy.Service) bool { return n.Name == s.Name })
	hasContent := slices.ContainsFunc(v.Files, func(f deploy.File) bool { return f.Content != "" })
	hasState := slices.ContainsFunc(v.Files, isState)
	belongsToNode := isNode && private && !r.holdsProject(v.Name)
	switch {
	case v.ReadOnly || err == nil && !hasContent:
	case inData && (private || hasState || err != nil):
		r.emptiedDirs = append(r.emptiedDirs, r.displayPath(v.Name))
		return nil //nolint:nilerr // old data is not copied, so it may be unreadable or too large
	case belongsToNode && (hasState || r.lacksDataVolume(s)):
		return fmt.Errorf("it seems to hold the data of a former cluster; set node.data to %s (a list "+
			"gives each node its path), or mount a volume there; if the node only reads it, add :ro", v.Path)
	default:
		r.copiedDirs = append(r.copiedDirs, r.displayPath(v.Name))
	}
	if inData {
		return r.addCopy(s, v.Name, v.Path)
	}
	s.Volumes, s.Copies = append(s.Volumes, v), append(s.Copies, v.Name)
	return err
}

// lacksDataVolume reports whether other nodes mount a volume at the data path of s, but s does not.
func (r *reader) lacksDataVolume(s *deploy.Service) bool {
	mounts := func(n deploy.Service) bool {
		return n.Data == s.Data && slices.ContainsFunc(r.project.Services[n.Origin].Volumes,
			func(v types.ServiceVolumeConfig) bool { return path.Clean(v.Target) == s.Data })
	}
	return !mounts(*s) && slices.ContainsFunc(r.Nodes, mounts)
}

// stateName matches the paths that stores give to their logs, snapshots and tables.
var stateName = regexp.MustCompile(
	`(?i)/(wal|snap|snapshots?|log)[^a-z]|\.(wal|snap|db|sst|ldb|vlog|log|seg)$`)

// isState reports whether a file looks as if a store had written it.
func isState(f deploy.File) bool {
	return stateName.MatchString(f.Path) && !strings.HasSuffix(f.Path, ".jar") && f.IsBinary()
}
