package cause

import (
	"cmp"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// Outages are the outages of one run. They give each finding of an outage its extent, which is the
// message in the name of its failure.
//
// One outage has findings of several checkers, about several nodes, keys and functions. All of them
// get the extent of the widest outage that includes them, so that they show one failure.
type Outages struct {
	cluster functions
	nodes   map[string]functions
}

// functions is a set of the kinds of operations that an outage affects. The names of functions
// would not do, since each workload has its own.
type functions int

const (
	reads functions = 1 << iota
	writes
	everything = reads | writes
)

func (f functions) String() string {
	return [...]string{reads: "reads", writes: "writes", everything: "service"}[f]
}

// OutagesOf returns the outages of a run, given its nodes and the findings of all broken promises.
func OutagesOf(all []Finding, nodes []string) Outages {
	o := Outages{nodes: map[string]functions{}}
	for _, f := range all {
		switch where, what := f.outage(); where {
		case inCluster:
			o.cluster |= what
		case onNode:
			o.nodes[f.Node] |= what
		}
	}
	if len(nodes) > 0 {
		onAll := everything
		for _, node := range nodes {
			onAll &= o.nodes[node]
		}
		o.cluster |= onAll
	}
	return o
}

// Extent returns the extent of the outage that a finding of the run belongs to, such as "no writes
// on a node", or "" if the finding describes no outage.
func (o Outages) Extent(f Finding) string {
	where, what := f.outage()
	switch where {
	case "":
		return ""
	case onNode:
		what |= o.nodes[f.Node]
	}
	// A key may get only reads or only writes for a while, so any outage of the cluster includes it.
	if what&^o.cluster == 0 || where == forKey && o.cluster != 0 {
		where, what = inCluster, o.cluster
	} else if where == onFollower {
		where = onNode
	}
	return "no " + what.String() + " " + string(where)
}

// place is the part of a store that an outage affects.
type place string

const (
	inCluster  place = "in the cluster"
	onNode     place = "on a node"
	onFollower place = "on a follower" // a node other than the one that the finding names
	forKey     place = "for a key"
)

// The values of [Finding.Scope].
const (
	ClusterScope = "cluster"
	NodeScope    = "node"
	KeyScope     = "key"
)

// outage returns the place and the functions that the finding alone shows to be unavailable. The
// place is empty if the finding describes no outage.
func (f Finding) outage() (where place, what functions) {
	if f.Class == string(class.NoProgress) {
		return onFollower, everything
	}
	if !IsOutage(f.Class) {
		return "", 0
	}
	for _, name := range f.Functions {
		if name == "read" || name == "list" || name == "watch" { // as in history.Op.OnlyReads
			what |= reads
		} else {
			what |= writes
		}
	}
	places := map[string]place{ClusterScope: inCluster, NodeScope: onNode, KeyScope: forKey}
	return places[f.Scope], cmp.Or(what, everything)
}
