package mvcc

import "github.com/raftcheck/raftcheck/harness/finding/reason"

// Reasons why the search cannot decide.
var (
	errNotEmpty = &reason.Error{
		Code: "the store was not empty when the history began, or requests are missing: no request " +
			"created the first revisions",
		Text: "no request created the first revisions, so the store was not empty or requests are " +
			"missing; record every request, starting with an empty store"}
	errTooManyOrders = &reason.Error{
		Code: "there are too many orders in which changes without an answer can have taken effect",
		Text: "the writes without a response can have taken effect in too many orders to try; record " +
			"a history with fewer timeouts"}
)
