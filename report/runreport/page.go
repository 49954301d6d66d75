package runreport

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Limits of the page, so that it stays small for long runs. The page says what it leaves out, and
// report.json has everything.
const (
	maxPageFindings = 40
	maxOpLinks      = 12
	maxPageFaults   = 300
	maxPlanBytes    = 128 << 10
	maxPageLogLines = 150
)

// page is the data of the template. Times are whole microseconds, so that the style sheet can
// calculate with them.
type page struct {
	*Report
	Header        pageHeader
	ShownFailures []shownFailure

	// Violated lists the broken promises without duplicates, likely root causes first.
	Violated        []pageRow
	Groups          []pageGroup
	Findings        []pageFinding
	OpenFindings    int // number of findings that are not folded
	OmittedFindings int // number of findings that are left out
	Charts          *charts
	Nodes           []nodeLane
	FaultRows       [][]bar     // all faults of the run
	Outages         outageLanes // outages that are findings, and exempt cluster outages
	PartialOutages  outageLanes // exempt outages of nodes and keys
	ViolationTimes  []int64     // times of the violations
	Span            int64       // length of the run in microseconds
	Ticks           []tick
	OmittedFaults   int
	Logs            []nodeLog
	Pictures        []picture
}

// pageFinding is a finding with everything that the page shows about it.
type pageFinding struct {
	finding
	ID             string // the anchor; set only for the first finding of a class
	OpLinks        []opLink
	OmittedOpLinks int
	Excerpt        *pageExcerpt
	Evidence       evidence
	// IsHeadline reports that the top of the page has the headline of this finding.
	IsHeadline bool
	// HasChart reports that the finding is an outage that a chart shows. HasProof reports that client
	// operations prove the finding.
	HasChart, HasProof bool
	ActiveFaults       string      // the faults at the time of the first finding
	Paragraphs         []paragraph // its text after the summary
	Log                *pageLog    // the merged log; set only for the first finding
}

// opLink is a link to an operation; Href is empty if the page does not show it.
type opLink struct {
	Index int64
	Href  string
}

func newPage(r *Report) *page {
	p := &page{
		Report: r, Span: max(micros(r.Figures.Duration), 1),
		Ticks: ticks(0, r.Figures.Duration), Nodes: r.nodeLanes, Logs: r.logs,
		Pictures: r.pictures, OmittedFaults: max(len(r.Faults)-maxPageFaults, 0),
	}
	p.addFindings(r)
	p.Header = p.header()
	p.ShownFailures = r.shownFailures()
	p.Groups = p.groups()
	if OutcomeOf(r) == failure.Invalid {
		for _, row := range p.rowsWithVerdict(sortedByCause(r.Properties), check.Invalid) {
			collect.FindOrAdd(&p.Violated, row, func(o pageRow) bool {
				return promiseName(o.Result) == promiseName(row.Result)
			})
		}
	}
	for _, f := range r.chartedFindings() {
		if at := r.violationTime(f); at > 0 && r.excerptOf(f) != nil {
			p.ViolationTimes = append(p.ViolationTimes, micros(at))
		}
	}
	var bars []bar
	for _, f := range p.ShownFaults() {
		if f.Outcome != Skipped {
			bars = append(bars, faultBar(f).withLabelSpace(r.Figures.Duration))
		}
	}
	p.FaultRows = packIntoRows(bars)
	p.Outages = r.clusterOutageLanes()
	p.PartialOutages = r.newOutageLanes("partial", r.partialOutageBars())
	p.PartialOutages.Note = "These partial outages are examples; there may be more."
	for _, row := range slices.Backward(p.Outages.Rows) { // the first row is drawn on top
		bars = append(bars, row...)
	}
	p.Charts = newCharts(r, bars)
	return p
}

// AllNotes returns the observations that need no action, such as exempt outages and timeouts.
func (p *page) AllNotes() []string {
	return slices.Concat(serviceNotes(p.Report), p.Timeouts, p.Notes)
}

// ShownFaults returns the faults that the page lists.
func (p *page) ShownFaults() []Fault { return p.Faults[:min(len(p.Faults), maxPageFaults)] }

