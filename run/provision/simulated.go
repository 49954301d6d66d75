package provision

import (
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster/docker"
	"github.com/raftcheck/raftcheck/harness/cluster/local"
	"github.com/raftcheck/raftcheck/harness/cluster/simulated"
	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/harness/sut/rights"
	"github.com/raftcheck/raftcheck/run/cli/exit"
	"github.com/raftcheck/raftcheck/simulation"
)

// openSimulated prepares the nodes of a simulation.
func (q Request) openSimulated(ctx context.Context) (*Ready, error) {
	if err := simulation.Check(); err != nil {
		return nil, exit.With(exit.Usage, exit.WithHint(err, "use --runtime docker"))
	}
	open := q.preparePrograms
	if q.UsesImages(ctx) {
		open = q.openImages
	} else if err := q.checkNamespaces(ctx); err != nil {
		return nil, err
	}
	r, err := open(ctx)
	if err != nil {
		return nil, err
	}
	r.Engine, r.Capabilities = "simulation", simulated.Abilities()
	r.Recorder, err = OwnBuild(q.Machine)
	return r, err
}

// UsesImages reports whether the nodes come from images. A simulation runs a program on this
// machine if that can create namespaces, and otherwise makes an image of it.
func (q Request) UsesImages(ctx context.Context) bool {
	if r := rights.On(q.Runtime); !r.Images || !r.HostPrograms || q.needsImages() {
		return r.Images
	}
	if q.checkNamespaces(ctx) == nil {
		return false
	}
	_, dockerErr := ChooseRuntime(ctx, q.Machine, q.Log)
	return dockerErr == nil
}

// needsImages reports whether some node or client is no program of this machine.
func (q Request) needsImages() bool {
	sources := []sut.Source{q.source(), {Image: q.UpgradeBuild}, capability.Of(q.System).Program}
	for _, k := range capability.KindsOf(q.System) {
		sources = append(sources, k.Source)
	}
	return deploy.Of(q.System) != nil || slices.ContainsFunc(sources, func(s sut.Source) bool {
		return s.Dockerfile != "" || s.Image != "" && !IsProgram(s.Image, q.Runtime)
	})
}

// openImages prepares and describes the images of all nodes and services.
func (q Request) openImages(ctx context.Context) (*Ready, error) {
	r, err := q.openDocker(ctx)
	if err != nil {
		return nil, err
	}
	inspect := func(ref string) (image deploy.Image) {
		if ref != "" && err == nil {
			image, err = r.engine.Inspect(ctx, ref)
		}
		return image
	}
	r.Simulated = &simulated.Images{Build: inspect(r.Image), Next: inspect(r.UpgradeImage),
		Others: map[string]deploy.Image{}}
	services := servicesOf(q.System)
	for _, s := range services {
		if !s.SameBuild(services[0]) && err == nil {
			var ref string
			ref, err = cached(q.BuildCache, serviceKey(s),
				func() (string, error) { return serviceImage(ctx, dockerBuilder{r.engine}, s) })
			r.Simulated.Others[s.Name] = inspect(ref)
		}
	}
	for id, ref := range r.Images {
		r.Simulated.Others[string(id)] = inspect(ref)
	}
	if err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// simulatorKey is the cache key of the [docker.Simulator] of an image.
type simulatorKey string

// Simulator returns a container that has the images of r.Simulated, and stays until m is closed.
// command is as for [docker.Runtime.StartSimulator].
func (m *Machine) Simulator(
	ctx context.Context, r *Ready, command string,
) (*docker.Simulator, error) {
	s, err := cached(m.cache(), simulatorKey(r.DriverImage), func() (*docker.Simulator, error) {
		engine, err := m.connect(ctx, nil) // it closes with m
		if err != nil {
			return nil, err
		}
		rt := docker.New(engine, docker.Config{DriverImage: r.DriverImage})
		s, err := rt.StartSimulator(ctx, command)
		if err == nil {
			m.simulators.Store(s, true)
		}
		return s, err
	})
	for _, id := range r.Simulated.IDs() {
		if err == nil {
			err = s.Load(ctx, id)
		}
	}
	return s, err
}

// OwnBuild keeps a copy of this program, and identifies it. m may be nil.
func OwnBuild(m *Machine) (history.Build, error) {
	return cached(m.cache(), "own build", func() (history.Build, error) {
		path, err := os.Executable()
		if err == nil {
			path, err = local.KeepProgramAs(path, NodeName) // so that the built-in node shares the copy
		}
		if err != nil {
			return history.Build{}, fmt.Errorf("find raftcheck's own executable: %w", err)
		}
		return localBuilder{}.BuildOf(context.Background(), path)
	})
}

// Pair returns, for each program of r, the program that has its place in other.
func (r *Ready) Pair(other *Ready) map[string]string {
	pairs := map[string]string{r.Image: other.Image, r.UpgradeImage: other.UpgradeImage}
	for id, program := range r.Images {
		pairs[program] = other.Images[id]
	}
	return pairs
}
