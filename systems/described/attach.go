package described

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// defaultCommandTimeout leaves time for ssh or kubectl to connect, and for a node to shut down.
const defaultCommandTimeout = time.Minute

// Attached returns the running cluster that the file describes, or nil. It is for raftcheck's
// runtimes, which must not change it.
func (s *System) Attached() *attachspec.Cluster { return s.attached }

// newAttachedCluster converts the key "attach" into the description that runtimes use.
func (s *System) newAttachedCluster() *attachspec.Cluster {
	a := s.spec.Attach
	commands, undo := s.spec.AttachCommands()
	c := &attachspec.Cluster{Undo: undo, Dir: s.layout.dir,
		Timeout: cmp.Or(a.Timeout, defaultCommandTimeout),
		Prefix:  s.scope.prefix, OwnData: s.scope.description, RemoveData: s.backend.removeData,
		ForRun: s.forRun, AllowMaintenance: func() { s.scope.refusesMaintenance = false },
		Commands: map[attachspec.Action]func(attachspec.Call) ([]string, error){}}
	all := s.layout.placeholderNodes(0)
	for i, n := range s.layout.nodesOf(all, all) {
		described := attachspec.Node{ID: all[i].ID, Name: n.Name, Endpoint: a.AllEndpoints()[i],
			OnlyPort: s.spec.ChecksOnlyPort(s.spec.KindOf(n))}
		if described.ID == a.BalancerID() {
			c.Balancer = described
		}
		// A load balancer counts as a node only if the file lists no nodes behind it.
		if described != c.Balancer || len(all) == 1 {
			c.Nodes = append(c.Nodes, described)
		}
	}
	for action, command := range commands {
		c.Commands[action] = func(call attachspec.Call) ([]string, error) {
			data := s.layout.commandData(sut.Node{ID: call.Node})
			peer := s.layout.nodeOf(sut.Node{ID: call.Peer}, all)
			argv, err := tmpl.RenderArgs(command, sysfile.CommandData(call, data, peer))
			if err == nil && len(argv) == 0 {
				err = command[0].From.Wrong(sysfile.ErrNoCommand)
			}
			return argv, err
		}
	}
	return c
}

// checkAttachCommands renders each command for every node, so that a broken command is found before
// any fault has been injected.
func (s *System) checkAttachCommands() error {
	var errs sysfile.Errors
	cluster := s.Attached()
	commands, _ := s.spec.AttachCommands()
	for _, action := range slices.Sorted(maps.Keys(commands)) {
		from := s.spec.Attach.From.At(string(action))
		custom := s.spec.Actions()[string(action)]
		if custom != nil {
			from = custom.From
		}
		for _, t := range commands[action] {
			errs.AddIf(s.mayShowSecret(t), t.From, "a command must not use a secret option, since commands "+
				"are shown and saved to disk; pass the secret in the environment, which commands inherit")
		}
		// A custom fault may act on the whole cluster, so its command may be the same for all nodes.
		errs = append(errs, checkCalls(cluster, action, from, custom == nil))
	}
	return errors.Join(errs...)
}

// mayShowSecret reports whether a template uses a secret option, or all options at once.
func (s *System) mayShowSecret(t tmpl.Text) bool {
	used := t.UsedOptions()
	usesAll := t.Template != nil && strings.Count(t.Root.String(), ".Options") > len(used)
	for name := range s.Secrets() {
		if usesAll || slices.Contains(used, name) {
			return true
		}
	}
	return false
}

// checkCalls renders the command of an action for each node or link. If distinct is set, the
// commands must all differ: otherwise one of them would act on a different node than the history
// records.
func checkCalls(
	c *attachspec.Cluster, action attachspec.Action, from yamldoc.Value, distinct bool,
) error {
	isLink := action == attachspec.CutLink || action == attachspec.RestoreLink
	targets := map[string]string{} // by command
	for _, n := range c.Nodes {
		for _, peer := range c.Nodes {
			// A link action needs two different nodes. Any other action is checked once for each node.
			if isLink == (n == peer) {
				continue
			}
			target, names := string(n.ID), "{{.Node.Name}}"
			if isLink {
				target = fmt.Sprintf("the link from %s to %s", peer.ID, n.ID)
				names += " and {{.Peer.Name}}"
			}
			argv, err := c.Commands[action](attachspec.Call{Action: action, Node: n.ID, Peer: peer.ID})
			command := fmt.Sprintf("%q", argv)
			switch {
			case err != nil:
				return err
			case argv[0] == "" || len(argv) == 1 && strings.Contains(argv[0], " "):
				return from.Wrong(sysfile.ErrNoCommand)
			case distinct && targets[command] != "":
				return from.Errorf(`the command is the same for %s and %s; use %s in it, and set "names" `+
					"if nodes share a host", targets[command], target, names)
			}
			targets[command] = target
		}
	}
	return nil
}

// forRun implements [attachspec.Cluster.ForRun]: it returns the same system with a new prefix.
func (s *System) forRun(abort func(error)) (sut.System, error) {
	fresh, err := New(s.ref)
	if err != nil {
		return nil, err
	}
	fresh.scope.abort, fresh.scope.refusesMaintenance = abort, true
	return fresh, nil
}
