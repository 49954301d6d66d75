package sut

import "time"

// Builder is a System whose node is a Go program in raftcheck's own checkout, so that raftcheck can
// build it. Without Builder or [Sourced], the user must pass --binary, --image or --dockerfile.
type Builder interface {
	// MainPackage is the path of the node's main package in the checkout, e.g. "./cmd/raftnode".
	MainPackage() string
}

// Source is what a node's image is built from: at most one of an image reference, a static
// executable, and a Dockerfile.
type Source struct{ Image, Binary, Dockerfile string }

// Sourced is a System that has a default image, executable or Dockerfile for its nodes, for when
// the user names none. Without Sourced or [Builder], the user must pass --binary, --image or
// --dockerfile.
type Sourced interface{ Source() Source }

// Timing is a System that knows how long its elections take. raftcheck adapts the limits for
// availability and recovery to that time, and expects a new leader after a fault that takes the
// leader away for long enough. Without Timing, the limits do not depend on the system, and a run
// does not have to see a leader change.
type Timing interface {
	// ElectionTimeout is the longest time that a healthy quorum takes to notice that its leader is
	// gone.
	ElectionTimeout() time.Duration
}

// Leaderless is a System whose nodes may not report the leader. If they do not, a node is ready as
// soon as its Status succeeds, no fault can target the leader, and leader changes cannot be seen.
// Without Leaderless, the cluster counts as started only when every [Status] names the same leader.
type Leaderless interface {
	// Leaderless reports whether the nodes leave [Status.Leader] empty.
	Leaderless() bool
}

// Serving is a System that says which of its nodes serve clients. If only the leader does, the
// final reads go to the leader, and checkers do not expect other nodes to serve. Without Serving,
// the final reads go to every node. If no voter serves, the primary serves in place of the leader;
// see [Status.Access].
type Serving interface {
	// Serves returns "leader" if only the leader serves clients and other nodes refuse. Anything else
	// means that all nodes serve clients.
	Serves() string
}

// Acquainted is a System that needs the addresses of all nodes to make a client, although each
// client talks to one node. Without Acquainted, the process that runs the clients tells the System
// only about the node in each call.
type Acquainted interface {
	// Acquaint is called with all nodes before the first call of [System.Dial].
	Acquaint(nodes []Node)
}

// Traced is a System whose nodes write a trace of their internal events, see
// docs/reference/TRACE.md, so that faults can wait for any event of the trace. Without Traced,
// faults can wait only for events that are visible from outside, such as a change of the [Status].
type Traced interface {
	// Traced reports whether the nodes write a trace.
	Traced() bool
}

// Limited is a System that does not support some functions of a workload. raftcheck does not
// generate operations with these functions, and does not report them as untested. Without Limited,
// clients try every function of the workload.
type Limited interface {
	// Lacks reports whether the system does not support a function of a workload, such as "cas", or
	// the "transfer" of leadership.
	Lacks(function string) bool
}

// Quick is a System that has options for electing leaders and taking snapshots more often, so that
// more happens in a short run. Searches for failures, such as raftcheck explore, use these options.
// Without Quick, they keep the timing that the user configured.
type Quick interface {
	// Quick returns the system options for short runs with their values, or nil if there are none.
	Quick() map[string]string
}

// Bounded is a System that limits the size of a cluster, for example because only so many nodes
// vote. In a larger cluster, a majority of the nodes may not include a majority of the voters, and
// an outage would be reported wrongly. So raftcheck refuses to start a larger cluster. Without
// Bounded, the system sets no limit.
type Bounded interface {
	// MaxNodes returns the size of the largest cluster, or 0 for no limit.
	MaxNodes() int
}

// Networked is a System whose nodes may need other hosts. Without Networked, the containers of a
// run reach only each other.
type Networked interface {
	// OpenNetwork reports whether the containers may reach whatever the engine's machine can.
	OpenNetwork() bool
}

// Sized is a System that knows the largest value that it accepts. Without Sized, a search writes
// values of at most 64 KiB.
type Sized interface {
	// MaxValueBytes returns the size of the largest value that clients can write with the current
	// options, or 0 if it is unknown.
	MaxValueBytes() int
}

// Tunable is a System that lists values of its options. For each run, raftcheck explore chooses a
// random value for each option that the user has not set. The system must keep its promises with
// every combination, or say through [Conditional] or [Promising] that it promises less. Without
// Tunable, only [Quick] and [Varied] change options.
type Tunable interface {
	// OptionValues returns the values by the name of the option. The first value stands for the
	// default: if it is chosen, the option is not set. A value that is listed twice is chosen twice as
	// often.
	OptionValues() map[string][]string
}

// Varied is a System with settings that change how it keeps its promises, such as reads under a
// lease. raftcheck explore also tests the system with each of these variants, unless the user names
// the faults. Without Varied, it tests no other variant than the user's options.
type Varied interface {
	// Variants returns the alternatives to the current settings.
	Variants() []Variant
}

// Variant is a set of options to run a system with.
type Variant struct {
	// Options are the system options of the variant with their values. Quick has the same options,
	// combined with the options for short runs; see [Quick].
	Options, Quick map[string]string
	// Without lists the faults under which the system promises less with these options.
	Without []string
	// Nodes is the size of the cluster; 0 for any.
	Nodes int
}

// Conditional is a System that, with its current options, promises less under some faults, or
// refuses what these faults ask for. For example, reads under a lease are not safe if clocks run at
// the wrong rate. raftcheck leaves these faults out of groups such as "all", but injects them if
// the user names them. Without Conditional, a group has every fault that the system supports.
type Conditional interface {
	// Without returns the names of the faults to leave out.
	Without() []string
}
