package apicheck

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/observe/api"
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
	t, err := newTable(in)
	if err != nil {
		res.Reason = err.Error()
		return res
	}
	t.addStoppedReads(&res)
	tally := t.tally()
	for i, read := range tally.Reads {
		tally.Reads[i].Fields = t.shownFields(read.Name)
	}
	res.Details, _ = json.Marshal(tally) // it has only strings and numbers
	var neverSent, neverAccepted []string
	for _, w := range tally.Writes {
		if w.Sent == 0 {
			neverSent = append(neverSent, w.Name)
		} else if w.Accepted == 0 {
			neverAccepted = append(neverAccepted, w.Name)
		}
		t.addStoppedWrite(&res, w.Name)
		if in.Promises.Serves != check.OnlyLeader {
			res.Findings = append(res.Findings, refusedByFollowers(w.Name, t.writes)...)
		}
	}
	res.Summary = describeWrites(t.writes) + listed("; never sent: ", neverSent) +
		listed("; never accepted: ", neverAccepted)
	switch hasWritten := slices.ContainsFunc(t.writes, request.accepted); {
	case hasWritten && t.isStory(): // each of its steps is checked
	case hasWritten:
		t.addRefusedAfterHeal(&res)
	case t.isStory():
		res.Skip("the store accepted no write of the story", "")
	case len(t.writes) < minWrites:
		res.Skip("too few of the store's own writes were sent", "")
	default:
		res.Code = "the store accepted none of its own writes"
		res.Reason = fmt.Sprintf("%s; the last got %.200q. Check the section \"api\"", res.Code,
			t.writes[len(t.writes)-1].describe())
	}
	return conclude(res)
}

// addStoppedReads adds the reads whose errors lasted. If these may be correct, res is undecided.
func (t *table) addStoppedReads(res *check.Result) {
	res.Findings = t.findings(func(r *row) api.Comparison {
		var doubt api.Reason
		for _, reply := range r.Replies {
			if reply.Error == "" {
				continue
			}
			if doubt = api.DoubtOf(reply.Error); doubt == "" {
				return r.Errors
			}
		}
		if r.isLasting && r.Errors.Differs() {
			addDoubt(res, r.Name, doubt)
		}
		return api.Comparison{}
	}, t.failureFinding)
	for i := range res.Findings {
		res.Findings[i].Fields = nil // an error has none
	}
}

// addStoppedWrite is like addStoppedReads for a kind of write.
func (t *table) addStoppedWrite(res *check.Result, name string) {
	var doubt api.Reason
	certain := slices.DeleteFunc(slices.Clone(t.writes), func(w request) bool {
		if w.Name == name {
			doubt = cmp.Or(w.doubt(), doubt)
		}
		return w.doubt() != ""
	})
	found := stoppedWrite(name, certain, t.checkpoints)
	if found == nil && stoppedWrite(name, t.writes, t.checkpoints) != nil {
		addDoubt(res, name, doubt)
	}
	res.Findings = append(res.Findings, found...)
}

func addDoubt(res *check.Result, name string, doubt api.Reason) {
	res.Code = "the request " + name + " keeps failing"
	res.Reason = fmt.Sprintf("%s, but %s", res.Code, doubt)
}

// isStory reports whether the run followed a story, which needs no evidence but that of its steps.
func (t *table) isStory() bool { return api.ScriptOutcomeOf(t.in.History).Steps > 0 }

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

// failureFinding describes a row in which nodes give errors.
func (t *table) failureFinding(r *row) check.Finding {
	failing := nodesOf(slices.DeleteFunc(slices.Clone(r.Replies),
		func(reply api.Reply) bool { return reply.Error == "" }))
	evidence := "it had worked before"
	if len(r.Responses()) > 0 {
		evidence = "it worked on " + phrase.List(nodesOf(r.Responses()))
	}
	f := t.newFinding(class.RequestStoppedWorking, r, fmt.Sprintf(
		"The read %s failed on %s for %d s without faults, although %s.", r.Name, phrase.List(failing),
		r.Unchanged/time.Second, evidence))
	if len(failing) == 1 {
		f.Node = failing[0]
	}
	f.Text += "\nThe responses were:"
	addReplies(&f, r.Replies, nil, "")
	f.Text += t.describePasts(r.at, failing) + "\nIf only the leader answers this read, " +
		"add \"leader: true\". If the error is an ordinary refusal, add a rule with \"is: refused\"."
	return f
}
