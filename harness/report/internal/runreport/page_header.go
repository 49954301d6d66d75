package runreport

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// leadReasons is the number of reasons at the top of the page of a run without a verdict.
const leadReasons = 4

// pageLead is the top of the page: what happened, and what to do next.
type pageLead struct {
	Title, Summary string
	Details        []paragraph
	// Next introduces Command, which may be empty.
	Next, Command string
}

// paragraph is a line of prose, or consecutive lines that are quoted from a log or an error.
type paragraph struct {
	Text   string
	Quoted bool
}

// paragraphs splits a text in which two leading spaces mark a quoted line.
func paragraphs(text string) (all []paragraph) {
	for line := range strings.SplitSeq(text, "\n") {
		line, quoted := strings.CutPrefix(line, "  ")
		if last := len(all) - 1; quoted && last >= 0 && all[last].Quoted {
			all[last].Text += "\n" + line
		} else if line != "" {
			all = append(all, paragraph{line, quoted})
		}
	}
	return all
}

// lead returns the top of the page. It needs the findings of the page.
func (p *page) lead() (l pageLead) {
	var text string
	switch outcome := OutcomeOf(p.Report); {
	case len(p.Findings) > 0 && p.Findings[0].Leads:
		l.Title, text = p.Findings[0].Title, p.Findings[0].Summary()
	case outcome == failure.Failed:
		l.Title, text = "raftcheck could not finish the run", "Error: "+p.Failure
	case outcome == failure.Unknown:
		l.Title, text = "No verdict", strings.Join(first(p.undecidedReasons(), leadReasons), "\n")
	default:
		text = strings.Join(VerdictReasons(p.Report), "\n")
	}
	l.Summary, text, _ = strings.Cut(text, "\n")
	l.Details = paragraphs(text)
	l.Next, l.Command = p.nextStep()
	return l
}

// undecidedReasons returns the distinct reasons for which promises are undecided.
func (p *page) undecidedReasons() (all []string) {
	var reasons []render.Reason
	for _, row := range p.rows(byCause(p.Properties), check.Unknown) {
		for _, f := range row.Findings {
			all = collect.AppendUnique(all, f.Text)
		}
		if len(row.Findings) == 0 {
			reasons = render.ByReason(reasons, details(row.Result), name(row.Result))
		}
	}
	for _, r := range reasons {
		all = append(all, phrase.Capitalize(render.ListFirst(r.Names, leadReasons))+": "+r.Why)
	}
	if len(all) == 0 {
		return []string{p.Why}
	}
	return all
}

// nextStep returns what the reader should do, and the command for it.
func (p *page) nextStep() (step, command string) {
	run := &p.Run
	verb, command := "rerun the test", cmp.Or(run.Repeat, run.Replay)
	if p.Imported || command == "" {
		verb, command = "recheck the history", run.Recheck
	}
	switch outcome := OutcomeOf(p.Report); {
	case outcome == failure.Failed:
		return "The run has no verdict. Correct the error above, then " + verb, command
	case outcome == failure.Unknown:
		return "The run neither passed nor proved a bug. Remove the cause above, then " + verb, command
	case outcome == failure.Valid || command == "":
		return "", ""
	case !p.Imported && run.Replay != "":
		verb, command = "replay the run", run.Replay
	}
	return "To reproduce the failure, " + verb, command
}

// faultsAt says in one line which faults were active at the time of the first finding, or else
// which fault came last. It returns "" if that is not known.
func (r *Report) faultsAt(f finding) string {
	at, known := r.timeOf(f)
	if m := r.merged; !known && m != nil && !m.Estimated && m.quoted > 0 {
		at, known = Span{From: m.quoted, To: m.quoted}, true
	}
	if !known || !f.broken || r.Imported {
		return ""
	}
	before := r.faultsBefore(at.To)
	if len(before) == 0 {
		return "No fault had been injected yet."
	}
	var active []string
	for _, fault := range before {
		if !fault.Healed || fault.To > at.From {
			active = collect.AppendUnique(active, fault.label())
		}
	}
	if len(active) > 0 {
		return "Active faults: " + strings.Join(first(active, leadReasons), "; ") + "."
	}
	last := slices.MaxFunc(before, func(a, b Fault) int { return cmp.Compare(a.To, b.To) })
	return "No fault was active. The last fault, " + last.label() + ", had been healed " +
		render.Duration(at.From-last.To) + " earlier."
}
