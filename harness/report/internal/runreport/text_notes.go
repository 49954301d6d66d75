package runreport

import (
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/collect"
)

// notes writes notes as wrapped facts.
func (t *textWriter) notes(all []string) {
	for _, note := range all {
		t.wrappedFact("note", note)
	}
}

// briefNotes is for the summary. Exempt outages need no action, so it only names their exemptions.
// The page and the full report have their notes.
func (t *textWriter) briefNotes(r *Report) {
	subjects := map[string]string{check.Availability{}.Name(): "outages of the cluster",
		check.Recovery{}.Name(): "outages of single nodes or keys"}
	notes := serviceNotes(r)
	for _, row := range r.Properties {
		subject := subjects[row.Checker]
		if subject == "" || row.Validity != check.Valid || len(row.Notes) == 0 {
			continue
		}
		if names := decisiveExemptions(row); names != nil {
			t.wrappedFact("exempt", subject+" ["+render.List(names)+"]")
			notes = slices.DeleteFunc(notes, func(n string) bool { return slices.Contains(row.Notes, n) })
		}
	}
	t.notes(notes)
}

// decisiveExemptions names the exemptions that decided the outages of a row.
func decisiveExemptions(row check.Result) (names []string) {
	var details struct {
		Examples []struct{ Exemptions []struct{ Name string } }
	}
	_ = json.Unmarshal(row.Details, &details) // earlier releases have no examples
	for _, o := range details.Examples {
		if n := len(o.Exemptions); n > 0 {
			names = collect.AppendUnique(names, o.Exemptions[n-1].Name)
		}
	}
	return names
}
