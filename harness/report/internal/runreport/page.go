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
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
	"github.com/raftcheck/raftcheck/internal/triage/runfacts"
)

// Limits of the page, so that it stays small for long runs. The page says what it leaves out, and
// report.json has everything.
const (
	pageFindings = 40
	pageRefs     = 12
	pageFaults   = 300
	pagePlan     = 128 << 10
	pageLogLines = 150
)

// page is the data of the template. Times are whole microseconds, so that the style sheet can
// calculate with them.
type page struct {
	*Report
	Lead pageLead

	// Violated lists the broken promises, the nearest to the root cause first, each name once.
	Violated []pageRow
	Groups   []pageGroup
	Findings []pageFinding
	More     int // number of findings that are left out
	Charts   *charts
	Nodes    []nodeLane
	Broken   [][]bar     // all faults of the run
	Outages  outageLanes // of the cluster, and of findings
	Partial  outageLanes // exempt outages of nodes and keys
	Marks    []int64     // times of the violations
	Span     int64       // length of the run in microseconds
	Ticks    []tick
	FaultCut int
	Logs     []nodeLog
	Pictures []picture
}

type pageFinding struct {
	finding
	ID       string // the anchor; set only for the first finding of a class
	Refs     []ref
	MoreRefs int
	Moment   *pageMoment
	Evidence evidence
	// Leads reports that the top of the page has the headline of this finding.
	Leads bool
	// Charted reports that a chart shows the finding, and Proved that operations of clients do.
	Charted, Proved bool
	Active          string      // the faults at the time of the first finding
	Paragraphs      []paragraph // its text after the summary
	Log             *pageLog    // only the first finding has it
}

// ref is a link to an operation; Href is empty if the page does not show it.
type ref struct {
	Index int64
	Href  string
}

func newPage(r *Report) *page {
	p := &page{
		Report: r, Span: max(micros(r.Figures.Duration), 1),
		Ticks: ticks(0, r.Figures.Duration), Nodes: r.nodes, Logs: r.logs,
		Pictures: r.pictures, FaultCut: max(len(r.Faults)-pageFaults, 0),
	}
	p.addFindings(r)
	p.Lead, p.Groups = p.lead(), p.groups()
	if OutcomeOf(r) == failure.Invalid {
		for _, row := range p.rows(byCause(r.Properties), check.Invalid) {
			collect.FindOrAdd(&p.Violated, row, func(o pageRow) bool {
				return name(o.Result) == name(row.Result)
			})
		}
	}
	for i := range r.Moments {
		from, to := r.Moments[i].Evidence()
		p.Marks = append(p.Marks, micros((from+to)/2))
	}
	var bars []bar
	for _, f := range p.ShownFaults() {
		if f.Outcome != Skipped {
			bars = append(bars, faultBar(f).withLabelSpace(r.Figures.Duration))
		}
	}
	p.Broken = pack(bars)
	p.Outages = r.clusterOutageLanes()
	p.Partial = r.newOutageLanes("partial", r.exemptPartialOutages())
	p.Partial.Note = "These partial outages are examples; there may be more."
	for _, row := range slices.Backward(p.Outages.Rows) { // the first row is drawn on top
		bars = append(bars, row...)
	}
	p.Charts = newCharts(r, bars)
	return p
}

// AllNotes returns what the run saw that needs no action, including the exemptions.
func (p *page) AllNotes() []string {
	return slices.Concat(serviceNotes(p.Report), p.Timeouts, p.Notes)
}

// ShownFaults returns the faults that the page lists.
func (p *page) ShownFaults() []Fault { return p.Faults[:min(len(p.Faults), pageFaults)] }

func (p *page) addFindings(r *Report) {
	fs := r.findings()
	p.More = max(len(fs)-pageFindings, 0)
	for i, f := range fs[:min(len(fs), pageFindings)] {
		pf := pageFinding{finding: f, MoreRefs: max(len(f.Ops)-pageRefs, 0), Evidence: r.evidenceOf(f)}
		pf.Proved, pf.Paragraphs = len(r.proofOf(f)) > 0, paragraphsOf(f)
		if i == 0 {
			pf.Leads, pf.Active = f.broken && OutcomeOf(r) == failure.Invalid, r.faultsAt(f)
			pf.Charted, pf.Log = f.isOutage() && len(r.series) > 0, newPageLog(r.merged, f)
		}
		if f.nth == 0 {
			pf.ID = failure.Anchor(f.checker, f.Class)
		}
		if m := r.momentOf(f); m != nil {
			pf.Moment = newPageMoment(r, m, f, fmt.Sprintf("m%d", i))
		}
		for _, op := range f.Ops[:min(len(f.Ops), pageRefs)] {
			pf.Refs = append(pf.Refs, ref{op, pf.Moment.href(op)})
		}
		p.Findings = append(p.Findings, pf)
	}
}

// paragraphsOf returns the text of a finding after its summary. If the text quotes nothing, the
// last lines of a process that exited follow.
func paragraphsOf(f finding) []paragraph {
	all := paragraphs(strings.TrimPrefix(f.Text, f.Summary()))
	quotes := slices.ContainsFunc(all, func(p paragraph) bool { return p.Quoted })
	if !quotes && f.Exit != nil && len(f.Exit.Lines) > 0 {
		all = append(all, paragraph{strings.Join(f.Exit.Lines, "\n"), true})
	}
	return all
}

// href returns the link to the bar of the operation that starts or ends at index, or "".
func (p *pageMoment) href(index int64) string {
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

func planText(plan json.RawMessage) string {
	if len(plan) == 0 || len(plan) > pagePlan {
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
		{"rate", render.Count(int(r.Run.Rate), "%d operations per second")},
		{"concurrency", render.Count(r.Run.Concurrency, "%d clients")}, {"directory", r.Run.Dir},
	}
	all = append(all, attachedFacts(r)...)
	for _, name := range collect.SortedKeys(r.Run.Versions) {
		all = append(all, render.Fact{name, r.Run.Versions[name]})
	}
	return render.WithValues(all)
}

func micros(d time.Duration) int64 { return d.Microseconds() }
