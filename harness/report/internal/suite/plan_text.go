package suite

import (
	"fmt"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report/internal/render"
)

// describePasses says how near to fixed a failure is that did not show tonight.
func (p *planProgress) describePasses() string {
	text := "its plan passed " + countOf(p.passes(), "time")
	switch {
	case p.unchanged > 0 && p.changed == 0:
		text = "its plan passed " + countOf(p.unchanged, "time") +
			", but with a build and setup that have the failure"
	case p.parts > 1:
		text += fmt.Sprintf("; a fix takes %d in all parts together", p.Needed)
	default:
		text += fmt.Sprintf("; a fix takes %d", p.Needed)
	}
	if p.made == 0 {
		return text + "; no run of it finished tonight"
	}
	return text + render.Count(p.made-p.changed-p.unchanged, "; %d of its runs had no verdict")
}

// describeAbsence is [Failure.describeOccurrences] for a failure with a plan that did not show.
func (f *Failure) describeAbsence() string {
	text := f.plan.describePasses()
	if f.Last.IsZero() {
		return text
	}
	return text + "; it last showed on " + f.Last.UTC().Format(time.DateOnly) +
		render.Prefixed(" in build ", f.LastBuild)
}

// advice says what to do about a failure that leaves the night unknown. It is empty for others.
func (f *Failure) advice() string {
	if !f.isUnresolved() {
		return ""
	}
	const orKnown = ", or add the failure to the known issues"
	switch p := f.plan; {
	case p.unchanged > 0 && p.changed == 0:
		return "test a build with a fix" + orKnown
	case p.made > 2*p.changed:
		return "replay the regression file to see why its runs have no verdict" + orKnown
	}
	return "run the suite again or with a larger budget, since passes add up" + orKnown
}

// planFacts describes the plan of a failure that somebody must act on, and says what to do.
func (f *Failure) planFacts() []render.Fact {
	p := f.openPlan()
	if p == nil {
		return nil
	}
	return render.WithValues([]render.Fact{{"to do", f.advice()}, {"rate", p.Rate()},
		{"file", strings.TrimSpace(p.File + " (" + p.About() + ")")}})
}

// openPlan returns the plan of a failure that is neither known nor fixed, or nil.
func (f *Failure) openPlan() *planProgress {
	if f.Known != "" || f.State == Fixed {
		return nil
	}
	return f.plan
}

// Rate says how often the plan failed when it was saved.
func (p *planProgress) Rate() string {
	if p.Replays == 0 {
		return "its plan was not replayed when it was saved"
	}
	return fmt.Sprintf("its plan failed in %d of %s", p.ReplaysFailed, countOf(p.Replays, "replay"))
}

// About describes the regression file.
func (p *planProgress) About() string {
	if p.Shrunk {
		return "a shrunk regression file, ready to commit"
	}
	if p.Replays > 0 {
		return "a regression file with the whole plan; it could not be shrunk in the time left"
	}
	return "a regression file with the whole plan; there was no time to shrink it"
}

// entryHeading introduces the lines of [Failure.entry].
const entryHeading = `to accept these findings for now, ` +
	`paste this under "known:" in the known issues:`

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
