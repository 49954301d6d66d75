package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"time"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/internal/services"
	"github.com/raftcheck/raftcheck/harness/deploy"
)

// Inspect returns the ID and the defaults of an image that the engine has.
func (e *Engine) Inspect(ctx context.Context, ref string) (deploy.Image, error) {
	found, err := e.cli.ImageInspect(ctx, ref)
	if err != nil {
		return deploy.Image{}, fmt.Errorf("look for image %s: %w", ref, err)
	}
	image := deploy.Image{ID: found.ID}
	if cfg := found.Config; cfg != nil {
		image = deploy.Image{ID: found.ID, User: cfg.User, WorkDir: cfg.WorkingDir,
			Entrypoint: cfg.Entrypoint, Command: cfg.Cmd, Env: cfg.Env, Volumes: sortedKeys(cfg.Volumes)}
		if h := cfg.Healthcheck; h != nil {
			image.Health = deploy.Health{Test: h.Test, Timeout: h.Timeout}
		}
	}
	return image, nil
}

// inspectImage is [Engine.Inspect], but asks the engine once in each run.
func (c *dockerCluster) inspectImage(ctx context.Context, ref string) (deploy.Image, error) {
	c.imagesMu.Lock()
	defer c.imagesMu.Unlock()
	if image, ok := c.images[ref]; ok {
		return image, nil
	}
	image, err := c.engine.Inspect(ctx, ref)
	if err == nil {
		c.images[ref] = image
	}
	return image, err
}

// createContainer creates the container of a service, with its volumes and files. configureHost
// sets what differs between nodes and other services. The caller must already have applied
// [services.Project.Remap] to s.
func (c *dockerCluster) createContainer(
	ctx context.Context, s deploy.Service, req testcontainers.ContainerRequest,
	configureHost func(*container.HostConfig),
) (testcontainers.Container, error) {
	info, err := c.inspectImage(ctx, req.Image)
	if err != nil {
		return nil, err
	}
	s.Volumes = services.VolumesOf(s, info.Volumes)
	s.User = cmp.Or(s.User, info.User)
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
