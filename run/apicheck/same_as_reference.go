package apicheck

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/run/internal/reference"
)

// SameAsReference checks that a calm cluster has given the same responses to the same requests; see
// package [reference].
type SameAsReference struct{}

// Name implements [check.Checker].
func (SameAsReference) Name() string { return api.SameAsReference }

// Check implements [check.Checker].
func (SameAsReference) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "the responses are those of a calm cluster"}
	t, found, err := analyze(in, false)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	checked := api.Checked{}
	for name, rules := range found.Rules {
		checked.Add(class.UnlikeReference, name, api.Scope{Rules: rules})
	}
	// The later responses do not count as unexamined: with a known issue, the run would be unknown,
	// although it has checked more than a run without a reference.
	if found.Wrong != nil {
		res.Findings = append(res.Findings, t.unlikeFinding(found))
	}
	for _, s := range found.Declined {
		res.Findings = append(res.Findings, declinedFinding(s))
	}
	if !slices.ContainsFunc(found.Same, isAcceptedWrite) && res.Findings == nil {
		res.Validity = check.NotObservable
		res.Reason = "no accepted write was compared with a reference run" + since(found.Rest)
		return res
	}
	res.Details, _ = json.Marshal(checked) // it has only strings
	res.Summary = summarize(found)
	return conclude(res)
}

// analyze returns what the reference runs of a history prove. The table is nil without any.
func analyze(in *check.Input, isQuick bool) (*table, reference.Result, error) {
	runs, err := reference.RunsOf(in.History)
	if len(runs) == 0 {
		return nil, reference.Result{}, err
	}
	if runs[0].IsSkipped {
		return nil, reference.Result{Rest: runs[0].Why}, nil
	}
	t, err := newTable(in)
	if err != nil {
		return nil, reference.Result{}, err
	}
	a := reference.NewAnalysis(t.script())
	a.IsQuick = isQuick
	for _, r := range runs {
		a.Add(r)
	}
	return t, a.Result(), nil
}

func isAcceptedWrite(s *reference.Step) bool { return s.Kind == reference.Write && !s.Refused }

func since(why string) string {
	if why == "" {
		return ""
	}
	return ", since " + why
}

// summarize says what was compared, and names all that was not.
func summarize(found reference.Result) string {
	writes := 0
	for _, s := range found.Same {
		if s.Kind == reference.Write {
			writes++
		}
	}
	text := fmt.Sprintf("%s and %s as on a calm cluster, in %s", phrase.Count(writes, "write"),
		phrase.Count(len(found.Same)-writes, "read"), phrase.Count(found.Runs, "reference run")) +
		listed("; masked: ", found.Masked) + listed("; not repeatable: ", found.Unrepeatable)
	if found.Wrong != nil {
		text += "; nothing was compared after the difference"
	} else if found.Rest != "" {
		text += "; the rest was not compared" + since(found.Rest)
	}
	return text
}

// unlikeFinding describes the first response that differs from that of the reference runs.
func (t *table) unlikeFinding(found reference.Result) check.Finding {
	s := found.Wrong
	const calm = "a calm cluster"
	f := check.Finding{Class: string(class.UnlikeReference), Request: s.Name, Time: s.Time,
		Fields: found.Fields, Responses: []check.Response{
			{From: s.Node, Text: describeResponse(s.Response, found.A)},
			{From: calm, Text: describeResponse(found.Want, found.B)}}}
	kind, from := "read", s.Node
	if s.Kind == reference.Write {
		kind, f.Ops = "write", []int64{s.Op}
	}
	if s.ViaFollower {
		from += ", a follower"
	}
	where := "They differ in " + phrase.Inline(strings.Join(found.Fields, ", "))
	if slices.Contains(found.Fields, reference.IDField) {
		where = "Only one has a new ID, and the other an ID that it had returned before"
	}
	const maxPart = 2 * maxValueText
	f.Text = fmt.Sprintf("The response to %s differs from that of a calm cluster after the same "+
		"writes.\nThe %s was:\n  %s\n%s:\n  %s: %s\n  %s: %s", s.Name, kind, oneLine(s.Sent, s.String()),
		where, from, oneLine(phrase.Truncate(found.A, maxPart), ""), calm,
		oneLine(phrase.Truncate(found.B, maxPart), ""))
	var inFlight *request
	var agreedAt time.Duration // the previous checkpoint
	for _, same := range found.Same {
		if same.Kind == reference.Read && same.Time < s.Time {
			agreedAt = same.Time
		}
	}
	for i, w := range t.writes {
		if w.begin.Time <= s.Time {
			f.Writes = collect.AppendUnique(f.Writes, w.Name)
		}
		if agreedAt < w.begin.Time && w.begin.Time <= s.Time && t.wasInFlight(w) {
			inFlight = &t.writes[i]
		}
	}
	if faults := faultsBetween(t.in.History, 0, s.Time, ""); len(faults) == 0 {
		f.Text += "\nNo fault came before it."
	} else {
		f.Text += fmt.Sprintf("\n%s came before it, most recently %s.",
			phrase.Count(len(faults), "fault"), phrase.List(faults[max(len(faults)-maxPastFaults, 0):]))
	}
	if w := inFlight; w != nil && w.begin.Index != s.Op {
		f.Text += fmt.Sprintf("\nThe last write that met a fault was sent at %s:\n  %s\n  %s: %s",
			phrase.Time(w.begin.Time), oneLine(w.Sent, w.String()), w.begin.Node, w.describe())
	}
	f.Text += fmt.Sprintf("\nThe %d reference runs sent the writes to the leader, without faults. If "+
		"this may differ, use \"ignore\" in the section \"api\".", found.Runs)
	return f
}

// wasInFlight reports whether a write went to a node that a fault had hit, or waited for its heal.
func (t *table) wasInFlight(w request) bool {
	return slices.ContainsFunc(t.in.History.Faults(), func(f history.Fault) bool {
		return w.end.Type != history.Fail && f.Asked <= w.end.Time && w.begin.Time <= f.To &&
			(slices.Contains(f.Nodes, w.begin.Node) || w.end.Time-w.begin.Time >= heldUpLatency/2)
	})
}

// declinedFinding describes a write that followers of two clusters have refused.
func declinedFinding(s *reference.Step) check.Finding {
	describe := func(s *reference.Step) string {
		return s.Node + ": " + request{Result: s.Result, end: history.Op{Type: history.Ok}}.describe()
	}
	return check.Finding{Class: string(class.RefusedByFollowers), Request: s.Name,
		Time: s.Declined.Time, Ops: []int64{s.Declined.Op, s.Op},
		Text: fmt.Sprintf("A follower refused the write %s, and the leader accepted it right "+
			"afterwards.\nThe write was:\n  %s\n  %s\n  %s\nAfter the same writes, a follower of a calm "+
			"cluster refused it too, although it had time to catch up.", s.Name,
			oneLine(s.Sent, s.String()), describe(s.Declined), describe(s))}
}
