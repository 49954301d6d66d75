package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/pod"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// withCommand returns a node's service with the settings of a command, which take precedence, and
// with the variables of [pod.Env].
func withCommand(s deploy.Service, cmd sut.Command, image imageInfo) deploy.Service {
	if len(cmd.Entrypoint) > 0 {
		s.Entrypoint = cmd.Entrypoint
	}
	if len(cmd.Args) > 0 {
		s.Command = cmd.Args
	}
	env := map[string]string{}
	maps.Copy(env, s.Env)
	maps.Copy(env, cmd.Env)
	s.Env = pod.Env(env, image.env)
	s.Data = cmp.Or(s.Data, cmd.DataDir)
	s.User, s.WorkDir = cmp.Or(cmd.User, s.User), cmp.Or(cmd.WorkDir, s.WorkDir)
	s.Files, s.Volumes = slices.Clone(s.Files), slices.Clone(s.Volumes)
	for _, path := range sortedKeys(cmd.Files) {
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

// imageInfo holds the ID of an image, and the defaults that it sets for its containers.
type imageInfo struct {
	id, user                          string
	entrypoint, command, env, volumes []string
}

// inspectImage returns the ID and the defaults of an image. It asks the engine once in each run.
func (c *dockerCluster) inspectImage(ctx context.Context, image string) (imageInfo, error) {
	c.imagesMu.Lock()
	defer c.imagesMu.Unlock()
	if info, ok := c.images[image]; ok {
		return info, nil
	}
	found, err := c.engine.cli.ImageInspect(ctx, image)
	if err != nil {
		return imageInfo{}, fmt.Errorf("look for image %s: %w", image, err)
	}
	info := imageInfo{id: found.ID}
	if cfg := found.Config; cfg != nil {
		info = imageInfo{id: found.ID, user: cfg.User, entrypoint: cfg.Entrypoint, command: cfg.Cmd,
			env: cfg.Env, volumes: sortedKeys(cfg.Volumes)}
	}
	c.images[image] = info
	return info, nil
}

// commandOf returns the program and the arguments with which a service of this image starts.
func (i imageInfo) commandOf(s deploy.Service) []string {
	switch {
	case s.Entrypoint != nil:
		return slices.Concat(s.Entrypoint, s.Command)
	case len(s.Command) > 0:
		return slices.Concat(i.entrypoint, s.Command)
	}
	return slices.Concat(i.entrypoint, i.command)
}

// createContainer creates the container of a service, with its volumes and files. configureHost
// sets what differs between nodes and other services. The caller must already have applied
// [dockerCluster.remapAddresses] to s.
func (c *dockerCluster) createContainer(
	ctx context.Context, s deploy.Service, req testcontainers.ContainerRequest,
	configureHost func(*container.HostConfig),
) (testcontainers.Container, error) {
	info, err := c.inspectImage(ctx, req.Image)
	if err != nil {
		return nil, err
	}
	s.Volumes = volumesOf(s, info.volumes)
	s.User = cmp.Or(s.User, info.user)
	mounts, err := c.mountsOf(ctx, s)
	if err != nil {
		return nil, err
	}
	// The engine copies files only into a container that is not read-only, so needsCopy overrides
	// s.ReadOnly below. Changing the owner of a volume is a copy too.
	needsCopy := len(s.Files) > 0 || !isRoot(s.User) && len(mounts) > 0
	req.Cmd, req.Env = s.Command, s.Env
	req.ConfigModifier = func(cfg *container.Config) {
		c.restoreRequest(cfg, req.Image)
		cfg.Entrypoint, cfg.User, cfg.WorkingDir = s.Entrypoint, s.User, s.WorkDir
		if s.Entrypoint != nil && len(s.Entrypoint) == 0 {
			cfg.Entrypoint = []string{""} // removes the entry point of the image
		}
		cfg.OpenStdin = s.OpenStdin
		// Disable the health check, since its processes would count as processes of the node.
		cfg.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
	}
	req.HostConfigModifier = func(h *container.HostConfig) {
		restrict(h)
		h.ReadonlyRootfs = s.ReadOnly && !needsCopy
		h.CapAdd, h.CapDrop = s.CapAdd, s.CapDrop
		if !slices.Contains(s.CapDrop, "ALL") {
			h.SecurityOpt = nil // a start script may use su or sudo
		}
		h.Mounts, h.Tmpfs = mounts, s.Tmpfs
		h.LogConfig = c.engine.readableLog(c.spec.LogLimit)
		configureHost(h)
		h.GroupAdd, h.ShmSize = s.Groups, s.ShmBytes
		for _, u := range s.Ulimits {
			h.Ulimits = append(h.Ulimits, &container.Ulimit{Name: u.Name, Soft: u.Soft, Hard: u.Hard})
		}
	}
	ctr, err := c.provider.CreateContainer(ctx, req)
	if err != nil {
		return nil, fmt.Errorf("create its container: %w", err)
	}
	if needsCopy {
		if err := c.engine.populate(ctx, ctr.GetContainerID(), s, mounts); err != nil {
			return nil, fmt.Errorf("copy files into its container: %w", err)
		}
	}
	return ctr, nil
}

// populate copies the files of a service into its container, and makes the service's user the owner
// of these files and of the writable volumes. A new volume belongs to root unless the image has
// that directory.
func (e *Engine) populate(ctx context.Context, id string, s deploy.Service, mounts []mount.Mount,
) error {
	uid, gid, err := e.idsOf(ctx, id, s.User)
	if err != nil {
		return err
	}
	var dirs []deploy.File
	for _, m := range mounts {
		if m.ReadOnly || uid == 0 {
			continue
		}
		dir := m.Target
		stat, err := e.cli.ContainerStatPath(ctx, id, dir)
		if err == nil && stat.Mode.Type() == fs.ModeSymlink { // the volume is where the link leads
			dir = stat.LinkTarget
			stat, err = e.cli.ContainerStatPath(ctx, id, dir)
		}
		if err != nil {
			return err
		}
		dirs = append(dirs, deploy.File{Path: dir, Mode: stat.Mode})
	}
	var buf bytes.Buffer
	w := tar.NewWriter(&buf)
	for _, f := range slices.Concat(dirs, s.Files) {
		h := &tar.Header{Name: strings.TrimPrefix(f.Path, "/"), Mode: int64(f.Mode.Perm()), Uid: uid,
			Gid: gid, ModTime: time.Now()}
		if f.Mode&fs.ModeSticky != 0 { // a directory that all users share, like /tmp
			if stat, err := e.cli.ContainerStatPath(ctx, id, f.Path); err == nil && !stat.Mode.IsDir() {
				continue // keep a symbolic link of the image, as "docker run" does
			}
			h.Mode |= 0o1000
			h.Uid, h.Gid = 0, 0
		}
		switch f.Mode.Type() {
		case fs.ModeDir:
			h.Typeflag = tar.TypeDir
		case fs.ModeSymlink:
			h.Typeflag, h.Linkname = tar.TypeSymlink, f.Content
		default:
			h.Typeflag, h.Size = tar.TypeReg, int64(len(f.Content))
		}
		if err := w.WriteHeader(h); err != nil {
			return err
		}
		if _, err := io.WriteString(w, f.Content[:h.Size]); err != nil {
			return err
		}
	}
	if err := w.Close(); err != nil {
		return err
	}
	return e.cli.CopyToContainer(ctx, id, "/", &buf, dockercontainer.CopyToContainerOptions{})
}

// idsOf returns the numeric IDs of a user, given as USER or USER:GROUP, in a container. GROUP is
// ignored unless USER and GROUP are both numbers. That is enough, since the user can access its own
// files whatever their group.
func (e *Engine) idsOf(ctx context.Context, id, user string) (uid, gid int, err error) {
	name, group, _ := strings.Cut(user, ":")
	if name == "" || name == "root" {
		return 0, 0, nil
	}
	if uid, err = strconv.Atoi(name); err == nil {
		gid, _ = strconv.Atoi(group) // root's group if there is no number
		return uid, gid, nil
	}
	archive, _, err := e.cli.CopyFromContainer(ctx, id, "/etc/passwd")
	if err != nil {
		return 0, 0, fmt.Errorf("look up the user %s: %w", name, err)
	}
	defer archive.Close()
	r := tar.NewReader(archive)
	var passwd []byte
	if _, err = r.Next(); err == nil {
		passwd, err = io.ReadAll(io.LimitReader(r, 1<<20))
	}
	if err != nil {
		return 0, 0, fmt.Errorf("look up the user %s: %w", name, err)
	}
	for line := range strings.Lines(string(passwd)) {
		if f := strings.Split(line, ":"); len(f) > 3 && f[0] == name {
			_, err = fmt.Sscan(f[2]+" "+f[3], &uid, &gid)
			return uid, gid, err
		}
	}
	return 0, 0, fmt.Errorf("the user %s is not in /etc/passwd of the image", name)
}
