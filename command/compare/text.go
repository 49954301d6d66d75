package compare

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/run/cli/terminal"
	"github.com/raftcheck/raftcheck/triage/confidence"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// answer says in one line whether NEW may ship, and why.
func (r *comparison) answer() string {
	if strings.HasPrefix(r.Reason, r.Decision) {
		return r.Reason
	}
	text := r.Decision + ": " + r.Reason
	if more := len(r.objections()) - 1; more > 0 {
		text += " (and " + phrase.Count(more, "more reason") + ")"
	}
	return text
}

// writeText writes the comparison for a terminal.
func (r *comparison) writeText(out io.Writer) {
	printProse(out, "", r.answer())
	printLine(out, "")
	r.writeDetails(out)
}

// writeDetails writes the text that follows the answer.
func (r *comparison) writeDetails(out io.Writer) {
	if r.hasSearch() {
		printProse(out, "", "Evidence: "+r.Evidence+".")
		printLine(out, "seed: %d", r.Seed)
	}
	r.writeBuilds(out)
	for _, res := range r.results {
		if res.failure == nil {
			printProse(out, "", res.line())
		}
	}
	for _, text := range r.Failover.skipped {
		printProse(out, "", "Not compared: "+text+".")
	}
	for _, text := range r.Notes {
		printProse(out, "", text+".")
	}
	for _, text := range r.Coverage.lines() {
		printLine(out, "%s", text)
	}
	r.writeFailures(out)
	if len(r.Metrics) > 0 {
		t := render.Table{Head: []string{"", "OLD", "NEW", "change", "", "report"}, Rows: r.metricRows()}
		fmt.Fprintf(out, "\n%s", t.Text())
		if r.Pairs > 0 {
			printLine(out, "Throughput and latency are medians of %s.", r.speedRunsText())
		}
	}
	if r.next.text != "" {
		printLine(out, "")
		printProse(out, "", r.next.text)
	}
	if r.next.command != "" {
		printLine(out, "  %s", r.next.command)
	}
}

// failureResults returns the results that are about a failure, the worst first.
func (r *comparison) failureResults() []result {
	all := slices.DeleteFunc(slices.Clone(r.results),
		func(res result) bool { return res.failure == nil })
	slices.SortStableFunc(all, func(a, b result) int { return cmp.Compare(a.outcome, b.outcome) })
	return all
}

// writeFailures writes each failure with its commands, and the entries for known issues.
func (r *comparison) writeFailures(out io.Writer) {
	entries := ""
	for _, res := range r.failureResults() {
		f := res.failure
		printLine(out, "")
		printProse(out, "", res.line())
		if f.Headline != "" && !f.isNoVerdictReason {
			printProse(out, "  ", f.Headline)
		}
		if f.OldMessage != "" {
			printLine(out, "  NEW's message differs, but it is probably the same crash:")
			printProse(out, "    ", "OLD: "+f.OldMessage)
			printProse(out, "    ", "NEW: "+f.NewMessage)
		}
		if f.Page != "" {
			printLine(out, "  report:          %s", f.Page)
			printLine(out, "  replay:          %s", f.Replay)
		}
		if f.KeepCommand != "" {
			printLine(out, "  regression file: %s", f.KeepCommand)
		}
		if !strings.Contains(entries, f.KnownEntry) {
			entries += f.KnownEntry
		}
	}
	if entries != "" {
		printLine(out, "")
		printProse(out, "", "To accept the failures that both builds have, and skip their replays, "+
			"add this to the --known file:")
		for text := range strings.Lines("known:\n" + entries) {
			printLine(out, "%s", strings.TrimSuffix(text, "\n"))
		}
	}
}

// title returns the name of the failure. It also says if the example run had no verdict, or had an
// upgrade.
func (f failureChange) title() string {
	name := f.DisplayName
	if f.isNoVerdictReason {
		name = "no verdict, " + name
	}
	if f.Upgrade {
		name += ", in an upgrade"
	}
	return name
}

// remark returns a clause that qualifies the counts of a failure and begins with "; ", or "".
func (f failureChange) remark() string {
	switch {
	case f.status == moreFrequent && f.OldShown == 0:
		return "; another run of OLD showed it"
	case f.status == inBoth:
		return fmt.Sprintf("; NEW fails less than %d times as often as OLD", confidence.RateTolerance)
	case f.Worse:
		return ""
	}
	return f.whyUndecided
}

// text says how many runs had a verdict.
func (c runCount) text() string {
	return fmt.Sprintf("%d of %s had a verdict", c.Decided, phrase.Count(c.Runs, "run"))
}

// evidence says how many runs with a verdict each part of the gate had.
func (r *comparison) evidence() string {
	all := []string{phrase.Count(r.Search.Decided, "run") + " of the search",
		phrase.Count(r.Upgrades.Decided, "upgrade"), "speed in " + phrase.Count(r.Pairs, "pair")}
	if r.Upgrades.Decided == 0 {
		all[1] = "upgrades not tested"
	}
	if r.Pairs == 0 {
		all[2] = "speed not compared"
	}
	if n := r.Failover.Pairs; n > 0 {
		all = append(all, "failover in "+phrase.Count(n, "pair"))
	} else {
		all = append(all, "failover not compared")
	}
	if len(r.Regressions) > 0 {
		all = append(all, r.filesText())
	}
	if r.Known != nil {
		all = append(all, phrase.Count(len(r.Known), "known issue")+" occurred")
	}
	return strings.Join(all, ", ")
}

