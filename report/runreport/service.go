package runreport

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/notice"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// availabilityRow returns the result of the availability checker, or the zero value.
func availabilityRow(r *Report) check.Result { return resultOf(r, check.Availability{}.Name()) }

// resultOf returns the result of a checker, or the zero value.
func resultOf(r *Report, checker string) check.Result {
	for _, row := range r.Properties {
		if row.Checker == checker {
			return row
		}
	}
	return check.Result{}
}

// availabilitySummary says for what share of the time availability was checked. It returns "" if
// that is not known, as in the verdicts of earlier releases.
func availabilitySummary(r *Report) string {
	facts := serviceFacts(r)
	if facts.Worked == 0 {
		return ""
	}
	var details struct {
		Unused []string `json:"unused_groups"`
	}
	_ = json.Unmarshal(availabilityRow(r).Details, &details) // serviceFacts has decoded them
	if n := len(details.Unused); n > 0 {
		return fmt.Sprintf("availability checked for %d %% of the time, but not for %s %s, which got "+
			"no separate requests", 100*facts.Checked/facts.Worked, render.Plural(n, "group"),
			phrase.List(details.Unused))
	}
	if r.Tested != nil && r.Tested.Groups > 0 {
		return fmt.Sprintf("availability of each of %d groups checked for %d %% of the time on average",
			r.Tested.Groups, 100*facts.Checked/facts.Worked)
	}
	return "availability " + availabilityRow(r).Summary
}

// serviceNotes returns the notes about unusual behaviour that does not affect the verdict.
func serviceNotes(r *Report) []string {
	notes := slices.Concat(splitNotes(r))
	if r.Unsynced != "" {
		notes = append(notes, r.Unsynced)
	}
	if r.missesSnapshots() {
		notes = append(notes, "No node was seen to receive a snapshot, so the code that restores one "+
			"may be untested. Let the store take a snapshot every few dozen entries, and set "+
			"events.patterns.installing if raftcheck does not know its log message.")
	}
	for _, n := range r.Notices {
		text := fmt.Sprintf("%s on %s", phrase.Capitalize(n.Kind()), n.Node)
		if n.Time > 0 {
			text += " at " + phrase.Time(n.Time)
		}
		if n.Count > 1 {
			text += fmt.Sprintf(", %d times in all", n.Count)
		}
		notes = append(notes, text+": "+n.Example)
	}
	return notes
}

// missesSnapshots reports whether a valid run of the store's own requests has restarted nodes, and
// saw none receive a snapshot. Raft libraries take one only after thousands of entries by default.
func (r *Report) missesSnapshots() bool {
	return r.Verdict == check.Valid && r.Run.Workload == api.Workload && len(r.Run.Nodes) > 1 &&
		r.Tested != nil && r.Tested.Counts[Restarts] > 0 && r.Tested.Counts[Snapshots] == 0
}

// exemptCrashes returns the exits and alarms that the checkers have exempted.
func (r *Report) exemptCrashes() (all notice.List) {
	for _, c := range []check.Checker{check.NodeHealth{}, check.CrashStates{}} {
		var details notice.ExemptCrashes
		_ = json.Unmarshal(resultOf(r, c.Name()).Details, &details) // most results have no details
		for _, n := range details.Exempt {
			all.Add(n)
		}
	}
	return all
}

// splitNotes returns the notes of the run in two lists. suspicions has the notes about unverified
// faults, degraded service and resource usage; others has those about outages and unread logs.
func splitNotes(r *Report) (suspicions, others []string) {
	suspicions = unverifiedNotes(r.Faults)
	for _, row := range r.Properties {
		switch row.Checker {
		case check.Availability{}.Name(), check.Recovery{}.Name(), check.NodeHealth{}.Name():
			others = append(others, row.Notes...)
		default:
			suspicions = append(suspicions, row.Notes...)
		}
	}
	for _, u := range r.Usage {
		for _, note := range u.Notes {
			suspicions = append(suspicions, u.Node+" "+note)
		}
	}
	return suspicions, others
}

// serviceFacts returns the availability statistics that a suite stores for the run.
func serviceFacts(r *Report) (s runfacts.Service) {
	_ = json.Unmarshal(availabilityRow(r).Details, &s) // a run that ended early has no details
	if suspicions, _ := splitNotes(r); len(suspicions) > 0 {
		s.Suspicion = suspicions[0]
	}
	return s
}
