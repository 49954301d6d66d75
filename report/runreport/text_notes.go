package runreport

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
)

// notes writes each note on wrapped lines with the label "note".
func (t *textWriter) notes(all []string) {
	for _, note := range all {
		t.wrappedFact("note", note)
	}
}

// briefNotes writes the notes for the short summary. Exempt outages do not count against the store
// and need no action, so it condenses them into one line. The HTML page and the full report show
// their notes in full.
func (t *textWriter) briefNotes(r *Report) {
	notes, row := serviceNotes(r), availabilityRow(r)
	if text := r.describeExempt(); text != "" && row.Validity == check.Valid && len(row.Notes) > 0 {
		t.wrappedFact("exempt", text)
		notes = slices.DeleteFunc(notes, func(n string) bool { return slices.Contains(row.Notes, n) })
	}
	t.notes(notes)
}

// describeExempt summarizes the cluster's exempt outages: how many there were, how long the longest
// lasted, and which exemptions applied. It returns "" if the checker recorded no such outage.
func (r *Report) describeExempt() string {
	var names []string
	examples, total := r.unprovedOutages(check.Availability{}), r.countUnprovedOutages()
	for _, o := range examples {
		names = collect.AppendUnique(names, o.Decisive().Name)
	}
	if names == nil {
		return ""
	}
	length := render.Duration(r.longestExemptOutage().Gap.Length())
	if total > len(examples) {
		length = "at least " + length
	}
	return fmt.Sprintf("%s (longest: %s), not counted against the store [%s]",
		phrase.Count(total, "outage"), length, render.List(names))
}

// longestExemptOutage returns the cluster's longest exempt outage, or the zero value.
func (r *Report) longestExemptOutage() (longest outage.Outage) {
	for _, o := range r.unprovedOutages(check.Availability{}) {
		if o.Gap.Length() > longest.Gap.Length() {
			longest = o
		}
	}
	return longest
}
