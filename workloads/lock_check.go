package workloads

import (
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/models"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// lockChecker checks locks and the keys that they guard. Taking a lock, releasing it and writing to
// the key that checks tokens are each a transaction that replaces what was read. So the order of
// versions is known, and the check is exact except for times: each step of a hold gets the time
// interval of the whole hold. In addition, no token may be given to two holders, and no write with
// an older token may replace a write with a newer token.
//
// The store promises nothing about the guarded key that does not check tokens. The result only
// counts how often a holder whose lease had ended replaced a newer write there.
var lockChecker = opcheck.Checker{ID: "lock", Evidence: check.FinalReads,
	Property: "a token protects what a lock guards",
	Judge:    judgeLocks}

// lockJudge collects the transactions and the violations.
type lockJudge struct {
	*opcheck.Judgement
	txnCalls []history.Call // the call of the transaction at the same index
	txns     []txn.Txn
	byID     map[string]int                   // holds without a response, by holder
	tokens   map[[2]string]*opcheck.Operation // the tokens given, by lock

	holds, lapsed, refused, unprotected int
}

func judgeLocks(_ context.Context, all *opcheck.Judgement) (untested string, err error) {
	j := &lockJudge{Judgement: all, byID: map[string]int{}, tokens: map[[2]string]*opcheck.Operation{}}
	for c := range j.All() {
		if err := j.decode(c); err != nil {
			return "", c.Errorf("%w", err)
		}
	}
	inferWrites(j.txns, j.byID)
	untested = models.CheckDependencies(j.Judgement, txn.StrictSerializable, j.txnCalls, j.txns)
	j.Result.Summary = fmt.Sprintf("locks were held %s, %d of them past the lease; fencing "+
		"tokens blocked %s; on the unfenced key, %s overwrote a newer write",
		phrase.Count(j.holds, "time"), j.lapsed, phrase.Count(j.refused, "write"),
		phrase.Count(j.unprotected, "write"))
	j.Result.Details = payload.JSON(map[string]int{"holds": j.holds, "lapsed": j.lapsed,
		"refused_by_token": j.refused, "unprotected_overwrites": j.unprotected})
	if j.holds == 0 && untested == "" {
		untested = j.Untested(errNoLock)
	}
	return untested, nil
}

// decode converts an operation to transactions.
func (j *lockJudge) decode(c *opcheck.Operation) error {
	switch {
	case c.Begin.F != "read" && c.Begin.F != "hold":
		return fmt.Errorf("a lock has no function %q", c.Begin.F)
	case c.Outcome == history.Fail:
		return nil
	case c.Begin.F == "read":
		if c.Outcome != history.Ok || strings.HasPrefix(c.Begin.Key, lockKeys[2]) {
			return nil
		}
		values, err := models.ReadValues(c.Answer)
		j.add(c, history.Ok, txn.Step{Kind: txn.Read, Key: c.Begin.Key, Values: values})
		return err
	}
	answer, known := decodeHoldResult(c.Answer)
	if !known {
		if c.Outcome == history.Ok {
			return fmt.Errorf("%.60s is not an answer to a hold", c.Answer)
		}
		j.byID[string(c.Begin.Value)] = len(j.txns)
		j.add(c, history.Info)
		return nil
	}
	j.change(c, c.Begin.Key, &answer.Lock)
	if c.Outcome == history.Ok {
		j.hold(c, &answer)
	}
	return nil
}

// add adds a part of a call as a transaction with an outcome of its own.
func (j *lockJudge) add(c *opcheck.Operation, how history.Type, steps ...txn.Step) {
	part := c.Call
	part.Outcome = how
	j.txnCalls, j.txns = append(j.txnCalls, c.Call), append(j.txns, models.TxnDuring(&part, steps...))
}

// change adds a read of the old value and a write of the new one. Refused changes are ignored.
func (j *lockJudge) change(c *opcheck.Operation, key string, ch *keyChange) {
	if ch == nil || ch.Outcome == "refused" {
		return
	}
	read := txn.Step{Kind: txn.Read, Key: key}
	if ch.Found != nil {
		read.Values = []string{jsonText(*ch.Found)}
	}
	how := history.Ok
	if ch.Outcome == "unknown" {
		how = history.Info
	}
	j.add(c, how, read, txn.Step{Kind: txn.Write, Key: key, Value: jsonText(ch.Wrote)})
}

// hold checks a lock that was taken.
func (j *lockJudge) hold(c *opcheck.Operation, a *holdResult) {
	j.holds++
	j.change(c, lockKeys[1]+strings.TrimPrefix(c.Begin.Key, lockKeys[0]), a.Fenced)
	j.change(c, c.Begin.Key, a.Released)
	if a.Lapsed {
		j.lapsed++
	}
	token := [2]string{c.Begin.Key, fmt.Sprint(a.Token)}
	if other, twice := j.tokens[token]; twice {
		f := opcheck.FindingOf(class.OneTokenForTwo, c, []*opcheck.Operation{c, other},
			"Two holders%s both got the fencing token %d, although each must get a new token.",
			c.Key("of"), a.Token)
		j.Result.Findings = append(j.Result.Findings, c.Marked(f, "a new token"))
	}
	j.tokens[token] = c
	if a.Fenced != nil {
		found, _ := lockParts(a.Fenced.Found)
		switch {
		case a.Fenced.Outcome == "written" && found > a.Token:
			f := opcheck.FindingOf(class.OldTokenAccepted, c, nil, "A holder%s with fencing token %d "+
				"overwrote a write with the newer token %d, instead of being rejected.", c.Key("of"),
				a.Token,
				found)
			j.Result.Findings = append(j.Result.Findings, c.Marked(f, "a rejected write"))
		case a.Fenced.Outcome == "refused" && found > a.Token:
			j.refused++
		}
	}
	if a.Open != nil && a.Open.Outcome == "written" {
		if found, _ := lockParts(a.Open.Found); found > a.Token {
			j.unprotected++
		}
	}
}
