package runreport

import (
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/finding/notice"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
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
// faults, degraded service and resource usage; outages has the notes about outages.
func splitNotes(r *Report) (suspicions, outages []string) {
	suspicions = unverifiedNotes(r.Faults)
	for _, row := range r.Properties {
		switch row.Checker {
		case check.Availability{}.Name(), check.Recovery{}.Name():
			outages = append(outages, row.Notes...)
		default:
			suspicions = append(suspicions, row.Notes...)
		}
	}
	for _, u := range r.Usage {
		for _, note := range u.Notes {
			suspicions = append(suspicions, u.Node+" "+note)
		}
	}
	return suspicions, outages
}

// serviceFacts returns the availability statistics that a suite stores for the run.
func serviceFacts(r *Report) (s runfacts.Service) {
	_ = json.Unmarshal(availabilityRow(r).Details, &s) // a run that ended early has no details
	if suspicions, _ := splitNotes(r); len(suspicions) > 0 {
		s.Suspicion = suspicions[0]
	}
	return s
}
