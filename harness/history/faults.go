package history

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/internal/faultinfo/faultrecord"
)

// Fault is one fault of a run.
type Fault struct {
	// Name is the fault's name, Step its number in the plan, and Nodes its targets.
	Name  string
	Step  int
	Nodes []string
	// Installed says that it was verified to be in effect. Otherwise it may have been. On a running
	// cluster, a fault that cannot be verified is installed if its commands succeeded.
	Installed bool
	// Asked is when its injection began. From is when it was verified to be in effect, and To when it
	// was verified to be gone; [Never] if it was not.
	Asked, From, To time.Duration
	// Harms is what the fault declares that it may do to Nodes; zero in old files.
	Harms Harms
	// Custom says that the fault is not built into raftcheck, so that Effects may be incomplete.
	Custom bool
	// Effects is what it does to each node from From on; nil in old files.
	Effects map[string]Effect
	// FileSystem names the file system whose rules decided what a power failure lost; "" if nothing
	// was lost.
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
	var fs []Fault
	active := map[int]int{} // by step, position in fs
	asked := map[int]time.Duration{}
	for op := range h.Ops.Others() {
		if op.Process != Nemesis {
			continue
		}
		var v faultRecord
		if !v.Decode(op.Value, &v.Step, &v.Action, &v.Outcome, &v.Nodes, &v.Effects, &v.Harms,
			&v.Custom) {
			continue
		}
		if op.Type == Invoke {
			if v.Action == "inject" {
				asked[v.Step] = op.Time
			}
			continue
		}
		switch {
		case op.F == "heal" && v.Outcome == "healed":
			for _, at := range active {
				fs[at].To = op.Time
			}
			clear(active)
		case op.F == "heal":
		case v.Action == "inject" && v.Outcome != "skipped":
			active[v.Step] = len(fs)
			began, ok := asked[v.Step]
			if !ok {
				began = op.Time
			}
			fs = append(fs, Fault{
				Name: op.F, Step: v.Step, Nodes: slices.Clone(v.Nodes),
				Installed: v.Outcome == "installed", Asked: began, From: op.Time, To: Never,
				Harms: v.Harms, Custom: v.Custom,
				Effects: v.Effects, FileSystem: fileSystemIn(v.Evidence), Index: op.Index,
			})
		case v.Action == "heal" && v.Outcome == "healed":
			if at, ok := active[v.Step]; ok {
				fs[at].To = op.Time
				delete(active, v.Step)
			}
		}
	}
	return fs
}

// Members returns the members at the end, and all nodes that ever were members, in order of
// appearance. Both include the nodes of the kinds that do not vote.
func (h *History) Members() (last, ever []string) {
	last, ever = slices.Clone(h.Header.Nodes), slices.Clone(h.Header.Nodes)
	for op := range h.Ops.Others() {
		if op.Process != Nemesis || op.Type == Invoke {
			continue
		}
		var v faultRecord
		if !v.Decode(op.Value, &v.Members) || v.Members == nil {
			continue
		}
		last = h.Header.Kinds.WithNonVoters(v.Members)
		for _, m := range last {
			if !slices.Contains(ever, m) {
				ever = append(ever, m)
			}
		}
	}
	return last, ever
}
