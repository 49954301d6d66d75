package runreport

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/internal/cause"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
)

// HeadlineOf returns the headline of a finding with its time, if it has one.
func HeadlineOf(f check.Finding) string {
	if f.Time == 0 {
		return f.Headline()
	}
	return f.Headline() + " at " + render.Seconds(f.Time) + " s"
}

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
// the first finding of every class comes before the second finding of any class, and then findings
// nearer to the root cause come first.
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
			seen := map[string]int{}
			for i, f := range row.Findings {
				all = append(all, finding{f, row.Checker, v == check.Invalid, i, seen[f.Class]})
				seen[f.Class]++
			}
		}
		slices.SortStableFunc(all[start:], func(a, b finding) int {
			return cmp.Or(cmp.Compare(a.nth, b.nth), cmp.Compare(Distance(a.Class), Distance(b.Class)))
		})
	}
	return all
}

// Distance returns how far the findings of a class are from the root cause.
func Distance(class string) int {
	_, d := cause.Of(class)
	return d
}

// byCause returns the rows sorted by the distance of their nearest finding from the root cause.
func byCause(rows []check.Result) []check.Result {
	nearest := func(row check.Result) int {
		least := Distance("")
		for i, f := range row.Findings {
			if d := Distance(f.Class); i == 0 || d < least {
				least = d
			}
		}
		return least
	}
	rows = slices.Clone(rows)
	slices.SortStableFunc(rows, func(a, b check.Result) int { return nearest(a) - nearest(b) })
	return rows
}

// SignOf reports whether a finding of this run is a symptom of the named failure, directly or as a
// secondary effect. A class of findings may be given in place of the name of a failure. A name
// without a message, such as "node crashed", stands for that failure with any message.
func (r *Report) SignOf(f check.Finding, failure string) bool {
	failure, _ = cause.Of(failure)
	if name, _ := cause.Of(f.Class); name == failure {
		return true
	}
	all := ProblemsOf(r)
	i := slices.IndexFunc(all, func(p Problem) bool {
		if p.Class != f.Class {
			return p.Text == f.Class // a reason in place of findings
		}
		return slices.ContainsFunc(r.FindingsOf(p), func(o check.Finding) bool {
			return o.Text == f.Text
		})
	})
	if i < 0 {
		i = slices.IndexFunc(all, func(p Problem) bool { return p.Class == f.Class })
	}
	switch {
	case i < 0:
		return false
	case all[i].Failure() == failure:
		return true
	case cause.Kind(failure) == failure:
		return cause.Kind(ExplainedBy(all, i)) == failure
	}
	// Any of several crashes may have caused an effect, not only the first.
	return cause.Explains(failure, all[i].Failure()) &&
		slices.ContainsFunc(all[:i], func(p Problem) bool { return p.Failure() == failure })
}

// anchor names the first finding of a class in the page of a run.
func anchor(checker, class string) string {
	return noWord.ReplaceAllString(checker+" "+class, "-")
}

var noWord = regexp.MustCompile("[^a-zA-Z0-9]")

// momentOf returns the part of the history that shows f, or nil.
func (r *Report) momentOf(f finding) *Moment {
	for i := range r.Moments {
		if m := &r.Moments[i]; m.Checker == f.checker && m.Finding == f.index {
			return m
		}
	}
	return nil
}

// promise is the name that the literature has for the property that a checker checks.
type promise struct {
	// term is the standard name, from the Raft paper if possible.
	term string
	// known reports that the term needs no explanation: the checker's description would only repeat
	// it.
	known bool
}

// promises has the names for the checkers of this project. Results of other checkers are shown with
// their own description.
var promises = map[string]promise{
	"linearizability":      {"linearizability", true},
	"one-leader-per-term":  {"election safety", false},
	"trace-elections":      {"election safety", false},
	"trace-votes":          {"election restriction", false},
	"trace-logs":           {"log matching", false},
	"trace-quorums":        {"commit rule", false},
	"trace-commits":        {"state machine safety", false},
	"trace-followers":      {"commit rule of followers", false},
	"trace-leaders":        {"leader completeness", false},
	"trace-leader-appends": {"leader append-only", false},
	"trace-durability":     {"durability", false},
	"trace-memberships":    {"joint consensus", false},
	"trace-snapshots":      {"snapshot safety", false},
	"trace-applied":        {"state machine safety", false},
	"trace-reads":          {"read index", false},
	"trace-stickiness":     {"leader stickiness", false},
	"trace-leadership":     {"check quorum", false},
	"trace-timeouts":       {"randomized timeouts", false},
	"trace-sessions":       {"exactly-once sessions", false},
	"re-execution":         {"log replay", false},
	"replicas-agree":       {"replica consistency", false},
	"availability":         {"availability", true},
	"recovery":             {"recovery after heal", true},
	"node-health":          {"node health", false},
	"rest":                 {"idle nodes", false},
	"membership-changes":   {"membership changes", false},
	"coverage":             {"test coverage", true},
	"transactions":         {"strict serializability", true},
	"snapshots":            {"strict serializability", false},
	"versions":             {"monotonic versions", false},
	"lease":                {"leases", false},
	"lock":                 {"mutual exclusion", false},
	"membership":           {"availability during membership changes", true},
}

// name returns a short name of a row.
func name(row check.Result) string {
	return cmp.Or(row.Term, row.Property, row.Checker)
}

// Explained returns the term of a row and its explanation.
func Explained(row check.Result) string {
	if row.Term == "" || row.Property == "" || row.Term == row.Property ||
		promises[row.Checker].known {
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

// splitNotObservable separates the rows that were judged from the rows that are not observable,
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
