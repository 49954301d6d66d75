package runreport

import (
	_ "embed"
	"html/template"
	"io"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/text/webpage"
)

// The parts of the page. Only they are inserted without escaping.
var (
	//go:embed page.html
	pageHTML string
	//go:embed page_charts.html
	chartsHTML string
	//go:embed page_excerpt.html
	excerptHTML string
	//go:embed page_logs.html
	logsHTML string
	//go:embed page.js
	pageJS string
)

// WriteHTML writes the report as one self-contained page: it loads no other file, from disk or
// network. Everything that comes from the run is escaped, and the policy of the page forbids all
// scripts but its own.
func (r *Report) WriteHTML(w io.Writer) error {
	p := newPage(r)
	return render.RenderPage(w, template.FuncMap{
		"name": name, "details": details, "explained": Explained,
		"facts": Facts, "headline": VerdictWord, "outcome": OutcomeOf, "about": (*Report).about,
		"availabilityChecked": availabilityChecked, "serviceNotes": serviceNotes,
		"timesNote": (*Figures).timesNote, "overall": OverallFacts, "operations": OperationTable,
		"used": usageTable, "injected": faultTable, "plan": planText,
		"hash":     func() string { return webpage.ScriptHash(pageJS) },
		"promises": countPromises, "rowWord": rowWord, "advice": (*Report).advice,
		"js":   func() template.JS { return template.JS(pageJS) },
		"pct":  func(at float64) float64 { return at * chartHigh / 100 },
		"page": func() *page { return p },
	}, p, pageHTML, chartsHTML, excerptHTML, logsHTML)
}
