package stale

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Checker returns the checker of reads that may be stale. It also measures how stale they were.
// kindOf says what is stored under a key.
func Checker(kindOf func(key string) Kind) check.Checker {
	return opcheck.Checker{ID: "reads", Evidence: check.AnyWrite,
		Property: "reads return what was written",
		Evaluate: func(ctx context.Context, ev *opcheck.Evaluation) (string, error) {
			return checkReads(ctx, ev, kindOf)
		}}
}

func checkReads(
	ctx context.Context, ev *opcheck.Evaluation, kindOf func(string) Kind,
) (string, error) {
	all := slices.Collect(ev.All())
	for _, op := range all {
		if ev.History.Completion(&op.Call).FromRead {
			reduceToRead(op)
		}
	}
	objects, err := objectsOf(all, kindOf)
	if err != nil {
		return "", err
	}
	sessions := newSessionTracker(ev.History)
	var ages []time.Duration // of each read; 0 if it was not stale
	for _, op := range all {
		if ctx.Err() != nil {
			return "", errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		s, o := sessions.sessionOf(op, ev.History.Invocation(&op.Call).Node), objects[op.Begin.Key]
		if op.Outcome != history.Ok || o == nil {
			continue
		}
		if op.Begin.F != "read" {
			if _, isChange := o.valueOf[op]; isChange {
				s.recordSighting(op, op)
			}
			continue
		}
		v, class, why := o.view(op)
		if class != "" {
			proof := []*opcheck.Operation{op}
			if v.relatedChange != nil {
				proof = append(proof, v.relatedChange)
			}
			ev.ReportWrong(class, op, proof, "", "A read%s returned %s, although %s.", op.KeyPhrase("of"),
				resultOf(op),
				why)
			continue
		}
		missed := o.oldestMissed(v, op)
		ages = append(ages, 0)
		if missed != nil {
			ages[len(ages)-1] = op.From - missed.To
		}
		if checkedPromise(ev) == sut.Sequential && s.check(ev, op, v, missed) && o.kind == Register {
			s.checkReturn(ev, op, o)
		}
		s.recordSighting(v.newestChange, op)
	}
	return summarize(ev, ages), nil
}

// checkedPromise returns the read consistency to check. Behind a load balancer a connection may
// reach several nodes, so only eventual consistency can be checked.
func checkedPromise(ev *opcheck.Evaluation) sut.Reads {
	if ev.Promises.Attached.IsBalanced() {
		return sut.Eventual
	}
	return sut.Reads(ev.Promises.Reads)
}

// reduceToRead handles a delete or a cas that was decided by a possibly stale read. If the response
// shows what was read, it turns op into that read.
func reduceToRead(op *opcheck.Operation) {
	var cas struct{ Found json.RawMessage }
	switch {
	case op.Begin.F == "delete":
		op.Begin.F, op.Response = "read", json.RawMessage(absent)
	case op.Begin.F == "cas" && json.Unmarshal(op.Response, &cas) == nil && cas.Found != nil:
		op.Begin.F, op.Response = "read", cas.Found
	}
}

// objectsOf returns the objects of all keys that have a kind.
func objectsOf(all []*opcheck.Operation, kindOf func(string) Kind) (map[string]*object, error) {
	objects := map[string]*object{}
	for _, op := range all {
		key := op.Begin.Key
		if objects[key] == nil {
			if kindOf(key) == Other {
				continue
			}
			objects[key] = newObject(kindOf(key))
		}
		if err := objects[key].add(op); err != nil {
			return nil, op.Errorf("%w", err)
		}
	}
	for _, o := range objects {
		slices.SortStableFunc(o.acknowledged, func(a, b *change) int { return cmp.Compare(a.To, b.To) })
	}
	return objects, nil
}

// summarize says how stale the reads were. The age of a stale read is the time from the
// acknowledgement of the oldest change that it lacks until the read began.
func summarize(ev *opcheck.Evaluation, ages []time.Duration) (untested string) {
	reads := len(ages)
	ages = slices.DeleteFunc(ages, func(age time.Duration) bool { return age == 0 })
	slices.Sort(ages)
	checked := string(checkedPromise(ev))
	ev.Result.Term = checked + " reads"
	if checked != ev.Promises.Reads {
		ev.Result.Notes = append(ev.Result.Notes, "sequential reads are not observable, and were "+
			"checked as eventual: a load balancer may spread a connection over several nodes")
	}
	ev.Result.Summary = fmt.Sprintf("%d of %d reads were stale", len(ages), reads)
	metrics := map[string]int64{"reads": int64(reads), "stale": int64(len(ages))}
	if len(ages) > 0 && ev.History.Header.Times == "" { // ages need real timestamps
		median, most := ages[len(ages)/2], ages[len(ages)-1]
		ev.Result.Summary += fmt.Sprintf(", by %.3f s (median) and at most %.3f s",
			median.Seconds(), most.Seconds())
		metrics["median_age_ns"], metrics["most_age_ns"] = int64(median), int64(most)
	}
	ev.Result.Details = payload.JSON(metrics)
	if reads == 0 {
		return ev.Untested(ErrNoRead)
	}
	return ""
}
