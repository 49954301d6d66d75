package suite

import (
	"fmt"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/failure"
	"github.com/raftcheck/raftcheck/internal/night"
	"github.com/raftcheck/raftcheck/internal/phrase"
)

// planProgress is a saved plan with tonight's runs of it, and with the texts about it.
type planProgress night.Progress

// describePasses says how many passes a failure that did not occur tonight has, and how many prove
// a fix.
func describePasses(p *night.Progress) string {
	text := "its plan passed " + phrase.Count(p.Passes(), "time")
	switch {
	case p.Blocked != "":
		return "its plan cannot show a fix: " + phrase.Truncate(p.Blocked, 300)
	case p.Unchanged > 0 && p.Changed == 0:
		text = "its plan passed " + phrase.Count(p.Unchanged, "time") +
			", but on a build and setup that are known to have the failure"
	default:
		text += fmt.Sprintf("; proving a fix needs %d", p.Needed)
	}
	switch {
	case p.Shown > 0:
		return text + "; tonight it showed the failure under another name"
	case p.Inconclusive > 0:
		return fmt.Sprintf("%s; %d of its runs could not have shown the failure (%s)", text,
			p.Inconclusive, phrase.Truncate(p.Why, 200))
	case p.Why != "":
		return text + "; " + phrase.Truncate(p.Why, 200)
	case p.Changed+p.Unchanged == 0:
		return text + "; no run of it finished tonight"
	}
	return text
}

// describeAbsence is [Failure.describeOccurrences] for a failure with a plan that did not show.
func (f *Failure) describeAbsence() string {
	text := describePasses(f.tracked().Plan)
	if f.Last.IsZero() {
		return text
	}
	return text + "; last seen on " + f.Last.UTC().Format(time.DateOnly) +
		render.Prefixed(" in build ", f.LastBuild)
}

// advice says what to do about a failure that leaves the night unknown. It is empty for others.
func (f *Failure) advice() string {
	if !f.isUnresolved() {
		return ""
	}
	const orElse = ", add the failure to the known issues, or close it"
	const noBudget = "no budget can prove a fix; "
	switch p := f.tracked().Plan; {
	case p.Blocked != "":
		return noBudget + "restore what its plan needs" + orElse
	case p.Unchanged > 0 && p.Changed == 0:
		return noBudget + "test a build with a fix" + orElse
	case failure.IsFutile(p.Inconclusive, p.Changed+p.Unchanged):
		return noBudget + "correct what keeps its runs from showing the failure" + orElse
	case p.Why != "" && p.Inconclusive >= p.Changed:
		return "find out why its runs cannot show the failure and correct that" + orElse
	}
	return "run the suite again (passes accumulate across nights), raise the budget" + orElse
}

// closeCommand returns the command that closes a failure which leaves the night unknown, or "".
func (f *Failure) closeCommand() string {
	if !f.isUnresolved() {
		return ""
	}
	return f.tracked().Plan.Close
}

// planFacts describes the plan of a failure that somebody must act on, and says what to do.
func (f *Failure) planFacts() []render.Fact {
	p := f.openPlan()
	if p == nil {
		return nil
	}
	return render.WithValues([]render.Fact{{"to do", f.advice()}, {"close", f.closeCommand()},
		{"rate", p.Replayed()}, {"file", strings.TrimSpace(p.File + " (" + p.About() + ")")}})
}

// openPlan returns the plan of a failure that is neither known nor fixed, or nil.
func (f *Failure) openPlan() *planProgress {
	if f.Known != "" || f.State == night.Fixed {
		return nil
	}
	return (*planProgress)(f.tracked().Plan)
}

// Replayed says how often the plan failed when it was saved.
func (p *planProgress) Replayed() string {
	if p.Replays == 0 {
		return "its plan was not replayed when it was saved"
	}
	text := fmt.Sprintf("its plan failed in %d of %s", p.ReplaysFailed,
		phrase.Count(p.Replays, "replay"))
	if p.Reuse != nil {
		text += "; " + p.Reuse.Warning()
	}
	return text
}

// About describes the regression file.
func (p *planProgress) About() string {
	if p.Shrunk {
		return "a shrunk regression file, ready to commit"
	}
	if p.Replays > 0 {
		return "a regression file with the whole plan; it could not be shrunk in the time left"
	}
	return "a regression file with the whole plan; the night did not shrink it"
}

// entryHeading introduces the lines of [Failure.entry].
const entryHeading = `to accept these findings for now, ` +
	`paste this under "known:" in the known-issues file:`

// entry returns the lines that would make the failure known, with their indentation.
func (f *Failure) entry() (lines []string) {
	if p := f.openPlan(); p != nil {
		for text := range strings.Lines(p.Entry) {
			lines = append(lines, render.Visible(strings.TrimRight(text, "\r\n")))
		}
	}
	return lines
}

// searchDetails returns the sets of findings, the plan and the entry of a failure as plain text.
// Each line begins with a line break.
func (f *Failure) searchDetails() string {
	var b strings.Builder
	for _, fact := range append(f.setFacts(), f.planFacts()...) {
		b.WriteString("\n" + fact.Name + ": " + fact.Value)
	}
	return b.String() + render.Prefixed("\n"+entryHeading+"\n", strings.Join(f.entry(), "\n"))
}
