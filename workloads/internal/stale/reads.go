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
		Judge: func(ctx context.Context, j *opcheck.Judgement) (string, error) {
			return judgeReads(ctx, j, kindOf)
		}}
}

func judgeReads(ctx context.Context, j *opcheck.Judgement, kindOf func(string) Kind) (string, error) {
	all := slices.Collect(j.All())
	for _, op := range all {
		if j.History.Completion(&op.Call).FromRead {
			reduceToRead(op)
		}
	}
	objects, err := objectsOf(all, kindOf)
	if err != nil {
		return "", err
	}
	sessions := sessions{exits: exitsOf(j.History), of: map[history.Process]*session{}}
	var ages []time.Duration // of each read; 0 if it was not stale
	for _, op := range all {
		if ctx.Err() != nil {
			return "", errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		s, o := sessions.next(op, j.History.Invocation(&op.Call).Node), objects[op.Begin.Key]
		if op.Outcome != history.Ok || o == nil {
			continue
		}
		if op.Begin.F != "read" {
			if _, changes := o.valueOf[op]; changes {
				s.see(op, op)
			}
			continue
		}
		v, class, why := o.view(op)
		if class != "" {
			proof := []*opcheck.Operation{op}
			if v.impossible != nil {
				proof = append(proof, v.impossible)
			}
			j.Wrong(class, op, proof, "", "A read%s returned %s, although %s.", op.Key("of"),
				resultOf(op),
				why)
			continue
		}
		missed := o.oldestMissed(v, op)
		if ages = append(ages, 0); missed != nil {
			ages[len(ages)-1] = op.From - missed.To
		}
		if checkedPromise(j) == sut.Sequential {
			s.check(j, op, v, missed)
		}
		s.see(v.shows, op)
	}
	return summarize(j, ages), nil
}

// checkedPromise returns the part of the promise about reads that the history can show.
func checkedPromise(j *opcheck.Judgement) sut.Reads {
	if j.Promises.Attached.IsBalanced() {
		return sut.Eventual
	}
	return sut.Reads(j.Promises.Reads)
}

// reduceToRead replaces an operation whose answer was derived from a read by that read, if the
// answer shows what was read.
func reduceToRead(op *opcheck.Operation) {
	var cas struct{ Found json.RawMessage }
	switch {
	case op.Begin.F == "delete":
		op.Begin.F, op.Answer = "read", json.RawMessage(absent)
	case op.Begin.F == "cas" && json.Unmarshal(op.Answer, &cas) == nil && cas.Found != nil:
		op.Begin.F, op.Answer = "read", cas.Found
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
func summarize(j *opcheck.Judgement, ages []time.Duration) (untested string) {
	reads := len(ages)
	ages = slices.DeleteFunc(ages, func(age time.Duration) bool { return age == 0 })
	slices.Sort(ages)
	checked := string(checkedPromise(j))
	if j.Result.Term = checked + " reads"; checked != j.Promises.Reads {
		j.Result.Notes = append(j.Result.Notes, "sequential reads are not observable, and were "+
			"checked as eventual: a load balancer may spread a connection over several nodes")
	}
	j.Result.Summary = fmt.Sprintf("%d of %d reads were stale", len(ages), reads)
	figures := map[string]int64{"reads": int64(reads), "stale": int64(len(ages))}
	if len(ages) > 0 && j.History.Header.Times == "" { // other times show only an order
		median, most := ages[len(ages)/2], ages[len(ages)-1]
		j.Result.Summary += fmt.Sprintf(", by %.3f s (median) and at most %.3f s",
			median.Seconds(), most.Seconds())
		figures["median_age_ns"], figures["most_age_ns"] = int64(median), int64(most)
	}
	j.Result.Details = payload.JSON(figures)
	if reads == 0 {
		return j.Untested(ErrNoRead)
	}
	return ""
}
