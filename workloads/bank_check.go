package workloads

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// bankOrderChecker checks transfers and reads at the promised isolation level. Each version of an
// account names the transfer that wrote it, and each transfer reads what it overwrites, so the
// check is exact. The completion of an unanswered transfer says what it would have written. If the
// run was cut short and there is no completion, the writes are inferred from the reads that
// returned them.
var bankOrderChecker = opcheck.Checker{ID: "snapshots", Evidence: check.FinalReads,
	Property: "transfers and snapshots of all accounts are linearizable", Evaluate: checkTransfers}

func checkTransfers(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
	txns := make([]txn.Txn, 0, len(ev.Calls))
	unrecordedByID := map[string]int{} // transfers whose writes are not in the history
	for c := range ev.All() {
		t := models.TxnDuring(&c.Call)
		value := c.Begin.Value
		if c.Done >= 0 {
			value = c.Response
		}
		var steps []payload.Step
		if c.Begin.F == "balance" {
			if t.Fate == txn.Committed {
				steps = []payload.Step{{F: "r", Key: c.Begin.Key, Value: value}}
			}
			value = payload.JSON(steps)
		}
		if json.Unmarshal(value, &steps) == nil {
			if t.Steps, err = models.TxnSteps(steps); err != nil {
				return "", c.Errorf("%w", err)
			}
		} else {
			var tr transfer
			if err := json.Unmarshal(value, &tr); err != nil || t.Fate == txn.Committed {
				return "", c.Errorf("a bank has no %s of %.60s", c.Begin.F, value)
			}
			unrecordedByID[strconv.Itoa(tr.ID)] = len(txns)
		}
		txns = append(txns, t)
	}
	inferWrites(txns, unrecordedByID)
	promised := txn.Consistency(ev.Promises.Consistency)
	if !promised.IsStrict() {
		ev.Result.Property = "transfers and snapshots of all accounts are " + string(promised)
		ev.Result.Term = ev.Result.Property // the default term would claim the strict guarantee
	}
	return models.CheckDependencies(ev, promised, ev.Calls, txns), nil
}

// inferWrites adds the writes of transfers that left no record of them, taken from the reads that
// returned these writes. It also marks a transfer without a response as committed if a read
// returned what it wrote and its own reads are known. unrecordedByID maps the ID of each transfer
// without recorded writes to its index in txns.
func inferWrites(txns []txn.Txn, unrecordedByID map[string]int) {
	writerOf := map[[2]string]int{}
	var readers []int
	for i := range txns {
		if txns[i].Fate != txn.Aborted {
			readers = append(readers, i)
		}
		for _, s := range txns[i].Steps {
			if s.Kind == txn.Write {
				writerOf[[2]string{s.Key, s.Value}] = i
			}
		}
	}
	for _, i := range readers {
		for _, s := range txns[i].Steps {
			if s.Kind != txn.Read || len(s.Values) == 0 {
				continue
			}
			writerIndex, hasWriter := writerOf[[2]string{s.Key, s.Values[0]}]
			// A stored value has the form "balance:id", or "token:holder" for the lock workload.
			id := strings.Split(strings.Trim(s.Values[0], `"`)+":", ":")[1]
			if unrecorded, isUnrecorded := unrecordedByID[id]; !hasWriter && isUnrecorded {
				write := txn.Step{Kind: txn.Write, Key: s.Key, Value: s.Values[0]}
				txns[unrecorded].Steps = append(txns[unrecorded].Steps, write)
				writerOf[[2]string{s.Key, s.Values[0]}] = unrecorded
			} else if hasWriter && txns[writerIndex].Fate == txn.Open && hasKnownReads(&txns[writerIndex]) {
				txns[writerIndex].Fate = txn.Committed
			}
		}
	}
}

// hasKnownReads reports whether the history says what a transaction read.
func hasKnownReads(t *txn.Txn) bool { return len(t.Steps) > 0 && t.Steps[0].Kind == txn.Read }
