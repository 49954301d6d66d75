package sysfile

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// KindOf returns the kind of n, including the settings inherited from the top level of the file.
func (s *Spec) KindOf(n tmpl.Node) KindSpec { return s.AllKinds()[n.KindIndex] }

// Votes reports whether the kind of n votes.
func (s *Spec) Votes(n tmpl.Node) bool {
	return len(s.Kinds) == 0 || s.Kinds[n.KindIndex].IsVoter()
}

// PortOf returns the port on which a node serves clients; 0 if it has none.
func (s *Spec) PortOf(n tmpl.Node) uint16 {
	return cmp.Or(n.Port, s.portAmong(s.KindOf(n).Ports, n))
}

// PortFor returns the port of n that serves a request.
func (s *Spec) PortFor(r *OpSpec, n tmpl.Node) uint16 {
	return cmp.Or(s.portAmong(r.Ports, n), s.PortOf(n))
}

// portAmong returns the port of n, given the value of a key "port".
func (s *Spec) portAmong(ports []uint16, n tmpl.Node) uint16 {
	// If the Compose nodes have consecutive ports, a joining node continues the sequence.
	count := len(ports)
	areConsecutive := count > 1 && ports[count-1] == ports[count-2]+1
	joinsLater := n.NumberInKind > count
	if s.Compose != nil && areConsecutive && joinsLater { // as in [deploy.Cluster.Spare]
		return ports[count-1] + uint16(n.Number-count)
	}
	return ValueFor(n, ports)
}

// ValueFor returns the element of list that applies to n. The list is empty, has one element for
// all nodes of the kind, or has one for each node. A node that joins later gets the last element.
func ValueFor[T any](n tmpl.Node, list []T) (zeroValue T) {
	switch {
	case len(list) == 0:
		return zeroValue
	case n.NumberInKind >= 1 && n.NumberInKind <= len(list):
		return list[n.NumberInKind-1]
	}
	return list[len(list)-1]
}

// kindKeys holds the keys of a file for clusters whose nodes are not all alike.
type kindKeys struct {
	Kinds   []KindSpec  `json:"kinds"`
	Sharded bool        `json:"sharded"`
	Groups  *GroupsSpec `json:"groups"`
}

// KindSpec describes a kind of node; see [sut.Kind].
type KindSpec struct {
	From yamldoc.Value

	Name     string   `json:"name"`
	Services []string `json:"services"` // with a Compose file
	Count    int      `json:"count"`    // without a Compose file
	Votes    *bool    `json:"votes"`
	Serves   *bool    `json:"serves"`
	Needed   *int     `json:"needed"`
	After    []string `json:"after"` // the kinds that must be ready before this kind starts

	// The fields below override the top-level keys of the same names.
	Image      string      `json:"image"`
	Binary     string      `json:"binary"`
	Dockerfile string      `json:"dockerfile"`
	Node       NodeSpec    `json:"node"`
	Ports      []uint16    `json:"port"`
	Status     *StatusSpec `json:"status"`
}

// IsVoter reports whether the nodes are Raft voters.
func (k KindSpec) IsVoter() bool { return IsTrue(k.Votes) }

// ServesClients reports whether clients talk to the nodes.
func (k KindSpec) ServesClients() bool { return IsTrue(k.Serves) }

// IsTrue reports whether an optional key is set to true.
func IsTrue(b *bool) bool { return b != nil && *b }

// AllKinds returns the kinds, with unset keys inherited from the top level of the file. A file
// without kinds has a single, unnamed kind.
func (s *Spec) AllKinds() []KindSpec {
	kinds := slices.Clone(s.Kinds)
	if len(kinds) == 0 {
		kinds = []KindSpec{{From: s.From, Votes: new(true), Serves: new(true)}}
		if s.Compose != nil {
			kinds[0].Services = s.Compose.Nodes
		} else if s.Attach != nil {
			kinds[0].Count = len(s.Attach.Endpoints)
		}
	}
	for i := range kinds {
		k := &kinds[i]
		k.Node = k.Node.WithDefaults(s.Node)
		k.Ports = ListOr(k.Ports, s.Ports)
		if k.IsVoter() {
			k.Status = cmp.Or(k.Status, s.Client.voterStatus)
		}
	}
	return kinds
}

// WithDefaults returns n with its unset fields taken from base. Env and Files are merged by key.
func (n NodeSpec) WithDefaults(base NodeSpec) NodeSpec {
	return NodeSpec{
		Entrypoint: ListOr(n.Entrypoint, base.Entrypoint), Args: ListOr(n.Args, base.Args),
		FirstArgs: ListOr(n.FirstArgs, base.FirstArgs),
		Data:      ListOr(n.Data, base.Data), Writable: ListOr(n.Writable, base.Writable),
		Env: mergeMaps(base.Env, n.Env), Files: mergeMaps(base.Files, n.Files),
		WorkDir: cmp.Or(n.WorkDir, base.WorkDir), User: cmp.Or(n.User, base.User),
		Unconfined: cmp.Or(n.Unconfined, base.Unconfined),
	}
}

