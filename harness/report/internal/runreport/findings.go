package runreport

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/internal/failure"
)

// finding is a finding with its checker and its position among the findings of that checker.
type finding struct {
	check.Finding
	checker string
	broken  bool // the promise is broken, not undecided
	index   int
	nth     int // its position among the findings of its class
}

// findings returns the findings in the order of the report. Findings of broken promises come before
// findings of undecided promises, and findings of waived promises come last. Within each verdict,
// the simplest finding of every class comes before the second finding of any class, and then
// findings that are nearer to the root cause, or simpler, come first.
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
				all = append(all, finding{f, row.Checker, v == check.Invalid, i, 0})
			}
			slices.SortStableFunc(all[first:], func(a, b finding) int { return a.Compare(b.Finding) })
			seen := map[string]int{}
			for i := range all[first:] {
				f := &all[first+i]
				f.nth = seen[f.Class]
				seen[f.Class]++
			}
		}
		slices.SortStableFunc(all[start:], func(a, b finding) int {
			return cmp.Or(cmp.Compare(a.nth, b.nth), a.Compare(b.Finding))
		})
	}
	return all
}

// Sentences returns the text of the finding by sentences. The first says plainly what went wrong.
func (f finding) Sentences() []string {
	return sentences(class.Class(f.Class).Meaning() + "\n" + f.Text)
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
