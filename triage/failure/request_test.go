package failure

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// runWithRead returns a run that has compared the read jobs, after change. The named checker, if
// any, has found that the field jobs.state differs.
func runWithRead(checker string, change func(*api.ReadTally)) Run {
	read := api.ReadTally{Name: "jobs", Nodes: 3, Across: true, Accepted: true,
		Rules: api.Rules{Unordered: []api.Path{"jobs"}}}
	change(&read)
	details, _ := json.Marshal(api.Tally{Writes: []api.WriteTally{{Name: "add", Sent: 9}},
		Reads: []api.ReadTally{read}})
	verdict, results := check.Valid, []check.Result{
		{Checker: api.SameResponses, Validity: check.NotObservable},
		{Checker: api.StateSurvives, Validity: check.Valid},
		{Checker: api.RequestsWork, Validity: check.Valid, Details: details}}
	for i := range results {
		if results[i].Checker == checker {
			verdict, results[i].Validity = check.Invalid, check.Invalid
			results[i].Findings = []check.Finding{{Class: string(class.ResponsesDiffer), Request: "jobs",
				Fields: []string{"jobs.state"}}}
		}
	}
	return NewRun(verdict, results, nil, "")
}

func TestAPassNeedsTheReadComparedAsBefore(t *testing.T) {
	const name, same, survives = "responses differ: jobs", api.SameResponses, api.StateSurvives
	type tally = api.ReadTally
	ignore := func(p api.Path) func(*tally) {
		return func(r *tally) { r.Rules.Ignore = []api.Path{p} }
	}
	unchanged, refused := func(*tally) {}, func(r *tally) { r.Accepted = false }
	onlyLeader, noFault := func(r *tally) { r.Nodes = 1 }, func(r *tally) { r.Across = false }
	for _, c := range []struct {
		name, foundBy string // without a checker, there is no record
		then, now     func(*tally)
		why           string // empty for a pass
		isAcceptable  bool
	}{
		{"nothing has changed", same, unchanged, unchanged, "", true},
		{"the field is ignored", same, unchanged, ignore("jobs.state"), `"jobs.state" under`, true},
		{"its list is ignored", same, unchanged, ignore("jobs@200"), "may hide", true},
		{"a pattern ignores it", same, unchanged, ignore("*.state"), "may hide", true},
		{"a part is ignored", same, unchanged, ignore("jobs.state.since"), "may hide", true},
		{"another field is ignored", same, unchanged, ignore("jobs.age"), "", true},
		{"its order is ignored", same, func(r *tally) { r.Rules.Unordered = nil }, unchanged,
			"unordered", true},
		{"only the leader answers", same, unchanged, onlyLeader, "now 1 did", true},
		{"the route has moved", same, unchanged, refused, "never accepted", true},
		{"the refusals differed", same, refused, refused, "", true},
		{"the failure needed no fault", same, unchanged, noFault, "", true},
		{"the failure needed a fault", survives, unchanged, noFault, "across a fault", true},
		{"the read is gone", same, unchanged, func(r *tally) { r.Name = "x" }, "do not send", false},
		{"no record, and no change", "", unchanged, ignore("age"), "", true},
		{"no record, and one node", "", unchanged, onlyLeader, "", true},
		{"no record, and refusals", "", unchanged, refused, "never accepted", true},
		{"no record, and errors", "", unchanged, func(r *tally) { *r = tally{Name: "jobs"} },
			"compared neither", false},
	} {
		target, r := TargetOf(runWithRead(c.foundBy, c.then), cause.ParseID(name)), runWithRead("", c.now)
		if got, why := target.Observe(r); (got == Passed) != (c.why == "") ||
			!strings.Contains(why, c.why) {
			t.Errorf("%s: got %s (%s), want the reason %q", c.name, got, why, c.why)
		}
		if got, _ := target.Observe(runWithRead(same, c.then)); got != Shown {
			t.Errorf("%s: got %s for a run with the failure", c.name, got)
		}
		target.IsAccepted = true
		if got, why := target.Observe(r); (got == Passed) != c.isAcceptable {
			t.Errorf("%s: got %s (%s) once the change was accepted", c.name, got, why)
		}
	}
}

func TestARequestThatStoppedWorkingMustBeAcceptedAgain(t *testing.T) {
	r := runWithRead("", func(*api.ReadTally) {})
	for request, want := range map[string]Observation{"jobs": Passed, "add": Inconclusive} {
		target := Named(cause.ParseID("request stopped working: " + request))
		if got, why := target.Observe(r); got != want {
			t.Errorf("%s: got %s (%s), want %s", request, got, why, want)
		}
	}
}

