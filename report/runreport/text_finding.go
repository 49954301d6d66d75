package runreport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/nodelog/logrecord"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func (t *textWriter) findings(r *Report, opt Options) {
	fs := r.findings()
	shown := min(max(textFindings, len(r.shownFailures())), len(fs))
	if opt.All {
		shown = len(fs)
	}
	for i, f := range fs[:shown] {
		t.finding(r, f)
		if excerpt := r.excerptOf(f); excerpt != nil && opt.Timeline {
			t.timeline(excerpt, f, r, timelineRows)
		}
		if i == 0 {
			t.mergedLog(r.mergedLog, textLogLines)
		}
	}
	if more := len(fs) - shown; more > 0 {
		t.line("")
		t.linef("  and %d more", more)
	}
}

// finding writes the headline of a finding and its evidence.
func (t *textWriter) finding(r *Report, f finding) {
	t.line("")
	t.paragraph("  ", f.titledSummary())
	t.linesWithQuotes("    ", f.Sentences()[1:])
	if len(f.Source) == 0 { // for an imported history, the source lines below are the evidence
		t.list("Evidence", r.markedOperations(f))
	}
	if len(f.Ops) > 0 && len(f.Source) == 0 {
		var ops []string
		for _, op := range f.Ops {
			ops = append(ops, fmt.Sprint(op))
		}
		t.paragraph("    ", "operations "+render.ListFirst(ops, 12))
	}
	for _, s := range f.Source {
		// The line is not wrapped, so that users can search for it in their file.
		t.line("    " + render.EscapeCICommands(render.ForTerminal(s)))
	}
	t.list("Faults", r.evidenceOf(f).Faults)
	// Users need the exact class to write a known issue, and the title may be less specific.
	t.paragraph("    ", "Finding: "+f.Class+" ["+f.checker+"]")
}

// linesWithQuotes writes each line as a paragraph. An indented line is a quote, which is not
// wrapped, so that it can be searched for.
func (t *textWriter) linesWithQuotes(indent string, lines []string) {
	for _, line := range lines {
		if quote, ok := strings.CutPrefix(line, "  "); ok {
			t.line(indent + "  " + render.EscapeCICommands(render.ForTerminal(logrecord.Readable(quote))))
		} else {
			t.paragraph(indent, line)
		}
	}
}

// markedOperations describes the operations that prove a finding. A second line below the wrong
// operation says what was expected.
func (r *Report) markedOperations(f finding) []string {
	all := r.evidenceOf(f).Operations
	for i := range all {
		all[i] = strings.ReplaceAll(all[i], "\n", " ")
	}
	if i := slices.IndexFunc(r.proofOf(f), f.isWrongCall); i >= 0 {
		all[i] += "\n" + wrongMark + render.Prefixed(": expected ", render.ForTerminal(f.Wrong.Expected))
	}
	return all
}

const wrongMark = "^ WRONG"

// isWrongCall reports whether c is the operation whose result the finding shows to be wrong.
func (f finding) isWrongCall(c Call) bool { return f.Wrong != nil && f.Wrong.Op == c.Index }

// list writes a titled list below a finding, unless it is empty.
func (t *textWriter) list(title string, items []string) {
	if len(items) > 0 {
		t.line("    " + title + ":")
	}
	for _, item := range items {
		indent := "    - "
		item, expected, isWrong := strings.Cut(item, "\n"+wrongMark)
		for _, l := range phrase.Wrap(render.ForTerminal(item), t.proseWidth-len(indent)) {
			t.line(indent + render.EscapeCICommands(l))
			indent = "      "
		}
		if isWrong {
			expected = render.EscapeCICommands(render.ForTerminal(expected))
			t.line(indent + t.colorize(failure.Invalid, wrongMark+expected))
		}
	}
}
