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
	t, err := newTable(in)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	found := t.calm()
	if found.err != nil {
		res.Reason = found.err.Error()
		return res
	}
	for _, w := range found.Wrong {
		res.Findings = append(res.Findings, t.unlikeFinding(found, w))
	}
	for _, s := range found.Declined {
		res.Findings = append(res.Findings, declinedFinding(s))
	}
	t.addCalmDoubts(&res, found)
	if found.Runs > 0 {
		res.Summary = found.summary()
	}
	isCompared := func(c reference.Cell) bool { return isAcceptedWrite(c) && c.NotCompared == "" }
	if !slices.ContainsFunc(found.Cells, isCompared) && res.Findings == nil {
		if res.Reason == "" {
			res.Summary = ""
			res.Skip("no accepted write was compared with a reference run", since(found.Rest))
		}
		return res
	}
	res.Details, _ = json.Marshal(found.checked()) // it has only strings
	return conclude(res)
}

func isAcceptedWrite(c reference.Cell) bool { return c.Kind == reference.Write && !c.Refused }

func since(why reference.Gap) string {
	if why.Reason == "" {
		return ""
	}
	return ", since " + why.String()
}

// addCalmDoubts makes res undecided if the reference runs have left a difference open, or have
// compared none of the reads that they were made for.
func (t *table) addCalmDoubts(res *check.Result, found *calmResult) {
	var reads []reference.Cell
	hasWritten := false
	for _, c := range found.Cells[:found.scripted] {
		hasWritten = hasWritten || isAcceptedWrite(c)
		if c.Kind == reference.Read && hasWritten && t.whyEmpty(c.Name) == "" {
			reads = append(reads, c)
		}
	}
	switch {
	case found.Undecided != "":
		res.Code = "a difference from a calm cluster was neither explained nor confirmed"
		res.Reason = fmt.Sprintf("the response to %s differs from that of a calm cluster, but that "+
			"proves nothing%s", found.Undecided, since(found.Rest))
	case len(reads) > 0 && res.Findings == nil &&
		!slices.ContainsFunc(reads, func(c reference.Cell) bool { return c.NotCompared == "" }):
		why := reference.Gap{Reason: reads[0].NotCompared}
		if why.Reason == found.Rest.Reason {
			why = found.Rest
		}
		res.Code = "no read was compared with a reference run"
		res.Reason = res.Code + since(why)
	}
}

// unlikeFinding describes a response that differs from that of the reference runs.
func (t *table) unlikeFinding(found *calmResult, wrong reference.Wrong) check.Finding {
	s := wrong.Step
	const calm = "a calm cluster"
	f := check.Finding{Class: string(class.UnlikeReference), Request: s.Name, Time: s.Time,
		Fields: wrong.Fields, Responses: []check.Response{
			{From: s.Node, Text: describeResponse(s.Response, wrong.A)},
			{From: calm, Text: describeResponse(wrong.Want, wrong.B)}}}
	kind, from := "read", s.Node
	if s.Kind == reference.Write {
		kind, f.Ops = "write", []int64{s.Op}
	}
	if s.ViaFollower {
		from += ", a follower"
	}
	where := "They differ in " + phrase.Inline(strings.Join(wrong.Fields, ", "))
	if slices.Contains(wrong.Fields, reference.IDField) {
		where = "Only one has a new ID, and the other an ID that it had returned before"
	}
	const maxPart = 2 * maxValueText
	f.Text = fmt.Sprintf("The response to %s differs from that of a calm cluster after the same "+
		"writes.\nThe %s was:\n  %s\n%s:\n  %s: %s\n  %s: %s", s.Name, kind, oneLine(s.Sent, s.String()),
		where, from, oneLine(phrase.Truncate(wrong.A, maxPart), ""), calm,
		oneLine(phrase.Truncate(wrong.B, maxPart), ""))
	var inFlight *request
	var agreedAt time.Duration // the previous checkpoint
	for _, c := range found.Cells[:found.scripted] {
		if c.Kind == reference.Read && c.NotCompared == "" && c.Time < s.Time {
			agreedAt = c.Time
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
	f.Text += fmt.Sprintf("\nThe %d reference runs sent the writes to the leader, without faults.",
		found.Runs)
	if first := found.Wrong[0]; first.Step != s {
		f.Text += "\nThis may follow from the earlier difference in " + first.Name + "."
	}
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
