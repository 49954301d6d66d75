package runreport

import (
	"encoding/json"
	"io/fs"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/internal/timeline"
	"github.com/raftcheck/raftcheck/internal/faultinfo/crashresult"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// The keys of [runfacts.Tested.Counts].
const (
	Successes          = "ok"
	Elections          = "elections"
	Restarts           = "restarts"
	PowerFailures      = "power_failures"
	LossyPowerFailures = "lossy_power_failures"
	Snapshots          = "snapshots"
	MemberChanges      = "member_changes"
	CrashStates        = "crash_states"
)

// testedBy counts the events of a run. It returns nil unless h is a run of raftcheck with
// successful operations.
func testedBy(h *history.History, t *timeline.Timeline, successes int, dir fs.FS) *runfacts.Tested {
	if successes == 0 || h.Header.Imported || h.Header.Checker != "" {
		return nil
	}
	counts := map[string]int{Successes: successes, Restarts: 0, MemberChanges: countMemberChanges(h)}
	counts[PowerFailures], counts[LossyPowerFailures] = countPowerFailures(h)
	for _, exit := range t.Exits {
		if exit.Back != history.Never {
			counts[Restarts]++
		}
	}
	if len(t.Reigns) > 0 {
		counts[Elections] = len(t.Elections(Span{To: history.Never}))
	}
	if n, known := countSnapshots(dir, t.Nodes, h.Header.Installing); known {
		counts[Snapshots] = n
	}
	if n := crashresult.Read(h).Recovered; n > 0 {
		counts[CrashStates] = n
	}
	return &runfacts.Tested{Counts: counts, Traced: h.Header.Traced, Reads: h.Header.Reads,
		Consistency: h.Header.Consistency, Waived: h.Header.Waived, Sharded: h.Header.Sharded,
		NeedsStandby: h.Header.StandbyTime > 0}
}

// countMemberChanges counts how often a verified step of the nemesis changed the members.
func countMemberChanges(h *history.History) (n int) {
	last := slices.Sorted(slices.Values(h.Header.Kinds.Voting(h.Header.Nodes)))
	for op := range h.Ops.Others() {
		var v timeline.FaultRecord
		if op.Process != history.Nemesis || !v.Decode(op.Value, &v.Outcome, &v.Members) ||
			v.Members == nil || v.Outcome != Installed && v.Outcome != "healed" {
			continue
		}
		if slices.Sort(v.Members); !slices.Equal(v.Members, last) {
			n, last = n+1, v.Members
		}
	}
	return n
}

// countPowerFailures counts the faults that cut the power, and those that thereby dropped bytes.
func countPowerFailures(h *history.History) (all, lossy int) {
	for op := range h.Ops.Others() {
		var v timeline.FaultRecord
		if op.Process != history.Nemesis || !decodeFault(&v, op.Value) {
			continue
		}
		losses := lossesIn(v.Evidence)
		if len(losses) > 0 {
			all++
		}
		if slices.ContainsFunc(losses, func(l loss) bool { return l.Bytes > 0 || l.Torn > 0 }) {
			lossy++
		}
	}
	return all, lossy
}

// loss is what a power failure did to the disk of one node.
type loss struct{ Bytes, Torn int64 }

// lossesIn returns the losses in the evidence of a fault. Faults that wait for an event, or do more
// than cut the power, nest them.
func lossesIn(evidence json.RawMessage) (all []loss) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(evidence, &fields) // evidence of another form has no losses
	var byNode map[string]loss
	if json.Unmarshal(fields["lost"], &byNode) == nil {
		return slices.Collect(maps.Values(byNode))
	}
	for _, nested := range fields {
		all = append(all, lossesIn(nested)...)
	}
	return all
}
