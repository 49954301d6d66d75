package local

import (
	"net/netip"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/sandbox"
)

// The requests of the harness to the supervisor are JSON objects, one in each packet of a SEQPACKET
// socket. Each request carries file descriptors: a stream to which the supervisor writes its
// events, and the streams of the process.
const (
	opReady  = "ready"  // starts nothing
	opPod    = "pod"    // streams: input, output, errors
	opNode   = "node"   // streams: output, errors
	opDriver = "driver" // streams: input, output, errors
)

// maxPacket bounds a request, which contains a command line, in bytes.
const maxPacket = 256 << 10

// request asks the supervisor, process 1 of a run, to start a process. A pod is the set of
// namespaces that a node shares with its fault agent.
type request struct {
	Op string `json:"op"`
	// Name is the name of the node or the driver, Addr its address.
	Name string     `json:"name"`
	Addr netip.Addr `json:"addr,omitzero"`
	// Nodes is the number of nodes, including spares.
	Nodes int `json:"nodes,omitempty"`
	sandbox.Process
	// Pod describes the pod to set up. It is nil unless Op is opPod.
	Pod *sandbox.Spec `json:"pod,omitempty"`
	// Data is the directory in the pod that is mounted at DataDir.
	Data string `json:"data,omitempty"`
	// Tasks lists the tasks files of cgroup v1 that the node's process joins; Group is its directory
	// in cgroup v2, or empty.
	Tasks []string `json:"tasks,omitempty"`
	Group string   `json:"group,omitempty"`
	// StartStopped leaves the node's process stopped before its first instruction.
	StartStopped bool `json:"held,omitempty"`
}

// event is a report from the supervisor about the process of a request. The first event says
// whether the process has started. The second event, which has At and Code, says that it has ended.
type event struct {
	Error string    `json:"error,omitempty"`
	At    time.Time `json:"at,omitzero"`
	// Code is the exit code, or 128 plus the number of the signal that ended the process.
	Code int `json:"code"`
}
