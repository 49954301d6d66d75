// Package wire is the protocol between the harness and the fault agent beside a node: JSON lines,
// each one [Request] or [Reply], over any pair of byte streams.
//
//	harness ── {"id":7,"op":"cut","args":{"from":["10.64.3.12"]}} ──▶ agent
//	harness ◀── {"id":7,"result":{"installed":["10.64.3.12"],…},"at":…} ── agent
//
// Requests may overlap; replies come in any order and are matched by id. An agent responds to a
// request only after it has read the effect back from the kernel, and returns what it read as
// evidence. For an unknown op it returns an error with kind [Unknown], so that a newer harness can
// tell what an older agent does not support.
//
// Custom faults (see package nemesis) may use the capability constants, such as [CutLinks], to
// declare what they need. The note below applies to all other names.
package wire

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"time"
)

// Version is the version of the protocol. It changes when an old harness would misread a new agent;
// new ops and new fields do not change it.
const Version = 1

// The ops that every agent knows.
const (
	OpPing    = "ping"    // -> [Hello]
	OpProbe   = "probe"   // -> [ProbeResult]
	OpState   = "state"   // -> [Node]
	OpSignal  = "signal"  // [SignalArgs] -> [Node]
	OpCut     = "cut"     // [CutArgs] -> [CutResult]
	OpDropped = "dropped" // -> [DroppedResult]
	OpShape   = "shape"   // [ShapeArgs] -> [ShapeResult]
	OpShaped  = "shaped"  // -> [ShapeResult]
	OpReset   = "reset"   // [ResetArgs] -> [ResetResult]
	OpSkew    = "skew"    // [SkewArgs] -> [ClocksResult]
	OpBoot    = "boot"    // [BootArgs] -> [ClocksResult]
	OpClocks  = "clocks"  // -> [ClocksResult]
	OpSecond  = "second"  // [SecondArgs] -> [SecondResult]
	OpMove    = "move"    // [MoveArgs]
	OpUsage   = "usage"   // optional [UsageArgs] -> [UsageResult]
	OpObserve = "observe" // [ObserveArgs] -> [ObserveResult]

	OpDiskOpen    = "disk-open"    // [DiskArgs]
	OpDiskMount   = "disk-mount"   // [DiskArgs]
	OpDiskSet     = "disk-set"     // [DiskFaults] -> [DiskResult]
	OpDisk        = "disk"         // -> [DiskResult]
	OpDiskCrash   = "disk-crash"   // [CrashArgs] -> [CrashResult]
	OpDiskCopy    = "disk-copy"    // -> [DiskCopy]
	OpDiskDamage  = "disk-damage"  // [DamageArgs] -> [DamageResult]
	OpDiskRestore = "disk-restore" // -> [DiskResult]
)

// Request asks the agent to perform one op.
type Request struct {
	// ID is chosen by the harness and comes back in the reply; it is unique on one stream.
	ID uint64 `json:"id"`
	// Op is one of the constants Op….
	Op string `json:"op"`
	// Args are the arguments of the op.
	Args json.RawMessage `json:"args,omitempty"`
	// Cancel means that the harness no longer waits for the earlier request with this ID. Such a
	// line has no op, and no reply of its own.
	Cancel bool `json:"cancel,omitempty"`
}

// Reply is the response to the request with the same ID.
type Reply struct {
	ID uint64 `json:"id"`
	// Result is the result of the op: evidence of what is now in effect.
	Result json.RawMessage `json:"result,omitempty"`
	// Error says why the op is not in effect; nil if it is.
	Error *Error `json:"error,omitempty"`
	// At is when the op was in effect, on the agent's wall clock. Agents on one machine share it.
	At time.Time `json:"at"`
}

// Error reports an op that did not take effect, or whose effect the agent could not verify.
type Error struct {
	// Kind is the kind of error, for callers that decide by it.
	Kind ErrorKind `json:"kind"`
	// Text says what was tried and what happened.
	Text string `json:"text"`
}

func (e *Error) Error() string { return e.Text }

// ErrorKind says what an error means for the fault that sent the request.
type ErrorKind string

