package compare

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/run"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/text/webpage"
)

//go:embed page.html
var pageHTML string

// page is the data of page.html.
type page struct {
	Decision        badge
	Reason, Example string
	OtherReasons    []string
	Advice, Command string
	Links           []link
	Builds          [2]buildRow
	Overview        []overviewRow
	Failures        []failureCard
	Files           []fileRow
	Sections        []metricSection
	Notes, Coverage []string
	// Searched reports that the counts of failures are those of a search and its replays.
	Searched bool
}

// badge is a result in a word or two. Its tone is a class of the style sheet.
type badge struct{ Tone, Text string }

// The tones of badges. Only what was checked, and showed no failure, is green.
const green, red, amber, grey = "valid", "invalid", "unknown", "unseen"

// Mark returns a symbol for readers who do not see colours.
func (b badge) Mark() string {
	return map[string]string{green: "✓", red: "✗", amber: "?", grey: "–"}[b.Tone]
}

// buildRow identifies a build. Side is "OLD" or "NEW", and Name the user's argument.
type buildRow struct {
	Side, Name string
	history.Build
}

// failureCard shows a failure with its rates on both builds.
type failureCard struct {
	failureChange
	Badge         badge
	Title, Remark string
}

// fileRow shows the result of a regression file. Page and Replay are set if the file failed.
type fileRow struct {
	Badge                    badge
	File, Text, Page, Replay string
}

// metricSection has the metrics of speed or of failover.
type metricSection struct {
	Title, About string
	Metrics      []metricCard
	Skipped      []string
}

// metricCard shows a metric with its two plots.
type metricCard struct {
	Badge          badge
	Title, Summary string
	Pairs          pairsPlot
	Ratio          ratioPlot
	Links          []link
}

// page returns the page of a comparison without a search.
func (r *comparison) page(opts Options) *page {
	p := &page{Reason: r.Reason, Notes: r.remarks(),
		Decision: badge{map[string]string{noWorse: green, worse: red, tooFew: amber}[r.Verdict],
			r.Decision},
		Builds: [2]buildRow{{"OLD", r.Old, r.OldBuild}, {"NEW", r.New, r.NewBuild}}}
	p.Advice, p.Command = r.nextStep(opts)
	for i, o := range r.decisiveObjections() {
		if i == 0 {
			p.Example, p.Links = o.example, o.pages
		} else {
			p.OtherReasons = append(p.OtherReasons, o.reason)
		}
	}
	for _, tone := range []string{red, amber, grey} {
		for _, f := range r.Failures {
			if b := f.badge(); b.Tone == tone {
				p.Failures = append(p.Failures,
					failureCard{f, b, f.title(), strings.TrimPrefix(f.remark(), "; ")})
			}
		}
	}
	speed, failover := r.speedSection(), r.failoverSection()
	p.Sections = slices.DeleteFunc([]metricSection{speed, failover},
		func(s metricSection) bool { return len(s.Metrics)+len(s.Skipped) == 0 })
	const needsSearch = "only a comparison with --search tests them"
	p.Overview = []overviewRow{
		failuresRow: r.failuresOverview(r.Pairs >= r.PairsNeeded,
			phrase.Count(r.Pairs, "pair")+" of runs "+r.faultsText()+" had a verdict"),
		filesRow:    {"Regression files", badge{grey, "not tested"}, needsSearch},
		upgradesRow: {"Upgrades", badge{grey, "not tested"}, needsSearch},
		r.speedOverview(speed), r.failoverOverview(failover)}
	return p
}

// page returns the page of a comparison with a search.
func (r *gateResult) page(opts Options) *page {
	p := r.comparison.page(opts)
	p.Searched, p.Coverage, p.Notes = true, r.Coverage.lines(), nil
	for _, name := range r.Known {
		p.Notes = append(p.Notes, "A known issue occurred, and its rates were not compared: "+name+".")
	}
	if r.stopReason != "" {
		p.Notes = append(p.Notes, phrase.Capitalize(r.stopReason)+".")
	}
	for _, text := range r.Notes {
		p.Notes = append(p.Notes, text+".")
	}
	p.Notes = append(p.Notes, "Evidence: "+r.Evidence+".",
		fmt.Sprintf("The budget was %v, and the seed %d.", r.Budget, r.Seed))
	for _, f := range r.Regressions {
		p.Files = append(p.Files, f.row())
	}
	p.Overview[failuresRow] = r.searchOverview()
	p.Overview[filesRow].describeFiles(p.Files)
	p.Overview[upgradesRow].describeUpgrades(r)
	return p
}

