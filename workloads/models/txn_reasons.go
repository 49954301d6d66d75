package models

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// The reasons why a check of transactions has no verdict.

var (
	errTooManyOrders = &reason.Error{
		Code: "too many orders of writes",
		Text: "the search for an order of the writes reached its limit (read keys more often)",
	}
	errSessionsUnchecked = &reason.Error{
		Code: "the order of sessions was not checked",
		Text: "the transactions are serializable, but the order of sessions could not be checked",
	}
)

func repeatedWrite(key, value string, first, second int32) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("%.60s is written to %.60s twice, by operations %d and %d, so that a read "+
			"does not say which write it saw", value, key, first, second),
		Text: fmt.Sprintf("the check could not decide, because %s was written to %s twice (make "+
			"every written value unique)", phrase.Inline(value), phrase.InlineKey(key)),
	}
}

func unorderedWrites(blind int) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("no anomaly was found, but %d writes did not read what they replaced, so "+
			"that not every order is known", blind),
		Text: fmt.Sprintf("the order of %s is unknown, because transactions wrote keys without "+
			"reading them first", phrase.Count(blind, "write")),
	}
}

func undecidedBySearch(promised txn.Consistency) *reason.Error {
	return &reason.Error{
		Code: "they are not serializable, but the model does not require that",
		Text: fmt.Sprintf("the transactions are not serializable, which need not be a bug "+
			"under %s", promised),
	}
}
