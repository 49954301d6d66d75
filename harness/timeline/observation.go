package timeline

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/childcrash"
	"github.com/raftcheck/raftcheck/harness/observe/outside"
)

// Watch is the function that listens for changes. It lasts as long as the client likes, and may
// succeed on a node that is cut off, so it shows neither the latency nor the health of a node.
const Watch = "watch"

// Busy is the observation that a node worked, or waited for a CPU or its disk, for most of a
// period. Its value has the length of the period.
const Busy = "busy"

// Deadline is the observation that the run was cut at its deadline.
const Deadline = "deadline"

// EndedEarly is the observation that the rest of the plan was skipped because of a failure.
const EndedEarly = "ended_early"

// DiskWorked is the observation, after the final heal, that no disk fault has hit the running
// process of a node.
const DiskWorked = "disk_worked"

// Stopping is the observation that raftcheck is about to send SIGTERM to a node.
const Stopping = "stopping"

// CommandHelper is [Observation.Helper] if a command for a running cluster failed.
const CommandHelper = "command"

// Behind is the observation that a member still lacked acknowledged writes at a checkpoint.
// Its value is a [Lag].
const Behind = "behind"

// Stalled is the observation that a node responds, but lacks acknowledged writes and has applied
// nothing for StallInterval. It is repeated at that interval. Its value is a [Lag] whose field
// Ahead is empty.
const (
	Stalled       = "stalled"
	StallInterval = time.Second
)

// Lag says how far a member is behind.
type Lag struct {
	// Index is the applied index of the member, which it has reported since the time Since.
	Index uint64        `json:"index"`
	Since time.Duration `json:"since_ns"`
	// Ahead is the node with the highest applied index, which is AheadIndex.
	Ahead      string `json:"ahead,omitempty"`
	AheadIndex uint64 `json:"ahead_index"`
}

// GaveUp is the observation that raftcheck stopped waiting for the store, and went on. Its value is
// a [Wait].
const GaveUp = "gave_up"

// Wait is a wait that reached its limit.
type Wait struct {
	// What completes the sentence "raftcheck waited for ...", and Length says how long.
	What   string        `json:"what"`
	Length time.Duration `json:"length_ns"`
	// Advice names the keys of the system file that may explain the timeout, or is empty.
	Advice string `json:"advice,omitempty"`
}

// Observation is an event that raftcheck itself recorded, such as the status or the exit of a node.
// Op.F is its kind, and only the fields of that kind are set. FORMAT.md of package history
// describes them.
type Observation struct {
	Op *history.Op `json:"-"`

	// Of "status" and "final_status".
	Term    uint64 `json:"term"`
	Role    string `json:"role"`
	Leader  string `json:"leader"`
	Commit  uint64 `json:"commit"`
	Applied uint64 `json:"applied"`
	Digest  string `json:"digest"`
	Version string `json:"version"`
	Access  string `json:"access"`
	// GroupMembers has the voters of the Raft group, separated by spaces.
	GroupMembers string `json:"group_members"`
	// Unparsed names the fields that could not be parsed, with their values.
	Unparsed string `json:"unparsed"`

	// Of "exit".
	Code       int     `json:"code"`
	Asked      bool    `json:"asked"` // the harness caused or expected the exit
	OOM        bool    `json:"oom"`
	BadDisk    bool    `json:"bad_disk"` // older histories do not say so
	DiskWorked bool    `json:"disk_worked"`
	Terminated bool    `json:"terminated"`
	Actions    actions `json:"actions"` // older histories have none

	// Of "membership": a request to change the members (Type "invoke"), or how it ended.
	Change  string   `json:"op"`
	Type    string   `json:"type"`
	Members []string `json:"members"`
	Deposed bool     `json:"deposed"` // the node lost its leadership during the request

	Lag  // of [Behind] and [Stalled]; [history.Voters] has Since too
	Wait // of [GaveUp]

	childcrash.Watch // of [childcrash.Observation]
	outside.Attempts // of [outside.Observation]

	// Of [EndedEarly]. Stopped says that the run also skipped the phases after the final heal.
	Failure string `json:"failure"`
	Stopped bool   `json:"stopped"`
	// Of [history.HelperLost].
	Helper string `json:"helper"`
	// Of [history.LastWords].
	Lines []string `json:"lines"`
	// Of "alarm": the name of the pattern, the line that matched it, and its log file, if any.
	Pattern string `json:"pattern"`
	Line    string `json:"line"`
	File    string `json:"file"`
	// Of "log_files": by path, why some lines of the file were not read, or "".
	LogFiles map[string]string `json:"log_files"`
	// Of "boot_restart": how many crashes the node had printed.
	Crashes int `json:"crashes"`
	// Of [history.Starved]: how long the node was watched, and how long its threads waited.
	For    time.Duration `json:"for_ns"`
	Waited time.Duration `json:"waited_ns"`
	Disk   bool          `json:"disk"` // they waited for raftcheck's disk, not for a CPU
}

// actions is what raftcheck had done to the processes of a node before they ended.
type actions struct {
	Killed        bool `json:"killed"`
	Terminated    bool `json:"terminated"`
	DiskBroken    bool `json:"disk_broken"`
	MemoryLimited bool `json:"memory_limited"`
}

// Observed returns the observations of the given kinds, in order. It omits observations that it
// cannot read.
func Observed(h *history.History, kinds ...string) []Observation {
	var all []Observation
	group := GroupOf(h)
	for op := range h.Ops.Others() {
		ofOtherGroup := group != "" && op.Group != "" && op.Group != group
		if op.Process != history.Observer || !slices.Contains(kinds, op.F) || ofOtherGroup {
			continue
		}
		o := Observation{Op: &op}
		if json.Unmarshal(op.Value, &o) == nil {
			all = append(all, o)
		}
	}
	return all
}

// Phase returns when the first of the named phases of the run began; [history.Never] if none did.
func Phase(h *history.History, names ...string) time.Duration {
	for op := range h.Ops.Others() {
		if op.Process != history.Observer || op.F != "phase" {
			continue
		}
		var phase string
		if json.Unmarshal(op.Value, &phase) == nil && slices.Contains(names, phase) {
			return op.Time
		}
	}
	return history.Never
}
