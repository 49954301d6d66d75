// Package known reads files of known issues, finds the issues in runs, and writes new entries.
package known

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/report"
)

// issue is a known failure, and how to recognize it.
type issue struct {
	Name string `json:"name"`
	// Promise, Workload and System restrict the issue; an empty field matches everything. Promise
	// matches the term, the description or the checker of a promise.
	Promise  string `json:"promise"`
	Property string `json:"property"` // the former name of Promise
	Workload string `json:"workload"`
	System   string `json:"system"`
	// Failure is the name that a suite gives to the failure. Evidence is a regular expression for the
	// text of findings.
	Failure  string         `json:"failure"`
	Evidence string         `json:"evidence"`
	Until    string         `json:"until"` // the last day on which the issue excuses anything
	In       config.Setting // the position of the issue in its file

	evidence *regexp.Regexp
	tally    report.KnownIssue // how often the issue occurred in this suite
}

// Issues are the issues of a file.
type Issues []*issue

// Read reads a file of known issues; an empty path means no issues:
//
//	known:
//	  - name: "#123: a paused leader answers reads"
//	    promise: linearizable reads and writes
//	    workload: register
//	    evidence: 'stale read of k\d+'
//	    until: 2027-01-31
//	  - {name: "#124", failure: node crashed, until: 2027-01-31}
func Read(path string, now time.Time) (k Issues, err error) {
	if path == "" {
		return nil, nil
	}
	file, err := config.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for _, s := range file {
		if s.Key != "known" {
			return nil, s.Wrong(errors.New("want known: with a list"))
		}
		if err := s.Decode(&k); err != nil {
			return nil, err
		}
	}
	for _, issue := range k {
		if err := issue.parse(now); err != nil {
			return nil, err
		}
	}
	return k, nil
}

// parse checks the issue, and parses Evidence and Until.
func (i *issue) parse(now time.Time) (err error) {
	if i.Name == "" || i.Failure == "" && i.Evidence == "" || i.Until == "" {
		return i.In.Errorf("want at least name, failure or evidence (a pattern), and until (a day): " +
			"without an end it would hide later failures")
	}
	if i.Promise != "" && i.Property != "" {
		return i.In.At("property").Errorf("this is the former name of promise; keep only promise")
	}
	i.Promise = cmp.Or(i.Promise, i.Property)
	if i.evidence, err = regexp.Compile(i.Evidence); err != nil {
		return i.In.At("evidence").Wrong(err)
	}
	day, err := time.ParseInLocation(time.DateOnly, i.Until, time.Local)
	if err != nil {
		return i.In.At("until").Errorf("%q: want a day such as 2027-01-31", i.Until)
	}
	if i.tally.Name = i.Name; !now.Before(day.AddDate(0, 0, 1)) {
		i.tally.Ended = day
	}
	return nil
}

// outcomeWithout returns the outcome that a run has without its known issues, and the names of
// those issues. It marks the problems of runRow that are known. One new finding makes its problem
// new, and its promise count as broken.
func (k Issues) outcomeWithout(
	r *report.Report, runRow *report.SuiteRun,
) (report.Outcome, []string) {
	var used []*issue
	var rest []check.Validity
	runRow.Problems = problemsOf(r)
	for _, row := range r.Properties {
		excused := row.Validity == check.Invalid && r.Verdict == check.Invalid
		for i := range runRow.Problems {
			p := &runRow.Problems[i]
			if row.Validity == check.Invalid && p.Checker == row.Checker && p.Property == row.Property {
				used = append(used, k.explain(r, runRow, row, p)...)
				excused = excused && p.Known != ""
			}
		}
		if !excused {
			rest = append(rest, row.Validity)
		}
	}
	var names []string
	for _, issue := range k {
		if slices.Contains(used, issue) {
			issue.tally.Seen++
			names = append(names, issue.Name)
		}
	}
	switch check.Merge(rest...) {
	case check.Valid:
		return report.RunKnown, names
	case check.Invalid:
		return report.RunInvalid, names
	}
	return report.RunUnknown, names
}

