package runreport

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/service"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Outcomes of a fault.
const (
	Installed     = "installed"
	Skipped       = "skipped"
	Indeterminate = "indeterminate"
)

// Fault is a fault of the run, with its nodes and its time.
type Fault struct {
	// Name is the name of the fault, Target the role that it was aimed at, Nodes the nodes that it
	// hit.
	Name   string   `json:"fault"`
	Target string   `json:"target,omitempty"`
	Nodes  []string `json:"nodes"`
	// Event is the event that triggered the fault, if the fault waited for an event.
	Event string `json:"event,omitempty"`
	// Point is the failpoint, the disk call at which the fault was injected, such as "sync wal/*.log".
	Point string `json:"point,omitempty"`
	// Scenario names the scenario that the fault is a part of. Window is the window that the fault
	// waited for, and Missed says why the fault does not count as inside that window, if it does not.
	Scenario string `json:"scenario,omitempty"`
	Window   string `json:"window,omitempty"`
	Missed   string `json:"missed,omitempty"`
	// Outcome is installed, skipped or indeterminate. Reason says why a fault was skipped or is
	// indeterminate.
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"`
	// Unverified says why the effect of an installed fault could not be seen on a running cluster.
	Unverified string `json:"unverified,omitempty"`
	// From is the start of the injection, To the time at which the heal was confirmed, or the end of
	// the history if Healed is false.
	From   time.Duration `json:"from_ns"`
	To     time.Duration `json:"to_ns"`
	Healed bool          `json:"healed"`
	// HealFailed says why an attempt to heal the fault failed, even if a later attempt succeeded.
	HealFailed string `json:"heal_failed,omitempty"`
	// Op is the index in the history of the line that reports the outcome.
	Op int64 `json:"op"`
	// SyncfsUnseen says that the fault cut the power of a node whose calls of sync and syncfs could
	// not be seen.
	SyncfsUnseen bool `json:"syncfs_unseen,omitempty"`
	// WriteOutage is the longest time without a successful write that ended after this injection,
	// and lay mostly before the next.
	WriteOutage time.Duration `json:"write_outage_ns,omitempty"`
}

// setWriteOutages sets [Fault.WriteOutage] of faults that are in order of time.
func setWriteOutages(faults []Fault, requests service.Requests) {
	for gap := range requests.Where(service.Scope{Access: service.Writes}.Includes).Gaps() {
		for len(faults) > 1 && faults[1].From <= gap.From {
			faults = faults[1:]
		}
		for i := 0; i < len(faults) && faults[i].From < gap.To; i++ {
			// The gap after a fault starts at the last success, just before the injection.
			if i+1 == len(faults) || faults[i+1].From > gap.From+gap.Length()/2 {
				faults[i].WriteOutage = max(faults[i].WriteOutage, gap.Length())
			}
		}
	}
}

// overtime returns how long a run went on after its time limit because faults began late.
func overtime(h *history.History, faults []Fault, limit time.Duration) time.Duration {
	began, ended := timeline.Phase(h, "work"), timeline.Phase(h, "heal")
	late := func(f Fault) bool { return f.From-began > limit }
	if limit == 0 || ended == history.Never || !slices.ContainsFunc(faults, late) {
		return 0
	}
	return ended - began - limit
}

// FaultCount counts the outcomes of the faults with one name.
type FaultCount struct {
	Name          string `json:"fault"`
	Installed     int    `json:"installed"`
	Skipped       int    `json:"skipped"`
	Indeterminate int    `json:"indeterminate"`
	// Total is how long faults with this name were active; overlaps count twice.
	Total time.Duration `json:"total_ns"`
}

func countFaults(fs []Fault) []FaultCount {
	counts := []FaultCount{}
	for _, f := range fs {
		c := collect.FindOrAdd(&counts, FaultCount{Name: f.Name}, func(c FaultCount) bool {
			return c.Name == f.Name
		})
		switch f.Outcome {
		case Installed:
			c.Installed++
			c.Total += f.To - f.From
		case Skipped:
			c.Skipped++
		default:
			c.Indeterminate++
			c.Total += f.To - f.From
		}
	}
	slices.SortFunc(counts, func(a, b FaultCount) int { return strings.Compare(a.Name, b.Name) })
	return counts
}

