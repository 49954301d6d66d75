package compare

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// writeText writes the comparison for a terminal: the result, its metrics, and where to look.
func (r *comparison) writeText(out io.Writer) {
	t := report.Table{Head: []string{"", "OLD", "NEW", "change", "", "report"}}
	for _, f := range r.Failures {
		t.Rows = append(t.Rows, []string{f.DisplayName,
			fmt.Sprintf("in %d of %d", f.OldShown, f.OldRuns),
			fmt.Sprintf("in %d of %d", f.NewShown, f.NewRuns), "", worseMark(f.Worse), f.Page})
	}
	t.Rows = append(t.Rows, r.metricRows()...)
	keptPromises := 0
	for _, p := range r.Promises {
		if p.OldBroken+p.NewBroken == 0 && p.OldChecked > 0 && p.NewChecked > 0 {
			keptPromises++
		}
	}
	fmt.Fprintf(out, "%s.\n\n", report.Printable(r.conclusion()))
	r.writeBuilds(out)
	if len(t.Rows) > 0 {
		fmt.Fprintf(out, "\n%s", t.Text())
	}
	fmt.Fprintf(out, "\nBoth builds kept %s. Pairs of runs: %d; figures are medians.\n",
		phrase.Count(keptPromises, "promise"), r.Pairs)
	if r.Failover.Verdict == noWorse {
		printLine(out, "Time for %s.", r.Failover.text)
	}
	r.Failover.writeSkipped(out)
	for _, text := range r.remarks() {
		fmt.Fprintln(out, text)
	}
}

// remarks returns sentences about the pairs that were not made, or not counted.
func (r *comparison) remarks() (all []string) {
	if r.EndedEarly && r.Verdict == worse { // this verdict ends a comparison even with --pairs
		all = append(all, "The other pairs were skipped, because the result was clear.")
	} else if r.EndedEarly {
		all = append(all, "The other pairs were skipped, because the result was clear; pass --pairs "+
			"to run all of them.")
	}
	if r.OutOfBudget {
		all = append(all, r.budgetNote())
	}
	if r.Undecided > 0 {
		all = append(all, fmt.Sprintf("Not counted: %s in which a run had no verdict.",
			phrase.Count(r.Undecided, "pair")))
	}
	return all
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

// budgetNote says how many pairs were made before the budget ended the comparison.
func (r *comparison) budgetNote() string {
	return fmt.Sprintf("The budget of %v left time for %d of %d pairs.", r.Budget, r.Pairs+r.Undecided,
		r.PairsPlanned)
}

// remedy says what the user should change so that a comparison has enough pairs to decide speed.
func (r *comparison) remedy() string {
	switch pairs := r.pairsToDecide(); {
	case r.Undecided > r.Pairs && !r.OutOfBudget:
		return "find out why most pairs had no verdict"
	case pairs > MaxPairs:
		return "use a quieter machine, or a larger --tolerance"
	case !r.OutOfBudget:
		return fmt.Sprintf("use --pairs %d", pairs)
	case r.PairsPlanned < pairs:
		return fmt.Sprintf("use --pairs %d, and a larger --budget or a shorter --time-limit", pairs)
	}
	return "use a larger --budget or a shorter --time-limit"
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
	case !m.Worse && slower > tolerance:
		return "may be chance"
	}
	return worseMark(m.Worse)
}

// conclusion returns the result in one sentence.
func (r *comparison) conclusion() string {
	switch r.Verdict {
	case worse:
		return r.Decision + ": " + r.whatIsWorse()
	case tooFew:
		return r.Decision + ": " + strings.Join(r.Open, "; ")
	}
	return r.Decision + ": no failure is more frequent than in OLD, and NEW is " + r.speedText()
}

// counts says how often each build showed the failure.
func (f failureChange) counts() string {
	return fmt.Sprintf("in %d of %d runs (OLD: %d of %d)", f.NewShown, f.NewRuns, f.OldShown,
		f.OldRuns)
}

// whatIsWorse names the failures that occur only or more often in NEW, and the metrics that are
// worse.
func (r *comparison) whatIsWorse() string {
	var all []string
	for _, f := range r.Failures {
		if f.Worse {
			all = append(all, f.DisplayName+" "+f.counts())
		}
	}
	for _, f := range r.Metrics {
		if f.Worse {
			all = append(all, fmt.Sprintf("%s from %s to %s (%+.0f %%)", f.label, f.format(f.Old),
				f.format(f.EstimatedNew), 100*f.Change))
		}
	}
	return strings.Join(all, "; ")
}

// worseMark returns the word that marks a row of the table in which NEW is worse.
func worseMark(isWorse bool) string {
	if isWorse {
		return "WORSE"
	}
	return ""
}

// writeMarkdown writes the comparison for the summary of a CI job.
func (r *comparison) writeMarkdown(w io.Writer) error {
	var text strings.Builder
	r.writeText(&text)
	return writeSummary(w, r.Verdict, text.String())
}

// writeSummary writes a heading and a block of text as Markdown.
func writeSummary(w io.Writer, heading, text string) error {
	// Names from users are escaped and cannot end the block.
	_, err := fmt.Fprintf(w, "### raftcheck compare: %s\n\n````text\n%s````\n\n", heading,
		strings.ReplaceAll(text, "````", "'''"))
	return err
}

// writeJUnit writes a test case for each promise and metric, and one for the conclusion.
func (r *comparison) writeJUnit(w io.Writer) error {
	var all []report.Case
	add := func(name string, isWorse bool, text string) {
		c := report.Case{Name: name, Outcome: report.RunValid, Text: text}
		if isWorse {
			c.Outcome = report.RunInvalid
		}
		all = append(all, c)
	}
	for _, p := range r.Promises {
		add(p.Property, p.Worse, fmt.Sprintf("broken by OLD in %d of %d runs, by NEW in %d of %d",
			p.OldBroken, p.OldChecked, p.NewBroken, p.NewChecked))
	}
	for _, m := range r.Metrics {
		add(m.Name, m.Worse, fmt.Sprintf("%s, then %s: %+.1f %%", m.format(m.Old),
			m.format(m.EstimatedNew), 100*m.Change))
	}
	add("NEW is no worse than OLD", r.Verdict == worse, r.conclusion())
	if r.OutOfBudget {
		all[len(all)-1].Text += ". " + r.budgetNote()
	}
	if r.Verdict == tooFew {
		all[len(all)-1].Outcome = report.RunUnknown
	}
	return report.WriteCases(w, "raftcheck compare", all)
}
