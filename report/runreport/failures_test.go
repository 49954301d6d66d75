package runreport

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/nodelog/logtimes"
	"github.com/raftcheck/raftcheck/harness/timeline"
)

// threeBugs is a run with an early stale read and two panics, of which the second keeps its node
// down. Only the logs have the times of the panics.
func threeBugs() sample {
	start, dir := time.Unix(1000, 0), fstest.MapFS{}
	panicked := func(node, line string, at time.Duration) check.Finding {
		dir["nodes/"+node+".log"] = &fstest.MapFile{Data: []byte(line + "\n")}
		dir[logtimes.Path(node)] = &fstest.MapFile{Data: fmt.Appendln(nil, 0, start.Add(at).UnixMicro())}
		return check.Finding{Class: "node panicked", Node: node, Text: "It logged " + line + ".",
			Log: &check.LogQuote{Number: 1, Line: line}}
	}
	broken := func(checker string, found ...check.Finding) check.Result {
		return check.Result{Checker: checker, Validity: check.Invalid, Findings: found}
	}
	return sample{Verdict: check.Invalid, Dir: dir,
		Run: Run{Started: start, Nodes: []string{"n1", "n2"}, Replay: "raftcheck replay RUN"},
		Results: []check.Result{
			broken("set", check.Finding{Class: "stale read", Node: "n1", Time: 1e9, Text: "Old value."}),
			broken("node-health", panicked("n1", "panic: no vote", 3e9),
				panicked("n2", "panic: torn log", 5e9)),
			broken("recovery", check.Finding{Class: "stuck", Node: "n2", Time: 6e9, Text: "Down."})}}
}

func TestEveryFormatShowsEveryFailure(t *testing.T) {
	r := build(threeBugs())
	summary := func(w io.Writer) error { return r.WriteText(w, Options{Brief: true}) }
	for format, write := range map[string]func(io.Writer) error{"summary": summary,
		"Markdown": r.WriteMarkdown, "JUnit": r.WriteJUnit, "page": r.WriteHTML} {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		top, _, _ := strings.Cut(strings.ReplaceAll(b.String(), "&#39;", "'"), "</header>")
		for _, want := range []string{"panic: no vote", "panic: torn log", "Old value.",
			"RUN --failure 'node crashed: no vote'", "RUN --failure 'node crashed: torn log'",
			"RUN --failure 'stale read'", "effects: Unavailable on n2"} {
			if !strings.Contains(top, want) {
				t.Errorf("the %s lacks %q", format, want)
			}
		}
	}
}

func TestSavedFailuresKeepTheirCausesAndKnownIssues(t *testing.T) {
	in := threeBugs().input()
	problems := in.Evidence.Problems
	problems[0].Known = "#1"
	in.Evidence = in.Evidence.WithKnown(nil, problems, check.Invalid)
	var saved Report
	raw, err := json.Marshal(Build(in))
	if err == nil {
		err = json.Unmarshal(raw, &saved)
	}
	if err != nil {
		t.Fatal(err)
	}
	saved.ReadEvidence()
	var got []string
	for _, f := range saved.Evidence.List() {
		got = append(got, f.Name.String()+"|"+f.FollowsFrom.String()+"|"+f.Known)
	}
	want := []string{"node crashed: torn log||", "stale read||", "unavailable|node crashed: torn log|",
		"node crashed: no vote||#1"}
	if !slices.Equal(got, want) || !strings.Contains(saved.Headline, "torn log") {
		t.Errorf("got %q with the headline %q, want %q", got, saved.Headline, want)
	}
}

func TestAnOutageThatOutlastsARestartIsIndependent(t *testing.T) {
	in := threeBugs()
	in.History = &history.History{Header: history.Header{Nodes: in.Run.Nodes}}
	observed := func(index int64, at time.Duration, f, value string) history.Op {
		return history.Op{Index: index, Process: history.Observer, Type: history.Info, Node: "n2",
			Time: at, F: f, Value: json.RawMessage(value)}
	}
	in.History.Ops.Append(observed(0, 5.1e9, "exit", `{"code": 2}`),
		observed(1, 5.5e9, "status", "{}"))
	if got := build(in).shownFailures(); len(got) != 4 {
		t.Errorf("got %d independent failures, want 4", len(got))
	}
}

func TestLongestOutageIncludesAnExemptOutageOfOneFunction(t *testing.T) {
	r := build(sample{Results: []check.Result{{Checker: "availability", Details: json.RawMessage(
		`{"examples": [{"function": "cas", "gap": {"from_ns": 1000000000, "to_ns": 6900000000},
			"exemptions": [{"name": "no quorum"}]}]}`)}}})
	r.Figures.Unavailable = timeline.Interval{To: 770 * time.Millisecond}
	longest, exempt := r.describeLongestOutage(), r.describeExempt()
	if !strings.Contains(longest, "5.90 s without a successful cas") ||
		!strings.Contains(exempt, "5.90 s") {
		t.Errorf("got %q beside %q, want 5.9 s in both", longest, exempt)
	}
}
