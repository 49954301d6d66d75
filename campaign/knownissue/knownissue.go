// Package knownissue reads files of known issues, finds the issues in runs, and writes new entries.
package knownissue

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/failure"
	"github.com/raftcheck/raftcheck/triage/former"
	"github.com/raftcheck/raftcheck/triage/night"
)

// issue is a known failure, and how to recognize it.
type issue struct {
	Name string `json:"name"`
	// Promise, Workload and System restrict the issue; an empty field matches everything. Promise
	// matches the term, the description or the checker of a promise.
	Promise  string `json:"promise"`
	Property string `json:"property" jsonschema:"-"` // the former name of Promise
	Workload string `json:"workload"`
	System   string `json:"system"`
	// Failure is the name that a suite gives to a failure. It matches the findings of that failure,
	// and the failures that follow from it. Finding is the name of a failure or a class, and matches
	// only findings with that name. Evidence is a regular expression for the text of a finding. All
	// that are set must match.
	Failure  string        `json:"failure"`
	Finding  string        `json:"finding"`
	Evidence string        `json:"evidence"`
	Until    string        `json:"until"` // the last day on which the issue applies
	In       yamldoc.Value // the position of the issue in its file
	// Fields restricts an issue of one of the store's own reads to differences at these paths.
	Fields []api.Path `json:"fields"`

	file             string
	failure, finding cause.ID
	evidence         *regexp.Regexp
	tally            night.KnownIssue // how often the issue occurred in this suite
}

// Issues are the issues of a file.
type Issues []*issue

// Read reads a file of known issues; an empty path means no issues:
//
//	known:
//	  - name: "#123: a paused leader serves reads"
//	    promise: linearizable reads and writes
//	    workload: register
//	    finding: stale read
//	    evidence: 'of k\d+'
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
		issue.file = path
		if err := issue.parse(now); err != nil {
			return nil, err
		}
	}
	return k, nil
}

// File returns the path of the file with the issues, or "" if there are none.
func (k Issues) File() string {
	if len(k) == 0 {
		return ""
	}
	return k[0].file
}

// parse checks the issue, and parses Evidence and Until.
func (i *issue) parse(now time.Time) (err error) {
	isRecognizable := i.Failure != "" || i.Finding != "" || i.Evidence != ""
	if i.Name == "" || i.Until == "" || !isRecognizable {
		return i.In.Errorf("an issue needs the keys \"name\", \"until\" (a date), and at least one " +
			"of \"finding\", \"failure\" and \"evidence\" (a pattern); without \"until\", the issue " +
			"would hide later failures")
	}
	isInvalid := func(p api.Path) bool { return !p.IsValid() }
	if i.Fields != nil && len(i.Fields) == 0 || slices.ContainsFunc(i.Fields, isInvalid) {
		return i.In.At("fields").Errorf("want the paths at which a read may differ, such as " +
			"[jobs.state]; without the key, the issue covers all fields")
	}
	if i.Promise != "" && i.Property != "" {
		return i.In.At("property").Errorf("\"property\" is the former name of the key \"promise\"; " +
			"keep only \"promise\"")
	}
	i.Promise = cmp.Or(i.Promise, i.Property)
	i.failure, i.finding = cause.ParseID(i.Failure), cause.ParseID(i.Finding)
	if i.evidence, err = former.CompileEvidence(i.Evidence); err != nil {
		return i.In.At("evidence").Wrong(err)
	}
	day, err := time.ParseInLocation(time.DateOnly, i.Until, time.Local)
	if err != nil {
		return i.In.At("until").Errorf("%q: want a date such as 2027-01-31", i.Until)
	}
	i.tally.Name = i.Name
	if !now.Before(day.AddDate(0, 0, 1)) {
		i.tally.Ended = day
	}
	return nil
}

// unmarked returns a copy of a run in which no problem is known.
func unmarked(run failure.Run) *failure.Run {
	run.Problems = slices.Clone(run.Problems)
	for i := range run.Problems {
		run.Problems[i].Known = ""
	}
	return &run
}

// active returns the issues that have not expired and could occur in a run.
func (k Issues) active(run *failure.Run) Issues {
	return slices.DeleteFunc(slices.Clone(k), func(i *issue) bool {
		return !i.tally.Ended.IsZero() || !i.appliesTo(run)
	})
}

// appliesTo reports whether the issue could occur in a run.
func (i *issue) appliesTo(run *failure.Run) bool {
	return (i.Workload == "" || slices.Contains(run.Workloads, i.Workload)) &&
		(i.System == "" || slices.Contains(run.Systems, i.System))
}

