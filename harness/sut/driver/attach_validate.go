package driver

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/system/attachspec"
)

// validateAttach checks the key "attach". The rendered commands are checked later, by
// [System.checkAttachCommands].
func (s *spec) validateAttach(errs *validationErrors) {
	a := s.Attach
	if a == nil {
		errs.addIf(hasKey(s.From, "attach"), s.From.At("attach"), `want "endpoints" under this key`)
		return
	}
	s.validateEndpoints(errs)
	s.validateBalancer(errs)
	s.validateAttachCommands(errs)
	errs.addIf(a.Timeout < 0, a.From.At("timeout"), "want a duration such as 1m")
	refuse := func(in yamldoc.Value, reason string, keys ...string) {
		for _, key := range keys {
			errs.addIf(hasKey(in, key), in.At(key), `remove this key: with "attach", %s`, reason)
		}
	}
	for _, in := range append([]yamldoc.Value{s.From}, s.From.At("kinds").List()...) {
		refuse(in, "raftcheck starts no nodes", "image", "binary", "dockerfile", "compose", "node")
		refuse(in, "each endpoint has its port", "port")
	}
	for _, v := range s.Variants {
		refuse(v.From, "the endpoints set the cluster size", "nodes")
	}
	refuse(s.From.At("program"), "the client program runs on this machine", "image")
}

// hasKey reports whether a map has a key, with or without a value.
func hasKey(in yamldoc.Value, key string) bool {
	values, _ := in.Map() // any other value has no keys
	return slices.ContainsFunc(values, func(v yamldoc.Value) bool { return v.Key == key })
}

// validateEndpoints checks the endpoints, and that the ports, names and kinds in the file are
// consistent with them.
func (s *spec) validateEndpoints(errs *validationErrors) {
	a, at, nodes := s.Attach, s.Attach.From.At, len(s.Attach.Endpoints)
	errs.addIf(nodes == 0 && !hasKey(a.From, "load_balancer"), at("endpoints"),
		"want a list such as [db1:2379, db2:2379, db3:2379]")
	errs.addIf(nodes > config.MaxNodes, at("endpoints"), "want at most %d nodes", config.MaxNodes)
	addrs, hosts := map[address]bool{}, map[string]bool{}
	for i, from := range at("endpoints").List() {
		validateEndpoint(errs, from, a.Endpoints[i])
		addr := parseAddress(a.Endpoints[i])
		errs.addIf(addrs[addr], from, "%q is listed twice; want one endpoint for each node",
			a.Endpoints[i])
		addrs[addr], hosts[addr.host] = true, true
	}
	for _, r := range s.allRequests() {
		errs.addIf(r.Port != 0 && len(hosts) < len(addrs), r.From.At("port"),
			"several endpoints share a host, where this port reaches only one node; "+
				"remove this key, or give each node its own host")
	}
	errs.addIf(nodes > 0 && a.Names != nil && len(a.Names) != nodes, at("names"),
		"want one name for each of the %d endpoints", nodes)
	for i, from := range at("names").List() {
		errs.addIf(a.Names[i] == "" || slices.Contains(a.Names[:i], a.Names[i]), from,
			"%q: want a different name for each node", a.Names[i])
	}
	nodesInKinds := 0
	for _, k := range s.Kinds {
		nodesInKinds += k.Count
	}
	errs.addIf(len(s.Kinds) > 0 && nodesInKinds != nodes, at("endpoints"),
		"the kinds have %d nodes; want an endpoint for each, in the order of the kinds", nodesInKinds)
}

var hostName = regexp.MustCompile(`^\w[\w-]*(\.[\w-]+)*\.?$`)

// validateEndpoint checks that endpoint has the form host:port. If it is a URL, the error does not
// quote it, since a URL may contain a password.
func validateEndpoint(errs *validationErrors, from yamldoc.Value, endpoint string) {
	if strings.ContainsAny(endpoint, "/@") {
		errs.addIf(true, from, `want host:port instead of a URL; for TLS, add the key "tls: {}"`)
		return
	}
	host, port, _ := net.SplitHostPort(endpoint) // both are empty after an error
	number, portErr := strconv.ParseUint(port, 10, 16)
	_, ipErr := netip.ParseAddr(host)
	errs.addIf(portErr != nil || number == 0 || ipErr != nil && !hostName.MatchString(host), from,
		`%q: want one host and its port, such as db1:2379 or "[fd00::1]:2379"`, endpoint)
}

// validateAttachCommands checks that the commands which inject and heal a fault come in pairs, and
// that their templates use only known names.
func (s *spec) validateAttachCommands(errs *validationErrors) {
	commands, undo := s.attachCommands()
	keys, _ := s.Attach.From.Map() // it has been decoded
	for _, from := range keys {
		action := attachspec.Action(from.Key)
		if commands[action] == nil {
			continue
		}
		heal, injects := undo[action]
		heals := slices.Contains(slices.Collect(maps.Values(undo)), action)
		errs.addIf(len(commands[action]) == 0, from, "%w", errNoCommand)
		errs.addIf(injects && commands[heal] == nil, from, "add the command %q, which heals this fault",
			heal)
		errs.addIf(!injects && !heals && action != attachspec.Log, from,
			"add the command that injects the fault which this command heals, or remove this key")
		s.validateTemplates(errs, commandData(attachspec.Call{Action: action}, nodeData{}, node{}),
			commands[action]...)
	}
	for _, a := range s.actions() {
		errs.addIf(a.Command == nil && a.From.Key != "verify", a.From, `with "attach", want a command, `+
			`such as curl, instead of a request: "raftcheck cleanup" can only run commands`)
	}
}

var errNoCommand = errors.New(`want a list of a program and its arguments, such as ` +
	`[docker, kill, "{{.Node.Name}}"]; commands run without a shell`)

// checkAttachCommands renders each command for every node, so that a broken command is found before
// any fault has been injected.
func (s *System) checkAttachCommands() error {
	var errs validationErrors
	cluster := s.Attached()
	commands, _ := s.spec.attachCommands()
	for _, action := range slices.Sorted(maps.Keys(commands)) {
		from := s.spec.Attach.From.At(string(action))
		custom := s.spec.actions()[string(action)]
		if custom != nil {
			from = custom.From
		}
		for _, t := range commands[action] {
			errs.addIf(s.mayShowSecret(t), t.from, "a command must not use a secret option, since commands "+
				"are shown and saved to disk; pass the secret in the environment, which commands inherit")
		}
		// A custom fault may act on the whole cluster, so its command may be the same for all nodes.
		errs = append(errs, checkCalls(cluster, action, from, custom == nil))
	}
	return errors.Join(errs...)
}

// mayShowSecret reports whether a template uses a secret option, or all options at once.
func (s *System) mayShowSecret(t fileTemplate) bool {
	for name := range s.Secrets() {
		if used := t.usedOptions(); slices.Contains(used, name) ||
			t.Template != nil && strings.Count(t.Root.String(), ".Options") > len(used) {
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
				return from.Wrong(errNoCommand)
			case distinct && targets[command] != "":
				return from.Errorf(`the command is the same for %s and %s; use %s in it, and set "names" `+
					"if nodes share a host", targets[command], target, names)
			}
			targets[command] = target
		}
	}
	return nil
}
