package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/limit"
)

// callChecker is a [check.Checker] for the calls of clients.
type callChecker struct {
	name, property string
	// judge adds the violations to j. untested says why the calls show nothing, or is empty. After an
	// error the result is Unknown.
	judge func(ctx context.Context, j *judgement) (untested string, err error)
}

// judgement holds the input of a checker and its findings.
type judgement struct {
	*check.Input
	calls   []history.Call
	res     check.Result   // its reason may be empty: then the classes are the reason
	classes map[string]int // how many violations of each class there are
}

// call is a client operation with its invocation and its answer.
type call struct {
	history.Call
	begin  history.Op
	answer json.RawMessage // nil if there is none
}

func (j *judgement) call(i int32) *call {
	c := &j.calls[i]
	return &call{*c, j.History.Invocation(c), j.History.Completion(c).Value}
}

// all returns the calls in order of invocation.
func (j *judgement) all() iter.Seq[*call] {
	return func(yield func(*call) bool) {
		for i := range j.calls {
			if !yield(j.call(int32(i))) {
				return
			}
		}
	}
}

// errorf returns an error about c.
func (c *call) errorf(format string, args ...any) error {
	return fmt.Errorf("operation %d: %w", c.begin.Index, fmt.Errorf(format, args...))
}

// byKey holds what a checker knows of each key, in the order in which keys were first used.
type byKey[T any] struct {
	all []*T
	at  map[string]*T
}

func (b *byKey[T]) of(key string) *T {
	if b.at == nil {
		b.at = map[string]*T{}
	}
	if b.at[key] == nil {
		b.at[key] = new(T)
		b.all = append(b.all, b.at[key])
	}
	return b.at[key]
}

// add counts a violation, and keeps the first ones of each class.
func (j *judgement) add(f check.Finding) {
	if j.classes[f.Class]++; j.classes[f.Class] <= limit.FindingsOfClass.Value() {
		j.res.Findings = append(j.res.Findings, f)
	}
}

// found adds a violation that c shows, alone or together with the calls in proof.
func (j *judgement) found(class string, c *call, proof []*call, format string, args ...any) {
	j.add(findingOf(class, c, proof, format, args...))
}

func findingOf(
	class string, c *call, proof []*call, format string, args ...any,
) check.Finding {
	f := check.Finding{Class: class, Key: c.begin.Key, Node: c.begin.Node, Time: c.From,
		Text: fmt.Sprintf(format, args...)}
	if proof == nil {
		proof = []*call{c}
	}
	for _, p := range proof {
		f.Ops = append(f.Ops, p.begin.Index)
	}
	return f
}

// Name implements [check.Checker].
func (c callChecker) Name() string { return c.name }

// Check implements [check.Checker].
func (c callChecker) Check(ctx context.Context, in *check.Input) check.Result {
	j := &judgement{Input: in, res: check.Result{Property: c.property}, classes: map[string]int{}}
	var untested string
	var err error
	if j.calls, err = in.History.Calls(); err == nil {
		untested, err = c.judge(ctx, j)
	}
	switch {
	case err != nil:
		return check.Result{Property: c.property, Reason: err.Error()}
	case len(j.res.Findings) > 0:
		j.res.Validity, j.res.Reason = check.Invalid, cmp.Or(j.res.Reason, classCounts(j.classes))
	case untested != "":
		j.res.Reason = untested
	default:
		j.res.Validity = check.Valid
	}
	return j.res
}
