package models

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// ConstantSum checks each read of all accounts in isolation: the sum must always be the same, and
// no balance may be negative unless overdraft is set. Balances alone do not show the order of
// transfers.
func ConstantSum(overdraft bool) opcheck.Checker {
	return opcheck.Checker{ID: "bank", Property: "transfers keep the sum of all accounts",
		Evaluate: func(_ context.Context, ev *opcheck.Evaluation) (untested string, err error) {
			return checkSums(ev, overdraft)
		}}
}

func checkSums(ev *opcheck.Evaluation, overdraft bool) (untested string, err error) {
	total, err := trueSum(ev)
	if err != nil {
		return "", err
	}
	reads := 0
	for c := range ev.All() {
		if c.Begin.F != "read" || c.Outcome != history.Ok || c.Begin.Process == history.Initial {
			continue
		}
		accounts, err := parseBalances(c.Response)
		if err != nil {
			return "", c.Errorf("%w", err)
		}
		reads++
		accounts.check(ev, c, total, overdraft)
	}
	ev.Result.Summary = phrase.Count(reads, "read") + " of all accounts, checked individually"
	if total.assumption != "" {
		ev.Result.Summary += fmt.Sprintf("; the correct sum is assumed to be %d (set it with --initial)",
			total.sum)
	}
	if reads == 0 {
		untested = ev.Untested(errNoAccountRead)
	}
	return untested, nil
}

// expectedSum is the sum that every read must show.
type expectedSum struct {
	sum        int64
	read       *opcheck.Operation // shows the sum; nil if the workload defines it
	assumption string             // why the read is trusted; empty if the sum is known
}

// trueSum returns the sum of the accounts. If the history does not state it, trueSum trusts the
// first read that overlaps no transfer, or else the sum that most reads show.
func trueSum(ev *opcheck.Evaluation) (mostRead expectedSum, err error) {
	var candidate expectedSum // the first read that no transfer has overlapped so far
	votes, busyUntil := map[int64]int{}, time.Duration(-1)
	for c := range ev.All() {
		if candidate.read != nil && candidate.read.To < c.From {
			break
		}
		if c.Begin.F != "read" && c.Outcome != history.Fail {
			candidate, busyUntil = expectedSum{}, max(busyUntil, c.To)
		}
		if c.Begin.F != "read" || c.Outcome != history.Ok {
			continue
		}
		accounts, err := parseBalances(c.Response)
		switch {
		case err != nil:
			return mostRead, c.Errorf("%w", err)
		case accounts.initial > 0:
			return expectedSum{sum: accounts.initial}, nil
		case c.Begin.Process == history.Initial:
			return expectedSum{sum: accounts.sum, read: c}, nil
		case busyUntil < c.From && (candidate.read == nil || c.To < candidate.read.To):
			candidate = expectedSum{accounts.sum, c, "it is from the first read that overlaps no transfer"}
		}
		if votes[accounts.sum]++; mostRead.read == nil || votes[accounts.sum] > votes[mostRead.sum] {
			mostRead = expectedSum{accounts.sum, c, "no other sum was read more often"}
		}
	}
	return cmp.Or(candidate, mostRead), nil
}

// balances is the result of a read of all accounts.
type balances struct {
	byAccount map[string]int64
	sum       int64
	initial   int64  // the initial total if the read comes from the bank workload; otherwise 0
	garbage   string // names an account whose value is not a valid balance
}

// parseBalances parses a read of all accounts in one of three forms: {"a":1,"b":2}, [1,2] for
// accounts that are numbered from 0, or the transaction steps that the bank workload returns.
func parseBalances(raw json.RawMessage) (b balances, err error) {
	b.byAccount = map[string]int64{}
	var list []int64
	var steps []payload.Step
	switch {
	case json.Unmarshal(raw, &list) == nil && list != nil:
		for i, n := range list {
			b.byAccount[strconv.Itoa(i)] = n
		}
	case json.Unmarshal(raw, &steps) == nil && steps != nil:
		for _, s := range steps {
			n, err := payload.Balance(s.Value)
			if err != nil {
				b.garbage = opcheck.Short(s.Value) + " for account " + opcheck.Short(s.Key)
			}
			b.byAccount[s.Key] = int64(n)
			b.initial += payload.InitialBalance
		}
	case json.Unmarshal(raw, &b.byAccount) != nil || b.byAccount == nil:
		return b, fmt.Errorf("%.60s does not give the balance of each account", raw)
	}
	for _, n := range b.byAccount {
		b.sum += n
	}
	return b, nil
}

// check reports what is wrong with the read c, which returned b.
func (b *balances) check(
	ev *opcheck.Evaluation, c *opcheck.Operation, total expectedSum, overdraft bool,
) {
	if b.garbage != "" {
		ev.ReportWrong(class.Garbage, c, nil, "a balance", "A read returned %s instead of a balance.",
			b.garbage)
		return
	}
	for _, name := range slices.Sorted(maps.Keys(b.byAccount)) {
		if n := b.byAccount[name]; n < 0 && !overdraft {
			ev.ReportWrong(class.Overdrawn, c, nil, "balances of 0 or more",
				"A read returned a balance of %d "+
					"for account %s, although no transfer may overdraw an account.", n, opcheck.Short(name))
			return
		}
	}
	if b.sum == total.sum {
		return
	}
	proof := []*opcheck.Operation{c}
	if total.read != nil {
		proof = []*opcheck.Operation{total.read, c}
	}
	why := fmt.Sprintf("transfers must keep the total at %d.", total.sum)
	if total.assumption != "" {
		why = fmt.Sprintf("another read returned %d and transfers must not change the total.\n"+
			"The total of %[1]d is assumed to be right, since %s; --initial sets the true sum.",
			total.sum,
			total.assumption)
	}
	ev.ReportWrong(class.WrongSum, c, proof, fmt.Sprint("a total of ", total.sum),
		"A read of all accounts returned a total of %d, although %s", b.sum, why)
}
