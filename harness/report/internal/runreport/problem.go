package runreport

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/internal/cause"
	"github.com/raftcheck/raftcheck/harness/report/internal/render"
	"github.com/raftcheck/raftcheck/internal/class"
)

// Problem is one way in which a run failed. Two runs of a system have the same problem if checker,
// class, message and outcome are equal.
type Problem struct {
	// Checker is the checker that reported the promise in Property. Both are empty if the harness
	// failed.
	Checker  string `json:"checker,omitempty"`
	Property string `json:"property,omitempty"`
	// Class is the class of the findings, or the reason without the parts that differ from run to
	// run.
	Class string `json:"class,omitempty"`
	// Message is what a node printed when it crashed or raised an alarm, with # for the words that
	// differ from run to run.
	Message string `json:"message,omitempty"`
	// Outcome is invalid, unknown or failed.
	Outcome render.Outcome `json:"outcome"`
	// Text is the first finding or reason, Time the moment of the run to look at.
	Text string        `json:"text,omitempty"`
	Time time.Duration `json:"time_ns,omitempty"`
	// Evidence is the number of operations that prove the problem.
	Evidence int `json:"evidence,omitempty"`
	// Known names the known issue that explains the problem.
	Known string `json:"known,omitempty"`

	// together names the failure that this problem indicates only in combination with other problems
	// of the run, or is empty.
	together string
}

// Failure returns the name of the failure that the problem is a symptom of. The name depends on
// neither the checker nor the workload. It ends with the message, if there is one.
func (p *Problem) Failure() string {
	switch {
	case p.together != "":
		return p.together
	case p.Outcome != render.RunInvalid || p.Class == "":
		return ProblemTitle(p)
	}
	name, _ := cause.Of(p.Class)
	return name + render.Prefixed(": ", p.Message)
}

// Classes returns the classes of findings that show the problem's failure, in any workload.
func (p *Problem) Classes() []string { return cause.Classes(p.Failure()) }

// CompareCauses compares two problems by their distance from the root cause. Only problems of
// invalid runs have such a distance; all other problems compare as equal.
func CompareCauses(a, b *Problem) int {
	if a.Outcome != render.RunInvalid || b.Outcome != render.RunInvalid {
		return 0
	}
	return cmp.Compare(Distance(a.Class), Distance(b.Class))
}

// ProblemLink returns the link to the finding in the page of a run, given the link to its
// directory.
func ProblemLink(p *Problem, dir string) string {
	page := PageOf(dir)
	if page == "" || p.Outcome != render.RunInvalid {
		return page
	}
	return page + "#" + anchor(p.Checker, p.Class)
}

// ProblemTitle returns a short name for the problem.
func ProblemTitle(p *Problem) string {
	if p.Outcome == render.RunFailed {
		return "raftcheck failed: " + p.Class
	}
	row := check.Result{Checker: p.Checker, Property: p.Property}
	row.Term = promises[row.Checker].term
	promise := name(row)
	if p.Class == "" {
		return promise
	}
	return promise + ": " + p.Class
}

// ProblemsOf lists the problems that led to a verdict other than valid, the nearest to the root
// cause first.
func ProblemsOf(r *Report) (all []Problem) {
	outcome := OutcomeOf(r)
	switch outcome {
	case render.RunFailed:
		return []Problem{FailedBy(r.Failure)}
	case render.RunValid:
		return nil
	}
	for _, row := range r.Properties {
		if row.Validity == r.Verdict {
			all = append(all, r.rowProblems(row, outcome)...)
		}
	}
	return InOrder(all)
}

// InOrder sorts the problems of a run: problems that no known issue explains come first, and then
// the nearest to the root cause. If several problems indicate a failure only in combination, it
// gives them the name of that failure.
func InOrder(all []Problem) []Problem {
	slices.SortStableFunc(all, func(a, b Problem) int {
		return cmp.Or(min(len(a.Known), 1)-min(len(b.Known), 1), CompareCauses(&a, &b))
	})
	var classes []string
	for _, p := range all {
		classes = append(classes, p.Class)
	}
	failure, signs := cause.Together(classes)
	for i := range all {
		if slices.Contains(signs, all[i].Class) {
			all[i].together = failure
		}
	}
	return all
}

