package models

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/judge"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// ConstantSum checks each read of all accounts in isolation: the sum must always be the same, and
// no balance may be negative unless overdraft is set. Balances alone do not show the order of
// transfers.
func ConstantSum(overdraft bool) judge.Checker {
	return judge.Checker{ID: "bank", Property: "transfers keep the sum of all accounts",
		Judge: func(_ context.Context, j *judge.Judgement) (untested string, err error) {
			return judgeSums(j, overdraft)
		}}
}

func judgeSums(j *judge.Judgement, overdraft bool) (untested string, err error) {
	reads := 0
	var before balances
	var first []*judge.Operation // the read that determined the sum
	for c := range j.All() {
		if c.Begin.F != "read" || c.Outcome != history.Ok {
			continue
		}
		held, err := accountsOf(c.Answer)
		if err != nil {
			return "", c.Errorf("%w", err)
		}
		if reads++; reads == 1 {
			if before = held; held.initial > 0 {
				before.sum = held.initial
			} else {
				first = []*judge.Operation{c}
			}
		}
		if class, text := held.judge(before.sum, overdraft); class != "" {
			j.Found(class, c, append(slices.Clone(first), c), "Process %v read all accounts%s (%s): %s",
				c.Begin.Process, judge.OnNode(c.Begin.Node), judge.Span(c.Call), text)
		}
	}
	j.Result.Summary = fmt.Sprintf("%d reads of all accounts, each by itself", reads)
	if reads == 0 {
		untested = "nobody read the accounts"
	}
	return untested, nil
}

// balances is the result of a read of all accounts.
type balances struct {
	held    map[string]int64
	sum     int64
	initial int64  // the initial total if the read comes from [Bank]; otherwise 0, for unknown
	garbage string // names an account whose value is not a valid balance
}

// accountsOf parses {"a":1,"b":2}, [1,2] for accounts that are numbered from 0, and an answer of
// [Bank].
func accountsOf(raw json.RawMessage) (l balances, err error) {
	l.held = map[string]int64{}
	var list []int64
	var steps []payload.Step
	switch {
	case json.Unmarshal(raw, &list) == nil && list != nil:
		for i, n := range list {
			l.held[strconv.Itoa(i)] = n
		}
	case json.Unmarshal(raw, &steps) == nil && steps != nil:
		for _, s := range steps {
			n, err := payload.Balance(s.Value)
			if err != nil {
				l.garbage = fmt.Sprintf("%s holds %.60s, which is not a balance.", s.Key, s.Value)
			}
			l.held[s.Key] = int64(n)
			l.initial += payload.InitialBalance
		}
	case json.Unmarshal(raw, &l.held) != nil || l.held == nil:
		return l, fmt.Errorf("%.60s does not give the balance of each account", raw)
	}
	for _, n := range l.held {
		l.sum += n
	}
	return l, nil
}

// judge reports what is wrong with a read, given the expected total. class is "" if the read is
// correct.
func (l *balances) judge(before int64, overdraft bool) (class, text string) {
	if l.garbage != "" {
		return "garbage", l.garbage
	}
	for _, name := range slices.Sorted(maps.Keys(l.held)) {
		if n := l.held[name]; n < 0 && !overdraft {
			return "overdrawn", fmt.Sprintf("%s holds %d, and no transfer takes more than there is.",
				name, n)
		}
	}
	if l.sum != before {
		return "wrong sum", fmt.Sprintf("they hold %d together, and held %d before.", l.sum, before)
	}
	return "", ""
}
