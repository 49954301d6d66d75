package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// diagnosis is what doctor concludes from the behaviour of a cluster.
type diagnosis struct {
	facts    []string
	problems []string // of the setup; each would spoil a test
	findings []string // what the store has done wrong
	edits    []edit
	// changes describes the corrections that are no edits. questions has what the user must decide.
	changes, questions remarks
}

func (d *diagnosis) addFact(label, format string, args ...any) {
	d.facts = append(d.facts, fmt.Sprintf("%-9s ", label)+fmt.Sprintf(format, args...))
}

func (d *diagnosis) addProblem(format string, args ...any) {
	d.problems = collect.AppendUnique(d.problems, fmt.Sprintf(format, args...))
}

func (d *diagnosis) addFinding(format string, args ...any) {
	d.findings = append(d.findings, fmt.Sprintf(format, args...))
}

func (d *diagnosis) addQuestion(format string, args ...any) {
	d.questions.add(fmt.Sprintf(format, args...))
}

// set adds a correction of a top-level key.
func (d *diagnosis) set(key, value, reason string) {
	d.edits = append(d.edits, edit{keys: []string{key}, value: value, reason: reason})
}

// ask is like set, but leaves the decision to the user.
func (d *diagnosis) ask(key, value, reason string) {
	d.edits = append(d.edits,
		edit{keys: []string{key}, value: value, reason: reason, isQuestion: true})
}

// prepend adds an earlier diagnosis.
func (d *diagnosis) prepend(e diagnosis) {
	*d = diagnosis{slices.Concat(e.facts, d.facts), slices.Concat(e.problems, d.problems),
		slices.Concat(e.findings, d.findings), slices.Concat(e.edits, d.edits),
		slices.Concat(e.changes, d.changes), slices.Concat(e.questions, d.questions)}
}

// remarks has each text once, with the names of the requests that it is about.
type remarks []remark

type remark struct {
	text  string
	names []string
}

func (all *remarks) add(text string, names ...string) {
	r := collect.FindOrAdd((*[]remark)(all), remark{text: text},
		func(r remark) bool { return r.text == text })
	r.names = append(r.names, names...)
}

// lines returns a line for each remark, with up to limit names.
func (all remarks) lines(limit int) (lines []string) {
	for _, r := range all {
		names := strings.Join(r.names[:min(len(r.names), limit)], ", ")
		if len(r.names) > limit {
			names += fmt.Sprintf(" and %d more", len(r.names)-limit)
		}
		lines = append(lines, strings.TrimPrefix(names+": "+r.text, ": "))
	}
	return lines
}