const (
	// Unknown means that this agent does not know the op.
	Unknown ErrorKind = "unknown-op"
	// Unable means that the kernel or the agent's privileges do not allow the op. Nothing changed.
	Unable ErrorKind = "unable"
	// Refused means that the arguments are invalid or would do harm. Nothing changed.
	Refused ErrorKind = "refused"
	// Unverified means that the op was performed, but its effect could not be verified.
	Unverified ErrorKind = "unverified"
)

// Errorf returns an [Error] of the given kind.
func Errorf(kind ErrorKind, format string, args ...any) *Error {
	return &Error{Kind: kind, Text: fmt.Sprintf(format, args...)}
}

// Hello describes an agent.
type Hello struct {
	Version int      `json:"version"`
	Ops     []string `json:"ops"`
	PID     int      `json:"pid"`
	Kernel  string   `json:"kernel"`
}

// Ability is a capability that faults need, and says whether the agent has it.
type Ability struct {
	// Name is one of the constants, for instance [CutLinks].
	Name string `json:"name"`
	// Needs lists what the capability requires: a kernel feature, a privilege, a device.
	Needs string `json:"needs"`
	// Missing says why the capability is not available; empty if it is.
	Missing string `json:"missing,omitempty"`
}

// ProbeResult lists the capabilities. The agent has tried each of them and cleaned up afterwards.
type ProbeResult struct {
	Abilities []Ability `json:"abilities"`
}

// Process is one process of the node, as the kernel shows it.
type Process struct {
	PID     int    `json:"pid"`
	Name    string `json:"name"`
	State   string `json:"state"` // the letter in /proc: R, S, D, T, Z …
	Threads int    `json:"threads"`
	// Started is the start time in clock ticks since boot; together with PID it identifies a process.
	Started uint64 `json:"started"`
}

// Node is the state of the node: all its processes, without the agent's own.
type Node struct {
	// State is "running", "stopped" (every thread of every process) or "gone" (no process is left).
	State string `json:"state"`
	// Processes lists the current processes; after a kill, the processes that were killed.
	Processes []Process `json:"processes,omitempty"`
}

// The values of Node.State.
const (
	Running = "running"
	Stopped = "stopped"
	Gone    = "gone"
)

// SecondArgs says whether a second process of the node's program runs beside the first.
type SecondArgs struct {
	Run bool `json:"run"`
}

// SecondResult describes the second process. If the op killed the process, it describes the state
// just before.
type SecondResult struct {
	// Runs is true if the process has not exited by itself.
	Runs bool `json:"runs"`
	// Said is the end of the process's output.
	Said string `json:"said,omitempty"`
}

// MoveArgs replaces an address of the node by another address in the same network.
type MoveArgs struct {
	From netip.Addr `json:"from"`
	To   netip.Addr `json:"to"`
}

// SignalArgs chooses a signal for all processes of the node.
type SignalArgs struct {
	// Signal is "stop", "cont", "term" or "kill".
	Signal string `json:"signal"`
	// Patience is the timeout for "term": processes that have not exited by then are killed.
	Patience time.Duration `json:"patience_ns,omitzero"`
}

// CutArgs replaces both sets of addresses whose packets are dropped on arrival.
type CutArgs struct {
	// From lists the addresses whose packets are all dropped.
	From []netip.Addr `json:"from"`
	// Data lists the addresses whose packets are dropped if they carry data or open a connection.
	// Plain acknowledgements pass, so that data in the other direction keeps flowing.
	Data []netip.Addr `json:"data,omitempty"`
}

// CutResult holds both sets as read back from the kernel, and the number of packets dropped so far.
type CutResult struct {
	Installed []netip.Addr          `json:"installed"`
	Data      []netip.Addr          `json:"data,omitempty"`
	Dropped   map[netip.Addr]uint64 `json:"dropped,omitempty"`
}

// DroppedResult counts the dropped packets by source address since the agent started, responses to
// the agent itself included. The counts only grow.
type DroppedResult struct {
	Dropped map[netip.Addr]uint64 `json:"dropped"`
}

