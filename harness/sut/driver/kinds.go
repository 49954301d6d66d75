package driver

import (
	"cmp"
	"errors"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/system/capability"
	"github.com/raftcheck/raftcheck/internal/system/deploy"
)

var (
	_ sut.Heterogeneous = (*System)(nil)
	_ sut.Sharded       = (*System)(nil)
)

// Kinds implements [sut.Heterogeneous].
func (s *System) Kinds() (all []sut.Kind) {
	for i, k := range s.spec.Kinds {
		kind := sut.Kind{Name: k.Name, Count: s.counts[i], Votes: k.votes(), Serves: k.serves(),
			Source: sut.Source{
				Image: k.Image, Binary: s.resolve(k.Binary), Dockerfile: s.resolve(k.Dockerfile)}}
		if k.Needed != nil {
			kind.Needed = *k.Needed
		} else if !kind.Votes && !kind.Serves {
			kind.Needed = max(kind.Count, 0)
		} else if !kind.Votes && s.Promises().NeedsStandby &&
			(s.spec.includesPrimary(k) || s.spec.asksAccess(k)) {
			kind.Needed = min(kind.Count, 2) // the primary and its standby
		}
		all = append(all, kind)
	}
	return all
}

// Sharded implements [sut.Sharded].
func (s *System) Sharded() bool { return s.spec.Sharded }

// countNodes sets the names and the numbers of nodes. Until the Compose file has been read, each
// service counts as one node.
func (s *System) countNodes(ref sut.Ref) {
	for _, k := range s.spec.allKinds() {
		s.counts, s.hosts = append(s.counts, k.Count+len(k.Services)), append(s.hosts, k.Services...)
	}
	if len(ref.Counts) == len(s.counts) {
		s.counts, s.hosts = ref.Counts, ref.Hosts
	}
}

// nodeOf returns the template data of n, which is among all.
func (s *System) nodeOf(n sut.Node, all []sut.Node) node {
	number := 1 + slices.IndexFunc(all, func(m sut.Node) bool { return m.ID == n.ID })
	of := node{ID: string(n.ID), Addr: n.Addr.String(), Name: string(n.ID), Number: number,
		NumberInKind: number}
	if number >= 1 && number <= len(s.hosts) {
		of.Name = s.hosts[number-1]
	} else if number >= 1 && len(s.hosts) > 0 {
		of.Name = deploy.SpareName(s.hosts[:s.counts[0]], number)
	}
	s.spec.Attach.locate(&of)
	for ; of.kind < len(s.counts) && of.NumberInKind > s.counts[of.kind]; of.kind++ {
		of.NumberInKind -= s.counts[of.kind]
	}
	if of.kind == len(s.counts) { // the node joins later
		of.kind, of.NumberInKind = 0, s.counts[0]+of.NumberInKind
	}
	if len(s.spec.Kinds) > 0 {
		of.Kind = s.spec.Kinds[of.kind].Name
	}
	return of
}

func (s *System) nodesOf(some, all []sut.Node) []node {
	nodes := []node{}
	for _, n := range some {
		nodes = append(nodes, s.nodeOf(n, all))
	}
	return nodes
}

// kindOf returns the kind of n, with what the kind inherits.
func (s *spec) kindOf(n node) kindSpec { return s.allKinds()[n.kind] }

// votes reports whether the kind of n votes.
func (s *spec) votes(n node) bool { return len(s.Kinds) == 0 || s.Kinds[n.kind].votes() }

// portOf returns the port on which a node serves clients; 0 if it has none.
func (s *spec) portOf(n node) uint16 {
	ports := s.kindOf(n).Ports
	if count := len(ports); count > 1 && n.NumberInKind > count && s.Compose != nil &&
		ports[count-1] == ports[count-2]+1 { // as in [deploy.Cluster.Spare]
		return ports[count-1] + uint16(n.Number-count)
	}
	return cmp.Or(n.Port, valueFor(n, ports))
}

// valueFor returns the value for n in a list that has no value, a value for all nodes of a kind, or
// a value for each node. A node that joins later gets the last value.
func valueFor[T any](n node, list []T) (none T) {
	switch {
	case len(list) == 0:
		return none
	case n.NumberInKind >= 1 && n.NumberInKind <= len(list):
		return list[n.NumberInKind-1]
	}
	return list[len(list)-1]
}

// exampleNodes returns the nodes of the smallest cluster, followed by spares. They have no address.
func (s *System) exampleNodes(spares int) (all []sut.Node) {
	total := 0
	for _, count := range s.counts {
		total += count
	}
	for i := range max(total, 1) + spares {
		all = append(all, sut.Node{ID: sut.NodeID("n" + strconv.Itoa(i+1))})
	}
	return all
}

// checkNodes checks everything that depends on the number of nodes: the kinds, the lists with a
// value for each node, and the commands.
func (s *System) checkNodes() error {
	wrong := mistakes{capability.CheckKinds(s.Kinds(), func(i int, key string, err error) error {
		if key == "" {
			return s.spec.Kinds[i].From.Wrong(err)
		}
		return s.spec.Kinds[i].From.At(key).Wrong(err)
	})}
	for i, k := range s.spec.allKinds() {
		each := "each of the " + strconv.Itoa(s.counts[i]) + " nodes"
		if s.counts[i] == 0 {
			each = "each service in compose.nodes"
		}
		wrong.add(len(k.Ports) > 1 && len(k.Ports) != s.counts[i], k.From.At("port"),
			"want one port, or one for %s", each)
		wrong.add(len(k.Node.Data) > 1 && len(k.Node.Data) != s.counts[i],
			k.From.At("node").At("data"), "want one path, or one for %s", each)
	}
	if err := errors.Join(wrong...); err != nil {
		return err
	}
	all := s.exampleNodes(0)
	for _, n := range all {
		if _, err := s.command(n, all); err != nil {
			return err
		}
	}
	return s.checkJoining()
}