// filesText says how many regression files passed.
func (r *comparison) filesText() string {
	files := slices.DeleteFunc(slices.Clone(r.Regressions),
		func(f *regressionFile) bool { return f.Result != filePassed })
	return fmt.Sprintf("%d of %s passed", len(files),
		phrase.Count(len(r.Regressions), "regression file"))
}

// speedRunsText describes the runs that measured speed.
func (r *comparison) speedRunsText() string {
	if r.underFaults {
		return phrase.Count(r.Pairs, "pair") + " of runs with faults"
	}
	return phrase.Count(r.Pairs, "pair") + " of runs without faults"
}

// metricRows returns a row of the table for each metric.
func (r *comparison) metricRows() (rows [][]string) {
	for _, m := range r.Metrics {
		runs := ""
		for _, dir := range m.Runs {
			if m.Worse && dir != "" {
				runs += " " + filepath.Join(dir, "report.html")
			}
		}
		rows = append(rows, []string{m.label, m.format(m.Old), m.format(m.EstimatedNew),
			fmt.Sprintf("%+.1f %%", 100*m.Change), m.remark(r.Tolerance), runs})
	}
	return rows
}

// remark returns the note beside a change in the table; "" if the change is within the tolerance.
func (m *metricChange) remark(tolerance float64) string {
	slower := m.Change
	if m.higherIsBetter {
		slower = -slower
	}
	switch {
	case m.Undecided && m.SlowerAtMost != nil:
		return fmt.Sprintf("may be up to %.0f %% worse", 100**m.SlowerAtMost)
	case m.Worse:
		return "WORSE"
	case slower > tolerance:
		return "may be chance"
	}
	return ""
}

// writeMarkdown writes the comparison for the summary of a CI job.
func (r *comparison) writeMarkdown(w io.Writer) error {
	var text strings.Builder
	r.writeDetails(&text)
	// Both parts are formatted as code, so that names from users cannot become markup.
	heading := terminal.Sanitize(strings.ReplaceAll(r.answer(), "\n", " "))
	_, err := fmt.Fprintf(w, "### raftcheck compare: `%s`\n\n````text\n%s````\n\n",
		strings.ReplaceAll(heading, "`", "'"), strings.ReplaceAll(text.String(), "````", "'''"))
	return err
}

// writeJUnit writes a test case for each result except the untested ones, and one for the verdict.
// Without a search, each promise and each metric has a case too.
func (r *comparison) writeJUnit(w io.Writer) error {
	var all []render.Case
	add := func(name string, o outcome, text string) {
		all = append(all, render.Case{Name: name, Text: text, Outcome: []failure.Outcome{
			failed: failure.Invalid, undecided: failure.Unknown,
			tolerated: failure.Valid, passed: failure.Valid}[o]})
	}
	for _, res := range r.results {
		if res.outcome != untested {
			add(res.name, res.outcome, res.line())
		}
	}
	sentences := append([]string{r.answer()}, r.Notes...)
	if r.hasSearch() {
		sentences = append(sentences, "Evidence: "+r.Evidence)
	} else {
		for _, p := range r.Promises {
			add(p.Property, failedIf(p.Worse), fmt.Sprintf("broken by OLD in %d of %d runs, by NEW in "+
				"%d of %d", p.OldBroken, p.OldChecked, p.NewBroken, p.NewChecked))
		}
		for _, m := range r.Metrics {
			add(m.Name, failedIf(m.Worse), fmt.Sprintf("%s, then %s: %+.1f %%", m.format(m.Old),
				m.format(m.EstimatedNew), 100*m.Change))
		}
	}
	add("NEW is no worse than OLD", verdicts[r.Verdict].outcome, strings.Join(sentences, ". ")+".")
	return render.WriteCases(w, "raftcheck compare", all)
}

func failedIf(isWorse bool) outcome {
	if isWorse {
		return failed
	}
	return passed
}

// printLine prints one line that is safe for a terminal, whatever the arguments hold.
func printLine(out io.Writer, format string, args ...any) {
	fmt.Fprintln(out, terminal.Sanitize(strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", " ")))
}

// proseWidth is the width of a paragraph, in columns.
const proseWidth = 100

// printProse prints a paragraph, and indents its further lines by two more spaces. Commands belong
// in [printLine], so that they can be pasted.
func printProse(out io.Writer, indent, text string) {
	further := indent + "  "
	for _, line := range phrase.Wrap(text, proseWidth-len(further)) {
		printLine(out, "%s%s", indent, line)
		indent = further
	}
}

// withoutLog returns an error without the log that may follow it.
func withoutLog(err error) string {
	return strings.TrimSuffix(phrase.FirstLine(err.Error()), "; from its log:")
}