// match applies the issues to an invalid run. It returns the verdict with the known failures
// disregarded, the problems with Known set, and the matching issues. A problem is known only if all
// its findings match; otherwise its promise still counts as broken.
func (k Issues) match(run *failure.Run) (check.Validity, []failure.Problem, Issues) {
	var matchedIssues Issues
	var validities []check.Validity
	var unexamined []check.Result
	problems := slices.Clone(run.Problems)
	for _, row := range run.Results {
		exempt := row.Validity == check.Invalid
		for i := range problems {
			p := &problems[i]
			isOfRow := p.Checker == row.Checker && p.Property == row.Property
			if row.Validity == check.Invalid && isOfRow {
				matchedIssues = append(matchedIssues, k.explain(run, row, p)...)
				exempt = exempt && p.Known != ""
			}
		}
		switch {
		case isBlockedByFailure(row, problems):
			// If that failure is not known, its own promise makes the run invalid.
		case !exempt:
			validities = append(validities, row.Validity)
		case row.Unexamined != "":
			validities = append(validities, check.Unknown)
			unexamined = append(unexamined, check.Result{Checker: row.Checker, Property: row.Property,
				Reason: "the violations are known issues, but " + row.Unexamined + " were not examined"})
		default: // a known violation counts as valid, since the run may have checked no other promise
			validities = append(validities, check.Valid)
		}
	}
	verdict := check.Merge(validities...)
	if verdict != check.Invalid {
		problems = append(problems, failure.NewRun(check.Unknown, unexamined, run.Nodes, "").Problems...)
	}
	return verdict, problems, matchedIssues
}

// isBlockedByFailure reports whether a failure of the run is why the promise in row is undecided. A
// failure of one of the store's own requests does not explain why other reads were not compared.
func isBlockedByFailure(row check.Result, problems []failure.Problem) bool {
	comparesReads := row.Checker == api.SameResponses || row.Checker == api.StateSurvives
	return row.Validity == check.Unknown && slices.ContainsFunc(problems,
		func(p failure.Problem) bool {
			return p.Outcome == failure.Invalid && cause.MayBlock(p.Class, row.BlockedBy) &&
				(!comparesReads || !cause.NamesRequest(p.Class))
		})
}

// explain returns the issues that match findings of p, a problem of the promise in row. If all its
// findings match, p becomes known. Otherwise p describes the first finding that does not.
func (k Issues) explain(run *failure.Run, row check.Result, p *failure.Problem) (matched Issues) {
	var unmatched []check.Finding
	var uncovered cause.Fields
	isNamed := false // an issue matches some finding, if perhaps not its fields
	candidates, outage := k.candidatesFor(run, row, p), outageOf(run, p)
	for _, f := range run.FindingsOf(*p) {
		matching := candidates.matching(run, p, f, outage)
		used, fields := matching.cover(f.Fields)
		if len(used) == 0 || len(fields) > 0 {
			unmatched, uncovered = append(unmatched, f), uncovered.With(fields...)
		}
		matched, isNamed = append(matched, used...), isNamed || len(matching) > 0
	}
	switch {
	case !isNamed:
	case len(unmatched) == 0:
		p.Known = matched[0].Name
	default:
		run.SetExample(p, unmatched[0])
		if p.Fields = uncovered; uncovered != "" {
			p.Headline += " No known issue covers a difference in " + phrase.Inline(string(uncovered)) + "."
		}
	}
	return matched
}

// outageOf returns the findings of the outage that a problem of the run belongs to, if any.
func outageOf(run *failure.Run, p *failure.Problem) (all []check.Finding) {
	for _, other := range run.Problems {
		if cause.IsOutage(other.Class) && other.Failure() == p.Failure() {
			all = append(all, run.FindingsOf(other)...)
		}
	}
	return all
}

// candidatesFor returns the issues that name p, a problem of the promise in row. Their evidence is
// yet to be compared with each finding.
func (k Issues) candidatesFor(run *failure.Run, row check.Result, p *failure.Problem) Issues {
	return slices.DeleteFunc(slices.Clone(k), func(i *issue) bool {
		if !i.matchesPromise(row) {
			return true
		}
		namesOtherFinding := !i.finding.IsZero() && !run.FailureHasName(p, run.Resolve(i.finding))
		return namesOtherFinding || !i.failure.IsZero() && !i.matchesFailure(run, p)
	})
}

// matchesFailure reports whether p belongs to the issue's failure or follows from it. If the issue
// also has Finding or Evidence, it is enough that the run has the failure, and that it may cause p.
func (i *issue) matchesFailure(run *failure.Run, p *failure.Problem) bool {
	name := run.Resolve(i.failure)
	if run.IsFailureOrEffect(p, name) {
		return true
	}
	namesFindings := !i.finding.IsZero() || i.Evidence != ""
	return namesFindings && slices.ContainsFunc(run.Problems, func(o failure.Problem) bool {
		return failure.HasName(&o, name.Failure()) && failure.MayCause(&o, p)
	})
}

