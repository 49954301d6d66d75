package failure

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// Problem is one way in which a run failed. Two runs of a system have the same problem if checker,
// class, message and outcome are equal.
type Problem struct {
	// Checker is the checker that reported the promise in Property. Both are empty if the harness
	// failed.
	Checker  string `json:"checker,omitempty"`
	Property string `json:"property,omitempty"`
	// Class is the class of the findings. Without findings, it is the checker's reason or the
	// harness's error, with # for the words that differ from run to run.
	Class string `json:"class,omitempty"`
	// Message is what a node printed when it crashed or raised an alarm, with # for the words that
	// differ from run to run. For an exit without such a message, it is the exit code and the last
	// line of the log. For an outage, it is the state, such as "no leader". For one of the store's own
	// requests, it is the name of that request.
	Message string `json:"message,omitempty"`
	// Quote is the message as it was in this run, without any #, if its words may vary.
	Quote string `json:"quote,omitempty"`
	// Headline is the title and the summary of the first finding. Earlier releases did not store it.
	Headline string `json:"headline,omitempty"`
	// Outcome is invalid, unknown or failed.
	Outcome Outcome `json:"outcome"`
	// Text is the first finding or reason, and Time is when in the run it occurred.
	Text string        `json:"text,omitempty"`
	Time time.Duration `json:"time_ns,omitempty"`
	// Evidence is the number of operations that prove the problem.
	Evidence int `json:"evidence,omitempty"`
	// Known names the known issue that explains the problem.
	Known string `json:"known,omitempty"`
	// Cause names the failure that directly caused the problem's failure, or else the problem's own
	// failure. It is empty unless the outcome is invalid, and earlier releases did not store it.
	Cause cause.ID `json:"cause,omitzero"`
	// Formerly is the name that an earlier release gave to the failure, if that was another name.
	Formerly cause.ID `json:"formerly,omitzero"`
	// Sent names the store's own writes that preceded the finding. Needs names those without which the
	// failure does not occur; only a night sets it. See [check.Finding.Writes] and [cause.ID.Needs].
	Sent  cause.Writes `json:"sent,omitempty"`
	Needs cause.Writes `json:"needs,omitempty"`
	// Fields joins [check.Finding.Fields] of all findings. If known issues cover only some of them, it
	// has the others. Earlier releases did not store it.
	Fields cause.Fields `json:"fields,omitempty"`
}

// Failure returns the identity of the failure that the problem is a symptom of. It depends on
// neither the checker nor the workload.
func (p *Problem) Failure() cause.ID {
	if p.Outcome != Invalid || p.Class == "" {
		return cause.ID{Kind: PromiseAndClass(p)}
	}
	id := cause.NewID(p.Class, p.Message)
	id.Needs = p.Needs
	return id
}

// NameInRun returns the name of the problem's failure without Needs, as its run's report has it.
func NameInRun(p *Problem) cause.ID {
	id := p.Failure()
	id.Needs = ""
	return id
}

// Classes returns the classes of findings that show the problem's failure, in any workload.
func (p *Problem) Classes() []string { return cause.Classes(p.Failure().Kind) }

// CompareCauses compares two problems by their distance from the root cause. Only problems of
// invalid runs have such a distance; all other problems compare as equal.
func CompareCauses(a, b *Problem) int {
	if a.Outcome != Invalid || b.Outcome != Invalid {
		return 0
	}
	return cmp.Compare(Distance(a.Class), Distance(b.Class))
}

// PromiseAndClass returns "promise: class". It serves as the failure name of a problem that has no
// verdict or no class.
func PromiseAndClass(p *Problem) string {
	if p.Outcome == Failed {
		return "raftcheck failed: " + p.Class
	}
	promise := cmp.Or(check.PromiseOf(p.Checker).Term, p.Property, p.Checker)
	if p.Class == "" {
		return promise
	}
	return promise + ": " + p.Class
}

// SortProblems sorts the problems of a run in place, and returns them. Problems that no known issue
// explains come first. Within each part, independent failures precede effects, and then the
// problems nearest to the root cause come first.
func SortProblems(all []Problem) []Problem {
	isEffect := map[cause.ID]bool{}
	compare := func(a, b Problem) int {
		return cmp.Or(
			collect.FalseFirst(a.Known != "", b.Known != ""),
			collect.FalseFirst(isEffect[a.Failure()], isEffect[b.Failure()]),
			CompareCauses(&a, &b))
	}
	slices.SortStableFunc(all, compare) // ExplainedBy needs this order
	for i := range all {
		if name := all[i].Failure(); ExplainedBy(all, i) != name {
			isEffect[name] = true
		}
	}
	slices.SortStableFunc(all, compare)
	return all
}

// HarnessProblem returns the problem of a run in which the harness failed.
func HarnessProblem(text string) Problem {
	return Problem{Class: withoutNumbers(text), Outcome: Failed, Text: text}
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
	return phrase.Truncate(strings.Join(words, " "), 120)
}

// CompareExamples orders two occurrences of a problem, the easier to understand first: the
// occurrence whose proof has fewer operations, or else the earlier occurrence.
func CompareExamples(p *Problem, o *Problem) int {
	const unproven = 1 << 30 // sorts a problem without operations last
	return cmp.Or(cmp.Compare(cmp.Or(p.Evidence, unproven), cmp.Or(o.Evidence, unproven)),
		cmp.Compare(p.Time, o.Time))
}

// Distance returns how far the findings of a class are from the root cause.
func Distance(class string) int {
	_, d := cause.Of(class)
	return d
}
