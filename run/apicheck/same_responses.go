package apicheck

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// SameResponses checks that all nodes give the same response to each read at a checkpoint.
type SameResponses struct{}

// Name implements [check.Checker].
func (SameResponses) Name() string { return api.SameResponses }

// Needs returns the checker's [check.Evidence]: empty replicas always agree.
func (SameResponses) Needs() check.Evidence { return check.AnyWrite }

// Check implements [check.Checker].
func (SameResponses) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "all nodes give the same responses"}
	t, err := newTable(in)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	res.Findings = t.findings(func(r *row) api.Comparison { return r.Between }, t.differenceFinding)
	compared := 0 // the rows that compared two nodes
	for _, r := range t.rows() {
		if slices.ContainsFunc(r.cells, func(c cell) bool { return c.between }) ||
			r.doubt == "" && r.Between.Differs() {
			compared++
		}
	}
	res.Summary = fmt.Sprintf("%s compared between nodes at %s", phrase.Count(compared, "response"),
		phrase.Count(len(t.checkpoints), "checkpoint")) +
		listed("; not compared: ", t.notCompared()) + listed("; only in part: ", t.comparedInPart())
	res.Notes = append(t.skippedCheckpoints(), t.waits()...)
	t.addDoubts(&res)
	if compared == 0 && res.Reason == "" {
		res.Skip(api.NotTwoStates, "")
	}
	return conclude(res)
}

// addDoubts makes res undecided if the table lacks the evidence that every run needs.
func (t *table) addDoubts(res *check.Result) {
	reasons := map[api.Reason]bool{} // "" stands for a comparison
	for _, r := range t.rows() {
		for _, c := range r.cells {
			reasons[c.notCompared] = true
		}
		markDoubt(res, r)
	}
	switch {
	case !t.endsWithCheckpoint():
		res.Code, res.BlockedBy = "the nodes' final responses were not compared", cause.BlockedByOutage
		res.Reason = res.Code + ", since the nodes did not come to apply the same entries; check the " +
			"node logs, or raise --recovery-limit"
	case reasons[""], t.isStory(), res.Reason != "":
	case slices.ContainsFunc(t.in.Promises.APIReads,
		func(name string) bool { return t.calmReads(name) > 0 }):
	case reasons[mayForward]:
		res.Code = api.NotTwoStates
		res.Reason = res.Code + listed(": ", t.notCompared()) + ". Add a fault, such as a partition, " +
			"or use --concurrency 1 for a reference run"
	case slices.ContainsFunc(slices.Collect(maps.Keys(reasons)), api.Reason.IsAboutPages):
		res.Code = "no list was read to its last page"
		res.Reason = res.Code + listed(": ", t.notCompared()) + "; " + pagesAdvice
	default:
		res.Code = "no accepted write changed a compared read"
		res.Reason = res.Code + listed(": ", t.notCompared()) + ". Check the section \"api\": a read " +
			"must show what the writes do, outside of \"ignore\", on two nodes or around a fault"
	}
}

// markDoubt makes res undecided if the replies of a row were neither right nor a finding.
func markDoubt(res *check.Result, r *row) {
	switch {
	case r.doubt == machineBusy:
		res.Code = "responses were wrong for a while, but the machine was busy"
		res.Reason = res.Code + "; repeat the run with less load on the machine"
	case r.doubt != unstable:
	case r.Changed == "" || r.Changed == api.OtherResponders:
		res.Code, res.BlockedBy = "nodes stopped responding during a checkpoint", cause.BlockedByOutage
		res.Reason = res.Code + "; check the node logs"
	default:
		res.Code, res.BlockedBy = "the response to "+r.Name+" never settled", ""
		res.Reason = fmt.Sprintf("%s: %s kept changing without writes; raftcheck doctor finds out "+
			"which fields may change by themselves", res.Code, phrase.Inline(r.Changed))
	}
}

// endsWithCheckpoint reports whether the nodes were compared after the last operation began.
func (t *table) endsWithCheckpoint() bool {
	calls, _ := t.in.Calls() // other checkers report the error
	if len(t.checkpoints) == 0 || len(calls) == 0 {
		return false
	}
	last := t.checkpoints[len(t.checkpoints)-1]
	return !last.Unsettled && last.ended > calls[len(calls)-1].From
}

// notCompared names the reads that were never compared, grouped by their most frequent reason.
func (t *table) notCompared() (groups []string) {
	names := map[string][]string{} // by reason
	for _, read := range t.tally().Reads {
		if read.Compared() > 0 || len(read.NotCompared) == 0 {
			continue
		}
		if len(read.NotCompared) > 1 { // the reason of the nodes that do answer says more
			delete(read.NotCompared, string(notAnswered))
		}
		why := slices.MaxFunc(collect.SortedKeys(read.NotCompared),
			func(a, b string) int { return read.NotCompared[a] - read.NotCompared[b] })
		names[why] = append(names[why], read.Name)
	}
	for _, why := range collect.SortedKeys(names) {
		groups = append(groups, strings.Join(names[why], ", ")+" ("+why+")")
	}
	return groups
}

// comparedInPart names the reads that were compared, but not on all pages, or not between nodes
// although a follower that was cut off answered them.
func (t *table) comparedInPart() (reads []string) {
	for _, read := range t.tally().Reads {
		for _, text := range collect.SortedKeys(read.NotCompared) {
			why := api.Reason(text)
			if read.Compared() > 0 && (why.IsAboutPages() || why == aloneDiffers || why == aloneWaits) {
				reads = append(reads, read.Name+" ("+text+")")
			}
		}
	}
	return reads
}

// skippedCheckpoints returns a note on the checkpoints that read nothing, if there are any.
func (t *table) skippedCheckpoints() []string {
	var times []string
	for _, c := range t.checkpoints {
		if c.Unsettled {
			times = append(times, phrase.Time(c.Began))
		}
	}
	if times == nil {
		return nil
	}
	return []string{"The nodes were not compared at " + phrase.List(times) + ", since " +
		string(unsettled) + "."}
}

// differenceFinding describes a row in which nodes differ.
func (t *table) differenceFinding(r *row) check.Finding {
	replies := t.asOneBuild(r, r.Responses(), r.Responses())
	slices.SortStableFunc(replies, func(a, b api.Reply) int { return len(b.Nodes) - len(a.Nodes) })
	f := t.newFinding(class.ResponsesDiffer, r, fmt.Sprintf(
		"Nodes gave different responses to %s, and still did after %d s without writes or faults.",
		r.Name, r.Unchanged/time.Second))
	if last := replies[len(replies)-1]; len(last.Nodes) == 1 && len(replies[0].Nodes) > 1 {
		f.Node = last.Nodes[0]
	}
	f.Text += "\nThe first difference is in " + phrase.Inline(r.Between.First.String()) + ":"
	addReplies(&f, replies, r.Between.First, "")
	f.Text += t.describePasts(r.at, nodesOf(replies)) + t.advice("\n", r.Name)
	return f
}
