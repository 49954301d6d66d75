package suitereport

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// WriteAnnotations writes annotations for a GitHub workflow: a line for each failure, the worst
// first, since GitHub shows only ten annotations of each level.
func (s *Suite) WriteAnnotations(w io.Writer) error {
	var b strings.Builder
	for _, f := range s.openFailures() {
		if f.IsUnresolved() {
			annotate(&b, "warning", f.Label()+", not shown to be fixed: "+f.DisplayName(),
				f.annotation())
			continue
		}
		level := "error"
		switch {
		case f.Known != "" && len(f.Details().NewSymptoms) == 0:
			level = "notice"
		case f.Known != "", f.Outcome == failure.Unknown:
			level = "warning"
		}
		annotate(&b, level, f.Label()+render.Prefixed(", ", f.newLabel())+": "+f.DisplayName(),
			f.annotation())
	}
	for _, c := range s.setupChanges() {
		annotate(&b, "warning", "To do: "+c.ToDo, strings.Join(slices.Concat(c.Why, c.Accept), "\n"))
	}
	for _, note := range s.AllNotes() {
		annotate(&b, "warning", "raftcheck suite", note)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// annotation returns the text of the failure's annotation.
func (f *listedFailure) annotation() string {
	facts := []render.Fact{f.reproduceCommand()}
	if len(f.Runs) > 0 {
		facts = append(facts, render.Fact{"run", f.runName(f.Runs[0])})
	}
	for _, n := range f.Details().NewSymptoms {
		facts = append(facts, render.Fact{"new finding", f.describeSymptom(n)})
	}
	return f.Details().Example.Headline + "\n" + f.Facts() + factLines(facts...) + f.searchDetails()
}

// annotate writes one workflow command. The texts are escaped, so that they cannot end the command
// or start another command.
func annotate(b *strings.Builder, level, title, text string) {
	data := []string{"%", "%25", "\r", "%0D", "\n", "%0A"}
	property := append(slices.Clip(data), ":", "%3A", ",", "%2C")
	fmt.Fprintf(b, "::%s title=%s::%s\n", level,
		strings.NewReplacer(property...).Replace(render.OneLine(title)),
		strings.NewReplacer(data...).Replace(strings.Map(func(r rune) rune {
			if r != '\n' && render.OneLine(string(r)) != string(r) {
				return -1
			}
			return r
		}, strings.TrimSpace(text))))
}
