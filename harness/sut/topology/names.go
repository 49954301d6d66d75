package topology

import (
	"net"
	"net/url"
	"slices"
)

// Node has the names of a node. Any name but ID may be empty.
type Node[ID ~string] struct {
	// ID is raftcheck's name: n1, n2 and so on.
	ID ID
	// Service is the name of the node's service in a Compose file.
	Service string
	// Addr is the node's IP address.
	Addr string
	// Aliases are its other names in the network: its hostname, with and without a domain, the name of
	// its container, and the aliases of networks and links. Nodes may share an alias.
	Aliases []string
}

// Find returns the index in Nodes of the node with a name, which may have a port or be the host of
// a URL. It returns -1 if no node has the name, or if several nodes share it.
//
// A service takes precedence over an alias, and both over an ID: the hosts may be n0, n1 and n2,
// and the store knows nothing of raftcheck's IDs.
func (t *Topology[ID]) Find(name string) int {
	if name = hostOf(name); name == "" {
		return -1
	}
	for _, matches := range []func(Node[ID]) bool{
		func(n Node[ID]) bool { return name == n.Service || name == n.Addr },
		func(n Node[ID]) bool { return slices.Contains(n.Aliases, name) },
		func(n Node[ID]) bool { return name == string(n.ID) },
	} {
		if i := slices.IndexFunc(t.Nodes, matches); i >= 0 {
			if slices.ContainsFunc(t.Nodes[i+1:], matches) {
				return -1
			}
			return i
		}
	}
	return -1
}

// hostOf returns the host in a URL or in "host:port", and any other name unchanged.
func hostOf(name string) string {
	if u, err := url.Parse(name); err == nil && u.Host != "" {
		return u.Hostname()
	}
	if host, _, err := net.SplitHostPort(name); err == nil {
		return host
	}
	return name
}
