package driver

import (
	"errors"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sysfile"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/tmpl"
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
		kind := sut.Kind{Name: k.Name, Count: s.counts[i], Votes: k.IsVoter(), Serves: k.ServesClients(),
			Source: sut.Source{
				Image: k.Image, Binary: s.resolvePath(k.Binary), Dockerfile: s.resolvePath(k.Dockerfile)}}
		if k.Needed != nil {
			kind.Needed = *k.Needed
		} else if !kind.Votes && !kind.Serves {
			kind.Needed = max(kind.Count, 0)
		} else if !kind.Votes && s.Promises().NeedsStandby &&
			(s.spec.IncludesPrimary(k) || s.spec.QueriesAccess(k)) {
			kind.Needed = min(kind.Count, 2) // the primary and its standby
		}
		all = append(all, kind)
	}
	return all
}

// Sharded implements [sut.Sharded].
func (s *System) Sharded() bool { return s.spec.Sharded }

// countNodes sets s.counts and s.hosts, from ref if it has them. Until the Compose file has been
// read, each service counts as one node.
func (s *System) countNodes(ref sut.Ref) {
	for _, k := range s.spec.AllKinds() {
		s.counts, s.hosts = append(s.counts, k.Count+len(k.Services)), append(s.hosts, k.Services...)
	}
	if len(ref.Counts) == len(s.counts) {
		s.counts, s.hosts = ref.Counts, ref.Hosts
	}
}

// nodeOf returns the template data of n. Its position in all determines its number and its kind.
func (s *System) nodeOf(n sut.Node, all []sut.Node) tmpl.Node {
	number := 1 + slices.IndexFunc(all, func(m sut.Node) bool { return m.ID == n.ID })
	data := tmpl.Node{ID: string(n.ID), Addr: n.Addr.String(), Name: string(n.ID), Number: number,
		NumberInKind: number}
	if number >= 1 && number <= len(s.hosts) {
		data.Name = s.hosts[number-1]
	} else if number >= 1 && len(s.hosts) > 0 {
		data.Name = deploy.SpareName(s.hosts[:s.counts[0]], number)
	}
	s.spec.Attach.SetAddress(&data)
	// Nodes are numbered kind by kind, so skip the kinds that come before this node.
	for data.KindIndex < len(s.counts) && data.NumberInKind > s.counts[data.KindIndex] {
		data.NumberInKind -= s.counts[data.KindIndex]
		data.KindIndex++
	}
	if data.KindIndex == len(s.counts) { // a node that joins later is of the first kind
		data.KindIndex, data.NumberInKind = 0, s.counts[0]+data.NumberInKind
	}
	if len(s.spec.Kinds) > 0 {
		data.Kind = s.spec.Kinds[data.KindIndex].Name
	}
	return data
}

func (s *System) nodesOf(subset, all []sut.Node) []tmpl.Node {
	nodes := []tmpl.Node{}
	for _, n := range subset {
		nodes = append(nodes, s.nodeOf(n, all))
	}
	return nodes
}

// placeholderNodes returns nodes without addresses, for rendering templates before a cluster
// exists: the initial nodes (at least one), followed by the given number of nodes that join later.
func (s *System) placeholderNodes(spares int) (all []sut.Node) {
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
	withPosition := func(i int, key string, err error) error {
		if key == "" {
			return s.spec.Kinds[i].From.Wrong(err)
		}
		return s.spec.Kinds[i].From.At(key).Wrong(err)
	}
	errs := sysfile.Errors{capability.CheckKinds(s.Kinds(), withPosition)}
	for i, k := range s.spec.AllKinds() {
		each := "each of the " + strconv.Itoa(s.counts[i]) + " nodes"
		if s.counts[i] == 0 {
			each = "each service in compose.nodes"
		}
		errs.AddIf(len(k.Ports) > 1 && len(k.Ports) != s.counts[i], k.From.At("port"),
			"want one port, or one for %s", each)
		errs.AddIf(len(k.Node.Data) > 1 && len(k.Node.Data) != s.counts[i],
			k.From.At("node").At("data"), "want one path, or one for %s", each)
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	all := s.placeholderNodes(0)
	for _, n := range all {
		if _, err := s.command(n, all); err != nil {
			return err
		}
	}
	return s.checkJoining()
}
