package runreport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// finding is a finding with its checker and its position among the findings of that checker.
type finding struct {
	check.Finding
	// Title begins the headline, as in "Stale read on n1". The summary follows it.
	Title    string
	checker  string
	property string
	broken   bool // the promise is broken, not undecided
	index    int
	nth      int // its position among the findings of its class
}

// findings returns the findings in the order of the report. Findings of broken promises come before
// findings of undecided promises, and findings of waived promises come last. Within each verdict,
// the simplest finding of every class comes before the second finding of any class, and then
// findings that are nearer to the root cause, or simpler, come first. The very first finding shows
// the failure after which a night names the run.
// Findings of the coverage checker are left out, since they have a section of their own.
func (r *Report) findings() (all []finding) {
	for _, v := range []check.Validity{check.Invalid, check.Unknown, check.Valid,
		check.NotObservable} {
		start := len(all)
		for _, row := range r.Properties {
			if row.Validity != v || row.Checker == coverage ||
				v == check.NotObservable && row.Waived == "" {
				continue
			}
			first := len(all)
			for i, f := range row.Findings {
				all = append(all, finding{Finding: f, checker: row.Checker, broken: v == check.Invalid,
					property: row.Property, index: i})
			}
			slices.SortStableFunc(all[first:], compareFindings)
			seen := map[string]int{}
			for i := range all[first:] {
				f := &all[first+i]
				f.nth = seen[f.Class]
				seen[f.Class]++
			}
		}
		slices.SortStableFunc(all[start:], func(a, b finding) int {
			return cmp.Or(cmp.Compare(a.nth, b.nth), compareFindings(a, b))
		})
	}
	judged := r.judged()
	for i := range all {
		all[i].Title = judged.Title(all[i].Finding)
	}
	leadWithFirstFailure(all, judged)
	return all
}

// compareFindings is [check.Finding.Compare], but at the same distance from the root cause it
// prefers the finding that a timeline explains better.
func compareFindings(a, b finding) int {
	return cmp.Or(failure.Distance(a.Class)-failure.Distance(b.Class), b.clarity()-a.clarity(),
		a.Compare(b.Finding))
}

// clarity is highest if the finding has a wrong operation that the clients' operations alone prove.
func (f finding) clarity() int {
	switch {
	case f.Wrong == nil:
		return 0
	case f.checker == "re-execution":
		return 1
	}
	return 2
}

// leadWithFirstFailure moves the best finding of the run's first failure to the front.
func leadWithFirstFailure(all []finding, judged *failure.Run) {
	shows := map[[3]string]bool{}
	for _, p := range judged.Problems {
		if p.Failure() == judged.Problems[0].Failure() {
			for _, f := range judged.FindingsOf(p) {
				shows[[3]string{p.Checker, f.Class, f.Text}] = true
			}
		}
	}
	for i, f := range all {
		if shows[[3]string{f.checker, f.Class, f.Text}] {
			copy(all[1:], all[:i])
			all[0] = f
			return
		}
	}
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

// titledSummary returns the headline that people read.
func (f finding) titledSummary() string {
	return strings.TrimSpace(f.Title + ". " + f.Sentences()[0])
}

// leadingFindings returns the first finding of each kind of failure that broke a promise.
func (r *Report) leadingFindings() (leading []finding) {
	for _, f := range r.findings() {
		if f.broken {
			collect.FindOrAdd(&leading, f, func(o finding) bool {
				return failure.NameOf(o.Class) == failure.NameOf(f.Class) || o.Title == f.Title
			})
		}
	}
	return leading
}

// byCause returns the rows sorted by the distance of their nearest finding from the root cause.
func byCause(rows []check.Result) []check.Result {
	nearest := func(row check.Result) int {
		least := failure.Distance("")
		for i, f := range row.Findings {
			if d := failure.Distance(f.Class); i == 0 || d < least {
				least = d
			}
		}
		return least
	}
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b check.Result) int { return nearest(a) - nearest(b) })
	return rows
}

// momentOf returns the part of the history that shows f, or nil.
func (r *Report) momentOf(f finding) *Moment {
	for i := range r.Moments {
		if m := &r.Moments[i]; m.Checker == f.checker && m.Finding == f.index {
			return m
		}
	}
	return nil
}

// name returns a short name of a row.
func name(row check.Result) string {
	return cmp.Or(row.Term, row.Property, row.Checker)
}

// Explained returns the term of a row and its explanation.
func Explained(row check.Result) string {
	if row.Term == "" || row.Property == "" || row.Term == row.Property ||
		failure.PromiseOf(row.Checker).Known {
		return name(row)
	}
	return row.Term + ": " + row.Property
}

// details explains the verdict of a row.
func details(row check.Result) string {
	if row.Validity != check.Valid && row.Reason != "" {
		return row.Reason
	}
	return row.Summary
}

// splitNotObservable separates the rows that were checked from the rows that are not observable,
// which it groups by reason.
func splitNotObservable(rows []check.Result) (judged []check.Result, not []render.Reason) {
	for _, row := range rows {
		if row.Validity != check.NotObservable || row.Waived != "" {
			judged = append(judged, row)
			continue
		}
		not = render.ByReason(not, details(row), fmt.Sprintf("%s (%s)", name(row), row.Checker))
	}
	return judged, not
}

// rowWord returns the verdict of a row as a word.
func rowWord(row check.Result) string {
	if row.Waived != "" {
		return "waived"
	}
	return render.Word(row.Validity)
}
