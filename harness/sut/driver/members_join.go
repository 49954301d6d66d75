package driver

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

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
	var join sysfile.JoinSpec
	if m := s.spec.Members; m != nil {
		join = m.Join
	}
	data := s.nodeDataIn(self, all)
	data.JoinData = tmpl.JoinData{Joining: true, Members: s.nodesOf(members, all)}
	c, err := s.commandAt(data, join.Node().WithDefaults(s.spec.KindOf(data.Node).Node))
	more, moreErr := tmpl.RenderArgs(join.MoreArgs, data)
	if service, ok := s.serviceOf(data.Node); ok && len(c.Args) == 0 && len(more) > 0 {
		c.Args = service.Command
	}
	c.Args = slices.Concat(c.Args, more)
	return c, errors.Join(err, moreErr)
}

// serviceOf returns the Compose service of n. For a joining node, it derives a service from the
// existing ones. ok is false if there is no service, for example without a Compose file.
func (s *System) serviceOf(n tmpl.Node) (service deploy.Service, ok bool) {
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
	all := s.placeholderNodes(1)
	_, err := s.joinCommand(all[len(all)-1], all[:1], all)
	if err != nil || d == nil {
		return err
	}
	var errs sysfile.Errors
	requireKey := func(missing bool, what, key string) {
		errs.AddIf(missing, from, "cannot derive a new node from %s and %s: they differ in %s by more "+
			"than their names and numbers; set members.join.%s", d.Nodes[d.Counts[0]-2].Name,
			d.Nodes[d.Counts[0]-1].Name, what, key)
	}
	_, ambiguous := d.Spare(len(all), netip.Addr{})
	overrides := s.spec.Members.Join.Node().WithDefaults(s.spec.AllKinds()[0].Node)
	requireKey(ambiguous.Entrypoint && len(overrides.Entrypoint) == 0, "the entry point", "entrypoint")
	requireKey(ambiguous.Command && len(overrides.Args) == 0, "the command", "args")
	for _, name := range ambiguous.Env {
		_, has := overrides.Env[name]
		requireKey(!has, "the variable "+name, "env")
	}
	for _, path := range ambiguous.Files {
		_, has := overrides.Files[path]
		requireKey(!has, "the file "+path, "files")
	}
	return errors.Join(errs...)
}
