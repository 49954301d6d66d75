package compare

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/cmd/raftcheck/internal/cli/terminal"
	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/confidence"
)

// writeText writes the result for a terminal.
func (r *gateResult) writeText(out io.Writer) {
	line := func(format string, args ...any) { printLine(out, format, args...) }
	line("%s", r.Answer)
	line("")
	line("Evidence: %s.", r.Evidence)
	r.writeBuilds(out)
	line("seed: %d", r.Seed)
	if r.stopReason != "" {
		line("%s", r.stopReason)
	}
	for _, part := range r.parts {
		if !strings.HasPrefix(part.Name, "failure: ") {
			line("%s", part.Text)
		}
	}
	for _, name := range r.Known {
		line("known issue: %s", name)
	}
	for _, text := range r.Notes {
		line("%s.", text)
	}
	r.Failover.writeSkipped(out)
	for _, text := range r.Coverage.lines() {
		line("%s", text)
	}
	r.writeFailures(line)
	if len(r.Metrics) > 0 {
		t := report.Table{Head: []string{"", "OLD", "NEW", "change", "", "report"}, Rows: r.metricRows()}
		fmt.Fprintf(out, "\n%s", t.Text())
		if r.Pairs > 0 {
			line("Throughput and latency were measured in runs without faults.")
		}
	}
}

// writeFailures writes the failures of each plan together, and the entries for known issues.
func (r *gateResult) writeFailures(line func(format string, args ...any)) {
	entries, written := "", map[string]bool{}
	for _, first := range r.Failures {
		for _, item := range strings.Split("\n"+first.KnownEntry, "\n  - ")[1:] {
			// The entries of two failures may share a symptom.
			if item = "  - " + strings.TrimSuffix(item, "\n") + "\n"; !strings.Contains(entries, item) {
				entries += item
			}
		}
		if written[first.Run] {
			continue
		}
		written[first.Run] = true
		line("")
		for _, f := range r.Failures {
			if f.Run == first.Run {
				line("%s", r.failureText(f))
				if f.Headline != "" && !f.isNoVerdictReason {
					line("  %s", f.Headline)
				}
			}
		}
		if first.Page != "" {
			line("  report:          %s", first.Page)
			line("  replay:          %s", first.Replay)
		}
		if first.KeepCommand != "" {
			line("  regression file: %s", first.KeepCommand)
		}
	}
	if entries != "" {
		line("")
		line("To accept the failures that both builds have, and skip their replays, add this to the " +
			"--known file:")
		for text := range strings.Lines("known:\n" + entries) {
			line("%s", strings.TrimSuffix(text, "\n"))
		}
	}
}

// failureText says which builds have a failure, and in how many pairs each build showed it.
func (r *gateResult) failureText(f failureChange) string {
	evidence := "no pair of runs was conclusive"
	if f.NewRuns > 0 {
		evidence = fmt.Sprintf("NEW in %d of %s, OLD in %d", f.NewShown,
			phrase.Count(f.NewRuns, "pair"), f.OldShown)
	}
	evidence += f.remark()
	if f.Origin == tooRare && f.whyUndecided == "" && r.Verdict != worse {
		evidence += "; a larger --budget allows more pairs"
	}
	return fmt.Sprintf("%s: %s (%s)", f.status, f.title(), evidence)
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

// text says what the runs of a regression file have shown.
func (f *regressionFile) text() string {
	text := f.File + ": " + f.Result
	switch f.Result {
	case fileFailed:
		return fmt.Sprintf("%s (%s)", text, f.Run)
	case fileKnown:
		return text
	case fileUnfinished:
		return fmt.Sprintf("%s (%s)", text, f.trial.Shortfall())
	}
	return fmt.Sprintf("%s (%d of %s)", text, f.Passed, phrase.Count(f.Needed, "run"))
}

// evidence says how many runs with a verdict each part of the gate had.
func (r *gateResult) evidence() string {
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
	if n := len(r.Regressions); n > 0 {
		passed := slices.DeleteFunc(slices.Clone(r.Regressions), func(f *regressionFile) bool {
			return f.Result != filePassed
		})
		all = append(all, fmt.Sprintf("%d of %s passed", len(passed),
			phrase.Count(n, "regression file")))
	}
	if r.Known != nil {
		all = append(all, phrase.Count(len(r.Known), "known issue")+" occurred")
	}
	return strings.Join(all, ", ")
}

// writeMarkdown writes the result for the summary of a CI job.
func (r *gateResult) writeMarkdown(w io.Writer) error {
	var text strings.Builder
	r.writeText(&text)
	// The heading is formatted as code, so that names from users cannot become markup.
	first, rest, _ := strings.Cut(text.String(), "\n\n")
	return writeSummary(w, "`"+strings.ReplaceAll(first, "`", "'")+"`", rest)
}

// writeJUnit writes a test case for each part, and one for the result.
func (r *gateResult) writeJUnit(w io.Writer) error {
	return report.WriteCases(w, "raftcheck compare", append(slices.Clone(r.parts),
		report.Case{Name: "NEW is no worse than OLD", Outcome: outcomeOfVerdict[r.Verdict],
			Text: r.Answer + ". Evidence: " + r.Evidence + "."}))
}

// printLine prints one line that is safe for a terminal, whatever the arguments hold.
func printLine(out io.Writer, format string, args ...any) {
	fmt.Fprintln(out, terminal.Sanitize(strings.ReplaceAll(fmt.Sprintf(format, args...), "\n", " ")))
}

// withoutLog returns an error without the log that may follow it.
func withoutLog(err error) string {
	return strings.TrimSuffix(phrase.FirstLine(err.Error()), "; from its log:")
}
