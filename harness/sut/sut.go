package sut

import (
	"context"
	"net/netip"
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
	// WorkDir is the working directory of the process; empty means the directory that the image sets.
	// If a system writes its data to its working directory, WorkDir must be inside DataDir.
	WorkDir string

	// Files has the contents of files that exist when the process starts, by their absolute paths.
	Files map[string]string
	// FirstArgs follow Args when the node starts for the first time, or joins with an empty disk.
	FirstArgs []string
	// After lists the nodes that must be ready before this node starts.
	After []NodeID

	// The fields below need the Docker runtime.

	// User replaces the user of the image: a name or a number, perhaps followed by ":" and a group.
	User string
	// Writable lists further directories that get volumes, which belong to the user of the process.
	// They survive an upgrade, and disk faults do not affect them.
	Writable []string
	// Unconfined says that the process needs what "docker run" gives it: a writable root file system,
	// and the capabilities to change owners and to drop its privileges. On Docker it has both anyway,
	// unless a Compose file removes them.
	Unconfined bool
}

// System is a store that can be tested. Its methods may be called concurrently.
type System interface {
	// Name is what --system takes.
	Name() string
	// Command returns how to start self as a member of the cluster all, which includes self.
	Command(self Node, all []Node) Command
	// Dial returns a client of n, which never retries, and may put off connecting until its first
	// request. The client of an adapter talks only to n. The client of a system file follows
	// redirects if the file asks for that, and the history records where they led.
	Dial(ctx context.Context, n Node) (Conn, error)
	// Status asks n for its status. An error means only that the node did not respond.
	Status(ctx context.Context, n Node) (Status, error)
}

// Ref identifies a system so that another process can open it. It holds the values of --system and
// --system-option.
type Ref struct {
	// Name is the name of a built-in system, or the path of the file that Spec was read from.
	Name string `json:"name"`
	// Options are the options of the system by name.
	Options map[string]string `json:"options,omitempty"`
	// Nodes is the number of nodes with which the cluster starts, or 0 if that is not known. Nodes
	// with higher numbers may join later.
	Nodes int `json:"nodes,omitempty"`
	// Spec is the text of the file; empty for a built-in system.
	Spec string `json:"spec,omitempty"`
	// Files holds the texts of the files that Spec refers to, such as .proto files, by the paths that
	// Spec gives them. If it is empty, they are read from the disk.
	Files map[string]string `json:"files,omitempty"`
	// Aliases holds the host names that a Compose file gives to each node, in the order of the nodes.
	Aliases [][]string `json:"aliases,omitempty"`
	// Hosts holds the main name of each of these nodes, and Counts the number of nodes of each kind.
	// Spec alone does not give them, since a Compose service may have several replicas.
	Hosts  []string `json:"hosts,omitempty"`
	Counts []int    `json:"counts,omitempty"`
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
	// Access is "read-write" if the node accepts writes, and "read-only" if it is a standby. It shows
	// which node is the primary if the nodes that serve do not vote; see [Serving].
	Access string `json:"access,omitempty"`
	// Members has the IDs of the voters of one group of a [Grouped] system, separated by spaces. Only
	// the leader has to report them.
	Members string `json:"group_members,omitempty"`
	// Unparsed names the fields that the node reported but that could not be parsed, as in `applied
	// "-1"`. Those fields are empty or zero.
	Unparsed string `json:"unparsed,omitempty"`
}

// Conn is a client of one node, for one request at a time. Its operations are methods of further
// interfaces, such as [KV]; the System lists them with [Able].
type Conn interface {
	Close() error
}

// KV is a client of a key-value store.
//
// The error of every method tells whether the operation may have happened, see [Definite].
type KV interface {
	Conn
	// Get returns the value of key. An absent key is not an error: its Value is not Present.
	Get(ctx context.Context, key string) (Value, error)
	// Put sets the value of key.
	Put(ctx context.Context, key, value string) error
	// CAS writes new if the value is old. It is not an error if the value differs. But if the only
	// evidence of the difference is a read that may be stale, return an error marked by [Failed].
	CAS(ctx context.Context, key, old, new string) (CASResult, error)
}

// Value is what a read found.
type Value struct {
	Data    string
	Present bool
	// Version increases with each change of the key; zero if the system has no versions.
	Version uint64
}

// CASResult is the response to a compare-and-set.
type CASResult struct {
	Swapped bool
	// Found is the value that prevented the swap; nil if the system does not return it.
	Found *Value
}
