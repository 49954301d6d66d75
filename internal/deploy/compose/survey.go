package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
)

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
