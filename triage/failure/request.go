package failure

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Comparison says how a run treated the request that a failure names.
type Comparison struct {
	// Nodes, Across and Rules are as in [api.ReadTally]. Refused says that the store never accepted
	// the request.
	Nodes   int  `json:"nodes"`
	Across  bool `json:"across"`
	Refused bool `json:"refused"`
	api.Rules
	// Promise is [api.Scope.Promise].
	Promise string `json:"promise,omitempty"`
	// Fields are those in which the responses differed. Without any, it may have been any field.
	Fields []string `json:"fields"`
	// Shown are those of Fields that right responses had too, so that a fixed build must have them.
	Shown []string `json:"shown,omitempty"`
}

// request returns the name of the store's own request that the failure is about, or "". differs
// says that the failure is a wrong response.
func (t *Target) request() (name string, differs bool) {
	id := t.Name
	if !cause.NamesRequest(id.Kind) {
		return "", false
	}
	return id.Message, cause.NewID(id.Kind, "").Kind == string(class.ResponsesDiffer) ||
		t.ownChecker() != ""
}

// ownChecker returns the checker that says in an [api.Checked] whether it could have found the
// failure, or "" if the tally of the run says that.
func (t *Target) ownChecker() string {
	switch class.Class(t.Name.Kind) {
	case class.UnlikeReference:
		return api.SameAsReference
	case class.NotUnique, class.DidNotIncrease, class.ConditionBroken:
		return api.StatedPromises
	}
	return ""
}

// scopeIn returns what a run has checked of the request of the failure. isChecked is false if the
// failure's own checker has checked nothing of it.
func (t *Target) scopeIn(r Run) (_ api.Scope, isChecked bool) {
	if t.ownChecker() == "" {
		name, _ := t.request()
		for _, read := range r.tally().Reads {
			if read.Name == name {
				return api.Scope{Fields: read.Fields, Gap: read.Gap}, true
			}
		}
		return api.Scope{}, true
	}
	var checked api.Checked
	if result := r.resultOf(t.ownChecker()); result != nil {
		_ = json.Unmarshal(result.Details, &checked) // it has none if it has checked nothing
	}
	scope, isChecked := checked[class.Class(t.Name.Kind)][t.Name.Message]
	return scope, isChecked
}

// ComparedIn returns those of some fields of the failure's request that a run has compared.
func (t *Target) ComparedIn(r Run, fields []string) []string {
	scope, _ := t.scopeIn(r)
	return slices.DeleteFunc(slices.Clone(fields), func(field string) bool {
		return !slices.ContainsFunc(scope.Fields, func(other string) bool {
			return api.Path(field).MatchesField(other) || api.Path(other).MatchesField(field)
		})
	})
}

// checkedIn is [Target.ComparisonIn] for a failure with its own checker. The responses of one node
// are evidence for that.
func (t *Target) checkedIn(r Run) *Comparison {
	scope, isChecked := t.scopeIn(r)
	if !isChecked {
		return nil
	}
	return &Comparison{Nodes: 1, Rules: scope.Rules, Promise: scope.Promise, Fields: t.fieldsIn(r)}
}

// tally returns the evidence of a run for each of the store's own requests.
func (r *Run) tally() (tally api.Tally) {
	if result := r.resultOf(api.RequestsWork); result != nil {
		tally, _ = api.ParseTally(result.Details)
	}
	return tally
}

// whyGap says why a run has not compared all responses that may have shown the failure, or returns
// "". Responses that agreed before a fault, or before a write, say nothing of those after it.
func (t *Target) whyGap(r Run) string {
	name, _ := t.request()
	scope, _ := t.scopeIn(r)
	if scope.Gap == "" {
		return ""
	}
	return fmt.Sprintf("some responses to %s were not compared, since %s", name, scope.Gap)
}

// fieldsIn returns the fields in which r shows the failure.
func (t *Target) fieldsIn(r Run) (fields []string) {
	for _, p := range r.Problems {
		if t.matches(&p) {
			fields = p.Fields.With(fields...).Paths()
		}
	}
	return fields
}

// ComparisonIn returns how r treated the request of the failure, or nil if r does not have it.
func (t *Target) ComparisonIn(r Run) (c *Comparison) {
	if t.ownChecker() != "" {
		return t.checkedIn(r)
	}
	name, _ := t.request()
	tally := r.tally()
	for _, w := range tally.Writes {
		if w.Name == name {
			return &Comparison{Refused: w.Accepted == 0}
		}
	}
	i := slices.IndexFunc(tally.Reads, func(read api.ReadTally) bool { return read.Name == name })
	if i < 0 {
		return nil
	}
	read := tally.Reads[i]
	c = &Comparison{Nodes: read.Nodes, Across: read.Across, Refused: !read.Accepted, Rules: read.Rules,
		Fields: t.fieldsIn(r)}
	neededFault := slices.ContainsFunc(r.Problems,
		func(p Problem) bool { return t.matches(&p) && p.Checker == api.StateSurvives })
	c.Across = c.Across && (neededFault || !t.ShowsIn(r))
	return c
}

