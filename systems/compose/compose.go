// Package compose reads a cluster from Compose files, with the library that Docker Compose uses.
package compose

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/format"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Request says which services of which files form a cluster.
type Request struct {
	// Files are merged in order, as by several -f flags.
	Files []string
	// Env has variables for interpolation. They take precedence over the environment and .env.
	Env map[string]string
	// Kinds has the services that are nodes.
	Kinds []Kind
	// The cluster also has the services in Services, the services with one of the Profiles, and every
	// service that another of its services depends on.
	Services, Profiles []string
}

// Kind is a set of nodes that run the same build.
type Kind struct {
	// Services has the names of the services. A service gives a node for each replica.
	Services []string
	// Data has the path of the data directory: either one path for all nodes, or one for each node.
	// If it is empty, each node's only volume is its data directory. Nodes of the first kind must
	// have such a volume; other nodes may have no data.
	Data []string
}

// Read returns the cluster. The error names each service and key that cannot be honoured.
func Read(ctx context.Context, q Request) (*deploy.Cluster, error) {
	project, used, err := load(ctx, q.Files, q.Env)
	if err == nil {
		project, err = q.selectServices(project)
	}
	if err != nil {
		return nil, err
	}
	unresolved := project
	if project, err = project.WithServicesEnvironmentResolved(true); err != nil {
		return nil, used.withoutSecrets(err)
	}
	r := reader{project: project, unresolved: unresolved, hostDataDirs: map[string]bool{},
		copies: map[string][]deploy.File{}}
	r.Subnets = subnetsOf(project)
	used.addPassedOn(project)
	r.FromCaller, r.Unset = used.fromCaller, used.advice()
	if r.Unset != "" {
		r.addNote("%s", r.Unset)
	}
	r.addProjectNotes()
	for _, k := range q.Kinds {
		r.addKind(k)
	}
	var others []string
	for _, name := range project.ServiceNames() {
		if !slices.Contains(q.nodes(), name) {
			others = append(others, name)
			for _, c := range replicasOf(project.Services[name]) {
				r.Others = append(r.Others, r.convert(c, ""))
			}
		}
	}
	r.addListNote("these services stay with the majority in a partition, and get no other faults: %s",
		others)
	if len(r.errs) == 0 {
		r.addAllMounts()
	}
	return &r.Cluster, errors.Join(r.errs...)
}

// nodes returns the services of all kinds.
func (q Request) nodes() (names []string) {
	for _, k := range q.Kinds {
		names = append(names, k.Services...)
	}
	return names
}

// reader collects the containers of a project.
type reader struct {
	deploy.Cluster
	// unresolved is the project as it was before env_file was read.
	project, unresolved *types.Project
	errs                []error

	hostDataDirs map[string]bool          // the directories of the host in which nodes keep their data
	copies       map[string][]deploy.File // by their paths on the host
	// copiedDirs lists the writable host directories that are copied into a run, and emptiedDirs
	// lists the host directories that start empty.
	copiedDirs, emptiedDirs []string
}

// addError records the error of a service, unless it is nil or another replica had the same error.
func (r *reader) addError(service string, err error) {
	if err == nil {
		return
	}
	err = fmt.Errorf("service %s: %w", service, err)
	if !slices.ContainsFunc(r.errs, func(e error) bool { return e.Error() == err.Error() }) {
		r.errs = append(r.errs, err)
	}
}

func (r *reader) addKind(k Kind) {
	var all []replica
	for _, name := range k.Services {
		replicas := replicasOf(r.project.Services[name])
		all = append(all, replicas...)
		if len(replicas) == 0 {
			r.addError(name, errors.New("it has no replicas; remove it from the nodes"))
		}
	}
	r.Counts = append(r.Counts, len(all))
	if len(k.Data) > 1 && len(k.Data) != len(all) {
		r.errs = append(r.errs, fmt.Errorf("node.data has %d paths for %d nodes; want one path, or "+
			"a path for each node", len(k.Data), len(all)))
		return
	}
	first := len(r.Nodes)
	for i, c := range all {
		var given string
		if len(k.Data) > 0 {
			given = k.Data[i%len(k.Data)]
		}
		// Only the nodes of the first kind must have a data directory.
		data, err := dataOf(c.ServiceConfig, given, len(r.Counts) == 1)
		r.addError(c.Name, err)
		if data == "" && err == nil {
			r.addNote("%s has no volume and no node.data, so disk faults skip this service", c.Name)
		}
		n := r.convert(c, data)
		r.Nodes = append(r.Nodes, n)
		if !n.SameBuild(r.Nodes[first]) {
			r.errs = append(r.errs, fmt.Errorf("the nodes %s and %s differ in image or build: "+
				"give them the same build, or name them under different kinds", r.Nodes[first].Name, n.Name))
		}
	}
}