func (f failureChange) badge() badge {
	switch {
	case f.Worse && !f.isNoVerdictReason:
		return badge{red, f.status}
	case f.status == inBoth:
		return badge{grey, "in both builds"}
	case f.status == onlyInOld:
		return badge{grey, f.status}
	}
	return badge{amber, f.status}
}

func (f *regressionFile) row() fileRow {
	row := fileRow{Badge: badge{grey, f.Result}, File: f.File}
	switch f.Result {
	case filePassed:
		row.Badge.Tone = green
		row.Text = "The failure did not occur in " + phrase.Count(f.Passed, "run") + " of NEW."
	case fileFailed:
		row.Badge.Tone, row.Text = red, f.Headline
		row.Page, row.Replay = f.page(), run.ReplayCommand(f.Run)
	case fileKnown:
		row.Text = "The failure occurred in NEW, but it is listed as a known issue."
	case fileUnfinished:
		row.Badge.Tone, row.Text = amber, phrase.Capitalize(f.trial.Shortfall())+"."
	}
	return row
}

func (r *comparison) faultsText() string {
	if r.underFaults {
		return "with faults"
	}
	return "without faults"
}

func (r *comparison) speedSection() metricSection {
	s := metricSection{Title: "Speed", About: fmt.Sprintf("Measured in %s of runs %s. Each line "+
		"joins the two runs of a pair.", phrase.Count(r.Pairs, "pair"), r.faultsText())}
	// The metrics of failover are at the end of the list.
	for _, m := range r.Metrics[:len(r.Metrics)-len(r.Failover.metrics)] {
		s.Metrics = append(s.Metrics, m.card(r.Tolerance, r.Pairs >= r.PairsNeeded))
	}
	return s
}

func (r *comparison) failoverSection() metricSection {
	s := metricSection{Title: "Failover", Skipped: r.Failover.skipped,
		About: fmt.Sprintf("How long writes stopped after a fault, in %s of runs. Each line joins the "+
			"same fault on both builds. Outages below %v count as %[2]v.",
			phrase.Count(r.Failover.Pairs, "pair"), shortestOutage)}
	for _, m := range r.Failover.metrics {
		s.Metrics = append(s.Metrics, m.card(r.Tolerance, len(m.measurements) >= minSamples))
	}
	return s
}

// card returns the metric with its plots. A metric without enough samples cannot pass.
func (m *metricChange) card(tolerance float64, hasEnoughSamples bool) metricCard {
	c := metricCard{Title: m.label, Pairs: plotPairs(m), Ratio: plotRatio(m, tolerance),
		Summary: fmt.Sprintf("%s → %s (%+.1f %%)", m.format(m.Old),
			m.format(m.EstimatedNew), 100*m.Change)}
	switch {
	case m.Worse:
		c.Badge, c.Links = badge{red, "worse"}, m.worstPair()
	case !hasEnoughSamples:
		c.Badge = badge{amber, "too few pairs"}
	case !m.hasMargin():
		c.Badge = badge{grey, "not shown to be worse"}
	case m.Undecided:
		c.Badge = badge{amber, "undecided"}
	default:
		c.Badge = badge{green, "within the margin"}
	}
	return c
}

// write writes the page. Its links work if it is saved in dir.
func (p *page) write(w io.Writer, dir string) error {
	return webpage.Render(w, template.FuncMap{
		"capitalize": phrase.Capitalize, "count": phrase.Count,
		"href":  func(page string) string { return relativeURL(dir, page) },
		"share": func(part, all int) int { return 100 * part / max(all, part, 1) },
	}, p, pageHTML)
}

// relativeURL returns the URL of a run's report for a page in dir, or "" if there is none.
func relativeURL(dir, page string) string {
	runDir, file := filepath.Split(page)
	file, anchor, _ := strings.Cut(file, "#")
	path := resultfiles.RelativeLink(dir, filepath.Join(runDir, file))
	if page == "" || path == "" {
		return ""
	}
	return (&url.URL{Path: path, Fragment: anchor}).String()
}
