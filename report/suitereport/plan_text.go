package suitereport

import (
	"fmt"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/ledger"
	"github.com/raftcheck/raftcheck/triage/night"
)

// listedPlan is the saved plan of a failure, with the methods that describe it in reports.
type listedPlan struct{ *night.SavedPlan }

// describePasses says how many replays of a saved plan have passed, and how many must pass to prove
// a fix. It is used for failures that did not occur tonight.
func (f *listedFailure) describePasses() string {
	p := f.Details().Proof
	text := fmt.Sprintf("its saved plan has passed %d of the %s needed to prove a fix", p.Passes,
		phrase.Count(p.Needed, "replay"))
	switch blocked := f.Details().Plan.Blocked; {
	case blocked != "":
		return "its saved plan cannot show a fix: " + blocked
	case p.IsFixed():
		text = "its saved plan passed " + phrase.Count(p.Passes, "replay") + ", which proves a fix"
	case p.VoidPasses() > 0 && p.NewPasses == 0:
		text = "its saved plan passed " + phrase.Count(p.VoidPasses(), "replay") +
			", but with the same build that failed before"
	}
	if e := p.Search; e.Counts() && p.VoidPasses() == 0 {
		text += fmt.Sprintf(" together with the search (the failure showed in %v runs, and "+
			"%d passed since%s)", e.Rate, e.Passed,
			render.FormatNonZero(e.Suspect, "; %d more had a new finding that may hide it"))
	}
	switch {
	case p.IsShown:
		return text + "; tonight it showed the failure under another name"
	case p.Inconclusive > 0:
		return fmt.Sprintf("%s; %s could not have shown the failure (%s)", text,
			phrase.Count(p.Inconclusive, "replay"), phrase.FirstLine(p.Why))
	case p.Why != "":
		return text + "; " + phrase.FirstLine(p.Why)
	case p.Replays.Runs == 0:
		return text + "; no replay finished tonight"
	}
	return text
}

// describeAbsence describes a failure that has a saved plan and did not occur tonight.
func (f *listedFailure) describeAbsence() string {
	text := f.describePasses()
	if f.Last.IsZero() {
		return text
	}
	return text + "; last seen on " + f.Last.UTC().Format(time.DateOnly) +
		render.Prefixed(" in build ", f.LastBuild)
}

// advice says what to do about an unresolved failure: a failure that did not occur tonight, but is
// not shown to be fixed. It returns "" for other failures.
func (f *listedFailure) advice() string {
	if !f.IsUnresolved() {
		return ""
	}
	const noBudget = "; until then, no budget can prove a fix"
	p := f.Details().Proof
	unblock := "remove what keeps its replays from testing the fix (" +
		phrase.FirstLine(p.Why) + ")"
	switch {
	case f.Details().Plan.Blocked != "":
		return "restore the setup in which it failed" + noBudget
	case p.VoidPasses() > 0 && p.NewPasses == 0:
		return "fix the bug, and test the new build" + noBudget +
			"; if a change of the setup is the fix, close the failure"
	case p.IsFutile():
		return unblock + noBudget
	case p.Why != "" && p.Inconclusive >= p.NewPasses:
		return unblock
	}
	work := phrase.Count(p.PassesLeft(), "more replay") + " must pass"
	if nights := p.RoundsLeft(); nights > 1 {
		work += fmt.Sprintf(", which takes about %d nights like this one", nights)
	}
	if f.needsLongProof() {
		return work + "; raise the budget, or close the failure if you know that it is fixed"
	}
	return "run the night again, or raise the budget: " + work
}

// needsLongProof reports whether the failure will leave many nights unknown unless it is closed.
func (f *listedFailure) needsLongProof() bool {
	return f.IsUnresolved() && f.Details().Proof.Needed > ledger.ThreeNights
}

// closeCommand returns the command that closes an unresolved failure without proof of a fix. It
// returns "" for other failures.
func (f *listedFailure) closeCommand() string {
	if !f.IsUnresolved() {
		return ""
	}
	return f.Details().Plan.Close
}

// planFacts describes the plan of a failure that somebody must act on.
func (f *listedFailure) planFacts() []render.Fact {
	p := f.openPlan()
	if p == nil {
		return nil
	}
	return render.OmitEmpty([]render.Fact{{"rate", p.DescribeReplays()},
		{"file", strings.TrimSpace(p.File + " (" + p.DescribeFile() + ")")}})
}

// openPlan returns the plan of a failure that is neither known nor fixed, or nil.
func (f *listedFailure) openPlan() *listedPlan {
	if f.Known != "" || f.State == night.Fixed || f.Details().Plan == nil {
		return nil
	}
	return &listedPlan{f.Details().Plan}
}

// DescribeReplays says how often the plan failed when it was saved.
func (p *listedPlan) DescribeReplays() string {
	if p.Replays == 0 { // there may have been replays that another failure ended
		return "when it was saved, its plan had no replay with a result"
	}
	text := fmt.Sprintf("when it was saved, its plan failed in %d of %s", p.ReplaysFailed,
		phrase.Count(p.Replays, "replay"))
	if p.Reuse != nil {
		text += render.Prefixed("; ", p.Reuse.Warning())
	}
	return text
}

// DescribeFile describes the regression file.
func (p *listedPlan) DescribeFile() string {
	if p.Shrunk && p.ReplaysFailed == 0 {
		return "a regression file with a smaller plan, which no replay has confirmed"
	}
	if p.Shrunk && p.Unfinished {
		return "a regression file with a partly shrunk story; the next night goes on with it"
	}
	if p.Shrunk {
		return "a shrunk regression file, ready to commit"
	}
	if p.Draft != nil {
		return "a regression file with the whole plan; the next night goes on shrinking it"
	}
	if p.Replays > 0 {
		return "a regression file with the whole plan; it could not be shrunk in the time left"
	}
	return "a regression file with the whole plan; the night did not shrink it"
}

// knownIssueHeading introduces the lines of [listedFailure.knownIssueEntry].
const knownIssueHeading = `To accept this failure for now, paste this under "known:" in a file, ` +
	`and name that with "known: FILE" in the suite file, or with --known:`

// knownIssueEntry returns the indented YAML lines that declare the failure as a known issue.
func (f *listedFailure) knownIssueEntry() (lines []string) {
	if p := f.openPlan(); p != nil {
		for text := range strings.Lines(p.Entry) {
			lines = append(lines, render.OneLine(strings.TrimRight(text, "\r\n")))
		}
	}
	return lines
}

// searchDetails returns the advice, the sets of findings and the plan of a failure as plain text.
func (f *listedFailure) searchDetails() string {
	return factLines(render.Fact{"to do", f.advice()}) + factLines(f.findingSetFacts()...) +
		factLines(f.planFacts()...)
}

// factLines returns a line for each fact that has a value. Each line begins with a line break.
func factLines(facts ...render.Fact) string {
	var b strings.Builder
	for _, fact := range facts {
		b.WriteString(render.Prefixed("\n"+fact.Name+": ", fact.Value))
	}
	return b.String()
}
