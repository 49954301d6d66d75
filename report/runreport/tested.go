package runreport

import (
	"encoding/json"
	"io/fs"
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/crashstate"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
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
	Transfers          = "transfers"
	CrashStates        = "crash_states"
)

// countTestedEvents counts the events that a run exercised, such as elections and restarts. It
// returns nil unless h is a whole run recorded by raftcheck, and some operation succeeded.
func countTestedEvents(
	h *history.History, t *timeline.Timeline, successes int, dir fs.FS,
) *runfacts.Tested {
	if successes == 0 || h.Header.Imported || h.Header.Checker != "" {
		return nil
	}
	counts := map[string]int{Successes: successes, Restarts: 0, MemberChanges: countMemberChanges(h),
		Transfers: countTransfers(h)}
	counts[PowerFailures], counts[LossyPowerFailures] = countPowerFailures(h)
	for _, exit := range t.Exits {
		if exit.BackAt != history.Never {
			counts[Restarts]++
		}
	}
	if n, known := countSnapshots(dir, t.Nodes, h.Header.Installing); known {
		counts[Snapshots] = n
	}
	if n := crashstate.Read(h).Recovered; n > 0 {
		counts[CrashStates] = n
	}
	return &runfacts.Tested{Counts: counts, Reads: failure.WeakerReads(&h.Header),
		Consistency: h.Header.Consistency, Waived: h.Header.Waived, Sharded: h.Header.Sharded,
		NeedsStandby: h.Header.StandbyTime > 0, Groups: len(h.Header.Groups), Traced: h.Header.Traced}
}

// countMemberChanges counts how often a verified step of the nemesis changed the members.
func countMemberChanges(h *history.History) (n int) {
	lastMembers := slices.Sorted(slices.Values(h.Header.Kinds.Voting(h.Header.Nodes)))
	for op := range h.Ops.Others() {
		var record timeline.FaultRecord
		isStep := op.Process == history.Nemesis &&
			record.Decode(op.Value, &record.Outcome, &record.Members)
		isVerified := record.Outcome == Installed || record.Outcome == "healed"
		if !isStep || !isVerified || record.Members == nil {
			continue
		}
		slices.Sort(record.Members)
		if !slices.Equal(record.Members, lastMembers) {
			n++
			lastMembers = record.Members
		}
	}
	return n
}

// countTransfers counts the requests to transfer leadership that a node acknowledged.
func countTransfers(h *history.History) (n int) {
	for _, o := range timeline.Observed(h, "membership") {
		if o.Change == "transfer" && o.Type == "ok" {
			n++
		}
	}
	return n
}

// countPowerFailures returns the number of injected power failures, and how many of them lost or
// tore unsynced data.
func countPowerFailures(h *history.History) (all, lossy int) {
	for op := range h.Ops.Others() {
		var record timeline.FaultRecord
		if op.Process != history.Nemesis || !decodeFault(&record, op.Value) {
			continue
		}
		losses := lossesIn(record.Evidence)
		if len(losses) > 0 {
			all++
		}
		if slices.ContainsFunc(losses, func(l dataLoss) bool { return l.Bytes > 0 || l.Torn > 0 }) {
			lossy++
		}
	}
	return all, lossy
}

// dataLoss is how much unsynced data a power failure dropped or tore on one node.
type dataLoss struct{ Bytes, Torn int64 }

// lossesIn returns the data losses that the evidence of a fault records. It searches recursively,
// because triggered and compound faults nest the evidence of their power failure.
func lossesIn(evidence json.RawMessage) (all []dataLoss) {
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(evidence, &fields) // only JSON objects can contain losses
	var byNode map[string]dataLoss
	if json.Unmarshal(fields["lost"], &byNode) == nil {
		return slices.Collect(maps.Values(byNode))
	}
	for _, nested := range fields {
		all = append(all, lossesIn(nested)...)
	}
	return all
}
