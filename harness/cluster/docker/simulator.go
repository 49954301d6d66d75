package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"path"
	"sync"

	dockercontainer "github.com/docker/docker/api/types/container"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/testcontainers/testcontainers-go"

	"github.com/raftcheck/raftcheck/harness/cluster/beside"
	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

// SimulatorDir is the only directory of a [Simulator] that can be written. It has a directory with
// the files of each image that was loaded, named by the image's ID.
const SimulatorDir = "/.raftcheck-simulator"

// Simulator is a container without a network in which any number of simulations run. It ends with
// the process that has started it. It may be used concurrently, and must be closed.
type Simulator struct {
	engine  *Engine
	run, id string
	command []string
	stream  *attachment // the container ends with it

	mu     sync.Mutex      // is held while an image is loaded
	loaded map[string]bool // by the IDs of images
}

// StartSimulator starts a container of [Config.DriverImage]. arg is the argument of a command of
// raftcheck that serves one simulation on its standard streams, and exits when its input ends.
func (r *Runtime) StartSimulator(ctx context.Context, arg string) (_ *Simulator, err error) {
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	provider, err := r.testcontainers()
	if err != nil {
		return nil, err
	}
	image, err := r.engine.Inspect(ctx, r.cfg.DriverImage)
	if err != nil {
		return nil, err
	}
	if len(image.Entrypoint) > 1 { // the loader, which is then /proc/self/exe
		return nil, &Error{Problem: "only a static raftcheck can simulate a system with program.image",
			Advice: "build raftcheck with CGO_ENABLED=0, or use --runtime docker"}
	}
	s := &Simulator{engine: r.engine, run: "simulator-" + rand.Text(), loaded: map[string]bool{},
		command: append(image.Entrypoint, arg)}
	ctr, err := provider.CreateContainer(ctx, testcontainers.ContainerRequest{
		Image: r.cfg.DriverImage, Name: runName(s.run) + "-simulator", Cmd: []string{arg},
		Labels: labels(s.run, "", "simulator", false), User: "0",
		ConfigModifier: func(cfg *container.Config) {
			cfg.Image, cfg.NetworkDisabled = r.cfg.DriverImage, true
			cfg.Env = []string{sandbox.SkipProcessScan}
			cfg.OpenStdin, cfg.StdinOnce, cfg.AttachStdin, cfg.AttachStderr = true, true, true, true
			cfg.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
		},
		HostConfigModifier: simulatorPrivileges,
	})
	if err != nil {
		return nil, fmt.Errorf("create the container for simulations: %w", err)
	}
	s.id = ctr.GetContainerID()
	if s.stream, err = r.engine.attach(ctx, s.id); err == nil {
		err = r.engine.startContainer(ctx, s.id)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("start the container for simulations: %w", err), s.Close(ctx))
	}
	return s, nil
}

// simulatorPrivileges lets a container create namespaces and trace programs. It keeps the default
// capabilities too, since it passes them on to nodes.
func simulatorPrivileges(h *container.HostConfig) {
	h.NetworkMode, h.ReadonlyRootfs, h.AutoRemove = "none", true, true
	h.CapAdd = []string{"SYS_ADMIN", "SYS_PTRACE", "NET_ADMIN", "NET_RAW", "MKNOD", "AUDIT_WRITE"}
	h.SecurityOpt = []string{"seccomp=unconfined", "apparmor=unconfined", "no-new-privileges"}
	// A rootless engine mounts no further /proc while parts of the first are covered.
	h.MaskedPaths, h.ReadonlyPaths = []string{}, []string{}
	h.LogConfig = container.LogConfig{Type: "none"}
	h.Mounts = []mount.Mount{{Type: mount.TypeVolume, Target: SimulatorDir}}
}

// Load copies the files of an image into the container, unless it has them.
func (s *Simulator) Load(ctx context.Context, imageID string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.loaded[imageID] {
		return nil
	}
	if err := s.copyImage(ctx, imageID); err != nil {
		return fmt.Errorf("copy the files of the image %s for simulations: %w", imageID, err)
	}
	s.loaded[imageID] = true
	return nil
}

func (s *Simulator) copyImage(ctx context.Context, imageID string) (err error) {
	e := s.engine
	createCtx, cancel := uninterruptible(ctx)
	defer cancel()
	source, err := e.createOffline(createCtx, runName(s.run)+"-copy", &container.Config{Image: imageID,
		Cmd: []string{"none"}, Labels: labels(s.run, "", "copy", false)}, &container.HostConfig{})
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := uninterruptible(ctx)
		defer cancel()
		err = errors.Join(err, e.removeContainer(ctx, source))
	}()
	var dir bytes.Buffer
	w, options := tar.NewWriter(&dir), dockercontainer.CopyToContainerOptions{}
	header := &tar.Header{Typeflag: tar.TypeDir, Name: imageID, Mode: 0o755}
	if err := errors.Join(w.WriteHeader(header), w.Close(),
		e.cli.CopyToContainer(ctx, s.id, SimulatorDir, &dir, options)); err != nil {
		return err
	}
	files, err := e.cli.ContainerExport(ctx, source)
	if err != nil {
		return err
	}
	defer files.Close()
	return e.cli.CopyToContainer(ctx, s.id, path.Join(SimulatorDir, imageID), files, options)
}

// Serve starts the container's command once more, and calls use with its standard streams.
func (s *Simulator) Serve(ctx context.Context, use func(io.ReadWriter) error) error {
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	execution, err := s.engine.cli.ContainerExecCreate(ctx, s.id, dockercontainer.ExecOptions{
		Cmd: s.command, AttachStdin: true, AttachStdout: true, AttachStderr: true})
	if err != nil {
		return beside.WithLastWords(err, s.stream.stderr.String())
	}
	hijacked, err := s.engine.cli.ContainerExecAttach(ctx, execution.ID,
		dockercontainer.ExecAttachOptions{})
	if err != nil {
		return err
	}
	stream := attachmentOf(hijacked)
	defer stream.Close()
	if err = use(stream); err != nil && stream.stderr.String() != "" {
		err = beside.WithLastWords(err, stream.stderr.String())
	}
	return err
}

// Close removes the container.
func (s *Simulator) Close(ctx context.Context) error {
	ctx, cancel := uninterruptible(ctx)
	defer cancel()
	if s.stream != nil {
		defer s.stream.Close()
	}
	return ignoreGone(s.engine.removeContainer(ctx, s.id))
}
