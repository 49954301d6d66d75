package sysfile

import (
	"errors"
	"maps"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/sut/attachspec"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// validateAttach checks the key "attach". The rendered commands are checked later, by
// package driver.
func (s *Spec) validateAttach(errs *Errors) {
	a := s.Attach
	if a == nil {
		errs.AddIf(hasKey(s.From, "attach"), s.From.At("attach"), `want "endpoints" under this key`)
		return
	}
	s.validateEndpoints(errs)
	s.validateBalancer(errs)
	s.validateAttachCommands(errs)
	errs.AddIf(a.Timeout < 0, a.From.At("timeout"), "want a duration such as 1m")
	refuse := func(in yamldoc.Value, reason string, keys ...string) {
		for _, key := range keys {
			errs.AddIf(hasKey(in, key), in.At(key), `remove this key: with "attach", %s`, reason)
		}
	}
	for _, in := range append([]yamldoc.Value{s.From}, s.From.At("kinds").List()...) {
		refuse(in, "raftcheck starts no nodes", "image", "binary", "dockerfile", "compose", "node",
			"network")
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
func (s *Spec) validateEndpoints(errs *Errors) {
	a, at, nodes := s.Attach, s.Attach.From.At, len(s.Attach.Endpoints)
	errs.AddIf(nodes == 0 && !hasKey(a.From, "load_balancer"), at("endpoints"),
		"want a list such as [db1:2379, db2:2379, db3:2379]")
	errs.AddIf(nodes > config.MaxNodes, at("endpoints"), "want at most %d nodes", config.MaxNodes)
	addrs, hosts := map[Address]bool{}, map[string]bool{}
	for i, from := range at("endpoints").List() {
		validateEndpoint(errs, from, a.Endpoints[i])
		addr := ParseAddress(a.Endpoints[i])
		errs.AddIf(addrs[addr], from, "%q is listed twice; want one endpoint for each node",
			a.Endpoints[i])
		addrs[addr], hosts[addr.Host] = true, true
	}
	for _, r := range s.AllRequests() {
		errs.AddIf(r.hasPort() && len(r.Ports) == 1 && len(hosts) < len(addrs), r.From.At("port"),
			"several endpoints share a host, where this port reaches only one node; "+
				"remove this key, list a port for each node, or give each node its own host")
	}
	errs.AddIf(nodes > 0 && a.Names != nil && len(a.Names) != nodes, at("names"),
		"want one name for each of the %d endpoints", nodes)
	for i, from := range at("names").List() {
		errs.AddIf(a.Names[i] == "" || slices.Contains(a.Names[:i], a.Names[i]), from,
			"%q: want a different name for each node", a.Names[i])
	}
	nodesInKinds := 0
	for _, k := range s.Kinds {
		nodesInKinds += k.Count
	}
	errs.AddIf(len(s.Kinds) > 0 && nodesInKinds != nodes, at("endpoints"),
		"the kinds have %d nodes; want an endpoint for each, in the order of the kinds", nodesInKinds)
}

var hostName = regexp.MustCompile(`^\w[\w-]*(\.[\w-]+)*\.?$`)

// validateEndpoint checks that endpoint has the form host:port. If it is a URL, the error does not
// quote it, since a URL may contain a password.
func validateEndpoint(errs *Errors, from yamldoc.Value, endpoint string) {
	if strings.ContainsAny(endpoint, "/@") {
		errs.AddIf(true, from, `want host:port instead of a URL; for TLS, add the key "tls: {}"`)
		return
	}
	host, port, _ := net.SplitHostPort(endpoint) // both are empty after an error
	number, portErr := strconv.ParseUint(port, 10, 16)
	_, ipErr := netip.ParseAddr(host)
	errs.AddIf(portErr != nil || number == 0 || ipErr != nil && !hostName.MatchString(host), from,
		`%q: want one host and its port, such as db1:2379 or "[fd00::1]:2379"`, endpoint)
}

// validateAttachCommands checks that the commands which inject and heal a fault come in pairs, and
// that their templates use only known names.
func (s *Spec) validateAttachCommands(errs *Errors) {
	commands, undo := s.AttachCommands()
	keys, _ := s.Attach.From.Map() // it has been decoded
	for _, from := range keys {
		action := attachspec.Action(from.Key)
		if commands[action] == nil {
			continue
		}
		heal, injects := undo[action]
		heals := slices.Contains(slices.Collect(maps.Values(undo)), action)
		errs.AddIf(len(commands[action]) == 0, from, "%w", ErrNoCommand)
		errs.AddIf(injects && commands[heal] == nil, from, "add the command %q, which heals this fault",
			heal)
		errs.AddIf(!injects && !heals && action != attachspec.Log, from,
			"add the command that injects the fault which this command heals, or remove this key")
		data := CommandData(attachspec.Call{Action: action}, tmpl.NodeData{}, tmpl.Node{})
		s.validateTemplates(errs, data, commands[action]...)
	}
	for _, a := range s.Actions() {
		errs.AddIf(a.kinds() == nil && a.From.Key != "verify", a.From, `with "attach", want a command, `+
			`such as curl, instead of a request: "raftcheck cleanup" can only run commands`)
	}
}

// ErrNoCommand says how a command must be written.
var ErrNoCommand = errors.New(`want a list of a program and its arguments, such as ` +
	`[docker, kill, "{{.Node.Name}}"]; commands run without a shell`)
