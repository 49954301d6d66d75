package runreport

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/runfacts"
)

// Options control the text format.
type Options struct {
	// Color marks verdicts with ANSI colours. The text has the same information without them.
	Color bool
	// Brief writes a summary of about ten lines, and the first finding if a promise was broken.
	Brief bool
	// Details is the command that shows the whole report, for the end of a summary; it may be empty.
	Details string
	// Timeline adds the operations around a violation.
	Timeline bool
	// All shows all findings instead of the first few.
	All bool
	// Width is the maximum length of a line; 0 means 96. Long values and paths may exceed it.
	Width int
}

// textFindings is the number of findings that are shown without [Options.All].
const textFindings = 3

// textLogLines is the number of lines of the merged log.
const textLogLines = 30

// Lines use the width of the terminal, within limits. Prose is never wider than defaultWidth, which
// is easier to read; timelines use the full width.
const (
	defaultWidth = 96
	minWidth     = 72
	maxWidth     = 220
)

// textWriter writes the text format. Its methods return no errors: the [bufio.Writer] keeps the
// first error, and Flush returns it.
type textWriter struct {
	w             *bufio.Writer
	color         bool
	timelineWidth int // the width of a timeline
	proseWidth    int // the width of a paragraph
}

// WriteText writes the report for a terminal, as plain ASCII. Control characters in values of the
// run are escaped.
func (r *Report) WriteText(w io.Writer, opt Options) error {
	width := min(max(cmp.Or(opt.Width, defaultWidth), minWidth), maxWidth)
	t := &textWriter{bufio.NewWriter(w), opt.Color, width, min(width, defaultWidth)}
	if r.Unhealed != "" {
		for line := range strings.SplitSeq(r.Unhealed+"\n", "\n") {
			t.line(render.Copyable(line))
		}
	}
	t.paragraph("", render.Prefixed("CONTROL: ", r.Planted))
	if opt.Brief {
		t.summary(r, opt)
		return t.w.Flush()
	}
	t.line(t.colorize(OutcomeOf(r), VerdictWord(r)) + "  " + render.ForTerminal(r.describeRun()))
	for _, f := range attachedFacts(r) {
		t.wrappedFact(f.Name, f.Value)
	}
	if note := r.Figures.timesNote(); note != "" && len(r.findings()) > 0 {
		t.paragraph("  ", note)
	}
	t.findings(r, opt)
	t.line("")
	t.promiseTable(r.Properties)
	if len(r.Missing) > 0 {
		t.line("")
		t.line("  Not tested")
	}
	for _, m := range r.Missing {
		t.paragraph("    ", "- "+m)
	}
	t.metrics(r)
	t.faultReasons(r.Faults)
	t.metricsTable(usageTable(r.Usage))
	t.leaders(r.Leaders)
	t.phases(r.Phases)
	t.footer(r)
	return t.w.Flush()
}

// line writes one line, which must already be safe for a terminal. Flush returns the error, if any.
func (t *textWriter) line(s string) { _, _ = t.w.WriteString(strings.TrimRight(s, " ") + "\n") }

func (t *textWriter) linef(format string, args ...any) { t.line(fmt.Sprintf(format, args...)) }

// paragraph writes s as an indented, wrapped paragraph.
func (t *textWriter) paragraph(indent, s string) {
	if s == "" {
		return
	}
	for _, l := range phrase.Wrap(render.ForTerminal(s), t.proseWidth-len(indent)) {
		t.line(indent + render.EscapeCICommands(l))
	}
}

// colorize colours s according to a verdict.
func (t *textWriter) colorize(verdict fmt.Stringer, s string) string {
	if !t.color {
		return s
	}
	class, _ := render.Style(verdict)
	colour := map[string]string{"valid": "32", "invalid": "1;31", "unknown": "1;33", "unseen": "2"}
	return "\x1b[" + colour[class] + "m" + s + "\x1b[0m"
}

// promiseColumnPercent is the maximum width of the second column, in percent of the line, so that
// the third column has enough space.
const promiseColumnPercent = 46

// promiseTable writes the verdict on each promise, in three columns that wrap independently.
func (t *textWriter) promiseTable(rows []check.Result) {
	if len(rows) == 0 {
		t.line("  No promise was checked.")
		return
	}
	rows, notObservable := splitNotObservable(rows)
	width := len("promise")
	for _, row := range rows {
		length := len(render.ForTerminal(DescribePromise(row)))
		width = max(width, min(length, t.proseWidth*promiseColumnPercent/100))
	}
	t.linef("  %-8s  %-*s  %s", "verdict", width, "promise", "details")
	for _, row := range rows {
		verdict := t.colorize(row.Validity, fmt.Sprintf("%-8s", verdictLabel(row)))
		promise := phrase.Wrap(render.ForTerminal(DescribePromise(row)), width)
		text := withoutQuote(verdictDetails(row))
		if row.Checker != "" {
			text += " [" + row.Checker + "]" + render.Prefixed(" ", string(row.Kind))
		}
		details := phrase.Wrap(render.ForTerminal(text), t.proseWidth-14-width)
		n := max(len(promise), len(details), 1)
		promise = append(promise, make([]string, n-len(promise))...)
		details = append(details, make([]string, n-len(details))...)
		for i := range n {
			t.linef("  %s  %-*s  %s", verdict, width, promise[i], details[i])
			verdict = strings.Repeat(" ", 8)
		}
	}
	for _, u := range notObservable {
		t.paragraph("  ", "not observable, "+u.Why+": "+render.List(u.Names))
	}
}