// explain returns the issues that match findings of p, a problem of the promise in row. If all its
// findings match, p becomes known. Otherwise p describes the first finding that does not.
func (k Issues) explain(
	r *report.Report, runRow *report.SuiteRun, row check.Result, p *report.Problem,
) (by []*issue) {
	var unmatched []check.Finding
	for _, f := range r.FindingsOf(*p) {
		if i := k.index(r, runRow, row, f); i < 0 {
			unmatched = append(unmatched, f)
		} else {
			by = append(by, k[i])
		}
	}
	switch {
	case len(by) == 0:
	case len(unmatched) == 0:
		p.Known = by[0].Name
	default:
		row.Findings = unmatched[:1]
		first := problemsOf(&report.Report{Verdict: check.Invalid, Properties: []check.Result{row}})[0]
		p.Text, p.Time, p.Evidence = first.Text, first.Time, first.Evidence
	}
	return by
}

// index returns the position of the first issue that excuses f, a finding of row, or -1.
func (k Issues) index(
	r *report.Report, runRow *report.SuiteRun, row check.Result, f check.Finding,
) int {
	return slices.IndexFunc(k, func(issue *issue) bool {
		return issue.tally.Ended.IsZero() && issue.appliesTo(r, runRow) && issue.isAbout(row) &&
			(issue.Failure == "" || r.SignOf(f, issue.Failure)) && issue.matchesEvidence(f)
	})
}

// Excusing returns the name and the "file:line" of the issue that excuses f, a finding of row, or
// empty strings. system is the name of the system in its suite. The tallies do not change.
func (k Issues) Excusing(
	system string, r *report.Report, row check.Result, f check.Finding,
) (name, position string) {
	i := k.index(r, &report.SuiteRun{System: system}, row, f)
	if i < 0 {
		return "", ""
	}
	return k[i].Name, k[i].In.Position()
}

// problemsOf returns the problems of a run, the nearest to the root cause first.
func problemsOf(r *report.Report) []report.Problem {
	var row report.SuiteRun
	row.Tell(r)
	return row.Problems
}

// appliesTo reports whether the issue could occur in the run. System and Workload may also be the
// names of entries in the suite file, which distinguish two builds of one system.
func (i *issue) appliesTo(r *report.Report, runRow *report.SuiteRun) bool {
	return (i.Workload == "" || i.Workload == r.Run.Workload || i.Workload == runRow.Workload) &&
		(i.System == "" || i.System == r.Run.System || i.System == runRow.System)
}

// matchesEvidence reports whether Evidence matches the finding, in the wording of this or an
// earlier version of raftcheck.
func (i *issue) matchesEvidence(f check.Finding) bool {
	return i.evidence == nil || slices.ContainsFunc(f.Headlines(), func(headline string) bool {
		return i.evidence.MatchString(headline + ": " + f.Text)
	})
}

// isAbout reports whether the issue is about the promise of a row. Promise may be any of the three
// names of the promise.
func (i *issue) isAbout(row check.Result) bool {
	return i.Promise == "" ||
		slices.Contains([]string{row.Property, row.Term, row.Checker}, i.Promise)
}

// Apply counts the run for each issue that could occur in it, and marks the failures of the run
// that are known. A broken promise counts even if the run was interrupted.
func (k Issues) Apply(runRow *report.SuiteRun, rep *report.Report) {
	for _, issue := range k {
		if issue.appliesTo(rep, runRow) {
			issue.tally.Possible++
		}
	}
	if rep.Verdict == check.Invalid {
		runRow.Outcome, runRow.Known = k.outcomeWithout(rep, runRow)
	}
}

// Tally returns how often each issue occurred in the runs that it was applied to.
func (k Issues) Tally() (all []report.KnownIssue) {
	for _, i := range k {
		all = append(all, i.tally)
	}
	return all
}

// ForRun reads a file of known issues for a single run. The function that it returns gives the
// outcome of a run without these issues, and the names of the issues that the run showed.
func ForRun(path string, now time.Time) (func(*report.Report) (report.Outcome, []string), error) {
	k, err := Read(path, now)
	return func(r *report.Report) (report.Outcome, []string) {
		return k.outcomeWithout(r, &report.SuiteRun{})
	}, err
}
