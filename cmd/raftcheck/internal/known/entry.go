package known

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
)

// entryDays is the number of days after which a new entry expires.
const entryDays = 30

// Entry returns the YAML list items that make a failure of a system known, to be pasted under
// "known:". examples are runs with the failure; without any, the result is empty.
//
// The first item matches the failure, but none of its effects. Each effect that the examples had is
// another item, which the user can leave out. Items that k has already are left out.
func (k Issues) Entry(system, failure string, examples []*report.Report, now time.Time) string {
	var e entry
	var others []*report.Report
	for _, r := range examples {
		if r != nil && !e.addRun(r, failure) {
			others = append(others, r)
		}
	}
	// A suite also counts runs in which the bug shows under another name, such as that of an effect.
	for _, r := range others {
		row := report.SuiteRun{Problems: problemsOf(r)}
		causes := row.Causes()
		for _, p := range causes {
			if len(causes) == 1 ||
				slices.ContainsFunc(e, func(it *item) bool { return it.symptom == p.Failure() }) {
				e.addRun(r, p.Failure())
			}
		}
	}
	var b strings.Builder
	for _, it := range e {
		slices.Sort(it.evidence)
		evidence := strings.Join(slices.Compact(it.evidence), "|")
		if slices.ContainsFunc(k, func(i *issue) bool {
			return i.System == system && i.Failure == it.failure && i.Evidence == evidence &&
				i.Workload+i.Promise == "" && i.tally.Ended.IsZero()
		}) {
			continue
		}
		name := it.symptom
		if it.failure != it.symptom {
			name += ", in runs with " + it.failure
		}
		fmt.Fprintf(&b, "  - name: %s\n", quote(name))
		if system != "" {
			fmt.Fprintf(&b, "    system: %s\n", quote(system))
		}
		fmt.Fprintf(&b, "    failure: %s\n    evidence: %s\n    until: %s\n", quote(it.failure),
			quote(evidence), now.AddDate(0, 0, entryDays).Format(time.DateOnly))
	}
	return b.String()
}

// entry has the items for one failure.
type entry []*item

// item matches the findings of symptom in runs with failure. The two may be the same.
type item struct {
	failure, symptom string
	evidence         []string // alternatives
}

// addRun adds the failure and its effects in a run, and reports whether the run has the failure.
func (e *entry) addRun(r *report.Report, failure string) bool {
	all := problemsOf(r)
	at := slices.IndexFunc(all, func(p report.Problem) bool {
		return p.Outcome == report.RunInvalid && p.Failure() == failure
	})
	if at < 0 {
		return false
	}
	for _, p := range all[at:] {
		pair := report.SuiteRun{Problems: []report.Problem{all[at], p}}
		if len(pair.Causes()) > 1 {
			continue // the failure does not explain p
		}
		for _, f := range r.FindingsOf(p) {
			under := p.Failure()
			// Only its own name tells a crash from other crashes.
			if under != failure && p.Message == "" {
				for _, c := range slices.Concat(all[at:at+1], all) {
					if r.SignOf(f, c.Failure()) {
						under = c.Failure()
						break
					}
				}
			}
			e.add(under, p.Failure(), evidenceFor(p, f, under != p.Failure(), r.Run.Nodes))
		}
	}
	return true
}

// add adds a pattern to the item for a failure and its symptom.
func (e *entry) add(failure, symptom, pattern string) {
	for _, it := range *e {
		if it.failure == failure && it.symptom == symptom {
			it.evidence = append(it.evidence, pattern)
			return
		}
	}
	*e = append(*e, &item{failure, symptom, []string{pattern}})
}

// quote returns s as a YAML string on one line that is safe to print. It prefers single quotes, in
// which patterns are easier to read.
func quote(s string) string {
	if report.Printable(s) != strings.TrimSpace(s) ||
		strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strings.ReplaceAll(strconv.QuoteToASCII(s), "##", `#\x23`)
	}
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}
