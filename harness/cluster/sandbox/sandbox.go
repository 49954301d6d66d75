// Package sandbox confines the programs of this machine that run as nodes without Docker. Each node
// has its own namespaces, and a root directory with read access to the host's programs. It has no
// privileges, and can write only to its data directory and to temporary directories.
package sandbox

import "net/netip"

// The paths of raftcheck's own files in a sandbox.
const (
	Dir = "/raftcheck"
	// Data is the directory with the node's data, for a process that has not called [Process.Enter].
	Data = diskDir + "/" + dataName
	// FaultFS is where the node's data is mounted through the file system that injects faults.
	FaultFS = Dir + "/broken"

	diskDir     = Dir + "/disk"
	programFile = Dir + "/node"
	nextFile    = Dir + "/next"
	// dataName is the directory on the disk that is mounted at a node's DataDir.
	dataName = "data"
	// filesName is the directory on the disk with the node's files that are outside its DataDir.
	filesName = "files"
)

// Spec describes a sandbox.
type Spec struct {
	// Name is the host name.
	Name string `json:"name"`
	// Root is an empty directory on which the root is mounted, and Disk holds the node's files.
	Root string `json:"root"`
	Disk Disk   `json:"disk"`
	// Program is the node's program. Next is the program to which it can be upgraded; empty for none.
	Program string `json:"program"`
	Next    string `json:"next,omitempty"`
	// Hosts is the text of /etc/hosts.
	Hosts string `json:"hosts"`
	// Shared has further files and directories of the host that can be read, by their paths inside.
	// Writable is the same for files that can be written too.
	Shared   map[string]string `json:"shared,omitempty"`
	Writable map[string]string `json:"writable,omitempty"`
}

// Disk is the directory of the host that holds a node's files.
type Disk string

// Process describes a process in a sandbox.
type Process struct {
	// Argv is the command, and Env its whole environment. Argv[0] is executed from Program.
	Program string   `json:"program"`
	Argv    []string `json:"argv"`
	Env     []string `json:"env"`
	// WorkDir is the working directory; empty for the root.
	WorkDir string `json:"work_dir,omitempty"`
	// DataDir is the path at which the process expects its data; it may be empty.
	DataDir string `json:"data_dir,omitempty"`
	// Files are the paths of the files that [Disk.Write] has written for it.
	Files []string `json:"files,omitempty"`
}

// ProgramPath returns the path inside of [Spec.Program], or else of [Spec.Next].
func ProgramPath(isNext bool) string {
	if isNext {
		return nextFile
	}
	return programFile
}

// Subnet returns the network of a run. All runs use the same network, since it exists only within
// the run.
func Subnet() netip.Prefix { return netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 83}), 24) }

// DefaultPath is the variable PATH of a process that has no other.
const DefaultPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Environment returns the environment of all processes of a run. It includes the run's ID, so that
// users can see which run a process belongs to.
func Environment(run string) []string {
	return []string{DefaultPath, "HOME=/", "RAFTCHECK_RUN=" + run}
}

// SkipProcessScan is an environment variable that makes raftcheck start faster. Without it, a
// dependency of the Docker client reads all processes in /proc at every start, which takes a third
// of the startup time.
const SkipProcessScan = "HOST_PROC=/nowhere"

// HelperEnvironment returns the environment of raftcheck's own processes.
func HelperEnvironment(run string) []string { return append(Environment(run), SkipProcessScan) }
