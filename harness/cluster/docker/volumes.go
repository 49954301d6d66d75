package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/docker/docker/api/types/volume"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/wire"
)

// mountsOf creates the volumes of a service, unless they exist, and returns their mounts.
func (c *dockerCluster) mountsOf(ctx context.Context, s deploy.Service) ([]mount.Mount, error) {
	var mounts []mount.Mount
	svc := c.services[s.Name]
	add := func(name string, v deploy.Volume) error {
		mounts = append(mounts, mount.Mount{Type: mount.TypeVolume, Source: name, Target: v.Path,
			ReadOnly: v.ReadOnly, VolumeOptions: &mount.VolumeOptions{NoCopy: v.HidesImage}})
		c.volumes.Store(name, true)
		_, err := c.engine.cli.VolumeCreate(ctx,
			volume.CreateOptions{Name: name, Labels: c.labels("", "volume")})
		if err == nil && v.Files != nil {
			fill, _ := c.fillOnce.LoadOrStore(name,
				sync.OnceValue(func() error { return c.fillVolume(ctx, svc, name, v) }))
			err = fill.(func() error)()
		}
		if err != nil {
			return fmt.Errorf("create the volume for %s: %w", v.Path, err)
		}
		return nil
	}
	var err error
	if s.Data != "" {
		err = add(svc.node.name(""), deploy.Volume{Name: s.Name + ":" + s.Data, Path: s.Data,
			HidesImage: s.DataHidesImage, Files: c.mountPoints(s)})
	}
	for _, v := range s.Volumes {
		name := c.volumeName(v.Name)
		isPrivate := len(c.servicesMounting(v.Name)) <= 1 && v.Name != s.DataVolume
		if isPrivate && !slices.Contains(svc.ownVolumes, name) {
			svc.ownVolumes = append(svc.ownVolumes, name)
		}
		err = errors.Join(err, add(name, v))
	}
	return mounts, err
}

// mountPoints returns the directories in a node's data on which volumes are mounted. The file
// system for disk faults is mounted over the data and hides those volumes, so the directories
// themselves must belong to the node's user.
func (c *dockerCluster) mountPoints(s deploy.Service) (dirs []deploy.File) {
	for _, v := range s.Volumes {
		if c.mayHaveDisks() && !isRoot(s.User) && deploy.IsBelow(v.Path, s.Data) {
			dirs = append(dirs, deploy.File{Path: v.Path[len(s.Data):], Mode: fs.ModeDir | 0o700})
		}
	}
	return dirs
}

// ownDirs returns the directories to which only the node s writes. None is below another.
func (c *dockerCluster) ownDirs(s deploy.Service) wire.UsageArgs {
	dirs := wire.UsageArgs{Data: s.Data}
	for _, v := range s.Volumes {
		overlaps := func(dir string) bool {
			return dir == v.Path || deploy.IsBelow(dir, v.Path) || deploy.IsBelow(v.Path, dir)
		}
		if !v.ReadOnly && len(c.servicesMounting(v.Name)) <= 1 && !overlaps(s.Data) &&
			!slices.ContainsFunc(dirs.Volumes, overlaps) {
			dirs.Volumes = append(dirs.Volumes, v.Path)
		}
	}
	return dirs
}

// servicesMounting returns the services to which the Compose file gives a volume, sorted by name.
func (c *dockerCluster) servicesMounting(name string) (all []*serviceInstance) {
	for _, service := range sortedKeys(c.services) {
		svc := c.services[service]
		if svc.DataVolume == name ||
			slices.ContainsFunc(svc.Volumes, func(v deploy.Volume) bool { return v.Name == name }) {
			all = append(all, svc)
		}
	}
	return all
}

// sharedPaths returns the paths at which a service mounts volumes that other services mount too. It
// omits volumes that all services mount read-only.
func (c *dockerCluster) sharedPaths(s deploy.Service) (paths []string) {
	data := deploy.Volume{Name: s.DataVolume, Path: s.Data}
	for _, v := range append(services.VolumesOf(s, nil), data) {
		canWrite := func(svc *serviceInstance) bool {
			return svc.DataVolume == v.Name || slices.ContainsFunc(svc.Volumes,
				func(mounted deploy.Volume) bool { return mounted.Name == v.Name && !mounted.ReadOnly })
		}
		all := c.servicesMounting(v.Name)
		if v.Name != "" && len(all) > 1 && slices.ContainsFunc(all, canWrite) {
			paths = append(paths, path.Clean(v.Path))
		}
	}
	return paths
}

// volumeName returns the name on the engine for a volume that the Compose file calls name.
func (c *dockerCluster) volumeName(name string) string {
	for _, n := range c.nodes {
		if n.service.DataVolume == name {
			return n.name("")
		}
	}
	sum := fnv.New64a()
	_, _ = io.WriteString(sum, name) // it never fails
	return fmt.Sprintf("%s-volume-%x", c.network, sum.Sum64())
}

// fillVolume copies the initial files into a volume of svc. It uses a container that never runs,
// since the services may mount the volume read-only.
func (c *dockerCluster) fillVolume(
	ctx context.Context, svc *serviceInstance, name string, v deploy.Volume,
) error {
	const at = "/.raftcheck-copy"
	image, user, err := c.volumeOwner(ctx, append(c.servicesMounting(v.Name), svc))
	if err != nil {
		return err
	}
	id, err := c.engine.createOffline(ctx, name+"-copy",
		&container.Config{Image: image, Cmd: []string{"none"}, Labels: c.labels("", "copy")},
		&container.HostConfig{Mounts: []mount.Mount{{Type: mount.TypeVolume, Source: name, Target: at}}})
	if err != nil {
		return err
	}
	s := deploy.Service{User: user, Files: deploy.FilesAt(at, c.project.RemapFiles(v.Files))}
	return errors.Join(c.engine.populate(ctx, id, s, nil), c.engine.removeContainer(ctx, id))
}

// volumeOwner chooses the owner of the files in a volume that the given services mount. It returns
// the image and the user of the first service that does not run as root, or else of the last
// service.
func (c *dockerCluster) volumeOwner(ctx context.Context, all []*serviceInstance,
) (image, user string, err error) {
	for _, svc := range all {
		image, user = cmp.Or(svc.image, c.spec.Image), svc.User
		info, err := c.inspectImage(ctx, image)
		if err != nil {
			return "", "", err
		}
		if svc.node != nil {
			user = cmp.Or(c.spec.System.Command(svc.node.Node, c.Nodes()).User, user)
		}
		if user = cmp.Or(user, info.User); !isRoot(user) {
			break
		}
	}
	return image, user, nil
}

func isRoot(user string) bool {
	name, _, _ := strings.Cut(user, ":")
	return slices.Contains([]string{"", "0", "root"}, name)
}

// removeVolumes removes volumes that no container mounts.
func (c *dockerCluster) removeVolumes(ctx context.Context, names []string) error {
	for _, name := range names {
		if err := ignoreGone(c.engine.cli.VolumeRemove(ctx, name, false)); err != nil {
			return err
		}
		c.volumes.Delete(name)
		c.fillOnce.Delete(name)
	}
	return nil
}