func TestAPassNeedsTheReferenceOrThePromiseAsBefore(t *testing.T) {
	for checker, of := range map[string]class.Class{api.SameAsReference: class.UnlikeReference,
		api.StatedPromises: class.ConditionBroken} {
		runWith := func(validity check.Validity, request string, scope api.Scope) Run {
			checked, result := api.Checked{}, check.Result{Checker: checker, Validity: validity}
			checked.Add(of, request, scope)
			result.Details, _ = json.Marshal(checked)
			if validity != check.Invalid {
				return NewRun(check.Valid, []check.Result{result}, nil, "")
			}
			result.Findings = []check.Finding{{Class: string(of), Request: "add", Fields: []string{"n"}}}
			return NewRun(validity, []check.Result{result}, nil, "")
		}
		scope := api.Scope{Promise: ".n > 0", Fields: []string{"n"}}
		cut := api.Scope{Promise: scope.Promise, Fields: scope.Fields, Gap: "writes overlapped"}
		masked := api.Scope{Promise: scope.Promise, Rules: api.Rules{Ignore: []api.Path{"n"}}}
		target := TargetOf(runWith(check.Invalid, "add", scope), cause.NewID(string(of), "add"))
		for why, r := range map[string]Run{
			"":                        runWith(check.Valid, "add", scope),
			"checked no response":     runWith(check.Valid, "list", scope),
			"since writes overlapped": runWith(check.Valid, "add", cut),
			"may hide":                runWith(check.Valid, "add", masked),
			`is now ".n > -1"`:        runWith(check.Valid, "add", api.Scope{Promise: ".n > -1"}),
		} {
			got, reason := target.Observe(r)
			if (got == Passed) != (why == "") || !strings.Contains(reason, why) {
				t.Errorf("%s: got %s (%s), want the reason %q", checker, got, reason, why)
			}
		}
	}
}

func TestAPassMustHaveComparedTheFailingField(t *testing.T) {
	runWith := func(fields []string, leftOut []api.Path, findings ...check.Finding) Run {
		checked, result := api.Checked{}, check.Result{Checker: api.SameAsReference, Findings: findings}
		checked.Add(class.UnlikeReference, "list",
			api.Scope{Fields: fields, Rules: api.Rules{Ignore: leftOut}})
		result.Details, _ = json.Marshal(checked)
		if result.Validity = check.Valid; findings != nil {
			result.Validity = check.Invalid
		}
		return NewRun(result.Validity, []check.Result{result}, nil, "")
	}
	n, none := []string{"items.*.n"}, []string{"items"}
	for _, c := range []struct {
		why       string
		then, now []string
		leftOut   []api.Path
		passes    bool
	}{
		{"another field has a new mask", n, n, []api.Path{"items.*.time"}, true},
		{"the field is gone", n, none, nil, false},
		{"the body has grown too large", n, []string{api.StatusField}, []api.Path{"."}, false},
		{"only the bug shows the field", none, none, []api.Path{"old"}, true},
		{"such a field may be under a new mask", none, none, []api.Path{"summary"}, false},
	} {
		target := TargetOf(runWith(c.then, []api.Path{"old"},
			check.Finding{Class: string(class.UnlikeReference), Request: "list", Fields: n}),
			cause.NewID(string(class.UnlikeReference), "list"))
		if got, why := target.Observe(runWith(c.now, c.leftOut)); (got == Passed) != c.passes {
			t.Errorf("%s: got %s (%s), want a pass: %v", c.why, got, why, c.passes)
		}
	}
}

func TestOnlyTheFirstUnknownDifferenceFromACalmClusterIsIndependent(t *testing.T) {
	unlike := func(request string, at time.Duration) check.Finding {
		return check.Finding{Class: string(class.UnlikeReference), Request: request, Time: at}
	}
	r := NewRun(check.Invalid, []check.Result{{Checker: api.SameAsReference, Validity: check.Invalid,
		Findings: []check.Finding{unlike("c", 1), unlike("b", 2), unlike("a", 3)}}}, nil, "")
	for _, want := range []string{"c", "b", "a"} {
		unknown := slices.DeleteFunc(Causes(SortProblems(r.Problems)),
			func(p Problem) bool { return p.Known != "" })
		if len(unknown) != 1 || unknown[0].Message != want {
			t.Fatalf("got the new failures %+v, want only that of %s", unknown, want)
		}
		i := slices.IndexFunc(r.Problems, func(p Problem) bool { return p.Message == want })
		r.Problems[i].Known = "#1"
	}
}
