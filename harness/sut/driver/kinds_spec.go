package driver

import (
	"cmp"
	"maps"
	"path"
	"slices"

	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// kindKeys holds the keys of a file for clusters whose nodes are not all alike.
type kindKeys struct {
	Kinds   []kindSpec `json:"kinds"`
	Sharded bool       `json:"sharded"`
}

// kindSpec describes a kind of node; see [sut.Kind].
type kindSpec struct {
	From yamldoc.Value

	Name     string   `json:"name"`
	Services []string `json:"services"` // with a Compose file
	Count    int      `json:"count"`    // without a Compose file
	Votes    *bool    `json:"votes"`
	Serves   *bool    `json:"serves"`
	Needed   *int     `json:"needed"`

	// The fields below override the top-level keys of the same names.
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

// allKinds returns the kinds, with unset keys inherited from the top level of the file. A file
// without kinds has a single, unnamed kind.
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
		k.Node, k.Ports = k.Node.withDefaults(s.Node), listOr(k.Ports, s.Ports)
		if k.votes() && s.Program == nil {
			k.Status = cmp.Or(k.Status, s.Status)
		}
	}
	return kinds
}

// withDefaults returns n with its unset fields taken from base. Env and Files are merged by key.
func (n nodeSpec) withDefaults(base nodeSpec) nodeSpec {
	return nodeSpec{
		Entrypoint: listOr(n.Entrypoint, base.Entrypoint), Args: listOr(n.Args, base.Args),
		Data: listOr(n.Data, base.Data), Writable: listOr(n.Writable, base.Writable),
		Env: mergeMaps(base.Env, n.Env), Files: mergeMaps(base.Files, n.Files),
		WorkDir: cmp.Or(n.WorkDir, base.WorkDir), User: cmp.Or(n.User, base.User),
		Unconfined: cmp.Or(n.Unconfined, base.Unconfined),
	}
}

// listOr returns list, or base if list is nil. An explicitly empty list thus overrides base.
func listOr[T any](list, base []T) []T {
	if list == nil {
		return base
	}
	return list
}

func mergeMaps(base, overrides map[string]fileTemplate) map[string]fileTemplate {
	if len(overrides) == 0 {
		return base
	}
	all := maps.Collect(maps.All(base))
	maps.Copy(all, overrides)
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

// isStatus reports whether op is one of the status requests.
func (s *spec) isStatus(op *opSpec) bool {
	return slices.ContainsFunc(s.statuses(), func(st *statusSpec) bool { return &st.opSpec == op })
}

// hasPort reports whether the file or one of its kinds has a port.
func (s *spec) hasPort() bool {
	return s.Attach != nil || slices.ContainsFunc(s.allKinds(), kindSpec.hasPort)
}

func (k kindSpec) hasPort() bool { return len(k.Ports) > 0 && k.Ports[0] != 0 }

// validateKinds checks that each kind has the keys that it needs. The checks that depend on the
// number of nodes are in [System.checkNodes].
func (s *spec) validateKinds(errs *validationErrors) {
	s.validateNode(errs, s.Node, s.From.At("node"))
	if len(s.Kinds) == 0 {
		return
	}
	errs.addIf(s.MaxNodes != 0, s.From.At("max_nodes"), "remove this key: the kinds set the cluster "+
		"size")
	for _, v := range s.Variants {
		errs.addIf(v.Nodes != 0, v.From.At("nodes"), "remove this key: the kinds set the cluster size")
	}
	for i, k := range s.allKinds() {
		from := s.From.At("kinds").List()[i]
		errs.addIf(k.Votes == nil, from, "want the key \"votes\": true if the nodes are Raft voters, "+
			"otherwise false")
		errs.addIf(k.Serves == nil, from, "want the key \"serves\": true if clients talk to the "+
			"nodes, otherwise false")
		if s.Compose == nil {
			errs.addIf(k.Services != nil, from.At("services"), "this key requires \"compose\"; without "+
				"Compose, set \"count\" instead")
		} else {
			errs.addIf(len(k.Services) == 0, from, "want the key \"services\" with the Compose services "+
				"that run these nodes")
			errs.addIf(k.Count != 0, from.At("count"), "remove this key: the services set the count")
		}
		getsRequests := k.serves() && s.Program == nil || k.Status != nil && k.Status.Port == 0
		errs.addIf(getsRequests && !k.hasPort() && s.hasPort() && s.Attach == nil, from,
			"want the port of these nodes")
		s.validatePrimary(errs, k, from)
		s.validateNode(errs, s.Kinds[i].Node, from.At("node"))
		if st := s.Kinds[i].Status; st != nil && s.Program != nil { // see also validateClientRequests
			s.validateStep(errs, &st.opSpec, meansFollower)
		}
	}
}

// validateNode checks the keys that say how a node is started.
func (s *spec) validateNode(errs *validationErrors, n nodeSpec, from yamldoc.Value) {
	for at := range n.Files {
		errs.addIf(!path.IsAbs(at), from.At("files").At(at), "want an absolute path")
	}
	for i, at := range n.Writable {
		errs.addIf(!path.IsAbs(at), from.At("writable").List()[i], "want an absolute path")
	}
	s.validateTemplates(errs, nodeData{}, slices.Concat(n.Entrypoint, n.Args, n.Data,
		slices.Collect(maps.Values(n.Env)), slices.Collect(maps.Values(n.Files)))...)
}