// unverifiedNotes says which faults could not be verified, with one note for each reason.
func unverifiedNotes(fs []Fault) (notes []string) {
	names := map[string][]string{}
	for _, f := range fs {
		if f.Unverified != "" {
			names[f.Unverified] = collect.AppendUnique(names[f.Unverified], f.Name)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(names)) {
		notes = append(notes, "could not verify "+strings.Join(names[reason], ", ")+": "+reason)
	}
	return notes
}

// decodeFault decodes raw into v, and reports whether the fields that a [Fault] shows are readable.
func decodeFault(v *timeline.FaultRecord, raw json.RawMessage) bool {
	return v.Decode(raw, &v.Step, &v.Scenario, &v.Window, &v.Action, &v.Target, &v.Outcome,
		&v.Reason, &v.Nodes)
}

// triggerIn returns the event that triggered a fault, and why the fault missed the window that it
// waited for. Each is "" if the evidence names none.
func triggerIn(evidence json.RawMessage) (event, missed string) {
	var e struct{ Event, Missed string }
	_ = json.Unmarshal(evidence, &e) // evidence of another form names neither
	return e.Event, e.Missed
}

// failpointIn returns the failpoint in the evidence of a fault, or "". A fault that waited for an
// event or a window nests its evidence.
func failpointIn(evidence json.RawMessage) string {
	var e struct {
		Point  string
		Struck struct{ Point string }
	}
	_ = json.Unmarshal(evidence, &e) // evidence of another form names none
	return cmp.Or(e.Point, e.Struck.Point)
}

// healAll is the name of the operation with which the nemesis heals all faults.
const healAll = "heal"

// Faults pairs injections with their heals, in order of injection. An injection without an outcome
// is indeterminate, and a fault that was never healed lasts until the end of the history.
func Faults(h *history.History) []Fault {
	var fs []Fault
	steps := map[int]int{} // position in fs of each step
	for op := range h.Ops.Others() {
		var v timeline.FaultRecord
		if op.Process != history.Nemesis || len(op.Value) > 0 && !decodeFault(&v, op.Value) {
			continue
		}
		if h.Header.Imported && v.Action == "" {
			continue // the nemesis of another tool does not say whether a fault begins or ends
		}
		at, known := steps[v.Step]
		ends := op.Type != history.Invoke
		if op.F == healAll || v.Action == "heal" {
			for i := range fs {
				if ends && (op.F == healAll || known && i == at) {
					fs[i].heal(v, op.Time)
				}
			}
			continue
		}
		if !ends || !known { // a part of a history may have only the outcome
			at = len(fs)
			steps[v.Step] = at
			fs = append(fs, Fault{
				Name: op.F, Target: shownTarget(&h.Header, v.Target),
				Nodes: []string{}, Outcome: Indeterminate,
				Reason: "the history does not record the outcome", From: op.Time, To: h.Ops.End(), Op: op.Index,
				Scenario: v.Scenario, Window: v.Window,
			})
		}
		if f := &fs[at]; ends {
			f.Outcome, f.Reason = cmp.Or(v.Outcome, Indeterminate), cmp.Or(v.Reason, op.Error)
			f.Nodes, f.Op = nonNil(v.Nodes), op.Index
			f.Event, f.Missed = triggerIn(v.Evidence)
			f.Point, f.Unverified = failpointIn(v.Evidence), v.Unverified()
			f.SyncfsUnseen = bytes.Contains(v.Evidence, []byte(`"syncfs_unseen":true`))
			if f.Outcome == Skipped {
				f.To = op.Time
			}
		}
	}
	return fs
}

// shownTarget returns the target of a fault without the roles that no node of the run had; see
// [history.Header.AllWritable].
func shownTarget(h *history.Header, target string) string {
	const anyNode = "any node"
	switch {
	case !h.AllWritable:
		return target
	case !h.Kinds.VotersServe():
		return strings.ReplaceAll(target, "primary", anyNode+" that serves")
	}
	return strings.NewReplacer("leader-", "", "follower-", "", "leader", anyNode,
		"follower", anyNode).Replace(target)
}

// heal records that f was healed, or why not.
func (f *Fault) heal(v timeline.FaultRecord, at time.Duration) {
	switch {
	case f.Healed || f.Outcome == Skipped:
	case v.Outcome == "healed":
		f.Healed, f.To = true, at
	case v.Reason != "":
		f.HealFailed = v.Reason
	}
}
