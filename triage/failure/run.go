package failure

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/triage/former"
)

// Run is the result of a run, which reports, rows and commands read. [Find] computes it. The zero
// value is a run that was not made.
type Run struct {
	// Verdict is the checkers' combined verdict. Outcome also depends on known issues, and on how the
	// run ended.
	Verdict check.Validity
	Outcome Outcome
	// Cut reports that a budget or a signal ended the run early.
	Cut bool
	// Results are those of the checkers, and Nodes the names of the nodes.
	Results []check.Result
	Nodes   []string
	// Problems led to an outcome other than valid. They are sorted by [SortProblems].
	Problems []Problem
	// Known lists the known issues that match findings of the run, in the order of their file.
	Known []KnownIssue
	// Systems and Workloads are the names by which a known issue may refer to the run: those of its
	// system and its workload, and those of their entries in a suite file. Some may be empty.
	Systems, Workloads []string
	// Faults has the time at which each kind of fault first took effect.
	Faults map[string]time.Duration
	// Upgrade is nil if no upgrade began.
	Upgrade *UpgradeStep
	// Promised is what the store promised about reads and transactions, see [Promised].
	Promised string
	// Limits and Alarms are those with which the run was checked.
	Limits Limits
	Alarms sut.Alarms
	// Runtime is the runtime of the nodes, or "" if it is not known.
	Runtime string
	// ReusedContainers reports that an earlier run had used the containers of its nodes.
	ReusedContainers bool

	// beyondKnown is Verdict with the known issues disregarded.
	beyondKnown check.Validity
	// sightings has the sightings of each failure.
	sightings map[cause.ID][]cause.Sighting
}

// KnownIssue identifies an entry of a file of known issues. Several entries may share a name.
type KnownIssue struct {
	Index int
	Name  string
}

// NewRun returns the run for the results of the checkers. harnessError is [Ending.Error].
func NewRun(
	verdict check.Validity, results []check.Result, nodes []string, harnessError string,
) Run {
	r := Run{Verdict: verdict, beyondKnown: verdict, Results: results, Nodes: nodes}
	for _, result := range results {
		if result.Validity == verdict && verdict != check.Valid {
			r.Problems = append(r.Problems, r.problemsOfResult(result, OutcomeOf(verdict, Ending{}))...)
		}
	}
	SortProblems(r.Problems)
	return r.Ended(Ending{Error: harnessError})
}

// WithKnown returns the run with known issues applied. problems are its problems with
// [Problem.Known] set, and beyond is its verdict if the known ones are disregarded.
func (r Run) WithKnown(issues []KnownIssue, problems []Problem, beyond check.Validity) Run {
	r.Known, r.Problems, r.beyondKnown = issues, SortProblems(problems), beyond
	return r.Ended(Ending{Cut: r.Cut})
}

// Ended returns the run with the outcome that it has after such an ending.
func (r Run) Ended(end Ending) Run {
	r.Outcome, r.Cut = OutcomeOf(r.beyondKnown, end), end.Cut
	switch {
	case r.Outcome == Failed:
		r.Problems, r.Known = []Problem{HarnessProblem(end.Error)}, nil
	case r.Outcome == Valid && r.Verdict == check.Invalid:
		r.Outcome = Known
	}
	return r
}

// Failures returns the names of the failures that the run shows and that are no known issues, the
// nearest to the root cause first.
func (r *Run) Failures() (names []cause.ID) {
	for _, p := range r.Problems {
		if p.Outcome == Invalid && p.Known == "" {
			names = collect.AppendUnique(names, p.Failure())
		}
	}
	return names
}

// IsUnfinishedLoss reports whether the run's only failure may be a lost update that the run had no
// time to prove. That is the case if the budget ended the run, the run shows a stale read, and
// earlierFailures includes a lost update. Without final reads the two failures look the same, so
// such a run is not evidence of a second failure.
func (r *Run) IsUnfinishedLoss(earlierFailures []cause.ID) bool {
	shown := r.Failures()
	return r.Cut && len(shown) == 1 &&
		slices.ContainsFunc(earlierFailures, func(name cause.ID) bool {
			return cause.MayAppearAs(name, shown[0])
		})
}

