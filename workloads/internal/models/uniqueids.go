package models

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/workloads/internal/judge"
)

// uniqueIDChecker checks that no id is generated twice.
var uniqueIDChecker = judge.Checker{ID: "unique ids", Property: "no id is generated twice",
	Judge: judgeIDs}

func judgeIDs(_ context.Context, j *judge.Judgement) (untested string, err error) {
	first := map[string]int64{}
	for op := range j.History.Ops.All() {
		if !op.Process.IsClient() || op.Type != history.Ok {
			continue
		}
		if op.F != "generate" {
			return "", fmt.Errorf("the model unique-ids has no function %q", op.F)
		}
		id := op.Key + "\n" + string(op.Value)
		earlier, again := first[id]
		if !again {
			first[id] = op.Index
			continue
		}
		before := j.History.Ops.At(int(earlier))
		j.Add(check.Finding{Class: string(class.DuplicateID), Key: op.Key,
			Node: op.Node, Time: op.Time, Ops: []int64{earlier, op.Index},
			Text: fmt.Sprintf("Process %v got the id %.200s at %s, and process %v got it again at %s.",
				before.Process, op.Value, judge.Time(before.Time), op.Process, judge.Time(op.Time))})
	}
	j.Result.Summary = fmt.Sprintf("%d different ids", len(first))
	return "", nil
}
