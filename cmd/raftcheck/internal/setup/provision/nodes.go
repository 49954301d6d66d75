package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"

	"github.com/raftcheck/raftcheck"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/exit"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// NodeName is the name under which this program is a raftnode.
const NodeName = "raftnode"

// nodePackage is the main package of that node in the checkout.
const nodePackage = "./cmd/" + NodeName

// maker prepares what nodes run: images on Docker, and paths of programs without it.
type maker interface {
	HaveImage(ctx context.Context, name string) (string, error)
	BuildNodeImage(ctx context.Context, binary string) (string, error)
	BuildDockerfile(ctx context.Context, path string) (string, error)
	BuildContext(ctx context.Context, b deploy.Build) (string, error)
	// BuildOf identifies the build in the result of another method.
	BuildOf(ctx context.Context, node string) (history.Build, error)
	// compile compiles a main package from the sources. overlay is a file for `go build -overlay`, or
	// "".
	compile(ctx context.Context, mainPackage, overlay string) (string, error)
	// own prepares this program as a node.
	own(ctx context.Context) (string, error)
}

// prepare prepares the builds that the request names, and identifies them.
func (q Request) prepare(ctx context.Context, m maker) (r *Ready, err error) {
	r = &Ready{}
	node := func(src sut.Source) (string, error) {
		return once(q.BuildCache, q.keyOf(src), func() (string, error) { return q.node(ctx, m, src) })
	}
	if r.Image, err = node(q.source()); err != nil {
		return nil, err
	}
	if q.Next != "" {
		src, err := ResolveBuild(q.Next, q.Runtime)
		if err == nil {
			r.Next, err = node(src)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, node := range []string{r.Image, r.Next} {
		if node == "" {
			continue
		}
		b, err := m.BuildOf(ctx, node)
		if err != nil {
			return nil, err
		}
		r.Builds = append(r.Builds, b)
	}
	return r, nil
}

// node prepares a node from its source, or from the checkout if that is empty.
func (q Request) node(ctx context.Context, m maker, src sut.Source) (string, error) {
	switch {
	case src.Image != "":
		return m.HaveImage(ctx, src.Image)
	case src.Binary != "":
		return m.BuildNodeImage(ctx, src.Binary)
	case src.Dockerfile != "":
		q.Say("building the node from %s", src.Dockerfile)
		return m.BuildDockerfile(ctx, src.Dockerfile)
	}
	if d := deploy.Of(q.System); d != nil {
		node := d.Nodes[0]
		if node.Build != nil {
			q.Say("building the service %s", node.Name)
		}
		return serviceImage(ctx, m, node)
	}
	builder := capability.Of(q.System).Builder
	if builder == nil {
		return "", exit.WithHint(fmt.Errorf("no executable or image is set for the system %s",
			q.System.Name()),
			"pass --binary FILE; with Docker, --image NAME and --dockerfile FILE also work; "+
				"examples/build.sh builds some real systems")
	}
	// The node in this program is used, unless the current directory is in a checkout whose node
	// sources differ. In that case the checkout is tested.
	checkout, err := FindCheckout()
	if builder.MainPackage() == nodePackage && (err != nil || raftcheck.ContainsNodeOf(checkout)) {
		return m.own(ctx)
	}
	q.Say("building the node from the checkout %s", checkout)
	return m.compile(ctx, builder.MainPackage(), "")
}

// serviceImage prepares the image of a service in a Compose file.
func serviceImage(ctx context.Context, m maker, s deploy.Service) (string, error) {
	if s.Build == nil {
		return m.HaveImage(ctx, s.Image)
	}
	return m.BuildContext(ctx, *s.Build)
}

// onDocker makes images.
type onDocker struct{ *docker.Engine }

func (d onDocker) own(ctx context.Context) (string, error) {
	return ownImage(ctx, d.Engine, nodePackage,
		docker.ImageSpec{Name: "raftcheck-" + NodeName, Program: NodeName, Label: NodeName})
}

func (d onDocker) compile(ctx context.Context, mainPackage, overlay string) (string, error) {
	return compileImage(ctx, d.Engine, docker.GoBuild{Package: mainPackage, Overlay: overlay},
		docker.ImageSpec{})
}

// onLocal keeps copies of programs, which do not change during a run. It treats the name of an
// image as a path.
type onLocal struct{}

func (onLocal) HaveImage(_ context.Context, path string) (string, error) {
	return local.KeepProgram(path)
}

func (onLocal) BuildNodeImage(_ context.Context, path string) (string, error) {
	return local.KeepProgram(path)
}

func (l onLocal) BuildDockerfile(ctx context.Context, _ string) (string, error) {
	return l.BuildContext(ctx, deploy.Build{})
}

func (onLocal) BuildContext(context.Context, deploy.Build) (string, error) {
	return "", exit.WithHint(errors.New("a Dockerfile needs Docker, but the runtime is local"),
		"--binary FILE")
}

func (onLocal) BuildOf(_ context.Context, path string) (b history.Build, err error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // it may have no end
		return b, fmt.Errorf("%s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return b, err
	}
	defer func() { _ = f.Close() }() // it is only read
	if b, err = history.ReadBuild(f); err != nil {
		return b, fmt.Errorf("read %s: %w", path, err)
	}
	b.Kept = path
	return b, nil
}

func (onLocal) own(context.Context) (string, error) {
	own, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find raftcheck's own executable, to run it as a node: %w", err)
	}
	return local.KeepProgramAs(own, NodeName)
}

func (onLocal) compile(ctx context.Context, mainPackage, overlay string) (kept string, err error) {
	build := docker.GoBuild{Package: mainPackage, Overlay: overlay}
	if build.Checkout, err = Sources(ctx); err != nil {
		return "", err
	}
	err = build.Run(ctx, runtime.GOARCH, func(binary string) (err error) {
		kept, err = local.KeepProgram(binary)
		return err
	})
	return kept, err
}

// Compile compiles a node's main package from the sources, and returns an image with it, or the
// path of the program on the runtime "local". overlay is a file for `go build -overlay`, or "".
func Compile(ctx context.Context, runtime, mainPackage, overlay string) (string, error) {
	if runtime == "local" {
		return onLocal{}.compile(ctx, mainPackage, overlay)
	}
	engine, err := docker.Connect(ctx, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = engine.Close() }() // only connections
	return onDocker{engine}.compile(ctx, mainPackage, overlay)
}

// FindBuild identifies the build that is now in an executable, or in an image that the engine has.
func FindBuild(ctx context.Context, src sut.Source, runtime string) (b history.Build, err error) {
	switch {
	case src.Binary != "" || runtime == "local":
		return onLocal{}.BuildOf(ctx, cmp.Or(src.Binary, src.Image))
	case runtime == "fake": // which has no images
		return history.ImageBuild(src.Image, ""), nil
	}
	engine, err := docker.Connect(ctx, nil)
	if err != nil {
		return b, err
	}
	defer func() { _ = engine.Close() }() // only connections
	return engine.BuildOf(ctx, src.Image)
}
