package models

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// uniqueIDChecker checks that no id is generated twice.
var uniqueIDChecker = opcheck.Checker{ID: "unique ids", Property: "no id is generated twice",
	Evaluate: checkUniqueIDs}

func checkUniqueIDs(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	firstByID, invoked := map[string]int64{}, invocations(ev.Calls)
	for op := range ev.History.Ops.All() {
		if !op.Process.IsClient() || op.Type != history.Ok {
			continue
		}
		if op.F != "generate" {
			return "", fmt.Errorf("the model unique-ids has no function %q", op.F)
		}
		id := op.Key + "\n" + string(op.Value)
		earlier, isDuplicate := firstByID[id]
		if !isDuplicate {
			firstByID[id] = op.Index
			continue
		}
		ev.Add(check.Finding{Class: string(class.DuplicateID), Key: op.Key,
			Node: op.Node, Time: op.Time, Ops: []int64{invoked[earlier], invoked[op.Index]},
			Wrong: &check.WrongResult{Op: invoked[op.Index], Expected: "a new ID"},
			Text: fmt.Sprintf("Two requests both got the ID %s, although every ID must be unique.",
				opcheck.Short(op.Value))})
	}
	ev.Result.Summary = phrase.Count(len(firstByID), "different id")
	return "", nil
}
