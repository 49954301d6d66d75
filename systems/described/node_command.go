package described

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/raftcheck/raftcheck/harness/deploy"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
	"github.com/raftcheck/raftcheck/systems/internal/traceenv"
)

// Command implements [sut.System].
func (s *System) Command(self sut.Node, all []sut.Node) sut.Command {
	c, err := s.layout.command(self, all)
	if err != nil { // New checks the templates, so this cannot happen
		c.Args = []string{"the template of the command: " + err.Error()}
	}
	return c
}

func (l *layout) command(self sut.Node, all []sut.Node) (sut.Command, error) {
	at := l.nodeDataIn(self, all)
	return l.commandAt(at, l.spec.KindOf(at.Node).Node)
}

func (l *layout) commandAt(data tmpl.NodeData, node sysfile.NodeSpec) (c sut.Command, err error) {
	c = sut.Command{WorkDir: node.WorkDir, User: node.User, Writable: node.Writable,
		Unconfined: sysfile.IsTrue(node.Unconfined)}
	for _, kind := range l.spec.KindOf(data.Node).After {
		for _, n := range data.Kinds[kind] {
			c.After = append(c.After, sut.NodeID(n.ID))
		}
	}
	var errs [6]error
	c.Entrypoint, errs[0] = tmpl.RenderArgs(node.Entrypoint, data)
	c.Args, errs[1] = tmpl.RenderArgs(node.Args, data)
	c.Env, errs[2] = tmpl.RenderMap(node.Env, data)
	if l.spec.Trace {
		c.Env = traceenv.With(c.Env)
	}
	if len(node.Files) > 0 {
		c.Files, errs[3] = tmpl.RenderMap(node.Files, data)
	}
	c.DataDir, errs[4] = l.dataDirOf(data)
	c.FirstArgs, errs[5] = tmpl.RenderArgs(node.FirstArgs, data)
	return c, errors.Join(errs[:]...)
}

// dataDirOf returns the data directory of a node, or "" if it has none.
func (l *layout) dataDirOf(at tmpl.NodeData) (string, error) {
	if service, ok := l.serviceOf(at.Node); ok {
		return service.Data, nil
	}
	data := sysfile.ValueFor(at.Node, l.spec.KindOf(at.Node).Node.Data)
	dir, err := data.Render(at)
	if err != nil {
		return "", data.From.Wrong(err)
	}
	return dir, nil
}

// Joining implements [sut.Membership].
func (s *System) Joining(self sut.Node, members, all []sut.Node) sut.Joining {
	c, err := s.layout.joinCommand(self, members, all)
	if err != nil { // a template that fails only for some clusters
		c.Args = []string{"the template of the command: " + err.Error()}
	}
	m := s.spec.Members
	return sut.Joining{Command: c, AddFirst: m != nil && m.AddFirst, Wipe: m != nil && m.Wipe}
}

func (l *layout) joinCommand(self sut.Node, members, all []sut.Node) (sut.Command, error) {
	var join sysfile.JoinSpec
	if m := l.spec.Members; m != nil {
		join = m.Join
	}
	data := l.nodeDataIn(self, all)
	data.JoinData = tmpl.JoinData{Joining: true, Members: l.nodesOf(members, all)}
	c, err := l.commandAt(data, join.Node().WithDefaults(l.spec.KindOf(data.Node).Node))
	more, moreErr := tmpl.RenderArgs(join.MoreArgs, data)
	if service, ok := l.serviceOf(data.Node); ok && len(c.Args) == 0 && len(more) > 0 {
		c.Args = service.Command
	}
	c.Args = slices.Concat(c.Args, more)
	return c, errors.Join(err, moreErr)
}

// serviceOf returns the Compose service of n. For a joining node, it derives a service from the
// existing ones. ok is false if there is no service, for example without a Compose file.
func (l *layout) serviceOf(n tmpl.Node) (service deploy.Service, ok bool) {
	switch d := l.deployment; {
	case d == nil || n.Number < 1: // there is no service
	case n.Number <= len(d.Nodes):
		return d.Nodes[n.Number-1], true
	case l.spec.Members.Changes():
		addr, _ := netip.ParseAddr(n.Addr) // an example node has no address
		service, _ = d.Spare(n.Number, addr)
		return service, true
	}
	return service, false
}

// checkJoining returns an error if the file does not say how a node that joins is started.
func (l *layout) checkJoining() error {
	if !l.spec.Members.Changes() {
		return nil
	}
	d, from := l.deployment, l.spec.Members.From
	if d != nil && d.Counts[0] < 2 { // the first kind of node is the one that votes
		return from.Errorf("a new node is derived from the last two nodes of the Compose file: " +
			"want at least two nodes that vote")
	}
	all := l.placeholderNodes(1)
	_, err := l.joinCommand(all[len(all)-1], all[:1], all)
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
	overrides := l.spec.Members.Join.Node().WithDefaults(l.spec.AllKinds()[0].Node)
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
