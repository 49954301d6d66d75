package provision

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"

	"github.com/raftcheck/raftcheck"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// NodeName is the executable name under which raftcheck acts as a node of its built-in store.
const NodeName = "raftnode"

// nodePackage is the main package of that node in the checkout.
const nodePackage = "./cmd/" + NodeName

// nodeBuilder prepares the programs that nodes run. Except for BuildOf, its methods return the name
// of an image on Docker, and the path of an executable on the local runtime.
type nodeBuilder interface {
	HaveImage(ctx context.Context, name string) (string, error)
	BuildNodeImage(ctx context.Context, binary string) (string, error)
	BuildDockerfile(ctx context.Context, path string) (string, error)
	BuildContext(ctx context.Context, b deploy.Build) (string, error)
	// BuildOf identifies the build in the result of another method.
	BuildOf(ctx context.Context, node string) (history.Build, error)
	// compile compiles a main package from the sources. overlay is a file for `go build -overlay`, or
	// "".
	compile(ctx context.Context, mainPackage, overlay string) (string, error)
	// selfAsNode prepares this program as a node.
	selfAsNode(ctx context.Context) (string, error)
}

// prepare prepares the builds that the request names, and identifies them.
func (q Request) prepare(ctx context.Context, builder nodeBuilder) (r *Ready, err error) {
	r = &Ready{}
	node := func(src sut.Source) (string, error) {
		return cached(q.BuildCache, q.keyOf(src),
			func() (string, error) { return q.buildNode(ctx, builder, src) })
	}
	if r.Image, err = node(q.source()); err != nil {
		return nil, err
	}
	if q.UpgradeBuild != "" {
		src, err := ResolveBuild(q.UpgradeBuild, q.Runtime)
		if err == nil {
			r.UpgradeImage, err = node(src)
		}
		if err != nil {
			return nil, err
		}
	}
	for _, node := range []string{r.Image, r.UpgradeImage} {
		if node == "" {
			continue
		}
		b, err := builder.BuildOf(ctx, node)
		if err != nil {
			return nil, err
		}
		r.Builds = append(r.Builds, b)
	}
	return r, nil
}

// buildNode prepares a node from its source, or from the checkout if that is empty.
func (q Request) buildNode(
	ctx context.Context, builder nodeBuilder, src sut.Source,
) (string, error) {
	switch {
	case src.Image != "" && !IsProgram(src.Image, q.Runtime):
		return builder.HaveImage(ctx, src.Image)
	case src.Image != "" || src.Binary != "":
		return builder.BuildNodeImage(ctx, cmp.Or(src.Image, src.Binary))
	case src.Dockerfile != "":
		q.Progressf("building the node from %s", src.Dockerfile)
		return builder.BuildDockerfile(ctx, src.Dockerfile)
	}
	if d := deploy.Of(q.System); d != nil {
		node := d.Nodes[0]
		if node.Build != nil {
			q.Progressf("building the service %s", node.Name)
		}
		return serviceImage(ctx, builder, node)
	}
	goSource := capability.Of(q.System).Builder
	if goSource == nil {
		return "", exit.WithHint(fmt.Errorf("no executable or image is set for the system %s",
			q.System.Name()),
			"pass --binary FILE; with Docker, --image NAME and --dockerfile FILE also work; "+
				"examples/build.sh builds some real systems")
	}
	// The node in this program is used, unless the current directory is in a checkout whose node
	// sources differ. In that case the checkout is tested.
	checkout, err := FindCheckout()
	if goSource.MainPackage() == nodePackage && (err != nil || raftcheck.ContainsNodeOf(checkout)) {
		return builder.selfAsNode(ctx)
	}
	q.Progressf("building the node from the checkout %s", checkout)
	return builder.compile(ctx, goSource.MainPackage(), "")
}

// serviceImage prepares the image of a service in a Compose file.
func serviceImage(ctx context.Context, builder nodeBuilder, s deploy.Service) (string, error) {
	if s.Build == nil {
		return builder.HaveImage(ctx, s.Image)
	}
	return builder.BuildContext(ctx, *s.Build)
}

// dockerBuilder is the [nodeBuilder] of the Docker runtime.
type dockerBuilder struct{ *docker.Engine }

func (d dockerBuilder) selfAsNode(ctx context.Context) (string, error) {
	return imageOfSelf(ctx, d.Engine, nodePackage,
		docker.ImageSpec{Name: "raftcheck-" + NodeName, Program: NodeName, Label: NodeName})
}

func (d dockerBuilder) compile(ctx context.Context, mainPackage, overlay string) (string, error) {
	return compileImage(ctx, d.Engine, docker.GoBuild{Package: mainPackage, Overlay: overlay},
		docker.ImageSpec{})
}

// localBuilder is the [nodeBuilder] of the local runtime. It copies each program, so that the
// program cannot change during a run. It treats the name of an image as a path.
type localBuilder struct{}

func (localBuilder) HaveImage(_ context.Context, path string) (string, error) {
	return local.KeepProgram(path)
}

func (localBuilder) BuildNodeImage(_ context.Context, path string) (string, error) {
	return local.KeepProgram(path)
}

func (l localBuilder) BuildDockerfile(ctx context.Context, _ string) (string, error) {
	return l.BuildContext(ctx, deploy.Build{})
}

func (localBuilder) BuildContext(context.Context, deploy.Build) (string, error) {
	return "", exit.WithHint(errors.New("a Dockerfile needs Docker, but the runtime is local"),
		"--binary FILE")
}

func (localBuilder) BuildOf(_ context.Context, path string) (b history.Build, err error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() { // a pipe may never end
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

func (localBuilder) selfAsNode(context.Context) (string, error) {
	executable, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("find raftcheck's own executable, to run it as a node: %w", err)
	}
	return local.KeepProgramAs(executable, NodeName)
}

func (localBuilder) compile(
	ctx context.Context, mainPackage, overlay string,
) (kept string, err error) {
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
// path of the program on the other runtimes. overlay is a file for `go build -overlay`, or "".
func Compile(ctx context.Context, runtime, mainPackage, overlay string) (string, error) {
	if rights.On(runtime).HostPrograms {
		return localBuilder{}.compile(ctx, mainPackage, overlay)
	}
	engine, err := docker.Connect(ctx, nil)
	if err != nil {
		return "", err
	}
	defer func() { _ = engine.Close() }() // it only closes connections
	return dockerBuilder{engine}.compile(ctx, mainPackage, overlay)
}

// FindBuild identifies the build that is now in an executable, or in an image that the engine has.
func FindBuild(ctx context.Context, src sut.Source, runtime string) (b history.Build, err error) {
	switch {
	case src.Binary != "" || IsProgram(src.Image, runtime):
		return localBuilder{}.BuildOf(ctx, cmp.Or(src.Binary, src.Image))
	case runtime == "fake": // which has no images
		return history.ImageBuild(src.Image, ""), nil
	}
	engine, err := docker.Connect(ctx, nil)
	if err != nil {
		return b, err
	}
	defer func() { _ = engine.Close() }() // it only closes connections
	return engine.BuildOf(ctx, src.Image)
}