func (p *page) addFindings(r *Report) {
	fs := r.findings()
	p.OmittedFindings = max(len(fs)-maxPageFindings, 0)
	for i, f := range fs[:min(len(fs), maxPageFindings)] {
		pf := pageFinding{finding: f, OmittedOpLinks: max(len(f.Ops)-maxOpLinks, 0),
			Evidence: r.evidenceOf(f), HasProof: len(r.proofOf(f)) > 0, Paragraphs: paragraphsOf(f)}
		if i == 0 {
			pf.IsHeadline = f.breaksPromise && OutcomeOf(r) == failure.Invalid
			pf.ActiveFaults = r.describeActiveFaults(f)
			pf.HasChart = f.isOutage() && len(r.series) > 0
			pf.Log = newPageLog(r.mergedLog, f)
		}
		if i == 0 || f.IsIndependent() && f.leads.Known == "" {
			p.OpenFindings = i + 1
		}
		if f.rankInClass == 0 {
			pf.ID = failure.Anchor(f.checker, f.Class)
		}
		if excerpt := r.excerptOf(f); excerpt != nil {
			pf.Excerpt = newPageExcerpt(r, excerpt, f, fmt.Sprintf("m%d", i))
		}
		for _, op := range f.Ops[:min(len(f.Ops), maxOpLinks)] {
			pf.OpLinks = append(pf.OpLinks, opLink{op, pf.Excerpt.href(op)})
		}
		p.Findings = append(p.Findings, pf)
	}
}

// paragraphsOf returns the text of a finding after its summary. If the finding is about a process
// that exited, and the text quotes no log, it appends the last lines that the process logged.
func paragraphsOf(f finding) []paragraph {
	all := paragraphs(strings.TrimPrefix(f.Text, f.Summary()))
	hasQuote := slices.ContainsFunc(all, func(p paragraph) bool { return p.Quoted })
	if !hasQuote && f.Exit != nil && len(f.Exit.Lines) > 0 {
		all = append(all, paragraph{strings.Join(f.Exit.Lines, "\n"), true})
	}
	return all
}

// href returns the link to the operation whose invocation or completion has the given history
// index. It returns "" if p is nil or does not show the operation.
func (p *pageExcerpt) href(index int64) string {
	if p == nil {
		return ""
	}
	for _, c := range p.Calls {
		if c.Index == index || c.Done == index {
			return fmt.Sprintf("#%s-op-%d", p.ID, c.Index)
		}
	}
	return ""
}

// planText returns the plan as indented JSON, or "" if the plan is missing or too large for the
// page.
func planText(plan json.RawMessage) string {
	if len(plan) == 0 || len(plan) > maxPlanBytes {
		return ""
	}
	var b bytes.Buffer
	if json.Indent(&b, plan, "", "  ") != nil {
		return string(plan)
	}
	return b.String()
}

// Facts returns the settings and versions of a run, formatted for people.
func Facts(r *Report) []render.Fact {
	started, limit := "", ""
	if !r.Run.Started.IsZero() {
		started = r.Run.Started.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	if r.Run.TimeLimit > 0 {
		limit = render.Duration(r.Run.TimeLimit)
	}
	runtime := r.Run.Runtime
	if r.Run.ReusedContainers {
		runtime += ", in reused containers"
	}
	all := []render.Fact{
		{"run", r.Run.ID}, {"started", started}, {"system", r.Run.System},
		{"build", runfacts.Describe(r.Run.Builds)}, {"image", r.Run.Image}, {"runtime", runtime},
		{"workload", r.Run.Workload},
		{"faults", strings.Join(r.Run.Faults, ", ")},
		{"nodes", cmp.Or(nodesByKind(r.Run.Kinds), render.List(r.Run.Nodes))},
		{"seed", fmt.Sprint(r.Run.Seed)}, {"time limit", limit},
		{"rate", render.FormatNonZero(int(r.Run.Rate), "%d operations per second")},
		{"concurrency", render.FormatNonZero(r.Run.Concurrency, "%d clients")}, {"directory", r.Run.Dir},
	}
	all = append(all, attachedFacts(r)...)
	for _, name := range collect.SortedKeys(r.Run.Versions) {
		all = append(all, render.Fact{name, r.Run.Versions[name]})
	}
	return render.OmitEmpty(all)
}

func micros(d time.Duration) int64 { return d.Microseconds() }
