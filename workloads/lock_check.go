package workloads

import (
	"context"
	"fmt"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/models"
)

// lockChecker checks locks and the keys that they guard. Taking a lock, releasing it and writing to
// the key that checks tokens are each a transaction that replaces what was read. So the order of
// versions is known, and the transactions are checked for strict serializability. Only their times
// are imprecise: each gets the time interval of the whole hold. In addition, no token may be given
// to two holders, and no write with an older token may replace a write with a newer token.
//
// The store promises nothing about the guarded key that does not check tokens. The result only
// counts how often a holder whose lease had ended replaced a newer write there.
var lockChecker = opcheck.Checker{ID: "lock", Evidence: check.FinalReads,
	Property: "a token protects what a lock guards",
	Evaluate: checkLocks}

// lockEvaluation is the state of [lockChecker]. It converts operations to transactions and counts
// the holds.
type lockEvaluation struct {
	*opcheck.Evaluation
	txnCalls []history.Call // the call of the transaction at the same index
	txns     []txn.Txn
	// by holder, the index in txns of a hold without a response
	unrecordedByID map[string]int
	tokens         map[lockToken]*opcheck.Operation // the hold that got each token

	holds              int // successful holds
	lapsedHolds        int // holds that outlasted their lease
	blockedWrites      int // writes that a newer fencing token blocked
	unfencedOverwrites int // writes to the unfenced key that replaced a newer write
}

// lockToken is a fencing token of one lock.
type lockToken struct {
	lock  string
	token int
}

func checkLocks(_ context.Context, base *opcheck.Evaluation) (untested string, err error) {
	ev := &lockEvaluation{Evaluation: base, unrecordedByID: map[string]int{},
		tokens: map[lockToken]*opcheck.Operation{}}
	for c := range ev.All() {
		if err := ev.decode(c); err != nil {
			return "", c.Errorf("%w", err)
		}
	}
	inferWrites(ev.txns, ev.unrecordedByID)
	untested = models.CheckDependencies(ev.Evaluation, txn.StrictSerializable, ev.txnCalls, ev.txns)
	ev.Result.Summary = fmt.Sprintf("locks were held %s, %d of them past the lease; fencing "+
		"tokens blocked %s; on the unfenced key, %s overwrote a newer write",
		phrase.Count(ev.holds, "time"), ev.lapsedHolds, phrase.Count(ev.blockedWrites, "write"),
		phrase.Count(ev.unfencedOverwrites, "write"))
	ev.Result.Details = payload.JSON(map[string]int{"holds": ev.holds, "lapsed": ev.lapsedHolds,
		"refused_by_token": ev.blockedWrites, "unprotected_overwrites": ev.unfencedOverwrites})
	if ev.holds == 0 && untested == "" {
		untested = ev.Untested(errNoLock)
	}
	return untested, nil
}

// decode converts an operation to transactions.
func (ev *lockEvaluation) decode(c *opcheck.Operation) error {
	switch {
	case c.Begin.F != "read" && c.Begin.F != "hold":
		return fmt.Errorf("a lock has no function %q", c.Begin.F)
	case c.Outcome == history.Fail:
		return nil
	case c.Begin.F == "read":
		if c.Outcome != history.Ok || strings.HasPrefix(c.Begin.Key, unfencedPrefix) {
			return nil
		}
		values, err := models.ReadValues(c.Response)
		ev.addTxn(c, history.Ok, txn.Step{Kind: txn.Read, Key: c.Begin.Key, Values: values})
		return err
	}
	response, known := decodeHoldResult(c.Response)
	if !known {
		if c.Outcome == history.Ok {
			return fmt.Errorf("%.60s is not an answer to a hold", c.Response)
		}
		ev.unrecordedByID[string(c.Begin.Value)] = len(ev.txns)
		ev.addTxn(c, history.Info)
		return nil
	}
	ev.addChange(c, c.Begin.Key, &response.Lock)
	if c.Outcome == history.Ok || response.Released != nil { // the hold went through all its steps
		ev.checkHold(c, &response)
	}
	return nil
}

// addTxn adds a part of a call as a transaction with an outcome of its own.
func (ev *lockEvaluation) addTxn(c *opcheck.Operation, outcome history.Type, steps ...txn.Step) {
	part := c.Call
	part.Outcome = outcome
	ev.txnCalls = append(ev.txnCalls, c.Call)
	ev.txns = append(ev.txns, models.TxnDuring(&part, steps...))
}

// addChange adds a read of the old value and a write of the new one. Refused changes are ignored.
func (ev *lockEvaluation) addChange(c *opcheck.Operation, key string, ch *keyChange) {
	if ch == nil || ch.Outcome == changeRefused {
		return
	}
	read := txn.Step{Kind: txn.Read, Key: key}
	if ch.Found != nil {
		read.Values = []string{jsonText(*ch.Found)}
	}
	outcome := history.Ok
	if ch.Outcome == changeUnknown {
		outcome = history.Info
	}
	ev.addTxn(c, outcome, read, txn.Step{Kind: txn.Write, Key: key, Value: jsonText(ch.Wrote)})
}

// checkHold records the writes of a successful hold, and checks its fencing token.
func (ev *lockEvaluation) checkHold(c *opcheck.Operation, result *holdResult) {
	ev.holds++
	ev.addChange(c, fencedPrefix+strings.TrimPrefix(c.Begin.Key, lockPrefix), result.Fenced)
	ev.addChange(c, c.Begin.Key, result.Released)
	if result.Lapsed {
		ev.lapsedHolds++
	}
	token := lockToken{c.Begin.Key, result.Token}
	if other, twice := ev.tokens[token]; twice {
		f := opcheck.FindingOf(class.OneTokenForTwo, c, []*opcheck.Operation{c, other},
			"Two holders%s both got the fencing token %d, although each must get a new token.",
			c.KeyPhrase("of"), result.Token)
		ev.Result.Findings = append(ev.Result.Findings, c.MarkWrong(f, "a new token"))
	}
	ev.tokens[token] = c
	if result.Fenced != nil {
		foundToken, _ := parseLockValue(result.Fenced.Found)
		switch {
		case result.Fenced.Outcome == changeWritten && foundToken > result.Token:
			f := opcheck.FindingOf(class.OldTokenAccepted, c, nil, "A holder%s with fencing token %d "+
				"overwrote a write with the newer token %d, instead of being rejected.", c.KeyPhrase("of"),
				result.Token, foundToken)
			ev.Result.Findings = append(ev.Result.Findings, c.MarkWrong(f, "a rejected write"))
		case result.Fenced.Outcome == changeRefused && foundToken > result.Token:
			ev.blockedWrites++
		}
	}
	if result.Unfenced != nil && result.Unfenced.Outcome == changeWritten {
		if foundToken, _ := parseLockValue(result.Unfenced.Found); foundToken > result.Token {
			ev.unfencedOverwrites++
		}
	}
}
