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

	"github.com/raftcheck/raftcheck/campaign/resultfiles"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/webpage"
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

// fileRow shows the result of a regression file. Only a file that failed has an example.
type fileRow struct {
	Badge                 badge
	Text, Example, Replay string
	Links                 []link
}

// overviewRow is the result of one part of the comparison, on the first screen of the page.
type overviewRow struct {
	Part  string
	Badge badge
	Text  string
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

// badge returns a badge in the tone of the outcome.
func (o outcome) badge(text string) badge {
	tones := []string{failed: red, undecided: amber, tolerated: grey, untested: grey, passed: green}
	return badge{tones[o], text}
}

// page returns the page of the comparison.
func (r *comparison) page() *page {
	p := &page{Decision: verdicts[r.Verdict].outcome.badge(r.Decision), Reason: r.Reason,
		Example: r.next.example, Links: r.next.pages, Advice: r.next.text, Command: r.next.command,
		Builds:   [2]buildRow{{"OLD", r.Old, r.OldBuild}, {"NEW", r.New, r.NewBuild}},
		Searched: r.hasSearch(), Coverage: r.Coverage.lines(), Notes: slices.Clone(r.Notes)}
	for i, o := range r.objections() {
		if i > 0 {
			p.OtherReasons = append(p.OtherReasons, o.reason)
		}
	}
	for _, part := range []string{failuresPart, filesPart, upgradesPart, speedPart, failoverPart} {
		p.Overview = append(p.Overview, r.overview(part))
	}
	for _, res := range r.failureResults() {
		p.Failures = append(p.Failures, failureCard{*res.failure, res.outcome.badge(res.label),
			res.failure.title(), strings.TrimPrefix(res.failure.remark(), "; ")})
	}
	for _, res := range r.results {
		switch a := res.advice; {
		case res.part == filesPart:
			p.Files = append(p.Files,
				fileRow{res.outcome.badge(res.label), res.text, a.example, a.command, a.pages})
		case res.part == "", res.part == failuresPart && res.failure == nil:
			p.Notes = append(p.Notes, res.line())
		}
	}
	p.Sections = slices.DeleteFunc([]metricSection{r.speedSection(), r.failoverSection()},
		func(s metricSection) bool { return len(s.Metrics)+len(s.Skipped) == 0 })
	if r.hasSearch() {
		p.Notes = append(p.Notes, "Evidence: "+r.Evidence,
			fmt.Sprintf("The budget was %v, and the seed %d", r.Budget, r.Seed))
	}
	return p
}

// overview returns the row for one part of the comparison, based on the part's worst result.
func (r *comparison) overview(part string) overviewRow {
	all := slices.DeleteFunc(slices.Clone(r.results), func(res result) bool {
		isInPart := res.part == part || part == upgradesPart && res.inUpgrade
		return !isInPart
	})
	if len(all) == 0 {
		why := "only a comparison with --search tests them"
		if r.hasSearch() {
			why = "no file was given with --regressions"
		}
		return overviewRow{part, untested.badge("not tested"), why}
	}
	first := worst(all)[0]
	row := overviewRow{part, first.outcome.badge(first.label), first.text}
	switch part {
	case filesPart:
		row.Text = r.filesText()
	case upgradesPart: // the counts of a failure are those of its replays, not of the upgrades
		first = all[slices.IndexFunc(all, func(res result) bool { return res.part == part })]
		row.Text = first.text
	}
	for _, res := range all {
		if res.failure != nil && res.name != first.name {
			row.Text += "; " + res.label + ": " + res.failure.title()
		}
	}
	return row
}

func (r *comparison) speedSection() metricSection {
	s := metricSection{Title: speedPart,
		About: "Measured in " + r.speedRunsText() + ". Each line joins the two runs of a pair."}
	// The metrics of failover are at the end of the list.
	for _, m := range r.Metrics[:len(r.Metrics)-len(r.Failover.metrics)] {
		s.Metrics = append(s.Metrics, m.card(r.Tolerance, r.Pairs >= r.PairsNeeded))
	}
	return s
}

func (r *comparison) failoverSection() metricSection {
	s := metricSection{Title: failoverPart, Skipped: r.Failover.skipped,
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
