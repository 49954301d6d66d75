package runreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/report/render"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// finding is a finding with its checker and its position among the findings of that checker.
type finding struct {
	check.Finding
	// Title begins the headline, as in "Stale read on n1". The summary follows it.
	Title         string
	checker       string
	property      string
	breaksPromise bool // the checker's verdict is invalid
	index         int  // the index in the checker's findings
	rankInClass   int  // 0 for the checker's best finding of this class, 1 for the next
	// leads is the failure for which reports show this finding, or nil.
	leads *failure.Failure
}

// findings returns the findings in the order of the report. The sort keys are:
//  1. the verdict: broken promises first, then undecided, kept and waived promises;
//  2. rankInClass, so that every class appears once before any class appears twice;
//  3. [compareFindings].
//
// As an exception, the list begins with a finding of each failure, in the order of the run's
// failures. Findings of the coverage checker are left out, since they have a section of their own.
func (r *Report) findings() (all []finding) {
	for _, v := range []check.Validity{check.Invalid, check.Unknown, check.Valid,
		check.NotObservable} {
		verdictStart := len(all)
		for _, row := range r.Properties {
			if row.Validity != v || row.Checker == coverageChecker ||
				v == check.NotObservable && row.Waived == "" {
				continue
			}
			checkerStart := len(all)
			for i, f := range row.Findings {
				all = append(all, finding{Finding: f, checker: row.Checker, breaksPromise: v == check.Invalid,
					property: row.Property, index: i})
			}
			slices.SortStableFunc(all[checkerStart:], compareFindings)
			countByClass := map[string]int{}
			for i := range all[checkerStart:] {
				f := &all[checkerStart+i]
				f.rankInClass = countByClass[f.Class]
				countByClass[f.Class]++
			}
		}
		slices.SortStableFunc(all[verdictStart:], func(a, b finding) int {
			return cmp.Or(cmp.Compare(a.rankInClass, b.rankInClass), compareFindings(a, b))
		})
	}
	for i := range all {
		all[i].Title = r.Evidence.Title(all[i].Finding)
	}
	return withLeadingFirst(all, &r.Evidence)
}

// compareFindings sorts likely root causes before their symptoms. It breaks ties by
// [finding.clarity], and then by [check.Finding.Compare].
func compareFindings(a, b finding) int {
	return cmp.Or(failure.Distance(a.Class)-failure.Distance(b.Class), b.clarity()-a.clarity(),
		a.Compare(b.Finding))
}

// clarity scores how well a timeline of client operations explains the finding: 2 if those
// operations alone prove that a result is wrong, 1 if the proof also needs a re-execution of the
// Raft log, and 0 if no single result is wrong.
func (f finding) clarity() int {
	switch {
	case f.Wrong == nil:
		return 0
	case f.checker == check.ReexecutionName:
		return 1
	}
	return 2
}

// withLeadingFirst moves the best finding of each failure to the front.
func withLeadingFirst(all []finding, run *failure.Run) (leading []finding) {
	for _, listed := range run.List() {
		isCandidate := map[[3]string]bool{}
		for _, p := range listed.Problems {
			for _, f := range run.ExamplesOf(p) {
				isCandidate[[3]string{p.Checker, f.Class, f.Text}] = p.Known == listed.Known
			}
		}
		if i := slices.IndexFunc(all, func(f finding) bool {
			return isCandidate[[3]string{f.checker, f.Class, f.Text}]
		}); i >= 0 {
			all[i].leads = &listed
			leading = append(leading, all[i])
			all = slices.Delete(all, i, i+1)
		}
	}
	return append(leading, all...)
}

// Sentences returns the summary of the finding, and then the lines of its evidence. A quoted line
// keeps its indentation. Earlier releases wrote a long paragraph in place of a summary, which is
// split into sentences.
func (f finding) Sentences() []string {
	const summaryLength, summarySentences = 200, 2
	lines := strings.Split(strings.TrimRight(f.Text, "\n"), "\n")
	if len(lines[0]) > summaryLength && f.Wrong == nil && f.Exit == nil && f.Log == nil {
		if old := sentences(lines[0]); len(old) > summarySentences {
			return append(old, lines[1:]...)
		}
	}
	return lines
}

// titledSummary returns the headline of the finding: its title, followed by its summary.
func (f finding) titledSummary() string {
	return strings.TrimSpace(f.Title + ". " + f.Sentences()[0])
}

// sortedByCause returns a copy of rows in which likely root causes come before their symptoms. A
// row is ranked by the smallest [failure.Distance] of its findings.
func sortedByCause(rows []check.Result) []check.Result {
	minDistance := func(row check.Result) int {
		least := failure.Distance("")
		for i, f := range row.Findings {
			if d := failure.Distance(f.Class); i == 0 || d < least {
				least = d
			}
		}
		return least
	}
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b check.Result) int { return minDistance(a) - minDistance(b) })
	return rows
}

// excerptOf returns the part of the history that shows f, or nil.
func (r *Report) excerptOf(f finding) *Moment {
	for i := range r.Moments {
		if m := &r.Moments[i]; m.Checker == f.checker && m.Finding == f.index {
			return m
		}
	}
	return nil
}

// promiseName returns a short name of the promise that row checks.
func promiseName(row check.Result) string {
	return cmp.Or(row.Term, row.Property, row.Checker)
}

// DescribePromise returns the name of the promise that row checks. Unless the name is a well-known
// term, an explanation follows it.
func DescribePromise(row check.Result) string {
	if row.Term == "" || row.Property == "" || row.Term == row.Property ||
		check.PromiseOf(row.Checker).SelfExplanatory {
		return promiseName(row)
	}
	return row.Term + ": " + row.Property
}

// verdictDetails explains the verdict of a row.
func verdictDetails(row check.Result) string {
	if row.Validity != check.Valid && row.Reason != "" {
		return row.Reason
	}
	return row.Summary
}

// splitNotObservable separates the rows that were checked from the rows that are not observable,
// which it groups by reason.
func splitNotObservable(
	rows []check.Result,
) (checked []check.Result, notObservable []render.Reason) {
	for _, row := range rows {
		if row.Validity != check.NotObservable || row.Waived != "" {
			checked = append(checked, row)
			continue
		}
		notObservable = render.AddReason(notObservable, verdictDetails(row),
			fmt.Sprintf("%s (%s)", promiseName(row), row.Checker))
	}
	return checked, notObservable
}

// verdictLabel returns the verdict of a row as a word.
func verdictLabel(row check.Result) string {
	if row.Waived != "" {
		return "waived"
	}
	return render.VerdictLabel(row.Validity)
}
