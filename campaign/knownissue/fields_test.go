package knownissue

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/triage/failure"
)

func differing(read string, fields ...string) check.Finding {
	return check.Finding{Class: string(class.ResponsesDiffer), Request: read, Fields: fields,
		Node: "n2", Time: time.Second, Text: read + strings.Join(fields, "")}
}

// linkedRun returns a run whose findings all concern the same node.
func linkedRun(findings []check.Finding, more ...check.Result) *failure.Run {
	results := append(more, check.Result{Checker: api.SameResponses, Validity: check.Invalid,
		Findings: findings})
	run := failure.NewRun(check.Invalid, results, []string{"n1", "n2"}, "")
	run.Link(func(_ string, f check.Finding) (cause.Sighting, bool) {
		return cause.Sighting{Class: f.Class, From: f.Time, To: f.Time, Nodes: []string{"n2"}}, true
	})
	return &run
}

func readEntries(t *testing.T, entries string) (Issues, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "known.yaml")
	if err := os.WriteFile(path, []byte("known:\n"+entries), 0o644); err != nil {
		t.Fatal(err)
	}
	return Read(path, time.Time{})
}

func TestAnIssueExcusesOnlyItsReadAndItsFields(t *testing.T) {
	type findings = []check.Finding
	for _, c := range []struct {
		why       string
		entries   [][]string // the fields of each entry for the read jobs
		findings  findings
		known     bool
		uncovered cause.Fields
	}{
		{"an entry without fields", [][]string{nil}, findings{differing("jobs", "a", "b")}, true, ""},
		{"another read", [][]string{nil}, findings{differing("jobs"), differing("users")}, false, ""},
		{"another read first", [][]string{nil},
			findings{differing("users"), differing("jobs")}, false, ""},
		{"fewer fields", [][]string{{"a", "b"}}, findings{differing("jobs", "b")}, true, ""},
		{"a further field", [][]string{{"a"}}, findings{differing("jobs", "a", "b")}, false, "b"},
		{"only another field", [][]string{{"a"}}, findings{differing("jobs", "b")}, false, "b"},
		{"a later finding", [][]string{{"a"}},
			findings{differing("jobs", "a"), differing("jobs", "b")}, false, "b"},
		{"two issues together", [][]string{{"a"}, {"b"}},
			findings{differing("jobs", "a", "b")}, true, ""},
		{"a path below", [][]string{{"a", "."}}, findings{differing("jobs", "a.b")}, false, "a.b"},
		{"a path above", [][]string{{"a.b"}}, findings{differing("jobs", "a")}, false, "a"},
		{"any name", [][]string{{"a.*"}},
			findings{differing("jobs", "a.*", "a.b", `a.c\.d`)}, true, ""},
		{"a name is not any", [][]string{{"a.b"}}, findings{differing("jobs", "a.*")}, false, "a.*"},
		{"no name", [][]string{{"*", "*.*"}},
			findings{differing("jobs", "(status)", ".")}, false, "(status), ."},
		{"odd names", [][]string{{"(status)", ".", "it's"}},
			findings{differing("jobs", "(status)", ".", "it's")}, true, ""},
		{"unknown fields", [][]string{{"a"}}, findings{differing("jobs")}, false, ""},
	} {
		entries := ""
		for _, fields := range c.entries {
			entries += Entry("", cause.ParseID("responses differ: jobs"), time.Now(), fields...)
		}
		issues, err := readEntries(t, entries)
		if err != nil {
			t.Fatal(err)
		}
		run := issues.Apply(*linkedRun(c.findings))
		if (run.Outcome == failure.Known) != c.known {
			t.Errorf("%s: the run is %s", c.why, run.Outcome)
		}
		if p := run.Problems[0]; c.uncovered != "" && (p.Fields != c.uncovered ||
			!strings.HasSuffix(p.Headline, "covers a difference in "+string(c.uncovered)+".")) {
			t.Errorf("%s: got %q and %q, want the fields %q", c.why, p.Fields, p.Headline, c.uncovered)
		}
	}
}

func TestEmptyFieldsAreAnError(t *testing.T) {
	for _, fields := range []string{"[]", `[""]`, "[a..b]"} {
		entry := "  - {name: x, failure: f, until: 2999-01-01, fields: " + fields + "}"
		if _, err := readEntries(t, entry); err == nil {
			t.Errorf("%s: no error", fields)
		}
	}
}

func TestNoReadFollowsFromAnother(t *testing.T) {
	late := differing("users")
	late.Time = 3 * time.Second
	between := check.Result{Checker: "replicas", Validity: check.Invalid, Findings: []check.Finding{
		{Class: string(class.ReplicasDiffer), Time: 2 * time.Second}}}
	run := linkedRun([]check.Finding{differing("jobs"), late})
	for _, p := range run.Problems {
		if p.Cause != p.Failure() {
			t.Errorf("%s follows from %s", p.Failure(), p.Cause)
		}
	}
	run = linkedRun([]check.Finding{differing("jobs"), late}, between)
	outcome := issueFor("responses differ: jobs", "").Apply(*run).Outcome
	isUsers := func(p failure.Problem) bool { return p.Message == "users" }
	if outcome != failure.Invalid || slices.ContainsFunc(run.Problems, func(p failure.Problem) bool {
		return isUsers(p) && run.IsFailureOrEffect(&p, cause.ParseID("responses differ: jobs"))
	}) {
		t.Errorf("a third failure links the reads, and the run is %s", outcome)
	}
}

func TestAFailingRequestDoesNotExplainUncomparedReads(t *testing.T) {
	run := failure.NewRun(check.Invalid, []check.Result{
		{Checker: api.SameResponses, BlockedBy: cause.BlockedByOutage},
		{Checker: api.RequestsWork, Validity: check.Invalid, Findings: []check.Finding{
			{Class: string(class.RequestStoppedWorking), Request: "jobs"}}}}, nil, "")
	issues := issueFor("request stopped working: jobs", "")
	if outcome := issues.Apply(run).Outcome; outcome != failure.Unknown {
		t.Errorf("the run is %s, want unknown", outcome)
	}
}
