package suitereport

import (
	"fmt"
	"io"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

const (
	screenRows    = 36
	screenColumns = 100
	rateColumns   = len("; seen in 100 of 100 runs")
	unlimited     = math.MaxInt16
)

// WriteText writes a summary for a terminal and for the log of a job, which begins and ends with
// the verdict. If Dir is set, the summary is shortened to about one screen, and refers to the page
// in Dir.
func (s *Suite) WriteText(w io.Writer) error {
	var b *textWriter
	for _, detail := range []int{unlimited, 3, 2, 1} {
		b = &textWriter{detail: detail, indent: len("not seen  ")}
		b.suite(s)
		if b.rows <= screenRows || s.Dir == "" {
			break
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// textWriter writes a suite for a terminal.
type textWriter struct {
	strings.Builder
	detail int // the number of lines that a description may have; it also limits lists
	indent int // the width of the column of labels
	rows   int // of the screen, where a long command takes several
}

func (b *textWriter) suite(s *Suite) {
	verdict := s.Judge()
	b.line("")
	b.line(s.title(verdict))
	b.failures(byBug(s.listedFailures()))
	var reasons []string
	for _, c := range s.setupChanges() {
		b.paragraph("to do", sentence(c.ToDo), unlimited)
		b.list("", slices.Concat(c.Why, c.Accept))
		reasons = append(reasons, c.Why...)
	}
	b.line("")
	b.indent = len(labelNotObservable + "  ")
	b.tested(s.testedFacts(verdict, true), verdict)
	b.notices(s.Notices())
	b.list("coverage", s.Coverage.Lines(filepath.ToSlash(s.Dir)))
	b.indent = len("note: ")
	b.list("note:", slices.Concat(s.AllNotes(), s.undecidedRuns(reasons)))
	if s.Dir != "" {
		if len(s.Offers()) > 0 {
			b.paragraph("hint:", "to accept a failure for now, copy its entry from "+
				filepath.Join(s.Dir, night.OffersFile)+` to your own file, and name that with `+
				`"known: FILE" in the suite file, or with --known`, unlimited)
		}
		b.line("page: " + filepath.Join(s.Dir, "index.html"))
	}
	b.line("")
	for _, text := range []string{s.Summary(), s.NewsLine(), s.headline(verdict), s.namesLine(),
		s.DescribeRequests(), s.title(verdict)} {
		for _, line := range phrase.Wrap(render.ForTerminal(text), screenColumns) {
			b.line(line)
		}
	}
}

// line writes a line without wrapping it, so that it can be copied.
func (b *textWriter) line(text string) {
	b.WriteString(render.EscapeCICommands(render.Copyable(text)) + "\n")
	b.rows += 1 + (len(text)-1)/screenColumns
}

// paragraph wraps a text, if there is one, and cuts it off after maxLines.
func (b *textWriter) paragraph(label, text string, maxLines int) {
	const more = " ..."
	lines := phrase.Wrap(render.ForTerminal(text), screenColumns-b.indent-len(more))
	if len(lines) > maxLines {
		lines = append(lines[:maxLines-1], lines[maxLines-1]+more)
	}
	for _, line := range lines {
		b.line(fmt.Sprintf("%-*s%s", b.indent, label, line))
		label = ""
	}
}

// list writes the first texts, and counts the others.
func (b *textWriter) list(label string, texts []string) {
	for i, text := range texts {
		if left := len(texts) - i; i == b.detail && left > 1 {
			b.paragraph("", fmt.Sprintf("and %d more on the page", left), 1)
			return
		}
		n := splitNote(text)
		b.paragraph(label, n.Text, b.detail+1)
		b.command(render.Fact{Value: n.Command})
	}
}

// failures describes the first failures that need action, names the next, and counts the rest.
func (b *textWriter) failures(all []listedFailure) {
	var urgent, others []listedFailure
	for _, f := range all {
		if f.needsAction() {
			urgent = append(urgent, f)
		} else {
			others = append(others, f)
		}
	}
	// With unlimited detail, name all failures and describe all urgent ones. To fit a screen, name 8
	// and describe up to 5 of them; if more than 5 are urgent, name 12 and describe only 3 of them.
	described, named := len(urgent), max(b.detail, 8)
	if described > max(b.detail, 5) {
		described, named = 3, 12
	}
	omitted := map[string]int{}
	for i, f := range slices.Concat(urgent, others) {
		name := f.qualifiedName()
		// a suggested known issue has the failure's name; do not repeat it
		if f.Known != f.Title.String() {
			name += render.Prefixed("; known: ", f.Known)
		}
		switch {
		case i >= named:
			omitted[f.Label()] += 1 + len(f.Others)
		case i >= described:
			b.heading(&f, name+render.FormatNonZero(len(f.Others), " (and %d more)"), max(b.detail-1, 1))
		default:
			b.failure(&f, name)
		}
	}
	for _, label := range collect.SortedKeys(omitted) {
		b.paragraph(label, phrase.Count(omitted[label], "more failure")+" on the page", 1)
	}
}

func (b *textWriter) failure(f *listedFailure, name string) {
	// The name and the headline explain the failure, so they are never cut.
	b.heading(f, name, max(b.detail, 1+(len(name)+rateColumns)/b.usableColumns()))
	b.paragraph("", f.Details().Example.Headline, unlimited)
	b.paragraph("", f.otherNames(), b.detail)
	b.paragraph("", render.Prefixed("To do: ", f.advice()), unlimited)
	b.command(f.reproduceCommand())
	if b.detail == unlimited || f.reproduceCommand().Value == "" || f.needsLongProof() {
		b.command(render.Fact{"close", f.closeCommand()})
	}
	if b.detail == unlimited {
		if len(f.Runs) > 0 {
			b.paragraph("  example", f.runName(f.Runs[0]), unlimited)
		}
		b.command(render.Fact{"details", showCommand(f.Dir)})
		for _, fact := range f.planFacts() {
			b.paragraph("  "+fact.Name, fact.Value, unlimited)
		}
	}
}

// heading names a failure and gives its facts. It shortens the name so that the rate still fits.
func (b *textWriter) heading(f *listedFailure, name string, maxLines int) {
	width := maxLines*b.usableColumns() - rateColumns
	b.paragraph(f.Label(), phrase.Truncate(name, width)+"; "+f.Facts(), maxLines)
}

// usableColumns returns how much text a wrapped line has, allowing for its ragged end.
func (b *textWriter) usableColumns() int { return screenColumns - b.indent - 10 }

func (b *textWriter) command(c render.Fact) {
	if c.Value != "" {
		b.line(fmt.Sprintf("%-*s%s", b.indent, "  "+c.Name, c.Value))
	}
}

// tested writes what the night tested. What was exempt from the checks is never cut off.
func (b *textWriter) tested(facts []render.Fact, verdict failure.Outcome) {
	for _, f := range joinByLabel(facts) {
		switch f.Name {
		case labelNotChecked, labelAvailability:
			b.paragraph(f.Name, f.Value, unlimited)
		case labelBuild, labelSuspicious, labelAvoided:
			b.paragraph(f.Name, f.Value, b.detail)
		default: // these facts say how thorough the night was, which matters only if it found no bug
			if verdict != failure.Invalid {
				b.paragraph(f.Name, f.Value, b.detail)
			}
		}
	}
}

// withoutAdvice shortens the facts that say what the night did not test, since their advice is the
// same every night. For example, "no new leader was seen; ADVICE" becomes "no new leader was seen".
func withoutAdvice(facts []render.Fact) []render.Fact {
	for i, f := range facts {
		switch f.Name {
		case labelNotChecked:
			facts[i].Value, _, _ = strings.Cut(f.Value, ";")
		case labelNeverHappened, labelNotObservable:
			facts[i].Value = strings.TrimSpace(f.Value[:strings.IndexAny(f.Value+";", ";(")])
		}
	}
	return facts
}

// joinByLabel returns one fact for each label.
func joinByLabel(facts []render.Fact) (joined []render.Fact) {
	for _, f := range render.OmitEmpty(facts) {
		j := collect.FindOrAdd(&joined, render.Fact{Name: f.Name},
			func(o render.Fact) bool { return o.Name == f.Name })
		j.Value = strings.TrimPrefix(j.Value+"; "+f.Value, "; ")
	}
	return joined
}
