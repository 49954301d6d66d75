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
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/servicelevel"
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
	// Name is the name of the fault. Target is the role that the plan selected, such as "leader", and
	// Nodes are the nodes that the fault affected.
	Name   string   `json:"fault"`
	Target string   `json:"target,omitempty"`
	Nodes  []string `json:"nodes"`
	// Group is the Raft group that Target refers to, if the store has several.
	Group string `json:"group,omitempty"`
	// Event is the event that triggered the fault, if the fault waited for an event.
	Event string `json:"event,omitempty"`
	// Point is the failpoint, if any: the disk call at which the fault was injected, such as "sync
	// wal/*.log".
	Point string `json:"point,omitempty"`
	// Scenario names the scenario that the fault belongs to, if any. A scenario injects its fault
	// during a Window, a period in which the cluster is in a certain state. If the injection missed
	// the window, Missed says why.
	Scenario string `json:"scenario,omitempty"`
	Window   string `json:"window,omitempty"`
	Missed   string `json:"missed,omitempty"`
	// Outcome is installed, skipped or indeterminate. Reason says why a fault was skipped or is
	// indeterminate, or why a repetition of an installed fault failed.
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
	// SyncfsUnseen reports that the fault simulated a power failure on a node whose calls of sync and
	// syncfs raftcheck could not observe. The fault may then have discarded synced data.
	SyncfsUnseen bool `json:"syncfs_unseen,omitempty"`
	// WriteOutage is the longest gap between successful writes that is attributed to this fault. A
	// gap is attributed to it if the gap ends after this injection, and more than half of the gap
	// lies before the next injection.
	WriteOutage time.Duration `json:"write_outage_ns,omitempty"`
}

// setWriteOutages sets [Fault.WriteOutage] in faults, which must be sorted by time.
func setWriteOutages(faults []Fault, requests servicelevel.Requests) {
	for gap := range requests.Where(servicelevel.Scope{Access: servicelevel.Writes}.Includes).Gaps() {
		for len(faults) > 1 && faults[1].From <= gap.From {
			faults = faults[1:]
		}
		for i := 0; i < len(faults) && faults[i].From < gap.To; i++ {
			// A gap that the next fault causes starts at the last success, slightly before that fault's
			// injection. Compare with the middle of the gap, so that such a gap is not attributed to
			// faults[i].
			if i+1 == len(faults) || faults[i+1].From > gap.From+gap.Length()/2 {
				faults[i].WriteOutage = max(faults[i].WriteOutage, gap.Length())
			}
		}
	}
}

// overtime returns how long a run went on after its time limit because faults began late.
func overtime(h *history.History, faults []Fault, limit time.Duration) time.Duration {
	workStart, workEnd := timeline.Phase(h, "work"), timeline.Phase(h, "heal")
	isLate := func(f Fault) bool { return f.From-workStart > limit }
	if limit == 0 || workEnd == history.Never || !slices.ContainsFunc(faults, isLate) {
		return 0
	}
	return workEnd - workStart - limit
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
	_ = json.Unmarshal(evidence, &e) // on an error, both fields stay empty
	return e.Event, e.Missed
}

// failpointIn returns the failpoint in the evidence of a fault, or "". A fault that waited for an
// event or a window has the evidence of the injection itself under the key "struck".
func failpointIn(evidence json.RawMessage) string {
	var e struct {
		Point  string
		Struck struct{ Point string }
	}
	_ = json.Unmarshal(evidence, &e) // on an error, the fields stay empty
	return cmp.Or(e.Point, e.Struck.Point)
}

// healAll is the name of the operation with which the nemesis heals all faults.
const healAll = "heal"

// Faults pairs injections with their heals, in order of injection. An injection without an outcome
// is indeterminate, and a fault that was never healed lasts until the end of the history.
func Faults(h *history.History) []Fault {
	var faults []Fault
	indexOfStep := map[int]int{} // maps a step of the plan to its index in faults
	for op := range h.Ops.Others() {
		var record timeline.FaultRecord
		if op.Process != history.Nemesis || len(op.Value) > 0 && !decodeFault(&record, op.Value) {
			continue
		}
		if h.Header.Imported && record.Action == "" {
			continue // the nemesis of another tool does not say whether a fault begins or ends
		}
		faultIndex, isKnownStep := indexOfStep[record.Step]
		isCompletion := op.Type != history.Invoke
		if op.F == healAll || record.Action == "heal" {
			for i := range faults {
				isHealed := op.F == healAll || isKnownStep && i == faultIndex
				if isCompletion && isHealed {
					faults[i].recordHeal(record, op.Time)
				}
			}
			continue
		}
		// An invocation starts a new fault. So does a completion without an invocation, which occurs if
		// h is only the tail of a history.
		if !isCompletion || !isKnownStep {
			faultIndex = len(faults)
			indexOfStep[record.Step] = faultIndex
			faults = append(faults, Fault{
				Name: op.F, Target: shownTarget(&h.Header, record.Target), Group: op.Group,
				Nodes: []string{}, Outcome: Indeterminate,
				Reason: "the history does not record the outcome", From: op.Time, To: h.Ops.End(), Op: op.Index,
				Scenario: record.Scenario, Window: record.Window,
			})
		}
		if f := &faults[faultIndex]; isCompletion {
			f.Outcome, f.Reason = cmp.Or(record.Outcome, Indeterminate), cmp.Or(record.Reason, op.Error)
			f.Nodes, f.Op = nonNil(record.Nodes), op.Index
			f.Event, f.Missed = triggerIn(record.Evidence)
			f.Point, f.Unverified = failpointIn(record.Evidence), record.Unverified()
			f.SyncfsUnseen = bytes.Contains(record.Evidence, []byte(`"syncfs_unseen":true`))
			if f.Outcome == Skipped {
				f.To = op.Time
			}
		}
	}
	return faults
}

// shownTarget returns the target of a fault as reports show it. If all nodes accept writes
// ([history.Header.AllWritable]), roles such as "leader" do not exist, and become "any node".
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

// recordHeal records the result of an attempt to heal f.
func (f *Fault) recordHeal(v timeline.FaultRecord, healTime time.Duration) {
	switch {
	case f.Healed || f.Outcome == Skipped:
	case v.Outcome == "healed":
		f.Healed, f.To = true, healTime
		var repeated struct{ Failed string }
		if json.Unmarshal(v.Evidence, &repeated) == nil && repeated.Failed != "" && f.Reason == "" {
			f.Reason = "not every repetition succeeded: " + repeated.Failed
		}
	case v.Reason != "":
		f.HealFailed = v.Reason
	}
}
