package driver

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/raftcheck/raftcheck/internal/deploy"
	"github.com/raftcheck/raftcheck/internal/deploy/compose"
	"github.com/raftcheck/raftcheck/internal/document"
)

// composeSpec names a Compose file and the services in it that form the cluster.
type composeSpec struct {
	From     document.Value
	File     []string        `json:"file"`
	Nodes    []string        `json:"nodes"`
	Services []string        `json:"services"`
	Profiles []string        `json:"profiles"`
	Env      map[string]text `json:"env"`
}

func (s *spec) validateCompose(wrong *mistakes) {
	for at := range s.Node.Files {
		wrong.add(!path.IsAbs(at), s.From.At("node").At("files").At(at), "want an absolute path")
	}
	for i, at := range s.Node.Writable {
		wrong.add(!path.IsAbs(at), s.From.At("node").At("writable").List()[i], "want an absolute path")
	}
	s.validateTemplates(wrong, place{}, slices.Collect(maps.Values(s.Node.Files))...)
	c := s.Compose
	wrong.add(len(s.Ports) > 1 && (c == nil || len(s.Ports) != len(c.Nodes)), s.From.At("port"),
		"want one port, or one for each service in compose.nodes")
	if c == nil {
		return
	}
	wrong.add(len(c.File) == 0, c.From, "want file, the path of the Compose file")
	wrong.add(len(c.Nodes) == 0, c.From, "want nodes, the services that are the nodes")
	wrong.add(s.Members != nil, s.From.At("members"), "it cannot be combined with compose, "+
		"which has no services for nodes that join")
	s.validateTemplates(wrong, optionsOnly{}, slices.Collect(maps.Values(c.Env))...)
}

// ReadCompose reads the Compose file that the system names, if it names one. Only the process that
// starts the nodes calls it: clients get the names of the nodes from [sut.Ref.Aliases].
func (s *System) ReadCompose(ctx context.Context) (err error) {
	c := s.spec.Compose
	if c == nil {
		return nil
	}
	q := compose.Request{Services: c.Services, Profiles: c.Profiles,
		Kinds: []compose.Kind{{Services: c.Nodes, Data: []string{s.spec.Node.Data}}}}
	for _, file := range c.File {
		q.Files = append(q.Files, s.resolve(file))
	}
	if q.Env, err = fillMap(c.Env, optionsOnly{s.options}); err != nil {
		return err
	}
	if s.deployment, err = compose.Read(ctx, q); err != nil {
		return c.From.Wrong(err)
	}
	s.aliases = s.deployment.NodeAliases()
	return nil
}

// Deployment returns what [System.ReadCompose] has read, or nil. It is for raftcheck's runtimes.
func (s *System) Deployment() *deploy.Cluster { return s.deployment }

// nameOf returns the host name of the node with a number: the name of its service, or else id.
func (s *spec) nameOf(id string, number int) string {
	if c := s.Compose; c != nil && number >= 1 && number <= len(c.Nodes) {
		return c.Nodes[number-1]
	}
	return id
}

// portOf returns the port on which a node serves clients; 0 if the file has none.
func (s *spec) portOf(n node) uint16 {
	if len(s.Ports) > 1 && n.Number >= 1 && n.Number <= len(s.Ports) {
		return s.Ports[n.Number-1]
	}
	return s.port()
}

// port returns the first port of the file, or 0.
func (s *spec) port() uint16 {
	if len(s.Ports) == 0 {
		return 0
	}
	return s.Ports[0]
}
