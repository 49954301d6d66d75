package cause

import (
	"cmp"

	"github.com/raftcheck/raftcheck/internal/finding/class"
)

// Outages records which operations were unavailable in one run, in the whole cluster and on each
// node. It determines the extent of an outage, such as "no writes on a node", which becomes part of
// the failure's name.
//
// Several checkers may report the same outage, for different nodes, keys and functions. Each
// finding gets the extent of the widest outage that includes it, so that all count as one failure.
type Outages struct {
	cluster opKinds
	nodes   map[string]opKinds
}

// opKinds is a bit set of the kinds of operation that an outage affects. It is used instead of
// function names, which differ between workloads.
type opKinds int

const (
	reads opKinds = 1 << iota
	writes
	everything = reads | writes
)

func (f opKinds) String() string {
	return [...]string{reads: "reads", writes: "writes", everything: "service"}[f]
}

// OutagesOf returns the outages of a run, given its nodes and the findings of all broken promises.
func OutagesOf(all []Finding, nodes []string) Outages {
	o := Outages{nodes: map[string]opKinds{}}
	for _, f := range all {
		switch where, kinds := f.outage(); where {
		case inCluster:
			o.cluster |= kinds
		case onNode:
			o.nodes[f.Node] |= kinds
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
	where, kinds := f.outage()
	switch where {
	case "":
		return ""
	case onNode:
		kinds |= o.nodes[f.Node]
	}
	// A key may get only reads or only writes for a while, so any outage of the cluster includes it.
	if kinds&^o.cluster == 0 || where == forKey && o.cluster != 0 {
		where, kinds = inCluster, o.cluster
	} else if where == onFollower {
		where = onNode
	}
	return "no " + kinds.String() + " " + string(where)
}

// location is the part of a store that an outage affects.
type location string

const (
	inCluster  location = "in the cluster"
	onNode     location = "on a node"
	onFollower location = "on a follower" // a node other than the one that the finding names
	forKey     location = "for a key"
)

// The values of [Finding.Scope].
const (
	ClusterScope = "cluster"
	NodeScope    = "node"
	KeyScope     = "key"
)

// outage returns where and for which operations this finding, taken alone, shows an outage. where
// is empty if the finding describes no outage.
func (f Finding) outage() (where location, kinds opKinds) {
	if f.Class == string(class.NoProgress) {
		return onFollower, everything
	}
	if !IsOutage(f.Class) {
		return "", 0
	}
	for _, name := range f.Functions {
		if name == "read" || name == "list" || name == "watch" { // as in history.Op.OnlyReads
			kinds |= reads
		} else {
			kinds |= writes
		}
	}
	places := map[string]location{ClusterScope: inCluster, NodeScope: onNode, KeyScope: forKey}
	return places[f.Scope], cmp.Or(kinds, everything)
}
