package runreport

import (
	_ "embed"
	"html/template"
	"io"

	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/report/webpage"
)

// The templates and the script of the page. Nothing else reaches the page without escaping.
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
// network. Everything that comes from the run is escaped, and the page's content security policy
// forbids all scripts but its own.
func (r *Report) WriteHTML(w io.Writer) error {
	p := newPage(r)
	return render.RenderPage(w, template.FuncMap{
		"name":                promiseName,
		"details":             verdictDetails,
		"describePromise":     DescribePromise,
		"facts":               Facts,
		"verdictWord":         VerdictWord,
		"outcome":             OutcomeOf,
		"readTable":           readTable,
		"describeRun":         (*Report).describeRun,
		"availabilityChecked": availabilitySummary,
		"serviceNotes":        serviceNotes,
		"timesNote":           (*Figures).timesNote,
		"overall":             OverallFacts,
		"operations":          OperationTable,
		"usageTable":          usageTable,
		"faultTable":          faultTable,
		"plan":                planText,
		"hash":                func() string { return webpage.ScriptHash(pageJS) },
		"promises":            countPromises,
		"rowWord":             verdictLabel,
		"advice":              (*Report).advice,
		"js":                  func() template.JS { return template.JS(pageJS) },
		"percentToY":          func(at float64) float64 { return at * chartHeight / 100 },
		"page":                func() *page { return p },
	}, p, pageHTML, chartsHTML, excerptHTML, logsHTML)
}
