package suitereport

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/night"
)

// WriteJUnit writes one test case for each run of the matrix, each search, each saved plan, each
// failure, each new symptom and each control.
//
// Outcomes other than valid and invalid are errors, never passes. As exceptions, the following are
// skipped with a message:
//   - a known failure;
//   - an earlier failure that has no saved plan and may be absent tonight by chance;
//   - a saved plan whose replays had no verdict;
//   - a run for which there was no time, if BudgetOK is set.
//
// A case has the same name each night, so that a CI server can see what is new. The seed changes,
// so it is a property and not a part of the name. Each suite has its own class name, because one
// job may run several suites.
func (s *Suite) WriteJUnit(w io.Writer) error {
	testSuite := render.JUnitSuite{
		Name: "raftcheck suite", Time: render.Seconds(s.Took),
		Timestamp:  s.Began.UTC().Format("2006-01-02T15:04:05"),
		Properties: []render.Fact{{"file", s.File}, {"seed", fmt.Sprint(s.Seed)}},
	}
	class := s.junitClass()
	for _, l := range s.Lines() {
		if l.IsFolded() {
			testSuite.Add(aggregateCase(class, l))
		} else {
			testSuite.Add(s.junitCase(class, &l.Run))
		}
	}
	for _, f := range s.listedFailures() {
		testSuite.Add(f.junitCase(class + ".failures"))
		for _, n := range f.Details().NewSymptoms { // CI marks only cases with new names as new
			testSuite.Add(render.TextCase(class+".failures", f.Name()+", new finding: "+n.Name.String(),
				f.junitOutcome(), f.Label(), withEvidence(f.describeSymptom(n), n.Text)+
					render.Prefixed("\ndirectory: ", n.Dir)))
		}
	}
	for _, c := range s.Controls {
		testSuite.Add(controlCase(class+".controls", c))
	}
	if s.Lost != "" {
		testSuite.Add(render.TextCase(class, "open failures", failure.Unknown, "UNKNOWN", s.Lost))
	}
	for _, shard := range s.Missing {
		// The name of the case says "part", as it did in earlier releases.
		testSuite.Add(render.NewCase(class, "part "+shard, failure.NotRun, "MISSING", "shard "+shard+
			" of the suite is missing, so the results of its runs are not known", ""))
	}
	return render.WriteJUnit(w, testSuite)
}

// junitClass returns the class of the cases. It names the file of the suite, and the directory of
// its results unless the directory has its default name.
func (s *Suite) junitClass() string {
	file := strings.TrimSuffix(s.File, path.Ext(s.File))
	names := append([]string{"raftcheck"}, cmp.Or(junitName(file), "suite"))
	for name := range strings.SplitSeq(junitName(s.Dir), ".") {
		if !slices.Contains([]string{"", "store", "suite", "explore"}, name) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ".")
}

// junitName converts a path into a part of a dotted class name. It keeps only the last element of
// an absolute path, because the working directory of a CI job may change from night to night.
func junitName(file string) string {
	file = filepath.ToSlash(filepath.Clean(file))
	if path.IsAbs(file) {
		file = path.Base(file)
	}
	return strings.ReplaceAll(strings.Trim(file, "./"), "/", ".")
}

func (f *listedFailure) junitOutcome() failure.Outcome {
	switch {
	case f.State == night.Fixed:
		return failure.Valid
	case f.IsUnresolved():
		return failure.Unknown
	case f.State == night.Unseen, f.Known != "":
		return failure.Known
	}
	return f.Outcome
}

func (f *listedFailure) junitCase(class string) render.JUnitCase {
	headline := cmp.Or(f.Headline, phrase.FirstLine(f.Text), f.Details().Example.Headline)
	return render.TextCase(class, f.Name(), f.junitOutcome(), f.Label(),
		f.Facts()+render.Prefixed("\n", withEvidence(headline, f.Text))+
			factLines(render.Fact{"known", f.Known}, f.reproduceCommand())+f.searchDetails()+
			render.Prefixed("\nclose: ", f.closeCommand())+
			render.Prefixed("\n"+knownIssueHeading+"\n", strings.Join(f.knownIssueEntry(), "\n")))
}

// withEvidence returns headline followed by text. It omits the first line of text if the headline
// already contains that line.
func withEvidence(headline, text string) string {
	if first, rest, _ := strings.Cut(text, "\n"); strings.Contains(headline, first) {
		text = rest
	}
	return headline + render.Prefixed("\n", text)
}

// skippedCase is the outcome for which [render.NewCase] returns a skipped case.
const skippedCase = failure.Known

// aggregateCase returns one case for a line that sums several runs, such as the runs of a search.
func aggregateCase(class string, l *night.Line) render.JUnitCase {
	outcome := l.Outcome
	if l.IsInconclusive() {
		outcome = skippedCase
	}
	text := strings.Join(append([]string{describeResult(l)}, l.Undecided()...), "\n")
	c := render.NewCase(class, l.Name, outcome, l.Outcome.String(), text, "")
	out := []string{text}
	for _, r := range l.Kept {
		out = append(out, r.Dir)
	}
	c.Time, c.Out = render.Seconds(l.Took), strings.Join(out, "\n")
	return c
}

func (s *Suite) junitCase(class string, r *night.Run) render.JUnitCase {
	outcome := r.Outcome
	if r.OutOfBudget && s.BudgetOK {
		outcome = skippedCase
	}
	c := render.NewCase(class, r.Title(), outcome, r.Outcome.String(),
		strings.Join(r.Reasons(), "; "),
		render.Prefixed("\nfirst anomaly: ", r.Anomaly)+
			factLines(commandOf(r.Replay, r.Repeat))+
			render.Prefixed("\ndirectory: ", r.Dir))
	c.Time = render.Seconds(r.Took)
	if r.Seed != 0 {
		c.Properties = &render.JUnitProperties{All: []render.Fact{{"seed", fmt.Sprint(r.Seed)}}}
	}
	if r.Dir != "" {
		c.Out = r.Dir + "\n" + cmp.Or(r.Replay, r.Repeat)
	}
	return c
}
