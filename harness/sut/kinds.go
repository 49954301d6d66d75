package sut

// Kind is a set of nodes that do the same work, such as the gateways of a store.
type Kind struct {
	// Name identifies the kind in plans and reports.
	Name string
	// Count is the number of nodes of this kind with which a cluster starts.
	Count int
	// Votes says that the nodes are Raft voters. Only voters lead and count towards a majority.
	Votes bool
	// Serves says that clients send their requests to the nodes.
	Serves bool
	// Needed is how many of the nodes must work for the cluster to be expected to be available. A
	// majority of the voters, and a node that serves, are needed in any case.
	Needed int
	// Source is what the nodes are built from. If it is zero, they run the build under test.
	Source Source
}

// Heterogeneous is a System with several kinds of node. Without it, all nodes run the same build,
// vote and serve.
type Heterogeneous interface {
	// Kinds returns the kinds, beginning with the kinds that vote, or nil if all nodes are alike. The
	// nodes are numbered in this order: with three voters and two gateways, the gateways are n4 and
	// n5. Nodes that join later are of the first kind.
	Kinds() []Kind
}

// Sharded is a System whose nodes may be members of several Raft groups. The terms, leaders and
// states of such nodes cannot be compared.
type Sharded interface {
	// Sharded reports whether there are several groups.
	Sharded() bool
}
