package local

import (
	"net/netip"
	"time"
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
	// Argv is the command, Env its whole environment.
	Argv []string `json:"argv"`
	Env  []string `json:"env"`
	// Program is the file that Argv[0] is executed from.
	Program string `json:"program,omitempty"`
	// Pod describes the pod to set up. It is nil unless Op is opPod.
	Pod *podSpec `json:"pod,omitempty"`
	// WorkDir is the working directory of a node; empty for the root.
	WorkDir string `json:"work_dir,omitempty"`
	// DataDir is the path at which a node expects its data; it may be empty. Data is the directory
	// in the pod that is mounted at DataDir.
	DataDir string `json:"data_dir,omitempty"`
	Data    string `json:"data,omitempty"`
	// Files are the paths at which files of the directory filesName are mounted.
	Files []string `json:"files,omitempty"`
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

// podSpec describes how a pod sets up its namespaces, see [Pod].
type podSpec struct {
	Name string `json:"name"`
	// Root is an empty directory on which the pod's root is mounted.
	Root string `json:"root"`
	// Disk is the directory with the node's data, and Program is its program. Next is the program to
	// which it can be upgraded; empty for none.
	Disk    string `json:"disk"`
	Program string `json:"program"`
	Next    string `json:"next,omitempty"`
	// Hosts is the text of /etc/hosts.
	Hosts string `json:"hosts"`
}

// The paths of raftcheck's own files in a pod.
const (
	podDir     = "/raftcheck"
	podDisk    = podDir + "/disk"
	podProgram = podDir + "/node"
	podNext    = podDir + "/next"
	// dataName is the directory on the disk that is mounted at a node's DataDir.
	dataName = "data"
	// filesName is the directory on the disk with the node's files that are outside its DataDir.
	filesName = "files"
	// podFaultFS is where the node's data is mounted through the file system that injects faults.
	podFaultFS = podDir + "/broken"
)
