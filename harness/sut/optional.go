package sut

import "time"

// Builder is a System whose node can be built from this checkout.
type Builder interface {
	// MainPackage is the path of the node's main package in the checkout, e.g. "./cmd/raftnode".
	MainPackage() string
}

// Source is what a node's image is built from: at most one of an image reference, a static
// executable, and a Dockerfile.
type Source struct{ Image, Binary, Dockerfile string }

// Sourced is a System that provides the source of its nodes.
type Sourced interface{ Source() Source }

// Timing is a System that knows how long its elections take; the durations of faults depend on it.
type Timing interface {
	// ElectionTimeout is the longest time that a healthy majority takes to notice that its leader is
	// gone.
	ElectionTimeout() time.Duration
}

// Leaderless is a System whose nodes do not report the leader. Then a node is ready when its Status
// answers, no fault can target the leader, and changes of the leader cannot be seen.
type Leaderless interface {
	// Leaderless reports whether that is the case.
	Leaderless() bool
}

// Serving is a System that knows which of its nodes serve clients.
type Serving interface {
	// Serves returns "leader" if only the leader serves clients and other nodes refuse. Anything else
	// means that all nodes serve them.
	Serves() string
}

// Acquainted is a System whose clients need to know all nodes, although each talks to one.
type Acquainted interface {
	// Acquaint is called before the first client is made.
	Acquaint(nodes []Node)
}

// Traced is a System whose nodes write a trace of their internal events, see docs/TRACE.md. For
// other systems, only changes of their Status can be seen during a run.
type Traced interface {
	// Traced reports whether they do.
	Traced() bool
}

// Limited is a System that does not support all functions of a workload.
type Limited interface {
	// Lacks reports whether the system does not support a function of a workload, such as "cas", or
	// the "transfer" of leadership.
	Lacks(function string) bool
}

// Quick is a System that can be configured to elect leaders and take snapshots more often, so that
// more happens in a short run.
type Quick interface {
	// Quick returns the options that do this, with their values, or nil if there are none.
	Quick() map[string]string
}

// Bounded is a System in which only so many nodes vote. In a larger cluster a majority of the nodes
// may be no majority of the voters, and an outage would be reported wrongly.
type Bounded interface {
	// MaxNodes returns the size of the largest cluster, or 0 for any.
	MaxNodes() int
}

// Varied is a System with user-facing settings that change how it keeps its promises.
type Varied interface {
	// Variants returns the alternatives to the current settings.
	Variants() []Variant
}

// Variant is a set of options to run a system with.
type Variant struct {
	// Options are the options with their values; Quick adds those of [Quick].
	Options, Quick map[string]string
	// Without lists the faults under which the system promises less with these options.
	Without []string
	// Nodes is the size of the cluster; 0 for any.
	Nodes int
}

// Conditional is a System that, with its current settings, promises less under some faults or
// refuses what they ask for. Groups of faults leave these out.
type Conditional interface {
	// Without returns the names of these faults.
	Without() []string
}
