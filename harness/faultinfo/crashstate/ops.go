package crashstate

import (
	"fmt"
	"time"
)

// The operations that the harness requests from a node's agent. OpLoad, OpExport and OpImport
// require that the node is stopped.
const (
	// OpRecord takes [Options], and makes the agent capture states of the node's disk, and of every
	// disk that replaces it.
	OpRecord = "crash-record"
	// OpMark takes a [Mark].
	OpMark = "crash-mark"
	// OpLoad takes a [Source], puts its files on the disk, and returns a [Loaded].
	OpLoad = "crash-load"
	// OpExport takes [Baseline] or [Current], and returns its files as a tar archive with gzip.
	OpExport = "crash-export"
	// OpImport takes an [Import].
	OpImport = "crash-import"
	// OpAwaitIdle takes a duration, and returns an [Activity] when the node is idle or has no process,
	// or when the duration has passed. It fails if the node's data outside the disk has changed since
	// the end of the run.
	OpAwaitIdle = "await-idle"
)

// MaxArchive bounds the length of an archive, so that two of them fit into a request to an agent.
const MaxArchive = 10 << 20

// Mark notifies an agent of an event, such as a fault, after which the node may write unusual data
// to its usual files. The agent cannot tell that from the file names, so it captures a state soon
// after each mark.
type Mark struct {
	Event string `json:"event"`
	// IsMember is set if the node is a member of the cluster. At the first such mark, the agent
	// captures the disk's [Baseline].
	IsMember bool `json:"is_member,omitempty"`
}

// Source names a set of files that an agent has.
type Source string

// The sources.
const (
	// Next is the best state that has not been loaded yet. It becomes the current state. The agent
	// captures further states while the node recovers from it.
	Next Source = "next"
	// AsItIs is the files that are on the disk now. They become the current state.
	AsItIs Source = "as-it-is"
	// Current is the state that Next or AsItIs selected last, without the node's later changes.
	Current Source = "current"
	// Baseline is a state from the time when the node began to serve, in which nothing is lost.
	Baseline Source = "baseline"
	// Empty has only the files from before the node's first start, such as mounted settings.
	Empty Source = "empty"
)

// Loaded describes the files that an agent has put on the disk.
type Loaded struct {
	// Found is false if the agent has no such files. Why may give the reason.
	Found bool   `json:"found"`
	Why   string `json:"why,omitempty"`
	// State and Keys describe a state from [Next].
	State State `json:"state"`
	Keys  []Key `json:"keys,omitempty"`
	// Outside is a path that the node changed after a state was captured, and that is not on the
	// captured disk. Such a state no longer matches the node's other data. Skipped counts the states
	// that [Next] has dropped for that reason; if the [Baseline] is affected, Outside is set too. Both
	// are known only after the node has been started on the baseline.
	Skipped int    `json:"skipped,omitempty"`
	Outside string `json:"outside,omitempty"`
}

// DescribeOutside says why a path keeps the states of a node from being tested.
func DescribeOutside(path string) string {
	return fmt.Sprintf("the node changes data in %.200q, outside node.data", path)
}

// Import gives an agent the archives of a [Saved]. They replace its baseline and all its states.
type Import struct {
	State    State  `json:"state"`
	Files    []byte `json:"files"`
	Baseline []byte `json:"baseline"`
}

// Activity is what a node has done since its start.
type Activity struct {
	Gone     bool          `json:"gone,omitempty"` // the node has no process
	Idle     bool          `json:"idle,omitempty"` // it makes no disk calls and uses almost no CPU
	UsedDisk bool          `json:"used_disk,omitempty"`
	CPU      time.Duration `json:"cpu_ns"`
}
