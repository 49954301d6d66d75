package runreport

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// notes writes notes as wrapped facts.
func (t *textWriter) notes(all []string) {
	for _, note := range all {
		t.wrappedFact("note", note)
	}
}

// briefNotes is for the summary. Exempt outages need no action, so they share a line. The page and
// the full report have their notes.
func (t *textWriter) briefNotes(r *Report) {
	notes, row := serviceNotes(r), availabilityRow(r)
	if text := r.describeExempt(); text != "" && row.Validity == check.Valid && len(row.Notes) > 0 {
		t.wrappedFact("exempt", text)
		notes = slices.DeleteFunc(notes, func(n string) bool { return slices.Contains(row.Notes, n) })
	}
	t.notes(notes)
}

// describeExempt returns the number, the greatest length and the exemptions of the cluster's exempt
// outages, or "" if the verdict has no examples of them.
func (r *Report) describeExempt() string {
	var names []string
	var longest time.Duration
	examples, total := r.unprovedOutages(check.Availability{}), r.countUnprovedOutages()
	for _, o := range examples {
		names, longest = collect.AppendUnique(names, o.Decisive().Name), max(longest, o.Gap.Length())
	}
	if names == nil {
		return ""
	}
	length := fmt.Sprintf("%.1f s", longest.Seconds())
	if total > len(examples) {
		length = "at least " + length
	}
	return fmt.Sprintf("%s (longest: %s), not counted against the store [%s]",
		phrase.Count(total, "outage"), length, render.List(names))
}