// narrowComparison lowers t.Compared to what was enough for r to show the failure.
func (t *Target) narrowComparison(r Run) {
	now := t.ComparisonIn(r)
	if _, differs := t.request(); !differs || now == nil {
		return
	}
	if shown := t.ComparedIn(r, now.Fields); len(shown) > 0 {
		now.Shown = shown
	}
	if then := t.Compared; then != nil {
		now.Nodes, now.Across = min(now.Nodes, then.Nodes), now.Across && then.Across
		now.Refused = now.Refused || then.Refused
	}
	t.Compared = now
}

// Story returns what became of the steps of the run's story, if it has one.
func (r *Run) Story() (outcome api.ScriptOutcome) {
	if result := r.resultOf(check.Coverage{}.Name()); result != nil {
		_ = json.Unmarshal(result.Details, &outcome) // other runs have no details
	}
	return outcome
}

// WhyChanged says how the store's own requests in a complete run fall short of those that showed
// the failure, or returns "". Such a change may hide the failure, or be its fix. Only the user can
// tell.
func (t *Target) WhyChanged(r Run) string {
	if whyIncomplete(r) != "" || t.ShowsIn(r) {
		return ""
	}
	return cmp.Or(t.WhyNotCompared(r), r.Story().Doubt(), t.whyComparedLess(r))
}

// WhyNotCompared says why the run has no evidence at all about the request of the failure, or
// returns "". That is the only change which the user cannot accept.
func (t *Target) WhyNotCompared(r Run) string {
	switch name, differs := t.request(); {
	case name == "":
	case t.ownChecker() != "" && t.ComparisonIn(r) == nil:
		return t.ownChecker() + " has checked no response to " + name
	case t.ownChecker() != "":
	case t.ComparisonIn(r) == nil:
		return "these settings do not send the request " + name
	case differs && !t.ComparisonIn(r).isEvidence():
		return "the read " + name + " was compared neither between nodes nor across a fault"
	}
	return ""
}

func (c *Comparison) isEvidence() bool { return c.Nodes > 1 || c.Across }

func (t *Target) whyComparedLess(r Run) string {
	name, _ := t.request()
	then, now := t.Compared, t.ComparisonIn(r)
	if t.IsAccepted || now == nil {
		return ""
	}
	if then == nil { // only the checkers are known, so no rule counts as new
		then = &Comparison{Rules: now.Rules, Promise: now.Promise}
		if slices.Contains(t.Checkers, api.SameResponses) {
			then.Nodes = 2
		}
	}
	switch {
	case now.Refused && !then.Refused:
		return "the store never accepted the request " + name
	case now.Promise != then.Promise:
		return fmt.Sprintf("the promise of %s is now %q, and was %q", name, now.Promise, then.Promise)
	case now.Nodes < then.Nodes:
		return fmt.Sprintf("the failure showed when %d nodes answered the read %s, but now %d did",
			then.Nodes, name, now.Nodes)
	case then.Across && !now.Across:
		return "the read " + name + " was not compared across a fault, as it was when the failure showed"
	}
	return t.whyHidden(r, then, now)
}

// whyHidden says what may hide the fields that differed, or returns "".
func (t *Target) whyHidden(r Run, then, now *Comparison) string {
	name, _ := t.request()
	compared := t.ComparedIn(r, then.Fields)
	mayHide := func(path api.Path) bool {
		if t.ownChecker() == api.SameAsReference { // a field that is gone may have moved under any mask
			return len(compared) < max(len(then.Fields), 1)
		}
		return len(then.Fields) == 0 || slices.ContainsFunc(then.Fields, path.Overlaps)
	}
	isNew := func(then []api.Path) func(api.Path) bool {
		return func(path api.Path) bool { return mayHide(path) && !slices.Contains(then, path) }
	}
	const hides = "the request %s now has %q under %s, which may hide the failure"
	if i := slices.IndexFunc(now.Ignore, isNew(then.Ignore)); i >= 0 {
		if t.ownChecker() == api.SameAsReference {
			return fmt.Sprintf(hides, name, now.Ignore[i], "ignore or under a mask")
		}
		return fmt.Sprintf(hides, name, now.Ignore[i], "ignore")
	}
	if i := slices.IndexFunc(now.Unordered, isNew(then.Unordered)); i >= 0 {
		return fmt.Sprintf(hides, name, now.Unordered[i], "unordered")
	}
	for _, field := range then.Shown {
		if !slices.Contains(compared, field) {
			return fmt.Sprintf("the failure showed in %q, but no response to %s had that field", field, name)
		}
	}
	return ""
}