// BriefWithTime returns [check.Finding.Headline], followed by the time of the finding if it has
// one.
func BriefWithTime(f check.Finding) string {
	if f.Time == 0 {
		return f.Headline()
	}
	return f.Headline() + " at " + phrase.Time(f.Time)
}

// FindingsOf returns the findings that make up a problem of this run. For a checker that gave a
// reason but no findings, it returns one finding whose Class is that reason.
func (r *Run) FindingsOf(p Problem) (found []check.Finding) {
	for _, result := range r.resultsOf(&p) {
		if len(result.Findings) == 0 {
			found = append(found, check.Finding{Class: result.Reason})
		}
		for i, message := range r.messages(result) {
			if f := result.Findings[i]; f.Class == p.Class && message.Pattern == p.Message {
				found = append(found, f)
			}
		}
	}
	return found
}

// ExamplesOf returns the findings that a report may show for a problem. These are all its findings,
// unless [Run.SetExample] chose a later one because a known issue explains the first. It then
// returns only the chosen finding.
func (r *Run) ExamplesOf(p Problem) []check.Finding {
	all := r.FindingsOf(p)
	isChosen := func(f check.Finding) bool { return textOf(f, p.Message) == p.Text }
	if i := slices.IndexFunc(all, isChosen); i > 0 {
		return all[i : i+1]
	}
	return all
}

// resultsOf returns the results behind a problem of this run.
func (r *Run) resultsOf(p *Problem) (results []check.Result) {
	for _, result := range r.Results {
		if result.Checker == p.Checker && result.Property == p.Property && result.Validity == r.Verdict {
			results = append(results, result)
		}
	}
	return results
}

// ReleasedText returns [Problem.Text] as earlier releases worded it: the code of its reason, if
// there is any.
func (r *Run) ReleasedText(p *Problem) string {
	for _, result := range r.resultsOf(p) {
		if result.Code != "" {
			return result.Code
		}
	}
	return p.Text
}

// Variants returns the distinct values of [cause.Finding.Variant] for the named failure. A crash
// whose message names the function has none, since the lines before it depend on chance.
func (r *Run) Variants(name cause.ID) (all []string) {
	for _, p := range r.Problems {
		if p.Outcome != Invalid || p.Failure() != name || cause.NamesFunction(p.Message) {
			continue
		}
		for _, f := range r.FindingsOf(p) {
			if v := causeFinding(f).Variant(r.Nodes...); v != "" {
				all = collect.AppendUnique(all, v)
			}
		}
	}
	return all
}

// messages returns the message of each finding of a promise.
func (r *Run) messages(result check.Result) []cause.Message {
	found := causeFindings(result)
	messages := cause.Messages(found, r.Nodes)
	all := sync.OnceValue(r.brokenPromises)
	for i, f := range found {
		isReleasedOutage := result.Validity == check.Invalid && cause.IsOutage(f.Class) && f.State == ""
		if isReleasedOutage {
			messages[i].Pattern = former.Extent(f, all(), r.Nodes)
		}
	}
	return messages
}

// brokenPromises returns the findings of all invalid results.
func (r *Run) brokenPromises() (all []cause.Finding) {
	for _, result := range r.Results {
		if result.Validity == check.Invalid {
			all = append(all, causeFindings(result)...)
		}
	}
	return all
}

func causeFindings(result check.Result) (all []cause.Finding) {
	for _, f := range result.Findings {
		all = append(all, causeFinding(f))
	}
	return all
}

func causeFinding(f check.Finding) cause.Finding {
	found := cause.Finding{Class: f.Class, Node: f.Node, Time: f.Time, Exit: (*cause.Exit)(f.Exit),
		Log: (*cause.LogQuote)(f.Log), ClientErrors: f.ClientErrors, Formerly: f.Formerly,
		Request: f.Request}
	if o := f.Outage; o != nil {
		found.Scope, found.Functions = o.Scope, o.Functions
		found.State, found.Error = cause.State(o.State), o.Error
	}
	return found
}

