package driver

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

// joinSpec says how the command of a node that joins differs from the command of a founder.
type joinSpec struct {
	Entrypoint []text          `json:"entrypoint"`
	Args       []text          `json:"args"`
	MoreArgs   []text          `json:"more_args"` // follow the other arguments
	Env        map[string]text `json:"env"`
	Files      map[string]text `json:"files"`
}

func (j joinSpec) node() nodeSpec {
	return nodeSpec{Entrypoint: j.Entrypoint, Args: j.Args, Env: j.Env, Files: j.Files}
}

// Joining implements [sut.Membership].
func (s *System) Joining(self sut.Node, members, all []sut.Node) sut.Joining {
	c, err := s.joinCommand(self, members, all)
	if err != nil { // a template that fails only for some clusters
		c.Args = []string{"the template of the command: " + err.Error()}
	}
	m := s.spec.Members
	return sut.Joining{Command: c, AddFirst: m != nil && m.AddFirst, Wipe: m != nil && m.Wipe}
}

func (s *System) joinCommand(self sut.Node, members, all []sut.Node) (sut.Command, error) {
	var join joinSpec
	if m := s.spec.Members; m != nil {
		join = m.Join
	}
	at := s.place(self, all)
	at.joining = joining{Joining: true, Members: s.nodesOf(members, all)}
	c, err := s.commandAt(at, join.node().over(s.spec.kindOf(at.Node).Node))
	more, badMore := fillAll(join.MoreArgs, at)
	if service, ok := s.serviceOf(at.Node); ok && len(c.Args) == 0 && len(more) > 0 {
		c.Args = service.Command
	}
	c.Args = slices.Concat(c.Args, more)
	return c, errors.Join(err, badMore)
}

// serviceOf returns the service of a node or a spare, if a Compose file has been read.
func (s *System) serviceOf(n node) (service deploy.Service, ok bool) {
	switch d := s.deployment; {
	case d == nil || n.Number < 1:
	case n.Number <= len(d.Nodes):
		return d.Nodes[n.Number-1], true
	case s.spec.Members != nil:
		addr, _ := netip.ParseAddr(n.Addr) // an example node has no address
		service, _ = d.Spare(n.Number, addr)
		return service, true
	}
	return service, false
}

// checkJoining returns an error if the file does not say how a node that joins is started.
func (s *System) checkJoining() error {
	if s.spec.Members == nil {
		return nil
	}
	d, from := s.deployment, s.spec.Members.From
	if d != nil && d.Counts[0] < 2 {
		return from.Errorf("a new node is derived from the last two nodes of the Compose file: " +
			"want at least two nodes that vote")
	}
	all := s.exampleNodes(1)
	_, err := s.joinCommand(all[len(all)-1], all[:1], all)
	if err != nil || d == nil {
		return err
	}
	var wrong mistakes
	want := func(missing bool, what, key string) {
		wrong.add(missing, from, "cannot derive a new node from %s and %s: they differ in %s by more "+
			"than their names and numbers; set members.join.%s", d.Nodes[d.Counts[0]-2].Name,
			d.Nodes[d.Counts[0]-1].Name, what, key)
	}
	_, unclear := d.Spare(len(all), netip.Addr{})
	set := s.spec.Members.Join.node().over(s.spec.allKinds()[0].Node)
	want(unclear.Entrypoint && len(set.Entrypoint) == 0, "the entry point", "entrypoint")
	want(unclear.Command && len(set.Args) == 0, "the command", "args")
	for _, name := range unclear.Env {
		_, has := set.Env[name]
		want(!has, "the variable "+name, "env")
	}
	for _, path := range unclear.Files {
		_, has := set.Files[path]
		want(!has, "the file "+path, "files")
	}
	return errors.Join(wrong...)
}
