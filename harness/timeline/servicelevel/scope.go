package servicelevel

import (
	"cmp"
	"iter"
	"maps"
	"slices"
)

// Scope selects requests. An empty field selects all, so the zero value is the whole cluster.
// Watches belong only to a scope that names their function.
type Scope struct {
	Node   string `json:"node,omitempty"`
	Key    string `json:"key,omitempty"`
	Access Access `json:"access,omitempty"`
	F      string `json:"function,omitempty"`
}

// IsCluster reports whether the scope includes all nodes and all keys.
func (s Scope) IsCluster() bool { return s.Node == "" && s.Key == "" }

// Includes reports whether the scope selects r.
func (s Scope) Includes(r Request) bool {
	isWatch := r.Access == ""
	return (s.Node == "" || s.Node == r.Node) &&
		(s.Key == "" || s.Key == r.Key) &&
		(s.Access == "" || s.Access == r.Access) &&
		(s.F == "" && !isWatch || s.F == r.F)
}

// String returns a plural such as "writes" or "cas requests on node n2".
func (s Scope) String() string {
	if s.F != "" {
		return s.F + " requests" + s.Place()
	}
	return cmp.Or(string(s.Access), "all requests") + s.Place()
}

// Place returns " on node n2" or " on key k1", or "" for the cluster.
func (s Scope) Place() string {
	switch {
	case s.Node != "":
		return " on node " + s.Node
	case s.Key != "":
		return " on key " + s.Key
	}
	return ""
}

// GroupBy yields the requests of each scope that scopeOf returns, sorted by scope.
func (rs Requests) GroupBy(scopeOf func(Request) Scope) iter.Seq2[Scope, Requests] {
	return func(yield func(Scope, Requests) bool) {
		groups := map[Scope]Requests{}
		for _, r := range rs {
			if s := scopeOf(r); s.Includes(r) {
				groups[s] = append(groups[s], r)
			}
		}
		scopes := slices.SortedFunc(maps.Keys(groups), func(a, b Scope) int {
			return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Key, b.Key),
				cmp.Compare(a.Access, b.Access), cmp.Compare(a.F, b.F))
		})
		for _, s := range scopes {
			if !yield(s, groups[s]) {
				return
			}
		}
	}
}

// ByAccess separates the cluster's reads from its writes; see [Requests.GroupBy].
func ByAccess(r Request) Scope { return Scope{Access: r.Access} }

// ByKey separates the requests of each key; see [Requests.GroupBy].
func ByKey(r Request) Scope { return Scope{Key: r.Key} }