// ListOr returns list, or base if list is nil. An explicitly empty list thus overrides base.
func ListOr[T any](list, base []T) []T {
	if list == nil {
		return base
	}
	return list
}

func mergeMaps(base, overrides map[string]tmpl.Text) map[string]tmpl.Text {
	if len(overrides) == 0 {
		return base
	}
	all := maps.Collect(maps.All(base))
	maps.Copy(all, overrides)
	return all
}

func (s *Spec) kindNames() (names []string) {
	for _, k := range s.Kinds {
		names = append(names, k.Name)
	}
	return names
}

// statuses returns the status requests of the file and of its kinds.
func (s *Spec) statuses() []*StatusSpec {
	all := []*StatusSpec{s.Status}
	for _, k := range s.Kinds {
		all = append(all, k.Status)
	}
	return slices.DeleteFunc(all, func(st *StatusSpec) bool { return st == nil })
}

// IsStatus reports whether op is one of the status requests.
func (s *Spec) IsStatus(op *OpSpec) bool {
	return slices.ContainsFunc(s.statuses(), func(st *StatusSpec) bool { return &st.OpSpec == op })
}

// hasPort reports whether the file or one of its kinds has a port.
func (s *Spec) hasPort() bool {
	return s.Attach != nil || slices.ContainsFunc(s.AllKinds(), KindSpec.hasPort)
}

func (k KindSpec) hasPort() bool { return len(k.Ports) > 0 && k.Ports[0] != 0 }

func (o *OpSpec) hasPort() bool { return len(o.Ports) > 0 && o.Ports[0] != 0 }

// validateKinds checks that each kind has the keys that it needs. The checks that depend on the
// number of nodes are in package driver.
func (s *Spec) validateKinds(errs *Errors) {
	s.validateNode(errs, s.Node, s.From.At("node"))
	if len(s.Kinds) == 0 {
		return
	}
	errs.AddIf(s.MaxNodes != 0, s.From.At("max_nodes"), "remove this key: the kinds set the cluster "+
		"size")
	for _, v := range s.Variants {
		errs.AddIf(v.Nodes != 0, v.From.At("nodes"), "remove this key: the kinds set the cluster size")
	}
	for i, k := range s.AllKinds() {
		from := s.From.At("kinds").List()[i]
		errs.AddIf(k.Votes == nil, from, "want the key \"votes\": true if the nodes are Raft voters, "+
			"otherwise false")
		errs.AddIf(k.Serves == nil, from, "want the key \"serves\": true if clients talk to the "+
			"nodes, otherwise false")
		if s.Compose == nil {
			errs.AddIf(k.Services != nil, from.At("services"), "this key requires \"compose\"; without "+
				"Compose, set \"count\" instead")
		} else {
			errs.AddIf(len(k.Services) == 0, from, "want the key \"services\" with the Compose services "+
				"that run these nodes")
			errs.AddIf(k.Count != 0, from.At("count"), "remove this key: the services set the count")
		}
		getsRequests := k.ServesClients() && s.Program == nil || k.Status != nil && !k.Status.hasPort()
		needsPort := getsRequests && s.hasPort() && s.Attach == nil
		errs.AddIf(needsPort && !k.hasPort(), from, "want the port of these nodes")
		s.validatePrimary(errs, k, from)
		errs.addUnknownEntries(from.At("after"), k.After, "kind", s.kindNames())
		errs.AddIf(slices.Contains(s.startedBefore(k), k.Name), from.At("after"),
			"the kind %s would wait for itself", k.Name)
		s.validateNode(errs, s.Kinds[i].Node, from.At("node"))
		if st := s.Kinds[i].Status; st != nil && s.Program != nil { // see also validateClientRequests
			s.validateRequest(errs, &st.OpSpec, MeansFollower)
		}
	}
}

// startedBefore returns the names of the kinds for which k waits, directly or through other kinds.
func (s *Spec) startedBefore(k KindSpec) []string {
	names := slices.Clone(k.After)
	for i := 0; i < len(names); i++ {
		if j := slices.Index(s.kindNames(), names[i]); j >= 0 {
			for _, name := range s.Kinds[j].After {
				names = collect.AppendUnique(names, name)
			}
		}
	}
	return names
}

// validateNode checks the keys that say how a node is started.
func (s *Spec) validateNode(errs *Errors, n NodeSpec, from yamldoc.Value) {
	for at := range n.Files {
		errs.AddIf(!path.IsAbs(at), from.At("files").At(at), "want an absolute path")
	}
	for i, at := range n.Writable {
		errs.AddIf(!path.IsAbs(at), from.At("writable").List()[i], "want an absolute path")
	}
	s.validateTemplates(errs, tmpl.NodeData{}, slices.Concat(n.Entrypoint, n.Args, n.FirstArgs, n.Data,
		slices.Collect(maps.Values(n.Env)), slices.Collect(maps.Values(n.Files)))...)
}
