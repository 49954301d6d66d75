package suitereport

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/internal/triage/night"
)

// WriteText writes the suite for a terminal and for the log of a job: the failures that are new,
// remaining and fixed, each with an example, and a line for each run.
func (s *Suite) WriteText(w io.Writer) error { return s.writeSummary(w, &summaryWriter{}) }

// WriteMarkdown writes the same content as [Suite.WriteText] in Markdown, for the summary of a CI
// job.
func (s *Suite) WriteMarkdown(w io.Writer) error {
	return s.writeSummary(w, &summaryWriter{markdown: true})
}

func (s *Suite) writeSummary(w io.Writer, b *summaryWriter) error {
	if s.Unhealed != "" { // only in Markdown: the terminal showed it when the run ended
		b.markup(render.FencedLines(strings.Split(s.Unhealed, "\n"), "text", "") + "\n")
	}
	b.markup("### ")
	verdict := s.Judge()
	b.line(s.describe() + ": " + verdict.String())
	b.markup("\n")
	b.line(s.headline(verdict))
	if news := s.NewsLine(); news != "" {
		b.markup("\n") // Markdown needs an empty line to start a paragraph
		b.line(news)
	}
	b.line("")
	b.nextSteps(s)
	for _, c := range s.sections() {
		b.heading(c.Title)
		for i := range c.Failures {
			b.failure(&c.Failures[i])
		}
	}
	facts := s.testedFacts(verdict)
	for _, line := range s.Coverage.Lines(filepath.ToSlash(s.Dir)) {
		facts = append(facts, render.Fact{"coverage", line})
	}
	for _, g := range groupTestedFacts(facts) {
		b.factGroup(g)
	}
	for _, f := range s.openFailures() {
		b.howToAccept(&f)
	}
	b.runs(s)
	b.undecidedRuns(s)
	b.line("")
	b.line(s.Summary())
	for _, note := range s.AllNotes() {
		b.line("")
		b.line("note: " + note)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// describe says what was run.
func (s *Suite) describe() string {
	text := "suite " + s.File
	if s.Shard != "" {
		text += ", shard " + s.Shard
	}
	for _, shard := range s.Missing {
		text += "; shard " + shard + " is missing"
	}
	if s.Interrupted {
		text += "; interrupted"
	}
	return text
}

// summaryWriter writes a text for a terminal or in Markdown. Both have the same content.
type summaryWriter struct {
	strings.Builder
	markdown bool
}

// line writes a line of text, which may come from the tested system.
func (b *summaryWriter) line(text string) {
	if b.markdown {
		text = render.MarkdownCell(text)
	} else {
		text = render.Printable(text)
	}
	b.WriteString(text + "\n")
}

// markup writes Markdown markup. It writes nothing for a terminal.
func (b *summaryWriter) markup(text string) {
	if b.markdown {
		b.WriteString(text)
	}
}

func (b *summaryWriter) heading(text string) {
	b.markup("#### ")
	b.line(text)
	b.markup("\n")
}

// nextSteps writes a numbered list of what to do, the most urgent step first.
func (b *summaryWriter) nextSteps(s *Suite) {
	type step struct {
		lines   []string
		command render.Fact
	}
	var steps []step
	for _, f := range s.actionableFailures() {
		name := f.displayName()
		if f.isUnresolved() {
			name += " (not seen tonight, but may not be fixed)"
		}
		steps = append(steps, step{[]string{name, sentence(f.toDo())}, f.reproduceCommand()})
	}
	for _, c := range s.setupChanges() {
		steps = append(steps, step{lines: slices.Concat([]string{sentence(c.ToDo)}, c.Why, c.Accept)})
	}
	if len(steps) == 0 {
		return
	}
	b.heading("What to do next")
	for i, step := range steps {
		fmt.Fprintf(b, "%3d. ", i+1)
		b.line(step.lines[0])
		for _, text := range step.lines[1:] {
			b.WriteString("     ")
			b.markup("- ")
			b.line(text)
		}
		if c := step.command; c.Value != "" && !b.markdown {
			fmt.Fprintf(b, "     %s  %s\n", c.Name, render.Printable(c.Value))
		}
	}
	b.line("")
}

// factGroup writes a list of facts under its heading.
func (b *summaryWriter) factGroup(g factGroup) {
	b.heading(g.Title)
	for _, f := range g.Facts {
		if b.markdown {
			b.WriteString("- **" + f.Name + ":** ")
		} else {
			fmt.Fprintf(b, "  %-*s  ", len(labelNotObservable), f.Name)
		}
		b.line(f.Value)
	}
	b.line("")
}

// failure writes how often a failure occurred, and the example that is the easiest to understand.
func (b *summaryWriter) failure(f *Failure) {
	indent := strings.Repeat(" ", render.RemarkIndent+2)
	if b.markdown {
		indent = "  - "
		b.WriteString("- **" + f.Label() + "** ")
	} else {
		fmt.Fprintf(b, "  %-*s", render.RemarkIndent, f.Label())
	}
	b.line(f.displayName())
	if headline := f.tracking().Example.Headline; headline != "" && len(f.Runs) > 0 {
		b.WriteString(indent)
		b.line(headline)
	}
	b.WriteString(indent)
	b.line(f.Facts())
	for _, l := range slices.Concat(f.exampleFacts(), f.findingSetFacts(), f.planFacts()) {
		switch {
		case !b.markdown:
			fmt.Fprintf(b, "%s%-*s", indent, render.RemarkIndent, l.Name)
			b.line(l.Value)
		case l.Name == "known":
			b.WriteString(indent + "known: " + render.MarkdownWithLinks(l.Value) + "\n")
		case l == f.reproduceCommand():
			b.WriteString(indent + l.Name + ":\n\n" + render.Fenced(l.Value, "    ") + "\n")
		default:
			b.WriteString(indent)
			b.line(l.Name + ": " + l.Value)
		}
	}
	b.WriteString("\n")
}

// howToAccept writes how to accept a failure without a fix. In Markdown the text is collapsed.
func (b *summaryWriter) howToAccept(f *Failure) {
	command, entry := f.closeCommand(), f.knownIssueEntry()
	if command == "" && len(entry) == 0 {
		return
	}
	b.markup("<details><summary>Accept a failure without a fix</summary>\n\n")
	b.line("If you will not fix it now: " + f.displayName())
	switch {
	case command == "":
	case b.markdown:
		b.WriteString("\nTo close it:\n\n" + render.Fenced(command, ""))
	default:
		b.WriteString("  close  ")
		b.line(command)
	}
	b.knownIssueEntry(entry)
	b.markup("\n</details>\n")
	b.line("")
}

// knownIssueEntry writes the YAML lines of a known issue. It keeps their indentation, so that users
// can paste them into the known-issues file.
func (b *summaryWriter) knownIssueEntry(lines []string) {
	if len(lines) == 0 {
		return
	}
	b.markup("\n")
	b.WriteString("  ")
	b.line(knownIssueHeading)
	if b.markdown {
		b.WriteString("\n" + render.FencedLines(lines, "yaml", ""))
		return
	}
	for _, text := range lines {
		b.WriteString(render.EscapeCICommands(text) + "\n")
	}
}

// undecidedRuns writes why runs of searches and saved plans had no verdict.
func (b *summaryWriter) undecidedRuns(s *Suite) {
	for _, l := range s.Results().Lines() {
		for i, text := range l.Undecided() {
			if i == 0 {
				b.line("")
			}
			b.markup("- ")
			b.line(l.DisplayName() + ": " + text)
		}
	}
}

// exampleFacts describes an example of each new symptom, and an example of the failure.
func (f *Failure) exampleFacts() []render.Fact {
	if len(f.Runs) == 0 {
		return render.OmitEmpty([]render.Fact{{"earlier", f.tracking().Example.Headline},
			f.reproduceCommand()})
	}
	var newSymptoms []render.Fact
	for _, n := range f.tracking().NewSymptoms {
		newSymptoms = append(newSymptoms,
			render.Fact{"new", f.describeSymptom(n)},
			render.Fact{"look", showCommand(n.Dir)})
	}
	var others []string
	for _, name := range f.Examples() {
		others = append(others, f.runName(name))
	}
	return render.OmitEmpty(append(newSymptoms, []render.Fact{
		{"known", f.Known}, {"example", f.runName(f.Runs[0])}, f.reproduceCommand(),
		{"look", showCommand(f.Dir)},
		{"report", f.bugReportPath(f.Dir)}, {"others", render.List(others)},
		{"also", render.ListFirst(f.Also, 8)},
	}...))
}

// runName returns the display name of a run that showed the failure.
func (f *Failure) runName(name string) string { return (*night.Failure)(f).DisplayNameOfRun(name) }

// describeSymptom says what the first run with a new symptom observed.
func (f *Failure) describeSymptom(n night.NewSymptom) string {
	return f.runName(n.Run) + ": " + cmp.Or(n.Example.Headline, n.Example.Name)
}

// runs writes the table of runs, the worst first.
func (b *summaryWriter) runs(s *Suite) {
	t := render.Table{Head: []string{"verdict", "run", "nights", "ops", "faults", "path", "why"},
		Below: true}
	nights := s.latestNights()
	for _, r := range s.linesWorstFirst() {
		signs := ""
		for _, c := range cellsOf(nights, r) {
			signs += c.Sign
		}
		if len(nights) == 1 {
			signs = "" // a single sign would only repeat the verdict
		}
		render.AddRow(&t, r.ShownOutcome(), r.DisplayName(), signs, r.Ops, r.Faults, r.Dir,
			describeResult(r))
	}
	if len(nights) > 1 {
		b.line("Nights, tonight on the right: ✓ valid, ✗ invalid, ? unknown, ! failed, = known, " +
			"– not run")
		b.markup("\n")
	}
	if b.markdown {
		b.WriteString("<details><summary>All runs</summary>\n\n" + t.Markdown() + "\n</details>\n")
		return
	}
	b.WriteString(t.Text())
}

// showCommand returns the command that shows the run in dir, or "" if there is no directory.
func showCommand(dir string) string {
	if dir == "" {
		return ""
	}
	return "raftcheck show " + shell.Quote(dir)
}