// matching returns the issues whose evidence matches f, a finding of p. Their fields are yet to be
// compared with those of f.
func (k Issues) matching(
	run *failure.Run, p *failure.Problem, f check.Finding, outage []check.Finding,
) (all Issues) {
	for _, i := range k {
		// An older entry may quote a former headline of the finding. That headline may belong to another
		// failure today, so do not use it if p is only an effect of the issue's failure.
		headlines := append([]string{f.Headline()}, former.Headlines(f)...)
		if !i.failure.IsZero() && !run.FailureHasName(p, run.Resolve(i.failure).Failure()) {
			headlines = headlines[:1]
		} else if len(i.Fields) > 0 && len(f.Fields) == 0 {
			continue // f may be about any field
		}
		if f.Class == p.Text { // the checker gave only a reason, and f stands in for it
			headlines = append(headlines, run.ReleasedText(p))
		}
		if i.matchesEvidence(f, headlines, outage) {
			all = append(all, i)
		}
	}
	return all
}

// matchesEvidence reports whether the issue's evidence, if it has any, matches f under one of the
// headlines, in its present wording or in that of an earlier release.
func (i *issue) matchesEvidence(f check.Finding, headlines []string, outage []check.Finding) bool {
	if i.evidence == nil {
		return true
	}
	for _, text := range append(former.Texts(f), f.Text) {
		for _, headline := range headlines {
			if i.evidence.MatchString(headline + ": " + text) {
				return true
			}
		}
	}
	return slices.ContainsFunc(former.Substitutes(f, outage), i.evidence.MatchString)
}

// Exempting returns the name and the "file:line" of the issue that exempts f, a finding of row, or
// empty strings.
func (k Issues) Exempting(
	r failure.Run, row check.Result, f check.Finding,
) (name, position string) {
	run := unmarked(r)
	k = k.active(run)
	p := run.ProblemOf(f)
	candidates := k.candidatesFor(run, row, &p)
	used, uncovered := candidates.matching(run, &p, f, outageOf(run, &p)).cover(f.Fields)
	if len(used) > 0 && len(uncovered) == 0 {
		return used[0].Name, used[0].In.Position()
	}
	return "", ""
}

// matchesPromise reports whether the issue is about the promise of a row. Promise may be any of the
// three names of the promise.
func (i *issue) matchesPromise(row check.Result) bool {
	return i.Promise == "" ||
		slices.Contains([]string{row.Property, row.Term, row.Checker}, i.Promise)
}

// Apply returns a checked run with its known failures marked, and with the resulting outcome.
// If the run has no verdict, an issue may name the reason, but the outcome stays unknown. Apply may
// be called concurrently with other methods.
func (k Issues) Apply(r failure.Run) failure.Run {
	run := unmarked(r)
	verdict, problems, matched := run.Verdict, run.Problems, Issues{}
	switch active := k.active(run); {
	case len(active) == 0:
	case run.Verdict == check.Invalid:
		verdict, problems, matched = active.match(run)
	case len(problems) > 0:
		matched = active.explainUnknown(run, &problems[0])
	}
	var known []failure.KnownIssue
	for index, issue := range k {
		if slices.Contains(matched, issue) {
			known = append(known, failure.KnownIssue{Index: index, Name: issue.Name})
		}
	}
	return run.WithKnown(known, problems, verdict)
}

// explainUnknown marks p as known if the Failure of an issue names it. p is the reason why a run
// has no verdict. The result has that issue, or is nil.
func (k Issues) explainUnknown(run *failure.Run, p *failure.Problem) Issues {
	row := check.Result{Checker: p.Checker, Property: p.Property,
		Term: check.PromiseOf(p.Checker).Term}
	for _, i := range k {
		if run.Resolve(i.failure) != p.Failure() || !i.matchesPromise(row) {
			continue
		}
		if re := i.evidence; re == nil || re.MatchString(p.Text) || re.MatchString(run.ReleasedText(p)) {
			p.Known = i.Name
			return Issues{i}
		}
	}
	return nil
}

// Count adds a run to the tallies of the issues that could occur in it, and of those that did. The
// run must come from [Issues.Apply].
func (k Issues) Count(run failure.Run) {
	for index, issue := range k {
		if len(run.Results) > 0 && issue.appliesTo(&run) {
			issue.tally.Possible++
		}
		if slices.Contains(run.Known, failure.KnownIssue{Index: index, Name: issue.Name}) {
			issue.tally.Seen++
		}
	}
}

// Tally returns how often each issue occurred in the runs that were counted.
func (k Issues) Tally() (all []night.KnownIssue) {
	for _, i := range k {
		all = append(all, i.tally)
	}
	return all
}
