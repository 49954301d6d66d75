package runreport

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

func (t *textWriter) findings(r *Report, opt Options) {
	fs := r.findings()
	shown := min(textFindings, len(fs))
	if opt.All {
		shown = len(fs)
	}
	for i, f := range fs[:shown] {
		t.finding(r, f)
		if m := r.momentOf(f); m != nil && opt.Timeline {
			t.moment(m, f, r, timelineRows)
		}
		if i == 0 {
			t.mergedLog(r.merged, textLogLines)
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
	t.para("  ", f.titledSummary())
	t.steps("    ", f.Sentences()[1:])
	if len(f.Source) == 0 { // the file of another tool has its own lines
		t.list("Evidence", r.markedOperations(f))
	}
	if len(f.Ops) > 0 && len(f.Source) == 0 {
		var ops []string
		for _, op := range f.Ops {
			ops = append(ops, fmt.Sprint(op))
		}
		t.para("    ", "operations "+render.ListFirst(ops, 12))
	}
	for _, s := range f.Source {
		t.line("    " + render.Inert(render.Plain(s))) // not wrapped, so that it can be searched for
	}
	t.list("Faults", r.evidenceOf(f).Faults)
	// The title may be broader than the class, which a known issue can name.
	t.para("    ", "Class: "+f.Class+" ["+f.checker+"]")
}

// steps writes each line as a paragraph. An indented line is a quote, which is not wrapped, so that
// it can be searched for.
func (t *textWriter) steps(indent string, lines []string) {
	for _, line := range lines {
		if quote, ok := strings.CutPrefix(line, "  "); ok {
			t.line(indent + "  " + render.Inert(render.Plain(readableLogLine(quote))))
		} else {
			t.para(indent, line)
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
	if i := slices.IndexFunc(r.proofOf(f), f.blames); i >= 0 {
		all[i] += "\n" + wrongMark + render.Prefixed(": expected ", render.Plain(f.Wrong.Expected))
	}
	return all
}

const wrongMark = "^ WRONG"

// blames reports whether c is the wrong operation of the finding.
func (f finding) blames(c Call) bool { return f.Wrong != nil && f.Wrong.Op == c.Index }

// list writes a titled list below a finding, unless it is empty.
func (t *textWriter) list(title string, items []string) {
	if len(items) > 0 {
		t.line("    " + title + ":")
	}
	for _, item := range items {
		indent := "    - "
		item, expected, wrong := strings.Cut(item, "\n"+wrongMark)
		for _, l := range wrap(render.Plain(item), t.prose-len(indent)) {
			t.line(indent + render.Inert(l))
			indent = "      "
		}
		if wrong {
			t.line(indent + t.paint(failure.Invalid, wrongMark+render.Inert(render.Plain(expected))))
		}
	}
}
