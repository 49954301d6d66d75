package provision

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/internal/version"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/systems/described"
)

// openDocker connects to the Docker engine, and prepares the images of tools, clients and nodes.
func (q Request) openDocker(ctx context.Context) (_ *Ready, err error) {
	engine, err := q.Machine.connect(ctx, q.Log)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = engine.Close() // it only closes connections
		}
	}()
	_, _ = cached(q.Machine.cache(), "dead runs", func() (bool, error) {
		q.reapDead(ctx, engine)
		return true, nil
	})
	r, cfg, capabilities := &Ready{}, docker.Config{Log: q.Log}, []wire.Ability(nil)
	g, groupCtx := errgroup.WithContext(ctx)
	g.Go(func() (err error) {
		cfg.ToolImage, err = cached(q.Machine.cache(), "tool image", func() (string, error) {
			return ToolImage(groupCtx, engine, "")
		})
		if err != nil || q.Runtime == rights.Simulated { // which has no agents
			return err
		}
		prober := docker.New(engine, cfg)
		g.Go(func() (err error) {
			cfg.ToolBinary, err = q.toolBinary(groupCtx, engine, cfg.ToolImage)
			return err
		})
		capabilities = q.probe(groupCtx, prober)
		return nil
	})
	g.Go(func() (err error) {
		if r, err = q.prepare(groupCtx, dockerBuilder{engine}); err != nil {
			return err
		}
		return q.prepareKinds(groupCtx, dockerBuilder{engine}, r)
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	if r.DriverImage, err = q.driverImage(ctx, engine, cfg.ToolImage); err != nil {
		return nil, err
	}
	r.Engine = fmt.Sprintf("Docker %s, API %s", engine.Version, engine.Speaks)
	r.RemoteCPUs, err = cached(q.Machine.cache(), "remote CPUs",
		func() (int, error) { return engine.RemoteCPUs(ctx) })
	if err != nil {
		return nil, err
	}
	r.Capabilities, r.engine = capabilities, engine
	r.Runtime, r.NewContainers = q.Runtime, q.NewContainers
	r.ToolImage, r.ToolBinary = cfg.ToolImage, cfg.ToolBinary
	return r, nil
}

// connectDocker is [Ready.Connect] for Docker.
func (r *Ready) connectDocker(
	ctx context.Context, m *Machine, log *slog.Logger,
) (_ cluster.Runtime, disconnect func(), err error) {
	engine, err := m.connect(ctx, log)
	if err != nil {
		return nil, nil, err
	}
	cfg := docker.Config{ToolImage: r.ToolImage, ToolBinary: r.ToolBinary, DriverImage: r.DriverImage,
		Log: log}
	if executable, err := os.Executable(); err == nil { // otherwise there is no reaper process
		cfg.Guardian = []string{executable, "guardian"}
	}
	if m != nil && !r.NewContainers {
		cfg.Pool = m.pool
	}
	return docker.New(engine, cfg), func() { _ = engine.Close() }, nil // it only closes connections
}

// reapDead removes what dead runs have left on the engine.
func (q Request) reapDead(ctx context.Context, engine *docker.Engine) {
	reaped, err := engine.ReapDead(ctx)
	for _, r := range reaped {
		q.Log.Info("removed the leftovers of a dead run", "run", r.ID, "items", len(r.Items))
	}
	if err != nil {
		q.Log.Warn("could not remove all leftovers of dead runs", "error", err)
	}
}

// toolBinary returns the path of this executable if containers can share it with the host, and
// otherwise "". Sharing it lets logs and operations bypass the Docker engine.
func (q Request) toolBinary(
	ctx context.Context, e *docker.Engine, toolImage string,
) (string, error) {
	const self = "/proc/self/exe" // still this program after its file was replaced
	return cached(q.Machine.cache(), "tool binary", func() (string, error) {
		if err := e.CanShare(ctx, toolImage, self); err != nil {
			q.Log.Info("logs and operations are sent through the Docker engine, which is slower than "+
				"direct access", "reason", err)
			return "", nil
		}
		return self, nil
	})
}

// driverImage returns the image of the client driver: the tool image plus the system's client
// program.
func (q Request) driverImage(
	ctx context.Context, e *docker.Engine, toolImage string,
) (string, error) {
	src := capability.Of(q.System).Program
	if src.Binary != "" {
		if _, err := (localBuilder{}).BuildOf(ctx, src.Binary); err != nil {
			return "", fmt.Errorf("read program.binary: %w", err)
		}
		if err := e.CanRun(src.Binary); err != nil && src.Image == "" {
			return "", exit.WithHint(err, "for a script, set program.image to an image with its interpreter")
		}
	}
	var err error
	if src.Image != "" {
		toolImage, err = ToolImage(ctx, e, src.Image)
	}
	if err != nil || src.Binary == "" {
		return toolImage, err
	}
	return e.BuildImage(ctx, docker.ImageSpec{
		Name: "raftcheck-driver", Binary: src.Binary, Label: "driver", From: toolImage, KeepEntry: true,
		Program: strings.TrimPrefix(described.ProgramPath, "/"), Verbatim: src.Image != "",
	})
}

// ToolPath is the path of this executable in a [ToolImage].
const ToolPath = "/raftcheck"

// ToolImage returns an image that contains this executable, which also serves as the agent beside
// each node and as the client driver. from names the base image, or is "" for none. The image is
// built if it does not exist.
func ToolImage(ctx context.Context, e *docker.Engine, from string) (string, error) {
	return imageOfSelf(ctx, e, "./cmd/raftcheck",
		docker.ImageSpec{Name: "raftcheck-tools", Program: ToolPath[1:], Label: "tools", From: from})
}

// imageOfSelf returns an image with this program. If the engine has another operating system or CPU
// architecture, mainPackage is compiled for the engine instead.
func imageOfSelf(
	ctx context.Context, e *docker.Engine, mainPackage string, spec docker.ImageSpec,
) (string, error) {
	executable, err := os.Executable()
	if err == nil {
		err = e.CanRun(executable)
	}
	switch {
	case err == nil:
		spec.Binary = executable
		return e.BuildImage(ctx, spec)
	case version.IsExtended() && mainPackage != nodePackage: // raftcheck's sources lack the extensions
		return "", exit.WithHint(fmt.Errorf("cannot use this executable to run the clients in a "+
			"container: %w", err),
			"build it for the CPU architecture of the Docker engine, and run it there")
	}
	return compileImage(ctx, e, docker.GoBuild{Package: mainPackage}, spec)
}

func compileImage(
	ctx context.Context, e *docker.Engine, b docker.GoBuild, spec docker.ImageSpec,
) (ref string, err error) {
	if b.Checkout, err = Sources(ctx); err == nil {
		ref, err = e.BuildGoImage(ctx, b, spec)
	}
	if err != nil {
		return "", fmt.Errorf("make the image of %s: %w", b.Package, err)
	}
	return ref, nil
}
