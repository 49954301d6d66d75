package driver

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/document"
)

// kindKeys holds the keys of a file for clusters whose nodes are not all alike.
type kindKeys struct {
	Kinds   []kindSpec `json:"kinds"`
	Sharded bool       `json:"sharded"`
}

// kindSpec describes a kind of node; see [sut.Kind].
type kindSpec struct {
	From document.Value

	Name     string   `json:"name"`
	Services []string `json:"services"` // with a Compose file
	Count    int      `json:"count"`    // without a Compose file
	Votes    *bool    `json:"votes"`
	Serves   *bool    `json:"serves"`
	Needed   *int     `json:"needed"`

	// The fields below replace the keys of the file.
	Image      string      `json:"image"`
	Binary     string      `json:"binary"`
	Dockerfile string      `json:"dockerfile"`
	Node       nodeSpec    `json:"node"`
	Ports      []uint16    `json:"port"`
	Status     *statusSpec `json:"status"`
}

func (k kindSpec) votes() bool  { return isTrue(k.Votes) }
func (k kindSpec) serves() bool { return isTrue(k.Serves) }

func isTrue(b *bool) bool { return b != nil && *b }

// allKinds returns the kinds with what they inherit from the file. A file without kinds has a
// single kind, which has no name.
func (s *spec) allKinds() []kindSpec {
	kinds := slices.Clone(s.Kinds)
	if len(kinds) == 0 {
		kinds = []kindSpec{{From: s.From, Votes: new(true), Serves: new(true)}}
		if s.Compose != nil {
			kinds[0].Services = s.Compose.Nodes
		} else if s.Attach != nil {
			kinds[0].Count = len(s.Attach.Endpoints)
		}
	}
	for i := range kinds {
		k := &kinds[i]
		k.Node, k.Ports = k.Node.over(s.Node), listOr(k.Ports, s.Ports)
		if k.votes() && s.Program == nil {
			k.Status = cmp.Or(k.Status, s.Status)
		}
	}
	return kinds
}

// over returns n with the keys of base that n does not set. Variables and files add up.
func (n nodeSpec) over(base nodeSpec) nodeSpec {
	return nodeSpec{
		Entrypoint: listOr(n.Entrypoint, base.Entrypoint), Args: listOr(n.Args, base.Args),
		Data: listOr(n.Data, base.Data), Writable: listOr(n.Writable, base.Writable),
		Env: merged(base.Env, n.Env), Files: merged(base.Files, n.Files),
		WorkDir: cmp.Or(n.WorkDir, base.WorkDir), User: cmp.Or(n.User, base.User),
		Unconfined: cmp.Or(n.Unconfined, base.Unconfined),
	}
}

// listOr returns list if the file sets it, even to an empty list, and otherwise base.
func listOr[T any](list, base []T) []T {
	if list == nil {
		return base
	}
	return list
}

func merged(base, over map[string]text) map[string]text {
	if len(over) == 0 {
		return base
	}
	all := maps.Collect(maps.All(base))
	maps.Copy(all, over)
	return all
}

func (s *spec) kindNames() (names []string) {
	for _, k := range s.Kinds {
		names = append(names, k.Name)
	}
	return names
}

// statuses returns the status requests of the file and of its kinds.
func (s *spec) statuses() []*statusSpec {
	all := []*statusSpec{s.Status}
	for _, k := range s.Kinds {
		all = append(all, k.Status)
	}
	return slices.DeleteFunc(all, func(st *statusSpec) bool { return st == nil })
}

// hasPort reports whether the file or one of its kinds has a port.
func (s *spec) hasPort() bool {
	return s.Attach != nil || slices.ContainsFunc(s.allKinds(), kindSpec.hasPort)
}

func (k kindSpec) hasPort() bool { return len(k.Ports) > 0 && k.Ports[0] != 0 }

// validateKinds checks how kinds are written. [System.checkNodes] checks what they mean, once the
// number of nodes is known.
func (s *spec) validateKinds(wrong *mistakes) {
	s.validateNode(wrong, s.Node, s.From.At("node"))
	if len(s.Kinds) == 0 {
		return
	}
	wrong.add(s.MaxNodes != 0, s.From.At("max_nodes"), "remove this key: the kinds set the cluster "+
		"size")
	for _, v := range s.Variants {
		wrong.add(v.Nodes != 0, v.From.At("nodes"), "remove this key: the kinds set the cluster size")
	}
	for i, k := range s.allKinds() {
		from := s.From.At("kinds").List()[i]
		wrong.add(k.Votes == nil, from, "want the key \"votes\": true if the nodes are Raft voters, "+
			"otherwise false")
		wrong.add(k.Serves == nil, from, "want the key \"serves\": true if clients talk to the "+
			"nodes, otherwise false")
		if s.Compose == nil {
			wrong.add(k.Services != nil, from.At("services"), "this key requires \"compose\"; without "+
				"Compose, set \"count\" instead")
		} else {
			wrong.add(len(k.Services) == 0, from, "want the key \"services\" with the Compose services "+
				"that run these nodes")
			wrong.add(k.Count != 0, from.At("count"), "remove this key: the services set the count")
		}
		isAsked := k.serves() && s.Program == nil || k.Status != nil && k.Status.Port == 0
		wrong.add(isAsked && !k.hasPort() && s.hasPort() && s.Attach == nil, from,
			"want the port of these nodes")
		s.validatePrimary(wrong, k, from)
		s.validateNode(wrong, s.Kinds[i].Node, from.At("node"))
		if st := s.Kinds[i].Status; st != nil && s.Program != nil { // or else validateHTTP checks it
			s.validateStep(wrong, &st.opSpec, isFollows)
		}
	}
}

// validateNode checks the keys that say how a node is started.
func (s *spec) validateNode(wrong *mistakes, n nodeSpec, from document.Value) {
	for at := range n.Files {
		wrong.add(!path.IsAbs(at), from.At("files").At(at), "want an absolute path")
	}
	for i, at := range n.Writable {
		wrong.add(!path.IsAbs(at), from.At("writable").List()[i], "want an absolute path")
	}
	s.validateTemplates(wrong, place{}, slices.Concat(n.Entrypoint, n.Args, n.Data,
		slices.Collect(maps.Values(n.Env)), slices.Collect(maps.Values(n.Files)))...)
}
