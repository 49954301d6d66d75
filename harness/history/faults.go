package history

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultrecord"
)

// Fault is one fault of a run.
type Fault struct {
	// Name is the fault's name, Step its number in the plan, and Nodes its targets.
	Name  string
	Step  int
	Nodes []string
	// Installed says that the fault was verified to be in effect. If it is false, the fault may still
	// have taken effect. On an attached cluster, a fault that cannot be verified counts as installed
	// if its commands succeeded.
	Installed bool
	// Asked is when the injection began. From is when the fault was verified to be in effect. To is
	// when it was verified to be healed, or [Never].
	Asked, From, To time.Duration
	// Harms is what the fault declares that it may do to Nodes.
	Harms Harms
	// Custom says that the fault is not built into raftcheck, so that Effects may be incomplete.
	Custom bool
	// Stops says that a custom fault asks raftcheck to stop its nodes. [EndsProcess] in Harms then
	// stands for that stop, and explains no other exit.
	Stops bool
	// Effects holds, by node, what the fault does while it is active. It is nil in old files.
	Effects map[string]Effect
	// FileSystem names the file system whose behaviour a simulated power failure imitated when it
	// dropped unsynced data. It is "" if no data was lost.
	FileSystem string
	// Index is the index of the operation that ends the injection.
	Index int64
}

// faultRecord is the value of the nemesis's operations, see FORMAT.md.
type faultRecord = faultrecord.Record[Harms, Effect]

// fileSystemIn returns the file system that the evidence of a power failure names. A fault that
// does more than cut the power nests that evidence under "power".
func fileSystemIn(evidence json.RawMessage) string {
	type power struct {
		FileSystem string `json:"file_system"`
	}
	var e struct {
		power
		Power power `json:"power"`
	}
	if json.Unmarshal(evidence, &e) != nil {
		return ""
	}
	return cmp.Or(e.FileSystem, e.Power.FileSystem)
}

// Faults returns the faults that were active, in order of injection. It omits skipped faults, and
// operations of the nemesis that it cannot read.
func (h *History) Faults() []Fault {
	var faults []Fault
	active := map[int]int{} // by step, the position in faults
	injectionStart := map[int]time.Duration{}
	for op := range h.Ops.Others() {
		if op.Process != Nemesis {
			continue
		}
		var record faultRecord
		if !record.Decode(op.Value, &record.Step, &record.Action, &record.Outcome, &record.Nodes,
			&record.Effects, &record.Harms, &record.Custom) {
			continue
		}
		if op.Type == Invoke {
			if record.Action == "inject" {
				injectionStart[record.Step] = op.Time
			}
			continue
		}
		switch {
		// The function "heal" heals all faults at once. The action "heal" heals a single fault.
		case op.F == "heal" && record.Outcome == "healed":
			for _, position := range active {
				faults[position].To = op.Time
			}
			clear(active)
		case op.F == "heal": // it failed, so the faults stay active
		case record.Action == "inject" && record.Outcome != "skipped":
			active[record.Step] = len(faults)
			began, ok := injectionStart[record.Step]
			if !ok {
				began = op.Time
			}
			faults = append(faults, Fault{
				Name: op.F, Step: record.Step, Nodes: slices.Clone(record.Nodes),
				Installed: record.Outcome == "installed", Asked: began, From: op.Time, To: Never,
				Harms: record.Harms, Custom: record.Custom, Stops: record.Stops,
				Effects: record.Effects, FileSystem: fileSystemIn(record.Evidence), Index: op.Index,
			})
		case record.Action == "heal" && record.Outcome == "healed":
			if position, ok := active[record.Step]; ok {
				faults[position].To = op.Time
				delete(active, record.Step)
			}
		case record.Action == "heal" && record.Custom: // in old files, a failed heal adds harms
			if position, ok := active[record.Step]; ok {
				faults[position].Harms |= record.Harms
			}
		}
	}
	return faults
}

// Members returns the members at the end, and all nodes that ever were members, in order of
// appearance. Both include the nodes that do not vote.
func (h *History) Members() (last, ever []string) {
	last, ever = slices.Clone(h.Header.Nodes), slices.Clone(h.Header.Nodes)
	for op := range h.Ops.Others() {
		if op.Process != Nemesis || op.Type == Invoke {
			continue
		}
		var record faultRecord
		if !record.Decode(op.Value, &record.Members) || record.Members == nil {
			continue
		}
		last = h.Header.Kinds.WithNonVoters(record.Members)
		for _, m := range last {
			if !slices.Contains(ever, m) {
				ever = append(ever, m)
			}
		}
	}
	return last, ever
}
