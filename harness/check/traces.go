package check

import (
	"context"
	"errors"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
)

// Traces returns the checkers of Raft's own promises, which no client can see. They read the events
// that nodes print to their logs; docs/reference/TRACE.md describes them. For a system that prints
// none, these promises are not observable.
//
// A trace consists of JSON objects, one a line, among whatever else a node prints:
//
//	{"seq":17,"node":"n1","ev":"become_leader","term":3,"index":120}
//
// seq counts from 1 in each process, which shows restarts and gaps.
func Traces() (all []Checker) {
	for _, rule := range trace.Rules() {
		kind := Safety
		if rule.AboutTiming {
			kind = Conduct
		}
		all = append(all, traceChecker{rule.Name, rule.Property, rule.Term, kind,
			func(_ *Input, traces *trace.Set) (trace.Result, error) { return rule.Check(traces), nil }})
	}
	return all
}

// ReexecutionName is the name of the checker that [Reexecution] returns.
const ReexecutionName = "re-execution"

// Reexecution returns a checker that replays the Raft log from the nodes' traces on a model of the
// store, and compares the responses that clients got with the model. effects translates the
// workload's operations into reads and changes of keys.
func Reexecution(effects Effects) Checker {
	return traceChecker{ReexecutionName, "the log, executed again, gives every client's answer",
		"log replay", Safety,
		func(in *Input, traces *trace.Set) (trace.Result, error) {
			return traces.Replay(in.History, trace.Effects(effects))
		}}
}

// ReadsTraces reports whether the named checker reads the traces of the nodes.
func ReadsTraces(checker string) bool {
	return checker == ReexecutionName ||
		slices.ContainsFunc(Traces(), func(c Checker) bool { return c.Name() == checker })
}

// traceChecker is a [Checker] that checks the traces of the nodes.
type traceChecker struct {
	name, property, term string
	kind                 Kind
	run                  func(*Input, *trace.Set) (trace.Result, error)
}

func (c traceChecker) Name() string { return c.name }

func (c traceChecker) promise() Promise {
	return Promise{Term: c.term, Kind: c.kind, Section: RaftSection, readsFiles: true}
}

// Check implements [Checker]. If a trace is incomplete because its log was too large, or is
// unusable, a violation may have gone unseen, so any result but Invalid becomes Unknown. Such a
// result has a finding for each unusable trace.
func (c traceChecker) Check(_ context.Context, in *Input) Result {
	traces, err := in.traceSet()
	why, hasNoTraces := errors.AsType[trace.SkipReason](err)
	switch {
	case hasNoTraces:
		return c.result(trace.Result{NotObservable: why})
	case errors.Is(err, errSharded):
		return notObservable(c.property, sharded)
	case err != nil:
		return unknown(c.property, "%v", err)
	}
	traced, err := c.run(in, traces)
	switch {
	case len(traces.Dropped) > 0 && len(traced.Findings) == 0:
		dropped := fromTraces(traces.Dropped)
		return Result{Property: c.property, Reason: dropped[0].Summary(), Findings: dropped}
	case len(traces.TruncatedNodes) > 0 && len(traced.Findings) == 0:
		return unknown(c.property, "%s", cutLogsReason(traces.TruncatedNodes))
	case err != nil:
		return Result{Property: c.property, Reason: err.Error(), Code: reason.CodeOf(err)}
	}
	return c.result(traced)
}

func (c traceChecker) result(traced trace.Result) Result {
	res := resultOf(c.property, traced.Summary, fromTraces(traced.Findings))
	if traced.NotObservable != "" {
		res.Skip(SkipReason(traced.NotObservable), traced.Details)
	}
	return res
}

// fromTraces converts the findings of package trace.
func fromTraces(traced []trace.Finding) (found []Finding) {
	for _, f := range traced {
		converted := Finding{Class: string(f.Class), Key: f.Key, Node: f.Node, Text: f.Text, Ops: f.Ops,
			Time: f.Time}
		if f.Line > 0 {
			converted.Log = &LogQuote{Number: f.Line}
		}
		if f.Expected != "" {
			converted.Wrong = &WrongResult{Op: f.Ops[0], Expected: f.Expected}
		}
		found = append(found, converted)
	}
	return found
}

// traceSet returns the traces of the voters. Checkers share them and must not change them.
func (in *Input) traceSet() (*trace.Set, error) {
	if in.Promises.Sharded {
		return nil, errSharded
	}
	in.traceCache.once.Do(func() {
		voters := in.Promises.Kinds.Voting(in.Promises.Nodes)
		in.traceCache.all, in.traceCache.err = trace.Read(in.Dir, voters, in.History)
	})
	return in.traceCache.all, in.traceCache.err
}
