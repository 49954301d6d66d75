// Package compose reads a cluster from Compose files, with the library that Docker Compose uses.
package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
	"github.com/sirupsen/logrus"

	"github.com/raftcheck/raftcheck/internal/deploy"
	"github.com/raftcheck/raftcheck/internal/suggest"
)

// Request says which services of which files form a cluster.
type Request struct {
	// Files are merged in order, as by several -f flags.
	Files []string
	// Env has variables for interpolation. They take precedence over the environment and .env.
	Env map[string]string
	// Nodes names the services that are nodes. The cluster also has the services in Services, the
	// services with one of the Profiles, and every service that another of its services depends on.
	Nodes, Services, Profiles []string
	// Data is the path of the nodes' data. If it is empty, each node must have exactly one volume.
	Data string
}

// Read returns the cluster. The error names each service and key that cannot be honoured.
func Read(ctx context.Context, q Request) (*deploy.Cluster, error) {
	project, err := load(ctx, q.Files, q.Env)
	if err == nil {
		project, err = q.selectServices(project)
	}
	if err != nil {
		return nil, err
	}
	written := project
	if project, err = project.WithServicesEnvironmentResolved(true); err != nil {
		return nil, err
	}
	c := &deploy.Cluster{}
	var errs []error
	add := func(to *[]deploy.Service, name string, isNode bool) {
		s, err := convert(project, project.Services[name], isNode, q.Data)
		s.FromEnvFile = fromEnvFile(written, s)
		if *to = append(*to, s); err != nil {
			errs = append(errs, fmt.Errorf("service %s: %w", name, err))
		}
	}
	for _, name := range q.Nodes {
		add(&c.Nodes, name, true)
	}
	for _, name := range project.ServiceNames() {
		if !slices.Contains(q.Nodes, name) {
			add(&c.Others, name, false)
		}
	}
	for _, n := range c.Nodes {
		if first := c.Nodes[0]; n.Image != first.Image || !reflect.DeepEqual(n.Build, first.Build) {
			errs = append(errs, fmt.Errorf("the nodes %s and %s differ in image or build: "+
				"all nodes must run the same build", first.Name, n.Name))
		}
	}
	return c, errors.Join(errs...)
}

// load reads the files with all their profiles. It does not read env_file yet, since the files of
// services that are not started may be missing.
func load(ctx context.Context, files []string, env map[string]string) (*types.Project, error) {
	logrus.SetLevel(logrus.ErrorLevel) // the library's warnings would be repeated for every run
	var vars []string
	for name, value := range env {
		vars = append(vars, name+"="+value)
	}
	options, err := cli.NewProjectOptions(files, cli.WithName("raftcheck"), cli.WithEnv(vars),
		cli.WithOsEnv, cli.WithEnvFiles(), cli.WithDotEnv, cli.WithProfiles([]string{"*"}),
		cli.WithoutEnvironmentResolution, cli.WithoutLabelsResolution)
	if err != nil {
		return nil, err
	}
	return options.LoadProject(ctx)
}

// selectServices returns the project with only the services of the cluster.
func (q Request) selectServices(p *types.Project) (*types.Project, error) {
	names := slices.Concat(q.Nodes, q.Services)
	for i, name := range names {
		if _, known := p.Services[name]; !known {
			return nil, fmt.Errorf("there is no service %q%s", name, suggest.Name(name, p.ServiceNames()))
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
	return p.WithSelectedServices(names)
}

// fromEnvFile returns the names of the variables of s that have a value from its env_file. written
// is the project before those files were read.
func fromEnvFile(written *types.Project, s deploy.Service) (names []string) {
	service := written.Services[s.Name]
	// The key environment may repeat a value, as it does with ${NAME} if the file is .env.
	onlyFiles := service
	onlyFiles.Environment = nil
	alone, err := types.Project{Environment: written.Environment, Services: types.Services{
		s.Name: onlyFiles}}.WithServicesEnvironmentResolved(true)
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		_, declared := service.Environment[name]
		if !declared || err != nil || // the file depends on the key environment
			reflect.DeepEqual(alone.Services[s.Name].Environment[name], new(s.Env[name])) {
			names = append(names, name)
		}
	}
	return names
}

// Survey is what a Compose file suggests about its cluster.
type Survey struct {
	// Nodes is the largest group of services that have the same image or build, and no profile.
	// Others are the remaining services that have no profile and can be started.
	Nodes, Others []string
	// Ports has the first port that each node publishes or exposes; 0 for none.
	Ports []int
	// Data is the path of the first node's first writable volume or directory, or empty.
	Data string
	// Refused says what cannot be honoured in the nodes; it is nil if everything can.
	Refused error
}

// Examine guesses which services of a file are the nodes.
func Examine(ctx context.Context, file string) (s Survey, err error) {
	p, err := load(ctx, []string{file}, nil)
	if err != nil {
		return s, err
	}
	groups := map[string][]string{}
	for _, name := range p.ServiceNames() {
		service := p.Services[name]
		if len(service.Profiles) > 0 {
			continue
		}
		s.Others = append(s.Others, name)
		program := service.Image
		if b := service.Build; b != nil {
			program = strings.Join([]string{b.Context, b.Dockerfile, b.Target}, "\n")
		}
		groups[program] = append(groups[program], name)
	}
	for _, program := range slices.Sorted(maps.Keys(groups)) {
		if len(groups[program]) > len(s.Nodes) {
			s.Nodes = groups[program]
		}
	}
	if len(s.Nodes) == 0 {
		return s, errors.New("it has no service without a profile")
	}
	s.Nodes = withoutJobs(p, s.Nodes)
	s.Others = slices.DeleteFunc(s.Others, func(n string) bool {
		return slices.Contains(s.Nodes, n) || refusals(p.Services[n]) != nil
	})
	for _, name := range s.Nodes {
		s.Ports = append(s.Ports, firstPort(p.Services[name]))
		if err := refusals(p.Services[name]); err != nil && s.Refused == nil {
			s.Refused = fmt.Errorf("service %s: %w", name, err)
		}
	}
	s.Data = likelyData(p.Services[s.Nodes[0]])
	return s, nil
}

// withoutJobs removes the services that have neither a port nor a volume, if most services have. A
// job that forms the cluster often has the image of the nodes.
func withoutJobs(p *types.Project, names []string) []string {
	nodes := slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return firstPort(p.Services[name]) == 0 && len(p.Services[name].Volumes) == 0
	})
	if 2*len(nodes) > len(names) {
		return nodes
	}
	return names
}

func firstPort(s types.ServiceConfig) (port int) {
	if len(s.Ports) > 0 {
		return int(s.Ports[0].Target)
	}
	if len(s.Expose) > 0 {
		_, _ = fmt.Sscan(strings.Split(s.Expose[0], "/")[0], &port) // a range gives no port
	}
	return port
}

// likelyData returns the path of a service's writable volume or directory, preferably a path that
// contains the word data.
func likelyData(s types.ServiceConfig) (path string) {
	for _, v := range s.Volumes {
		if v.ReadOnly || v.Type == types.VolumeTypeTmpfs || isFile(v.Source) {
			continue
		}
		if strings.Contains(v.Target, "data") {
			return v.Target
		}
		path = cmp.Or(path, v.Target)
	}
	return path
}
