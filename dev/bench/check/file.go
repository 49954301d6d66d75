package main

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/linearizability/register"
)

// save writes a history file of the operations on all keys and returns its path. The caller removes
// it.
func save(byKey [][]register.Op) (path string, err error) {
	type line struct {
		at  int64
		key int
		op  int32
		end bool
	}
	var lines []line
	for k, ops := range byKey {
		for _, e := range eventsOf(ops) {
			lines = append(lines, line{e.at, k, e.op, e.isReturn})
		}
	}
	slices.SortStableFunc(lines, func(a, b line) int { return int(a.at - b.at) })
	f, err := os.CreateTemp("", "raftcheck-bench-*.jsonl")
	if err != nil {
		return "", err
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			err = errors.Join(err, os.Remove(f.Name()))
		}
	}()
	r, err := history.NewRecorder(f, history.Header{Workload: "register", Model: "cas-register"})
	if err != nil {
		return "", err
	}
	for _, l := range lines {
		op := historyOp(&byKey[l.key][l.op], l.key, l.end, time.Duration(l.at))
		if err := r.Append(op); err != nil {
			return "", err
		}
	}
	return filepath.Clean(f.Name()), r.Close()
}

// historyOp returns the invocation or completion of an operation. Each operation has its own
// process.
func historyOp(o *register.Op, key int, end bool, at time.Duration) history.Op {
	op := history.Op{
		Process: history.Process(o.ID), Type: history.Invoke, Key: "k" + strconv.Itoa(key),
		F: "read", Time: at, Node: "n" + strconv.Itoa(int(o.ID)%5+1),
	}
	if o.Kind == register.Write {
		op.F, op.Value = "write", strconv.AppendInt(nil, int64(o.B), 10)
	}
	if !end {
		return op
	}
	op.Type = history.Ok
	switch {
	case o.Maybe:
		op.Type, op.Value, op.Error = history.Info, nil, "timeout"
	case o.Kind == register.Read && o.A == register.Absent:
		op.Value = json.RawMessage("null")
	case o.Kind == register.Read:
		op.Value = strconv.AppendInt(nil, int64(o.A), 10)
	}
	return op
}

// fromFile reads, indexes and checks a file as raftcheck check does.
func fromFile(path string) string {
	h, err := history.ReadFile(path)
	if err != nil {
		return err.Error()
	}
	checker := linearizability.NewChecker(linearizability.Options{})
	return checker.Check(context.Background(), &check.Input{History: h}).Validity.String()
}
