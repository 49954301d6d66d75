package described

import (
	"context"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/systems/compose"
	"github.com/raftcheck/raftcheck/systems/compose/infer"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// ReadCompose reads the Compose file that the system names, if it names one. Only the process that
// starts the nodes calls it: clients get the names of the nodes from [sut.Ref.Aliases].
func (s *System) ReadCompose(ctx context.Context) (err error) {
	c := s.spec.Compose
	if c == nil {
		return nil
	}
	req := compose.Request{Services: c.Services, Profiles: c.Profiles}
	for _, file := range c.File {
		req.Files = append(req.Files, s.layout.resolvePath(file))
	}
	if req.Env, err = tmpl.RenderMap(c.Env, tmpl.OptionData{Options: s.layout.options}); err != nil {
		return err
	}
	infersNodes := len(c.Nodes)+len(s.spec.Kinds) == 0
	if infersNodes {
		if err := inferNodes(ctx, c, req); err != nil {
			return c.From.Wrong(err)
		}
		s.layout.counts, s.layout.hosts = []int{len(c.Nodes)}, c.Nodes
		req.Services = c.Services
	}
	if req.Kinds, err = s.layout.composeKinds(); err != nil {
		return err
	}
	d, err := compose.Read(ctx, req)
	if err != nil {
		return c.From.Wrong(err)
	}
	if infersNodes {
		d.Notes = slices.Insert(d.Notes, 0, "the nodes are "+strings.Join(c.Nodes, ", ")+
			"; to choose others, set compose.nodes")
	}
	return s.UseCompose(d)
}

// UseCompose takes the place of [System.ReadCompose] if another process has read the file.
func (s *System) UseCompose(d *deploy.Cluster) error {
	if c := s.spec.Compose; len(c.Nodes)+len(s.spec.Kinds) == 0 { // they were inferred
		for _, n := range d.Nodes {
			c.Nodes = collect.AppendUnique(c.Nodes, n.Origin)
		}
	}
	s.layout.deployment = d
	s.layout.aliases, s.layout.hosts, s.layout.counts = d.NodeAliases(), d.NodeNames(), d.Counts
	return s.checkNodes()
}

// inferNodes sets c.Nodes to the services that "raftcheck init" would choose. If c.Services is
// unset, it becomes the list of services that those nodes need.
func inferNodes(ctx context.Context, c *sysfile.ComposeSpec, req compose.Request) error {
	outlines, err := compose.Survey(ctx, req)
	if err != nil {
		return err
	}
	cluster, err := infer.From(outlines)
	if err != nil {
		return err
	}
	c.Services = sysfile.ListOr(c.Services, cluster.Needed)
	c.Nodes, err = cluster.Nodes()
	return err
}

// composeKinds returns the services of each kind of node, with their data directories. The number
// of replicas is not known yet, so the directory is rendered once for each service.
func (l *layout) composeKinds() (kinds []compose.Kind, err error) {
	all, first := l.placeholderNodes(0), 0
	for _, k := range l.spec.AllKinds() {
		kind, paths := compose.Kind{Services: k.Services}, k.Node.Data
		if len(paths) == 1 {
			paths = slices.Repeat(paths, len(k.Services))
		}
		for i, t := range paths {
			path, err := t.Render(l.nodeDataIn(all[first+min(i, len(k.Services)-1)], all))
			if err != nil {
				return nil, t.From.Wrong(err)
			}
			kind.Data = append(kind.Data, path)
		}
		if same := slices.Compact(slices.Clone(kind.Data)); len(same) == 1 {
			kind.Data = same
		}
		kinds, first = append(kinds, kind), first+len(k.Services)
	}
	return kinds, nil
}

// Deployment returns what [System.ReadCompose] has read, or nil. It is for raftcheck's runtimes.
func (s *System) Deployment() *deploy.Cluster { return s.layout.deployment }
