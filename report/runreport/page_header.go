package runreport

import (
	"cmp"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// maxHeaderItems limits each list in the header: reasons, promises and active faults.
const maxHeaderItems = 4

// pageHeader is the top of the page: what happened, and what to do next.
type pageHeader struct {
	Title, Summary string
	Details        []paragraph
	// NextStep says what the reader should do. Command, which may be empty, does it.
	NextStep, Command string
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

// header returns the top of the page. p.Findings must be set.
func (p *page) header() (header pageHeader) {
	var text string
	switch outcome := OutcomeOf(p.Report); {
	case len(p.Findings) > 0 && p.Findings[0].IsHeadline:
		header.Title, text = p.Findings[0].Title, p.Findings[0].Summary()
	case outcome == failure.Failed:
		header.Title, text = "raftcheck could not finish the run", "Error: "+p.Failure
	case outcome == failure.Unknown:
		header.Title = "No verdict"
		text = strings.Join(truncateList(p.undecidedReasons(), maxHeaderItems), "\n")
	default:
		text = strings.Join(VerdictReasons(p.Report), "\n")
	}
	header.Summary, text, _ = strings.Cut(text, "\n")
	header.Details = paragraphs(text)
	header.NextStep, header.Command = p.nextStep()
	return header
}

// undecidedReasons returns the distinct reasons for which promises are undecided.
func (p *page) undecidedReasons() (all []string) {
	var reasons []render.Reason
	for _, row := range p.rowsWithVerdict(sortedByCause(p.Properties), check.Unknown) {
		for _, f := range row.Findings {
			all = collect.AppendUnique(all, f.Text)
		}
		if len(row.Findings) == 0 {
			reasons = render.AddReason(reasons, verdictDetails(row.Result), promiseName(row.Result))
		}
	}
	for _, r := range reasons {
		all = append(all, phrase.Capitalize(render.ListFirst(r.Names, maxHeaderItems))+": "+r.Why)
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
		verb, command = "replay the run", p.replayCommand()
	}
	return "To reproduce the failure, " + verb, command
}

// describeActiveFaults says in one line which faults were active at the time of f, which must be
// the first finding. If no fault was active, it names the fault that was healed last. It returns ""
// if that is not known.
func (r *Report) describeActiveFaults(f finding) string {
	at, known := r.timeOf(f)
	if m := r.mergedLog; !known && m != nil && !m.Estimated && m.quoteTime > 0 {
		at, known = timeline.Interval{From: m.quoteTime, To: m.quoteTime}, true
	}
	if !known || !f.breaksPromise || r.Imported {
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
		return "Active faults: " + strings.Join(truncateList(active, maxHeaderItems), "; ") + "."
	}
	last := slices.MaxFunc(before, func(a, b Fault) int { return cmp.Compare(a.To, b.To) })
	return "No fault was active. The last fault, " + last.label() + ", had been healed " +
		render.Duration(at.From-last.To) + " earlier."
}
