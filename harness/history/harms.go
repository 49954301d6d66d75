package history

import (
	"encoding/json"
	"slices"
	"strings"
)

// Harms is the set of effects that a fault is permitted to have on its target nodes. Checkers
// exempt a failure only if it follows from the harms of a fault. Sets are joined with |. The zero
// value means that nothing was declared, which is not the same as [HarmsNothing].
type Harms uint32

// The harms. Each comment says what happens to the nodes that the fault affects.
const (
	// EndsProcess: their processes end, and start again when the fault is healed.
	EndsProcess Harms = 1 << iota
	// RestartsProcess: their processes end, and start again at once.
	RestartsProcess
	// PausesProcess: their processes are suspended.
	PausesProcess
	// CutsLinks: some nodes or clients cannot reach them.
	CutsLinks
	// SlowsNode: their links or CPUs are slow.
	SlowsNode
	// DisturbsMessages: their packets or messages are lost, or arrive twice or out of order.
	DisturbsMessages
	// FailsDisk: their disks return errors, or have damaged files.
	FailsDisk
	// SlowsDisk: their disks are slow.
	SlowsDisk
	// FillsDisk: their disks refuse to store more data, and keep the data that they have.
	FillsDisk
	// LosesData: data that they had written but not synced is missing from then on.
	LosesData
	// ShortensFiles: their files lose their ends, which looks like writes that a crash cut short.
	ShortensFiles
	// LimitsMemory: they get little memory, and the kernel may kill them.
	LimitsMemory
	// SetsWallClock: their wall clocks are wrong.
	SetsWallClock
	// SetsMonotonicClock: their monotonic clocks are wrong, and so are their timeouts.
	SetsMonotonicClock
	// ChangesMembers: they join or leave the cluster.
	ChangesMembers
	// Misconfigures: they are started with wrong settings, and may refuse to run.
	Misconfigures

	// HarmsNothing declares that a correct store works as usual during the fault.
	HarmsNothing

	// unknownHarm stands for any harm in a file that this version of raftcheck does not know.
	unknownHarm
)

// harmNames has the names of the harms in a file, in the order of the constants.
var harmNames = [...]string{
	"ends_process", "restarts_process", "pauses_process", "cuts_links", "slows_node",
	"disturbs_messages", "fails_disk", "slows_disk", "fills_disk", "loses_data", "shortens_files",
	"limits_memory", "sets_wall_clock", "sets_monotonic_clock", "changes_members", "misconfigures",
}

// Any reports whether h has at least one of the given harms.
func (h Harms) Any(some Harms) bool { return h&some != 0 }

// names returns the names of the harms in h. The slice is not nil.
func (h Harms) names() []string {
	names := []string{}
	for i, name := range harmNames {
		if h.Any(1 << i) {
			names = append(names, name)
		}
	}
	if h >= unknownHarm {
		names = append(names, "unknown")
	}
	return names
}

// String returns the names of the harms, separated by commas.
func (h Harms) String() string {
	switch h {
	case 0:
		return "undeclared"
	case HarmsNothing:
		return "nothing"
	}
	return strings.Join(h.names(), ", ")
}

// MarshalJSON writes a list of names, which is empty for [HarmsNothing]. The zero value is null.
func (h Harms) MarshalJSON() ([]byte, error) {
	if h == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(h.names())
}

// UnmarshalJSON reads what [Harms.MarshalJSON] writes. An unknown name is a harm that differs from
// all the constants.
func (h *Harms) UnmarshalJSON(data []byte) error {
	var names []string
	if err := json.Unmarshal(data, &names); err != nil || names == nil {
		return err
	}
	*h = 0
	if len(names) == 0 {
		*h = HarmsNothing
	}
	for _, name := range names {
		if i := slices.Index(harmNames[:], name); i >= 0 {
			*h |= 1 << i
		} else {
			*h |= unknownHarm
		}
	}
	return nil
}