// Link describes the faults of the packets sent to one address. The zero Link changes nothing.
// Fractions are between 0 and 1.
type Link struct {
	// Delay is added to each packet, plus a random time between -Jitter and +Jitter, uniformly
	// distributed. Packets stay in order.
	Delay  time.Duration `json:"delay_ns,omitempty"`
	Jitter time.Duration `json:"jitter_ns,omitempty"`
	// Rate is in bits per second; 0 for no limit.
	Rate uint64 `json:"rate_bits,omitempty"`
	// Loss, Duplicate, Reorder and Corrupt are the fractions of packets that are lost, sent twice,
	// overtaken by later packets, or have a bit flipped behind the IP header.
	Loss      float64 `json:"loss,omitempty"`
	Duplicate float64 `json:"duplicate,omitempty"`
	Reorder   float64 `json:"reorder,omitempty"`
	Corrupt   float64 `json:"corrupt,omitempty"`
	// Hold keeps all packets back until the link is changed; then they are sent.
	Hold bool `json:"hold,omitempty"`
}

// ShapeArgs replaces all shaped links of the node. Links to addresses that are not in To are not
// shaped.
type ShapeArgs struct {
	To map[netip.Addr]Link `json:"to"`
	// Seed is the seed for choosing which packets are affected.
	Seed uint64 `json:"seed,omitempty"`
}

// LinkCount counts the packets sent over a shaped link. All fields except Waiting only grow.
type LinkCount struct {
	Packets    uint64 `json:"packets"`
	Bytes      uint64 `json:"bytes"`
	Lost       uint64 `json:"lost,omitempty"`
	Duplicated uint64 `json:"duplicated,omitempty"`
	Reordered  uint64 `json:"reordered,omitempty"`
	Corrupted  uint64 `json:"corrupted,omitempty"`
	// Overflown counts the packets lost because the queue was full.
	Overflown uint64 `json:"overflown,omitempty"`
	// Waiting is the number of packets in the queue.
	Waiting uint64 `json:"waiting,omitempty"`
}

// ShapeResult lists the shaped links, as read back from the kernel's routes, and the counts of
// every link that was ever shaped.
type ShapeResult struct {
	Installed map[netip.Addr]Link      `json:"installed"`
	Counts    map[netip.Addr]LinkCount `json:"counts"`
}

// ResetArgs lists the peers with which all connections are reset.
type ResetArgs struct {
	Peers []netip.Addr `json:"peers"`
}

// ResetResult counts the reset connections by peer. The agent has checked that they are gone.
type ResetResult struct {
	Broken map[netip.Addr]int `json:"broken"`
}

// Skew describes how a clock of the node's processes differs from true time.
type Skew struct {
	// Offset is applied at once. A wall clock is set to true time plus Offset; a monotonic clock
	// jumps by Offset from its current time, and can only jump ahead.
	Offset time.Duration `json:"offset_ns,omitempty"`
	// Rate is the speed of the clock from then on; 0 means 1, true speed.
	Rate float64 `json:"rate,omitempty"`
}

// SkewArgs replaces the skews of the node's clocks. nil removes a skew: the wall clock then shows
// true time, and the monotonic clock continues at true speed from its current time, since it must
// never go back.
type SkewArgs struct {
	Realtime  *Skew `json:"realtime,omitempty"`
	Monotonic *Skew `json:"monotonic,omitempty"`
}

// BootArgs are the skews for the node's first process, which is about to start. They take effect
// before its first instruction.
type BootArgs struct {
	SkewArgs
	// Held says that the process is started in a stopped state, and that the agent must continue it.
	Held bool `json:"held,omitempty"`
}

// Clocks describes the clocks of one process.
type Clocks struct {
	PID  int    `json:"pid"`
	Name string `json:"name"`
	// Patched says that the process reads its clocks through the agent's code.
	Patched bool `json:"patched"`
	// Realtime and Monotonic say how far its clocks are ahead of true time: as read by the process
	// itself if Read is set, otherwise as they were set.
	Realtime  time.Duration `json:"realtime_ns"`
	Monotonic time.Duration `json:"monotonic_ns"`
	Read      bool          `json:"read"`
	// Held is how long the op kept the threads of the process stopped.
	Held time.Duration `json:"held_ns"`
}

// ClocksResult has one entry for each process of the node.
type ClocksResult struct {
	Processes []Clocks `json:"processes"`
}
