// Package provision prepares the runtime of a run, and the program or image of its nodes. If
// neither the user nor the system names a program or image, it builds one.
package provision

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/cluster/attach"
	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/run/cli/exit"
)

// Request describes what to run, and where.
type Request struct {
	// Runtime is "docker", "local" or "sim", see [ChooseRuntime].
	Runtime string
	System  sut.System
	// Source says where nodes come from. If it is empty, the system provides the source, or they are
	// built from the checkout.
	Source sut.Source
	// UpgradeBuild is the build that nodes can be upgraded to, see [ResolveBuild]; empty for none.
	UpgradeBuild string
	// BuildCache is shared with other runs of the same builds; nil for none.
	BuildCache *Cache
	// Machine is shared with all other runs of the command; nil for none. With NewContainers the run
	// does not use its pool.
	Machine       *Machine
	NewContainers bool
	// With Probe, [Open] finds out which faults work, see [Ready].
	Probe bool
	Log   *slog.Logger
	// Progressf receives a sentence at the start of each step.
	Progressf func(format string, args ...any)
}

// Ready is the prepared runtime. The caller closes it. [Ready.Connect] needs only the exported
// fields, which can be saved as JSON.
type Ready struct {
	// Runtime is the name of the runtime. NewContainers is as in the [Request].
	Runtime       string
	NewContainers bool
	// ToolImage, ToolBinary and DriverImage are as in a [docker.Config].
	ToolImage, ToolBinary, DriverImage string
	// Image is the image of the nodes, or the path of their program.
	Image string
	// UpgradeImage is like Image, for the build to which nodes can be upgraded; empty for none.
	UpgradeImage string
	// Images overrides Image for the nodes whose kind has its own source.
	Images map[sut.NodeID]string
	// Builds identify Image and UpgradeImage.
	Builds []history.Build
	// Recorder is the build of raftcheck that records a simulated run.
	Recorder history.Build `json:",omitzero"`
	// Simulated is nil unless a simulation runs images. It is not saved, since they may have secrets.
	Simulated *simulated.Images `json:"-"`
	// Engine names the Docker version or the local runtime, for reports.
	Engine string
	// RemoteCPUs is the number of CPUs of an engine on another machine, and otherwise 0.
	RemoteCPUs int
	// Capabilities says which fault injection features work on this machine. It is nil if the request
	// did not set Probe, or if the probe failed.
	Capabilities []wire.Ability

	kinds  []kindBuild    // the builds of Images
	engine *docker.Engine // nil without Docker
}

// Close closes the connection to the engine.
func (r *Ready) Close() {
	if r.engine != nil {
		_ = r.engine.Close() // it only closes connections
	}
}

// Connect returns the runtime, which may be used until disconnect is called. m may be nil.
func (r *Ready) Connect(
	ctx context.Context, m *Machine, log *slog.Logger,
) (_ cluster.Runtime, disconnect func(), err error) {
	switch r.Runtime {
	case attachspec.Runtime:
		return attach.Runtime{}, func() {}, nil
	case "local":
		return local.New(LocalConfig(log)), func() {}, nil
	case rights.Simulated:
		return simulated.Runtime{Images: r.Simulated}, func() {}, nil
	}
	return r.connectDocker(ctx, m, log)
}

// Open prepares the runtime and the programs of a run.
func Open(ctx context.Context, q Request) (*Ready, error) { return q.open(ctx, runtime.GOOS) }

// open is [Open] on the operating system goos.
func (q Request) open(ctx context.Context, goos string) (*Ready, error) {
	if q.Runtime == attachspec.Runtime {
		return &Ready{Runtime: q.Runtime}, nil
	}
	if err := CheckOS(goos); err != nil {
		return nil, err
	}
	switch {
	case q.Runtime == rights.Simulated:
		return q.openSimulated(ctx)
	case !rights.On(q.Runtime).HostPrograms:
		return q.openDocker(ctx)
	case deploy.Of(q.System) != nil:
		return nil, exit.WithHint(
			errors.New("a Compose file needs Docker, but the runtime is "+q.Runtime),
			"raftcheck doctor says whether a Docker engine responds")
	}
	return q.openLocal(ctx)
}

// prober is a runtime that can find out which faults work.
type prober interface {
	Probe(ctx context.Context) ([]wire.Ability, error)
}

// probe detects which faults work, if q.Probe is set. If it returns nil, an unsupported fault is
// only noticed when it is injected.
func (q Request) probe(ctx context.Context, r prober) []wire.Ability {
	if !q.Probe {
		return nil
	}
	found, err := cached(q.Machine.cache(), "abilities of "+q.Runtime, func() ([]wire.Ability, error) {
		return r.Probe(ctx)
	})
	if err != nil {
		q.Log.Warn("could not detect which faults are supported", "error", err)
		return nil
	}
	return found
}

