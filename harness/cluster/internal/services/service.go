package services

import (
	"cmp"
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/faultinfo/action"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// Plain returns a service as "docker run" would start it. It also gets the directory /tmp,
// which the image of a single binary lacks.
func Plain(name sut.NodeID) deploy.Service {
	id := string(name)
	return deploy.Service{Name: id, Hostname: id, Aliases: []string{id},
		Files: []deploy.File{{Path: "/tmp", Mode: fs.ModeDir | fs.ModeSticky | fs.ModePerm}}}
}

// WithCommand returns a node's service with the settings of a command, which take precedence, and
// with the variables of [pod.Env].
func WithCommand(s deploy.Service, cmd sut.Command, image deploy.Image) deploy.Service {
	if len(cmd.Entrypoint) > 0 {
		s.Entrypoint = cmd.Entrypoint
	}
	if len(cmd.Args) > 0 {
		s.Command = cmd.Args
	}
	env := map[string]string{}
	maps.Copy(env, s.Env)
	maps.Copy(env, cmd.Env)
	s.Env = pod.Env(env, image.Env)
	s.Data = cmp.Or(s.Data, cmd.DataDir)
	s.User, s.WorkDir = cmp.Or(cmd.User, s.User), cmp.Or(cmd.WorkDir, s.WorkDir)
	s.Files, s.Volumes = slices.Clone(s.Files), slices.Clone(s.Volumes)
	for _, path := range slices.Sorted(maps.Keys(cmd.Files)) {
		s.Files = append(s.Files, deploy.File{Path: path, Mode: 0o755, Content: cmd.Files[path]})
	}
	for _, path := range cmd.Writable {
		s.Volumes = append(s.Volumes, deploy.Volume{Name: s.Name + ":" + path, Path: path})
	}
	if cmd.Unconfined {
		s.ReadOnly, s.CapDrop = false, nil
	}
	return s
}

// WithAction returns a service whose entry point is the command line of an action.
func WithAction(s deploy.Service, a action.Action, image deploy.Image) (deploy.Service, error) {
	entrypoint := s.Entrypoint
	if entrypoint == nil {
		entrypoint = image.Entrypoint
	}
	args := image.CommandOf(s)[len(entrypoint):]
	s.Entrypoint, s.Command = a.CommandLine(entrypoint, args), nil
	return s, a.CheckShell(entrypoint, args)
}

// VolumesOf returns the volumes of a container, apart from its data. They include the volumes that
// its image declares. Otherwise the engine would create those anew for each container, and a node
// would lose their files when its container is replaced.
func VolumesOf(s deploy.Service, imageVolumes []string) []deploy.Volume {
	all := slices.Clone(s.Volumes)
	for i, v := range all {
		isInVolume := func(f deploy.File) bool {
			isInNestedData := deploy.IsBelow(f.Path, s.Data) && deploy.IsBelow(s.Data, v.Path)
			return deploy.IsBelow(f.Path, v.Path) && !isInNestedData
		}
		// If the service adds its own files to a copied directory, it gets a private volume for the
		// directory, so that other services do not see these files.
		if v.Files != nil && slices.ContainsFunc(s.Files, isInVolume) {
			all[i].Name, all[i].ReadOnly = s.Name+":"+v.Path, false
		}
	}
	for _, at := range imageVolumes {
		at = path.Join("/", at)
		if _, isTmpfs := s.Tmpfs[at]; !isTmpfs && at != path.Clean(s.Data) &&
			!slices.ContainsFunc(all, func(v deploy.Volume) bool { return path.Clean(v.Path) == at }) {
			all = append(all, deploy.Volume{Name: s.Name + ":" + at, Path: at})
		}
	}
	return all
}
