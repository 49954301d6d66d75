package knownissue

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/report"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/triage/failure"
)

// entryDays is the number of days after which a new entry expires.
const entryDays = 30

// Entry returns the YAML list items that declare the named failure of a system a known issue. The
// user pastes them under "known:". examples are runs with the failure; without any, the result is
// empty.
//
// The first item matches the failure, but none of its effects. Each effect that the examples had is
// another item, which the user can leave out. Items that k has already are left out.
func (k Issues) Entry(system, name string, examples []*report.Report, now time.Time) string {
	var b strings.Builder
	for _, it := range entryFor(name, examples) {
		if slices.ContainsFunc(k, func(i *issue) bool {
			return i.System == system && i.Failure == it.failure && i.Finding == it.finding &&
				i.Workload+i.Promise+i.Evidence == "" && i.tally.Ended.IsZero()
		}) {
			continue
		}
		for _, line := range [][2]string{{"  - name", it.name()}, {"    system", system},
			{"    failure", it.failure}, {"    finding", it.finding}} {
			if line[1] != "" {
				fmt.Fprintf(&b, "%s: %s\n", line[0], quote(line[1]))
			}
		}
		fmt.Fprintf(&b, "    until: %s\n", now.AddDate(0, 0, entryDays).Format(time.DateOnly))
	}
	return b.String()
}

// entry is the list of known issues that is suggested for one failure.
type entry []item

// item is one suggested issue. It matches the findings named finding in runs that show failure;
// finding is either the failure itself or one of its effects. finding is empty if failure is the
// reason why a run has no verdict.
type item struct{ failure, finding string }

func (it item) name() string {
	if it.finding == "" || it.finding == it.failure {
		return it.failure
	}
	return it.finding + ", in runs with " + it.failure
}

// entryFor returns the items for the named failure.
func entryFor(name string, examples []*report.Report) (e entry) {
	var runsWithoutName []*failure.Run
	for _, r := range examples {
		if r == nil {
			continue
		}
		if run := evidenceOf(r); !e.addRun(run, name) {
			runsWithoutName = append(runsWithoutName, run)
		}
	}
	// A suite also counts runs in which the bug shows under another name, such as that of an effect.
	// Add items for those names, so that the entry covers these runs too.
	for _, run := range runsWithoutName {
		causes := failure.Causes(run.Problems)
		for _, p := range causes {
			if run.Outcome == failure.Invalid && (len(causes) == 1 ||
				slices.ContainsFunc(e, func(it item) bool { return it.finding == p.Failure() })) {
				e.addRun(run, p.Failure())
			}
		}
	}
	return e
}

// addRun adds the named failure and its effects in a run, and reports whether the run has the
// failure.
func (e *entry) addRun(run *failure.Run, name string) bool {
	all := run.Problems
	index := slices.IndexFunc(all, func(p failure.Problem) bool { return p.Failure() == name })
	switch {
	case index == 0 && run.Outcome == failure.Unknown:
		*e = collect.AppendUnique(*e, item{failure: name})
		return true
	case index < 0 || run.Outcome != failure.Invalid:
		return false
	}
	for _, p := range all[index:] {
		if len(failure.Causes([]failure.Problem{all[index], p})) > 1 {
			continue // the failure does not explain p
		}
		it := item{p.Failure(), p.Failure()}
		for _, c := range slices.Concat(all[index:index+1], all) {
			if run.IsSymptom(&p, c.Failure()) {
				it.failure = c.Failure()
				break
			}
		}
		const outage = string(class.Unavailable)
		if it.failure != it.finding && failure.NameCovers(outage, it.finding) {
			it.finding = outage // the extent depends on which nodes the cause hits
		}
		*e = collect.AppendUnique(*e, it)
	}
	return true
}

// quote returns s as a YAML string on one line that is safe to print. It prefers single quotes,
// which need fewer escapes.
func quote(s string) string {
	if report.Printable(s) != strings.TrimSpace(s) ||
		strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strings.ReplaceAll(strconv.QuoteToASCII(s), "##", `#\x23`)
	}
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}
