package runreport

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
)

const (
	// maxMarkdownLines limits the length of a bug report. The merged log fills the lines that the
	// other sections leave unused, but has at least minMarkdownLogLines.
	maxMarkdownLines, minMarkdownLogLines = 150, 12
	// maxMarkdownSentences and maxMarkdownFindings bound the text of the first finding, and the list
	// of its effects.
	maxMarkdownSentences, maxMarkdownFindings = 25, 6
)

// WriteMarkdown writes a bug report for an issue tracker: the first finding with its evidence, the
// logs around it, the build and the settings, and the commands that reproduce it. Everything that
// comes from the run is in code blocks or code spans, so that it cannot become markup, a link or a
// mention.
func (r *Report) WriteMarkdown(w io.Writer) error {
	var head, tail markdown
	if r.Unhealed != "" {
		head.WriteString(render.FencedLines(strings.Split(r.Unhealed, "\n"), "text", "") + "\n")
	}
	r.markdownFinding(&head)
	r.markdownRun(&tail)
	if m := r.mergedLog; m != nil && m.totalLines > 0 {
		const frame = 7 // the title, the caption, the fences and empty lines
		used := frame + strings.Count(head.String()+tail.String(), "\n")
		limit := max(maxMarkdownLines-used, minMarkdownLogLines)
		var lines []string
		for _, l := range m.Lines(limit) {
			lines = append(lines, l.String())
		}
		head.section("Logs", m.Caption(limit)+" Times are in seconds since the start of the run; `--` "+
			"marks raftcheck's own events.", lines)
	}
	_, err := io.WriteString(w, head.String()+tail.String())
	return err
}

// markdown builds a text of sections.
type markdown struct{ strings.Builder }

// section writes a title, an optional caption, and lines as a code block. It writes nothing if
// lines is empty. The title and the caption are not escaped, so they must not contain text from the
// run.
func (b *markdown) section(title, caption string, lines []string) {
	if len(lines) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## %s\n\n", title)
	if caption != "" {
		b.WriteString(caption + "\n")
	}
	b.WriteString(render.FencedLines(lines, "text", ""))
}

// markdownFinding writes the headline, the replay command, the evidence, and the other failures.
func (r *Report) markdownFinding(b *markdown) {
	fs := r.shownFailures()
	if len(fs) == 0 {
		fmt.Fprintf(b, "# %s: %s\n", VerdictWord(r), render.CodeSpan(r.describeRun()))
		b.section("Reason", "", truncateList(VerdictReasons(r), maxMarkdownSentences))
		r.markdownReplay(b)
		return
	}
	f := fs[0].finding
	e := r.evidenceOf(f)
	fmt.Fprintf(b, "# %s: %s\n\nraftcheck found this in a run of %s.\n", VerdictWord(r),
		render.CodeSpan(f.titledSummary()), render.CodeSpan(r.describeRun()))
	r.markdownReplay(b)
	b.section("Finding", "", truncateList(f.Sentences()[1:], maxMarkdownSentences))
	b.section("Steps to reproduce", stepsCaption, r.Steps)
	var operations []string
	for _, text := range r.markedOperations(f) {
		operations = append(operations, strings.Split(text, "\n")...)
	}
	if len(f.Source) > 0 {
		operations = truncateList(f.Source, maxEvidenceCalls)
	}
	b.section("Evidence", "", operations)
	if _, known := r.timeOf(f); !known && r.mergedLog != nil {
		b.section("Faults", "The finding has no timestamp, so these are the faults around the log "+
			"lines below.",
			r.describeFaults(r.mergedLog.Interval))
	}
	b.section("Faults", "", e.Faults)
	var effects, others []string
	for _, effect := range fs[0].effects {
		effects = append(effects, effect.titledSummary())
	}
	b.section("Effects", "These findings probably follow from the failure above.",
		truncateList(effects, maxMarkdownFindings))
	for _, other := range fs[1:] {
		others = append(others, other.lines()...)
	}
	b.section("Other failures in this run", "Nothing shows that they follow from the failure above.",
		others)
}

// markdownRun writes the notes, the build and the settings, and the command with all flags.
func (r *Report) markdownRun(b *markdown) {
	notes := slices.Concat([]string{render.Prefixed("CONTROL: ", r.Planted)}, r.Timeouts, r.Notes,
		[]string{r.advice()}, serviceNotes(r))
	notes = slices.DeleteFunc(notes, func(s string) bool { return s == "" })
	const maxNotes = 6
	b.section("Notes", "", truncateList(notes, maxNotes))
	var facts []string
	for _, f := range Facts(r) {
		if f.Name != "directory" && f.Name != "started" {
			facts = append(facts, fmt.Sprintf("%-12s %s", f.Name, phrase.Truncate(f.Value, maxLogLine)))
		}
	}
	b.section("Build and settings", "", facts)
	if r.Run.Replay != "" && r.Run.Repeat != "" {
		b.section("Rerun", "Without the saved run, this command generates the same plan.",
			[]string{r.Run.Repeat})
	}
}

// markdownReplay writes the shortest command that reproduces the run.
func (r *Report) markdownReplay(b *markdown) {
	const caption = "Timing differs between runs, so not every run may fail."
	if r.Run.Replay != "" {
		b.section("Replay", caption, []string{r.replayCommand()})
	} else if r.Run.Repeat != "" {
		b.section("Rerun", caption, []string{r.Run.Repeat})
	}
}

// truncateList returns at most limit lines. If it omits lines, the last line is "and N more".
func truncateList(lines []string, limit int) []string {
	if len(lines) <= limit {
		return lines
	}
	return append(lines[:limit-1:limit-1], fmt.Sprintf("and %d more", len(lines)-limit+1))
}