// mergedLog writes up to limit lines of m, which may be nil. They are not wrapped, so that they
// can be searched for.
func (t *textWriter) mergedLog(m *mergedLog, limit int) {
	if m == nil || m.totalLines == 0 {
		return
	}
	t.line("")
	t.paragraph("  ", m.Caption(limit))
	for _, l := range m.Lines(limit) {
		t.line("  " + render.EscapeCICommands(render.ForTerminal(l.String())))
	}
}

// metricsTable writes a table of metrics, unless it has no rows.
func (t *textWriter) metricsTable(tab render.Table) {
	if len(tab.Rows) == 0 {
		return
	}
	t.line("")
	for line := range strings.Lines(tab.Text()) {
		t.line("  " + strings.TrimSuffix(line, "\n"))
	}
}

func (t *textWriter) metrics(r *Report) {
	f := &r.Figures
	t.metricsTable(OperationTable(f))
	if f.Times == "" {
		t.linef("  %.1f ok per second; %s in total", f.Rate, render.Duration(f.measuredDuration()))
	}
	if f.Unavailable.Length() > 0 {
		t.line("  longest outage: " + f.longestOutage())
	}
	for _, m := range r.Measurements {
		t.wrappedFact("measured", m.Summary)
	}
	t.metricsTable(errorTable(f))
	if len(f.Faults) == 0 {
		t.line("  " + r.noFaultsNote())
		return
	}
	t.metricsTable(faultTable(f))
}

func (t *textWriter) leaders(ls []timeline.Reign) {
	if len(ls) == 0 {
		return
	}
	var all []string
	for _, l := range ls {
		all = append(all,
			fmt.Sprintf("%s%s from %s s", l.Node, inGroupAndTerm(l), render.Seconds(l.From)))
	}
	t.line("")
	t.paragraph("  ", fmt.Sprintf("leaders seen: %d; %s", len(ls), render.ListFirst(all, 12)))
}

// faultReasons says at which failpoints faults were injected, why faults did not take effect, and
// why some could not be healed.
func (t *textWriter) faultReasons(fs []Fault) {
	var all []render.Reason
	for _, f := range fs {
		healLabel := "not healed"
		if f.Healed {
			healLabel += " on the first attempt"
		}
		for _, why := range []render.Fact{
			{f.Outcome, f.Reason}, {healLabel, f.HealFailed}, {"not verified", f.Unverified},
		} {
			if why.Value != "" {
				all = render.AddReason(all, f.Name+" "+why.Name+": "+why.Value, f.Name)
			}
		}
	}
	for _, f := range fs { // failpoints come last, so that truncation drops them first
		if f.Point != "" {
			all = render.AddReason(all, f.Name+" at "+f.Point, f.Name)
		}
	}
	const limit = 20
	for _, r := range all[:min(limit, len(all))] {
		if n := len(r.Names); n > 1 {
			r.Why += fmt.Sprintf(" (%d times)", n)
		}
		t.paragraph("  ", r.Why)
	}
	if more := len(all) - limit; more > 0 {
		t.linef("  and %d more", more)
	}
}

// footer writes the verdict and what to do next. They come last, where a user at a terminal looks
// first.
func (t *textWriter) footer(r *Report) {
	t.line("")
	t.notes(serviceNotes(r))
	if r.overtime >= time.Second {
		t.fact("time", fmt.Sprintf("%d s longer than planned, because faults started late",
			r.overtime/time.Second))
	}
	t.fact("build", render.ForTerminal(runfacts.Describe(r.Run.Builds)))
	t.replay(r)
	t.fact("recheck", render.Copyable(r.Run.Recheck))
	if r.Run.Dir != "" {
		t.fact("report", render.Copyable(filepath.Join(r.Run.Dir, "report.html")))
		for _, p := range r.pictures {
			t.fact(p.Name, render.Copyable(filepath.Join(r.Run.Dir, p.File)))
		}
	}
	t.caveats(r)
	indent := "  " + t.colorize(OutcomeOf(r), VerdictWord(r)) + "  "
	reasons := VerdictReasons(r)
	if fs := r.shownFailures(); len(fs) > 0 { // the report began with the headline
		var titles strings.Builder
		for _, f := range fs {
			titles.WriteString(f.Title + render.Prefixed(", known as ", f.Known) + "; ")
		}
		reasons = []string{titles.String() + "broken: " + brokenPromises(r)}
	}
	for _, why := range reasons {
		for _, l := range phrase.Wrap(render.ForTerminal(why), t.proseWidth-len(VerdictWord(r))-4) {
			t.line(indent + l)
			indent = strings.Repeat(" ", len(VerdictWord(r))+4)
		}
	}
	if len(reasons) == 0 {
		t.line(indent)
	}
	t.paragraph("  ", r.advice())
}

// replay writes the command that replays the saved run. If there is no such command, it writes the
// command that starts a new run with the same flags.
func (t *textWriter) replay(r *Report) {
	if r.Run.Replay != "" {
		t.fact("replay", render.Copyable(r.replayCommand()))
	} else {
		t.fact("rerun", render.Copyable(r.Run.Repeat))
	}
}

// caveats writes a warning if the verdict is based on an incomplete run, or a wait timed out.
func (t *textWriter) caveats(r *Report) {
	for _, text := range r.Timeouts {
		t.paragraph("  ", text)
	}
	if r.Interrupted {
		t.line("  The run was interrupted; the verdict covers only the recorded operations.")
	}
	if !r.Complete {
		t.line("  The history is truncated; operations pending at its end may or may not have happened.")
	}
}
