package apicheck

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/internal/finding/cause"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/api"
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
	checkpoints, err := readCheckpoints(in.History)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	compared := map[string]int{} // by name, the readings that compared two nodes
	for _, c := range checkpoints {
		if c.Unsettled {
			res.Notes = append(res.Notes, "The nodes were not compared at "+phrase.Time(c.Began)+
				", since they did not come to apply the same entries.")
		}
		for _, r := range c.readings {
			if r.kind == api.Agrees && r.Unchanged == 0 { // no second round confirmed the replies
				markUnsettled(&res, r)
			}
			if r.isNew {
				res.Notes = collect.AppendUnique(res.Notes, "The read "+r.Name+" was not compared across "+
					"the upgrade, since the old build had always refused it.")
			}
			if r.comparesNodes() {
				compared[r.Name]++
			}
		}
		if wrong := c.proved(in, api.Differs, &res); len(wrong) > 0 {
			res.Findings = append(res.Findings, c.differenceFinding(in, wrong))
		}
	}
	res.Summary = describeComparisons(in.Promises.APIReads, compared, len(checkpoints))
	switch {
	case !endsWithCheckpoint(in, checkpoints):
		res.Code, res.BlockedBy = "the nodes' final responses were not compared", cause.BlockedByOutage
		res.Reason = res.Code + ", since the nodes did not come to apply the same entries; check the " +
			"node logs, or raise --recovery-limit"
	case len(compared) == 0 && res.Reason == "":
		res.Validity, res.Reason = check.NotObservable, "no read was answered by two different nodes"
	}
	return conclude(res)
}

// endsWithCheckpoint reports whether the nodes were compared after the last operation began.
func endsWithCheckpoint(in *check.Input, all []*checkpoint) bool {
	calls, _ := in.Calls() // other checkers report the error
	if len(all) == 0 || len(calls) == 0 {
		return false
	}
	last := all[len(all)-1]
	return !last.Unsettled && last.ended > calls[len(calls)-1].From
}

// comparesNodes reports whether the reading compares the responses of at least two nodes. It also
// counts those of the previous checkpoint, if no write came in between.
func (r reading) comparesNodes() bool {
	replies := r.Responses()
	if r.previous != nil && len(replies) > 0 {
		replies = append(replies, r.previous.Responses()...)
	}
	return len(nodesOf(replies)) > 1
}

func describeComparisons(reads []string, compared map[string]int, checkpoints int) string {
	total := 0
	for _, n := range compared {
		total += n
	}
	text := fmt.Sprintf("%s compared between nodes at %s", phrase.Count(total, "response"),
		phrase.Count(checkpoints, "checkpoint"))
	wasCompared := func(name string) bool { return compared[name] > 0 }
	if others := slices.DeleteFunc(slices.Clone(reads), wasCompared); len(others) > 0 {
		text += "; never answered by two nodes: " + strings.Join(others, ", ")
	}
	return text
}

// differenceFinding describes the first of the readings in which nodes differ.
func (c *checkpoint) differenceFinding(in *check.Input, wrong []reading) check.Finding {
	r := wrong[0]
	replies := r.Responses()
	slices.SortStableFunc(replies, func(a, b api.Reply) int { return len(b.Nodes) - len(a.Nodes) })
	f := c.newFinding(in, class.ResponsesDiffer, r, fmt.Sprintf(
		"Nodes gave different responses to %s, and still did after %d s without writes or faults.",
		r.Name, r.Unchanged/time.Second))
	if last := replies[len(replies)-1]; len(last.Nodes) == 1 && len(replies[0].Nodes) > 1 {
		f.Node = last.Nodes[0]
	}
	f.Text += "\nThe first difference is in " + phrase.Inline(r.field.String()) + ":"
	addReplies(&f, replies, r.field, "")
	f.Text += c.describePasts(in.History, nodesOf(replies)) + otherReads(wrong)
	allNodesDiffer := len(replies) == len(nodesOf(replies))
	if c.previous == nil || allNodesDiffer {
		f.Text += "\nIf nodes may differ here, use \"ignore\", \"unordered\" or \"leader\" in the " +
			"section \"api\"."
	}
	return f
}
