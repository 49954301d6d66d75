package suitereport

import (
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/shell"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// WriteMarkdown writes the suite for the summary of a CI job: the failures that are new, remaining
// and fixed, each with an example, and a line for each run.
func (s *Suite) WriteMarkdown(w io.Writer) error {
	b, verdict := &markdownWriter{}, s.Judge()
	if s.Unhealed != "" {
		b.WriteString(render.FencedLines(strings.Split(s.Unhealed, "\n"), "text", "") + "\n")
	}
	b.line("### ", s.title(verdict))
	b.line("\n", s.headline(verdict))
	for _, text := range []string{s.DescribeRequests(), s.namesLine(), s.NewsLine()} {
		if text != "" {
			b.line("\n", text)
		}
	}
	b.WriteString("\n")
	b.nextSteps(s)
	for _, c := range s.sections() {
		b.heading(c.Title)
		for i := range c.Failures {
			b.failure(&c.Failures[i])
		}
	}
	b.notices(s.Notices())
	facts := s.testedFacts(verdict, false)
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
	for _, text := range s.undecidedRuns(nil) {
		b.line("\n- ", text)
	}
	b.line("\n", s.Summary())
	for _, text := range s.AllNotes() {
		n := splitNote(text)
		b.line("\nnote: ", n.Text)
		if n.Command != "" {
			b.WriteString("\n" + render.Fenced(n.Command, ""))
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// title says what was run, and its verdict.
func (s *Suite) title(verdict failure.Outcome) string {
	return s.describe() + ": " + verdictWord(verdict)
}

// verdictWord returns a verdict for a headline. Tables write good outcomes in lower case.
func verdictWord(verdict failure.Outcome) string { return strings.ToUpper(verdict.String()) }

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

type markdownWriter struct{ strings.Builder }

// line writes markup, and then a line of text, which may come from the tested system.
func (b *markdownWriter) line(markup, text string) {
	b.WriteString(markup + render.MarkdownCell(text) + "\n")
}

func (b *markdownWriter) heading(text string) { b.WriteString("#### " + text + "\n\n") }

// nextSteps writes a numbered list of what to do, the most urgent step first.
func (b *markdownWriter) nextSteps(s *Suite) {
	failures, changes := s.actionableFailures(), s.setupChanges()
	if len(failures)+len(changes) == 0 {
		return
	}
	b.heading("What to do next")
	number := 0
	step := func(title string, details ...string) {
		number++
		b.line(fmt.Sprintf("%3d. ", number), title)
		for _, text := range details {
			if text != "" {
				b.line("     - ", text)
			}
		}
	}
	for _, f := range failures {
		step(f.qualifiedName(), sentence(cmp.Or(f.toDo(), f.Details().Example.Headline, f.Facts())),
			f.otherNames())
		if story := f.Story(); story != nil {
			b.WriteString("\n" + render.FencedLines(story, "yaml", "     ") + "\n")
		}
	}
	for _, c := range changes {
		step(sentence(c.ToDo), slices.Concat(c.Why, c.Accept)...)
	}
	b.WriteString("\n")
}

func (b *markdownWriter) factGroup(g factGroup) {
	b.heading(g.Title)
	for _, f := range g.Facts {
		b.line("- **"+f.Name+":** ", f.Value)
	}
	b.WriteString("\n")
}

// failure writes how often a failure occurred, and the example that is the easiest to understand.
func (b *markdownWriter) failure(f *listedFailure) {
	const item = "  - "
	b.line("- **"+f.Label()+"** ", f.DisplayName())
	if headline := f.Details().Example.Headline; headline != "" && len(f.Runs) > 0 {
		b.line(item, headline)
	}
	b.line(item, f.Facts())
	for _, l := range slices.Concat(f.exampleFacts(), f.findingSetFacts(), f.planFacts()) {
		switch {
		case l.Name == "known":
			b.WriteString(item + "known: " + render.MarkdownWithLinks(l.Value) + "\n")
		case l == f.reproduceCommand(), l.Name == "details":
			b.WriteString(item + l.Name + ":\n\n" + render.Fenced(l.Value, "    ") + "\n")
		default:
			b.line(item, l.Name+": "+l.Value)
		}
	}
	b.WriteString("\n")
}

// howToAccept writes how to accept a failure without a fix. The section is collapsed, unless the
// proof of a fix takes many nights.
func (b *markdownWriter) howToAccept(f *listedFailure) {
	command, entry := f.closeCommand(), f.knownIssueEntry()
	if command == "" && len(entry) == 0 {
		return
	}
	tag := "<details>"
	if f.needsLongProof() {
		tag = "<details open>"
	}
	b.line(tag+"<summary>Accept a failure without a fix</summary>\n\n",
		"If you will not fix it now: "+f.DisplayName())
	if command != "" {
		b.WriteString("\nTo close it:\n\n" + render.Fenced(command, ""))
	}
	if len(entry) > 0 {
		b.WriteString("\n" + knownIssueHeading + "\n\n" + render.FencedLines(entry, "yaml", ""))
	}
	b.WriteString("\n</details>\n\n")
}

// undecidedRuns says why runs of searches and saved plans had no verdict, except for the reasons
// that were already given.
func (s *Suite) undecidedRuns(given []string) (all []string) {
	for _, l := range s.Lines() {
		for _, text := range l.Undecided() {
			if !slices.Contains(given, text) {
				all = append(all, l.DisplayName()+": "+text)
			}
		}
	}
	return all
}

// exampleFacts describes an example of each new symptom, and an example of the failure.
func (f *listedFailure) exampleFacts() []render.Fact {
	if len(f.Runs) == 0 {
		return render.OmitEmpty([]render.Fact{{"earlier", f.Details().Example.Headline},
			f.reproduceCommand()})
	}
	var newSymptoms []render.Fact
	for _, n := range f.Details().NewSymptoms {
		newSymptoms = append(newSymptoms,
			render.Fact{"new", f.describeSymptom(n)},
			render.Fact{"details", showCommand(n.Dir)})
	}
	var others []string
	for _, name := range f.Examples() {
		others = append(others, f.runName(name))
	}
	return render.OmitEmpty(append(newSymptoms, []render.Fact{
		{"known", f.Known}, {"example", f.runName(f.Runs[0])}, f.reproduceCommand(),
		{"details", showCommand(f.Dir)},
		{"report", f.bugReportPath(f.Dir)}, {"others", render.List(others)},
		{"also", render.ListFirst(f.Also, 8)},
	}...))
}

// runName returns the display name of a run that showed the failure.
func (f *listedFailure) runName(name string) string { return f.DisplayNameOfRun(name) }

// describeSymptom says what the first run with a new symptom observed.
func (f *listedFailure) describeSymptom(n night.NewSymptom) string {
	return f.runName(n.Run) + ": " + cmp.Or(n.Example.Headline, n.Example.Name)
}

// runs writes the table of runs, the worst first.
func (b *markdownWriter) runs(s *Suite) {
	t := render.Table{Head: []string{"verdict", "run", "nights", "ops", "faults", "path", "why"}}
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
		b.WriteString("Nights, tonight on the right: ✓ valid, ✗ invalid, ? unknown, ! failed, " +
			"= known, – not run\n\n")
	}
	b.WriteString("<details><summary>All runs</summary>\n\n" + t.Markdown() + "\n</details>\n")
}

// showCommand returns the command that shows the run in dir, or "" if there is no directory.
func showCommand(dir string) string {
	if dir == "" {
		return ""
	}
	return "raftcheck show " + shell.Quote(dir)
}

// note is a text, and the command that follows it, if any. Reports must not reformat the command.
type note struct{ Text, Command string }

// splitNote separates the command from a text that ends in "run: raftcheck ...".
func splitNote(text string) note {
	if before, args, found := strings.Cut(text, " run: raftcheck "); found {
		return note{before + " run:", "raftcheck " + args}
	}
	return note{Text: text}
}