// ChooseRuntime returns the default runtime: "docker", or "local" if no Docker engine responds. In
// the latter case dockerErr says what is wrong with Docker. m may be nil.
func ChooseRuntime(
	ctx context.Context, m *Machine, log *slog.Logger,
) (name string, dockerErr error) {
	if runtime.GOOS != "linux" {
		return "docker", nil // [Open] then says how to run raftcheck in a container
	}
	engine, err := m.connect(ctx, log)
	if err == nil {
		_ = engine.Close() // it only closes connections
		return "docker", nil
	}
	log.Debug("no Docker engine", "err", err)
	return "local", err
}

// ResolveBuild resolves the name of a build to an executable, or else to an image.
func ResolveBuild(build, runtime string) (sut.Source, error) {
	info, err := os.Stat(build)
	switch {
	case err == nil && info.Mode().IsRegular():
		return sut.Source{Binary: build}, nil
	case err == nil:
		return sut.Source{}, errors.New("want an executable or an image, not a directory")
	case isPath(build) || IsProgram(build, runtime):
		return sut.Source{}, err
	}
	return sut.Source{Image: build}, nil
}

// IsProgram reports whether a runtime takes the name of an image for the path of a program.
func IsProgram(image, runtime string) bool {
	r := rights.On(runtime)
	return r.HostPrograms && (!r.Images || isPath(image))
}

// isPath reports whether a regular file has a name, or no image can have it.
func isPath(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular() ||
		strings.HasPrefix(name, ".") || filepath.IsAbs(name)
}

// source returns where the nodes of the request come from, see [SourceOf].
func (q Request) source() sut.Source { return SourceOf(q.Source, q.System) }

// SourceOf returns where nodes come from: the named source, or else the system's source. It is
// empty if the nodes are compiled from source code, or come from a Compose file.
func SourceOf(named sut.Source, system sut.System) sut.Source {
	if named == (sut.Source{}) {
		return capability.Of(system).Source()
	}
	return named
}

// DockerProblem returns the reason why Docker does not work, without the details of the failed
// request.
func DockerProblem(err error) string {
	if dockerErr, ok := errors.AsType[*docker.Error](err); ok {
		return dockerErr.Problem
	}
	return err.Error()
}

// openLocal prepares the local runtime and the node's program.
func (q Request) openLocal(ctx context.Context) (*Ready, error) {
	reaped, err := local.ReapDead("", q.Log)
	for _, run := range reaped {
		q.Log.Info("removed the leftovers of a dead run", "run", run)
	}
	if err != nil {
		q.Log.Warn("could not remove all leftovers of dead runs", "error", err)
	}
	if err := q.checkNamespaces(ctx); err != nil {
		return nil, err
	}
	r, err := q.preparePrograms(ctx)
	if err != nil {
		return nil, err
	}
	r.Engine, r.Capabilities = "Linux namespaces", q.probe(ctx, local.New(LocalConfig(q.Log)))
	return r, nil
}

// checkNamespaces returns an error if this process cannot create clusters without Docker.
func (q Request) checkNamespaces(ctx context.Context) error {
	_, err := cached(q.BuildCache, "namespaces",
		func() (bool, error) { return true, local.New(LocalConfig(q.Log)).Check(ctx) })
	return err
}

// preparePrograms prepares nodes that are programs of this machine.
func (q Request) preparePrograms(ctx context.Context) (*Ready, error) {
	key := [2]buildKey{q.keyOf(q.source()), q.keyOf(sut.Source{Binary: q.UpgradeBuild})}
	r, err := cached(q.BuildCache, key,
		func() (*Ready, error) { return q.prepare(ctx, localBuilder{}) })
	if err != nil {
		return nil, err
	}
	r = &Ready{Runtime: q.Runtime, Image: r.Image, UpgradeImage: r.UpgradeImage, Builds: r.Builds}
	return r, q.prepareKinds(ctx, localBuilder{}, r)
}

// LocalConfig says how the runtime starts this program as agent, client driver and so on.
func LocalConfig(log *slog.Logger) local.Config {
	selfCommand := func(args ...string) []string { return append([]string{"raftcheck"}, args...) }
	return local.Config{
		Fabric: selfCommand("fabric"), Pod: selfCommand("pod"), Driver: selfCommand("driver"),
		Guardian: selfCommand("guardian", "--local"), Log: log,
	}
}
