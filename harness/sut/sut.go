// Package sut defines a system under test: how its nodes are started, how a client talks to a node,
// and which errors are definite. Each adapter has its own folder below.
package sut

import (
	"context"
	"errors"
	"net/netip"
	"time"
)

// NodeID names a node: "n1", "n2" and so on.
type NodeID string

// Node is a member of the cluster and its address.
type Node struct {
	ID   NodeID     `json:"id"`
	Addr netip.Addr `json:"addr"`
}

// Command describes how a node's process is started.
type Command struct {
	// Args are passed to the entry point of the image. Env is added to the environment of the image.
	Args []string
	Env  map[string]string
	// Entrypoint replaces the entry point of the image unless it is empty.
	Entrypoint []string
	// DataDir is the mount point of a volume that survives kill and restart.
	DataDir string
	// WorkDir is the working directory of the process; empty means that of the image. If a system
	// writes its data to its working directory, WorkDir must be inside DataDir.
	WorkDir string
}

// System is a store that can be tested. Its methods may be called concurrently.
type System interface {
	// Name is what --system takes.
	Name() string
	// Command returns how to start self as a member of the cluster all, which includes self.
	Command(self Node, all []Node) Command
	// Dial returns a client that talks only to n: it never follows redirects and never retries. It may
	// connect later.
	Dial(ctx context.Context, n Node) (Conn, error)
	// Status asks n for its status. An error only means that it did not answer.
	Status(ctx context.Context, n Node) (Status, error)
}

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

// Ref identifies a system so that another process can open it. It holds the values of --system and
// --system-option.
type Ref struct {
	// Name is the name of a built-in system, or the path of the file that Spec was read from.
	Name string `json:"name"`
	// Options are the options of the system by name.
	Options map[string]string `json:"options,omitempty"`
	// Spec is the text of the file; empty for a built-in system.
	Spec string `json:"spec,omitempty"`
}

// Status is what a node reports about itself. Empty and zero fields were not reported.
type Status struct {
	ID      NodeID `json:"id"`
	Term    uint64 `json:"term"`
	Role    string `json:"role"`   // "leader", "follower", "candidate", …
	Leader  NodeID `json:"leader"` // as far as this node knows
	Commit  uint64 `json:"commit"`
	Applied uint64 `json:"applied"`
	// Digest identifies the state after applying up to Applied: two nodes with equal Applied must have
	// equal Digest. A digest may instead name the state that it belongs to, as in "4f1b at revision
	// 12"; then digests of the same state are compared.
	Digest string `json:"digest"`
	// Version is the version of the node's program.
	Version string `json:"version,omitempty"`
}

// Conn is a client of one node, for one request at a time. Further abilities are found by type
// assertion, for example to [KV].
type Conn interface {
	Close() error
}

// KV is a client of a key-value store.
//
// The error of every method tells whether the operation can have happened, see [Definite].
type KV interface {
	Conn
	// Get returns the value of key. An absent key is not an error: its Value is not Present.
	Get(ctx context.Context, key string) (Value, error)
	// Put sets the value of key.
	Put(ctx context.Context, key, value string) error
	// CAS writes new if the value is old. It is not an error if the value differs.
	CAS(ctx context.Context, key, old, new string) (CASResult, error)
}

// Value is what a read found.
type Value struct {
	Data    string
	Present bool
	// Version increases with each change of the key; zero if the system has no versions.
	Version uint64
}

// CASResult is the answer to a compare-and-set.
type CASResult struct {
	Swapped bool
	// Found is the value that prevented the swap; nil if the system does not return it.
	Found *Value
}

// definite marks an error which proves that the operation has not happened and never will.
type definite struct{ error }

func (d definite) Unwrap() error { return d.error }

// Failed marks err as definite: the operation has not happened and never will. Adapters must call
// it only if the system proves that, or the network layer failed before a byte was sent.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return definite{err}
}

// Definite reports whether err proves that the operation did not happen.
func Definite(err error) bool {
	_, ok := errors.AsType[definite](err)
	return ok
}