// ExplainedBy returns the name of the failure that explains problem i of a run. That is the first
// earlier problem that can cause problem i, or else the failure of problem i itself. all must be
// sorted by [InOrder], so that a known problem never explains a problem that is not known.
func ExplainedBy(all []Problem, i int) string {
	name := all[i].Failure()
	for _, p := range all[:i] {
		if CompareCauses(&p, &all[i]) <= 0 && cause.Explains(p.Failure(), name) {
			return p.Failure()
		}
	}
	return name
}

// FindingsOf returns the findings behind a problem of this run. If the checker gave only a reason,
// that is the class of the only finding.
func (r *Report) FindingsOf(p Problem) (found []check.Finding) {
	for _, row := range r.Properties {
		if row.Checker != p.Checker || row.Property != p.Property || row.Validity != r.Verdict {
			continue
		}
		if len(row.Findings) == 0 {
			found = append(found, check.Finding{Class: row.Reason})
		}
		for i, message := range r.messages(row) {
			if f := row.Findings[i]; f.Class == p.Class && message == p.Message {
				found = append(found, f)
			}
		}
	}
	return found
}

// messages returns the [Problem.Message] of each finding of a promise.
func (r *Report) messages(row check.Result) []string {
	var all []cause.Finding
	for _, f := range row.Findings {
		all = append(all, cause.Finding{Class: f.Class, Node: f.Node, Text: f.Text})
	}
	return cause.Messages(all, r.Run.Nodes)
}

// rowProblems returns the problems of one promise: one for each class and message of findings.
func (r *Report) rowProblems(row check.Result, outcome render.Outcome) (all []Problem) {
	for i, message := range r.messages(row) {
		f := row.Findings[i]
		if slices.ContainsFunc(all, func(p Problem) bool {
			return p.Class == f.Class && p.Message == message
		}) {
			continue
		}
		text := HeadlineOf(f)
		if class.Class(f.Class).NamesUntested() { // the headline would only repeat the class
			text = f.Text
		}
		at := strings.LastIndexByte(f.Text, '\n')
		if at >= 0 && f.Class == string(class.NodeDied) && message == "" {
			text += "; its last line: " + strings.TrimSpace(f.Text[at:])
		}
		all = append(all, Problem{Checker: row.Checker, Property: row.Property, Class: f.Class,
			Message: message, Outcome: outcome, Text: text, Time: f.Time, Evidence: len(f.Ops)})
	}
	if len(all) == 0 {
		reason := cmp.Or(row.Reason, row.Summary)
		all = []Problem{{Checker: row.Checker, Property: row.Property, Class: withoutNumbers(reason),
			Outcome: outcome, Text: reason}}
	}
	return all
}

// FailedBy returns the problem of a run in which the harness failed.
func FailedBy(text string) Problem {
	return Problem{Class: withoutNumbers(text), Outcome: render.RunFailed, Text: text}
}

// withoutNumbers returns the first line of a text with # in place of each word that has digits,
// since such words differ from run to run. The same failure then has the same text on the next
// night.
func withoutNumbers(text string) string {
	text, _, _ = strings.Cut(strings.TrimSpace(text), "\n")
	words := strings.Fields(text)
	for i, w := range words {
		if strings.ContainsAny(w, "0123456789") {
			words[i] = "#"
			if end := w[len(w)-1]; strings.IndexByte(":;,.", end) >= 0 {
				words[i] += string(end)
			}
		}
	}
	return render.Truncate(strings.Join(words, " "), 120)
}

// CompareExamples compares two examples of a problem. Examples with fewer operations as proof, and
// early in the run, are the easiest to understand.
func CompareExamples(p *Problem, o *Problem) int {
	const unproven = 1 << 30
	return cmp.Or(cmp.Compare(cmp.Or(p.Evidence, unproven), cmp.Or(o.Evidence, unproven)),
		cmp.Compare(p.Time, o.Time))
}
