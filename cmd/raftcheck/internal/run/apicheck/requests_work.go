package apicheck

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// RequestsWork checks that a kind of request that has worked does not fail for good, and that
// followers do not keep refusing a write that the leader accepts.
type RequestsWork struct{}

// Name implements [check.Checker].
func (RequestsWork) Name() string { return api.RequestsWork }

// Needs returns the checker's [check.Evidence].
func (RequestsWork) Needs() check.Evidence { return check.AnyAnswer }

// minWrites is the number of writes below which chance may explain that none was accepted.
const minWrites = 20

// Check implements [check.Checker].
func (RequestsWork) Check(_ context.Context, in *check.Input) check.Result {
	res := check.Result{Property: "every kind of request keeps working"}
	checkpoints, err := readCheckpoints(in.History)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	for _, c := range checkpoints {
		if wrong := c.proved(in, api.Fails, &res); len(wrong) > 0 {
			res.Findings = append(res.Findings, c.failureFinding(in, wrong))
		}
	}
	writes, reads := readRequests(in)
	var neverSent, neverAccepted []string
	for _, name := range in.Promises.APIWrites {
		sent := slices.DeleteFunc(slices.Clone(writes), func(w request) bool { return w.Name != name })
		if len(sent) == 0 {
			neverSent = append(neverSent, name)
		} else if !slices.ContainsFunc(sent, request.accepted) {
			neverAccepted = append(neverAccepted, name)
		}
		res.Findings = append(res.Findings, stoppedWrite(name, writes, checkpoints)...)
		if in.Promises.Serves != check.OnlyLeader {
			res.Findings = append(res.Findings, refusedByFollowers(name, writes)...)
		}
	}
	res.Summary = describeWrites(writes) + listed("; never sent: ", neverSent) +
		listed("; never accepted: ", neverAccepted) +
		listed("; never changed: ", unchangedReads(in.Promises.APIReads, reads, checkpoints))
	switch {
	case slices.ContainsFunc(writes, request.accepted): // the run has enough evidence
	case len(writes) < minWrites:
		res.Validity, res.Reason = check.NotObservable, "too few of the store's own writes were sent"
	default:
		res.Code = "the store accepted none of its own writes"
		res.Reason = fmt.Sprintf("%s; the last got %.200q. Check the section \"api\"", res.Code,
			writes[len(writes)-1].describe())
	}
	return conclude(res)
}

func listed(label string, names []string) string {
	if len(names) == 0 {
		return ""
	}
	return label + strings.Join(names, ", ")
}

func describeWrites(writes []request) string {
	accepted, refused := 0, 0
	for _, w := range writes {
		if w.accepted() {
			accepted++
		} else if w.Refused {
			refused++
		}
	}
	return fmt.Sprintf("%s: %d accepted, %d refused", phrase.Count(len(writes), "write"), accepted,
		refused)
}

// unchangedReads returns the reads whose response was the same at all times and for all arguments.
func unchangedReads(names []string, reads []request, checkpoints []*checkpoint) []string {
	first, changed := map[string]api.Response{}, map[string]bool{}
	add := func(name string, r api.Response) {
		r = r.Limit(api.MaxOperationBody)
		if _, seen := first[name]; !seen {
			first[name] = r
		}
		if _, differ := api.Diff(first[name], r, false); differ {
			changed[name] = true
		}
	}
	for _, r := range reads {
		if r.end.Type == history.Ok {
			add(r.Name, r.Response)
		}
	}
	for _, c := range checkpoints {
		for _, r := range c.readings {
			for _, reply := range r.Responses() {
				add(r.Name, reply.Response)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return changed[name] })
}

// failureFinding describes the first of the readings in which nodes give errors.
func (c *checkpoint) failureFinding(in *check.Input, wrong []reading) check.Finding {
	r := wrong[0]
	failing := nodesOf(slices.DeleteFunc(slices.Clone(r.Replies),
		func(reply api.Reply) bool { return reply.Error == "" }))
	evidence := "it had worked before"
	if len(r.Responses()) > 0 {
		evidence = "it worked on " + phrase.List(nodesOf(r.Responses()))
	}
	f := c.newFinding(in, class.RequestStoppedWorking, r, fmt.Sprintf(
		"The read %s failed on %s for %d s without faults, although %s.", r.Name, phrase.List(failing),
		r.Unchanged/time.Second, evidence))
	if len(failing) == 1 {
		f.Node = failing[0]
	}
	f.Text += "\nThe responses were:"
	addReplies(&f, r.Replies, nil, "")
	f.Text += c.describePasts(in.History, failing) + otherReads(wrong)
	return f
}