// loadProject reads the files with all their profiles. It does not read env_file yet, since the
// files of services that are not started may be missing.
func loadProject(ctx context.Context, files []string, used *variables) (*types.Project, error) {
	logrus.SetLevel(logrus.ErrorLevel) // the library's warnings would be repeated for every run
	var vars []string
	for name, value := range used.given {
		vars = append(vars, name+"="+value)
	}
	options, err := cli.NewProjectOptions(files, cli.WithEnv(vars),
		cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv, cli.WithProfiles([]string{"*"}),
		cli.WithoutEnvironmentResolution, cli.WithoutLabelsResolution, cli.WithLoadOptions(used.record),
		cli.WithResourceLoader(&limitGuard{dirs: []string{"."}}))
	if err != nil {
		return nil, err
	}
	p, err := options.LoadProject(ctx)
	if err != nil { // the name of the directory may yield no name for the project
		options.Name = "raftcheck"
		p, err = options.LoadProject(ctx)
	}
	if err == nil {
		shareBuilds(p)
		restoreOneLetterVolumes(p)
	}
	return p, err
}

// restoreOneLetterVolumes corrects mounts such as d:/data and d:/data:ro if the project declares
// the volume d. The library takes that name for a Windows drive.
func restoreOneLetterVolumes(p *types.Project) {
	for _, s := range p.Services {
		for i, v := range s.Volumes {
			name, rest, _ := strings.Cut(strings.TrimPrefix(v.Source+":"+v.Target, ":"), ":")
			_, declared := p.Volumes[name]
			isTakenForDrive := declared && !path.IsAbs(v.Target) && path.IsAbs(rest)
			if !isTakenForDrive {
				continue
			}
			if mount, err := format.ParseVolume("volume:" + rest); err == nil {
				mount.Source = name
				s.Volumes[i] = mount
			}
		}
	}
}

// shareBuilds gives a service's build to the other services that name the resulting image.
func shareBuilds(p *types.Project) {
	builds := map[string]*types.BuildConfig{}
	normal := func(image string) string { return strings.TrimSuffix(image, ":latest") }
	for _, name := range p.ServiceNames() {
		if s := p.Services[name]; s.Build != nil {
			images := []string{s.Image}
			if s.Image == "" {
				images = []string{p.Name + "-" + name, p.Name + "_" + name} // Compose's default names
			}
			for _, image := range append(images, s.Build.Tags...) {
				builds[normal(image)] = s.Build
			}
		}
	}
	for name, s := range p.Services {
		if s.Build == nil {
			s.Build = builds[normal(s.Image)]
			p.Services[name] = s
		}
	}
}

// selectServices returns the project with only the services of the cluster.
func (q Request) selectServices(p *types.Project) (*types.Project, error) {
	names := slices.Concat(q.nodes(), q.Services)
	for i, name := range names {
		if _, known := p.Services[name]; !known {
			return nil, fmt.Errorf("there is no service %q%s", name, phrase.Suggest(name, p.ServiceNames()))
		}
		if slices.Index(names, name) < i {
			return nil, fmt.Errorf("the service %s is listed twice", name)
		}
	}
	for _, profile := range q.Profiles {
		before := len(names)
		for _, name := range p.ServiceNames() {
			if slices.Contains(p.Services[name].Profiles, profile) {
				names = append(names, name)
			}
		}
		if len(names) == before {
			return nil, fmt.Errorf("no service has the profile %q", profile)
		}
	}
	for _, s := range p.Services { // an optional dependency does not activate a profile
		maps.DeleteFunc(s.DependsOn, func(name string, d types.ServiceDependency) bool {
			return !d.Required && len(p.Services[name].Profiles) > 0 && !slices.Contains(names, name)
		})
	}
	return p.WithSelectedServices(names)
}

// fromEnvFile returns the names of the variables of s that have a value from its env_file.
// unresolved is the project before those files were read.
func fromEnvFile(unresolved *types.Project, s deploy.Service) (names []string) {
	service := unresolved.Services[s.Origin]
	// Resolve the env files on their own, since the service's "environment" key may repeat one of
	// their values, as ${NAME} does if the env file is .env.
	onlyFiles := service
	onlyFiles.Environment = nil
	alone, err := types.Project{Environment: unresolved.Environment, Services: types.Services{
		s.Name: onlyFiles}}.WithServicesEnvironmentResolved(true)
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		_, declared := service.Environment[name]
		// An error means that the file depends on "environment".
		mayRepeatFile := err != nil ||
			reflect.DeepEqual(alone.Services[s.Name].Environment[name], new(s.Env[name]))
		if !declared || mayRepeatFile {
			names = append(names, name)
		}
	}
	return names
}