// problemsOfResult returns the problems of one promise: one for each class and message of findings.
func (r *Run) problemsOfResult(result check.Result, outcome Outcome) (all []Problem) {
	formerMessages := former.Messages(causeFindings(result), r.Nodes)
	for i, message := range r.messages(result) {
		f := result.Findings[i]
		isSame := func(p Problem) bool { return p.Class == f.Class && p.Message == message.Pattern }
		if same := slices.IndexFunc(all, isSame); same >= 0 {
			all[same].Fields = all[same].Fields.With(f.Fields...)
			continue
		}
		p := Problem{Checker: result.Checker, Property: result.Property, Class: f.Class,
			Message: message.Pattern, Outcome: outcome, Sent: cause.NewWrites(f.Writes...)}
		p.Fields = p.Fields.With(f.Fields...)
		if was := formerMessages[i].Pattern; f.Class == string(class.NodeDied) && was != p.Message {
			p.Formerly = cause.NewID(f.Class, was)
		}
		p.setExample(f, message)
		all = append(all, p)
	}
	if outcome == Invalid {
		r.addFormerNames(all)
	}
	if len(all) == 0 {
		reason := cmp.Or(result.Reason, result.Summary)
		all = []Problem{{Checker: result.Checker, Property: result.Property,
			Class: withoutNumbers(cmp.Or(result.Code, reason)), Outcome: outcome, Text: reason}}
	}
	return all
}

// SetExample makes a problem of this run describe f, which is among its findings.
func (r *Run) SetExample(p *Problem, f check.Finding) {
	for _, result := range r.resultsOf(p) {
		if i := slices.IndexFunc(result.Findings, sameAs(f)); i >= 0 {
			p.setExample(f, r.messages(result)[i])
		}
	}
}

func (p *Problem) setExample(f check.Finding, m cause.Message) {
	p.Text = textOf(f, m.Pattern)
	p.Time = f.Time
	p.Evidence = len(f.Ops)
	p.Quote = m.Quote
	title := cause.Title(f.Class, f.Node, f.Summary())
	p.Headline = strings.TrimSpace(title + ". " + former.WithoutLabel(f.Summary()))
}

// sameAs returns a function that recognizes f among the findings of its run.
func sameAs(f check.Finding) func(check.Finding) bool {
	return func(o check.Finding) bool {
		return o.Class == f.Class && o.Node == f.Node && o.Key == f.Key && o.Time == f.Time &&
			o.Text == f.Text
	}
}

// textOf returns the [Problem.Text] for a finding with this [Problem.Message].
func textOf(f check.Finding, message string) string {
	if class.Class(f.Class).NamesUntested() { // the headline would only repeat the class
		return f.Text
	}
	x := (*cause.Exit)(f.Exit)
	if x != nil && x.LastLine() != "" && strings.HasPrefix(message, cause.ExitPrefix) {
		return BriefWithTime(f) + "; its last line: " + strings.TrimSpace(x.LastLine())
	}
	return BriefWithTime(f)
}

// ProblemOf returns the problem that a finding of this run belongs to. If there is none, the
// finding is a problem of its own.
func (r *Run) ProblemOf(f check.Finding) Problem {
	i := slices.IndexFunc(r.Problems, func(p Problem) bool {
		if p.Class != f.Class {
			return p.Text == f.Class // a reason in place of findings
		}
		return slices.ContainsFunc(r.FindingsOf(p), sameAs(f))
	})
	if i < 0 {
		i = slices.IndexFunc(r.Problems, func(p Problem) bool { return p.Class == f.Class })
	}
	if i < 0 {
		return Problem{Class: f.Class, Outcome: Invalid}
	}
	return r.Problems[i]
}

// SignOf reports whether a finding of this run is a symptom or an effect of the named failure; see
// [Run.IsFailureOrEffect].
func (r *Run) SignOf(f check.Finding, failure cause.ID) bool {
	return r.IsFailureOrEffect(new(r.ProblemOf(f)), failure)
}
