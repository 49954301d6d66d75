package models

import (
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// Reasons why a history lacks the responses that a model needs.
var (
	errNoOperations = &reason.Error{Code: "there are no operations to judge",
		Text: "the history has no operations to check"}
	errNoSuccess = &reason.Error{Code: "no operation succeeded: there are no answers to check",
		Text: "no operation succeeded, so there is no response to check; look at the clients' errors"}
	errNoAccountRead = &reason.Error{Code: "nobody read the accounts",
		Text: "no read of all accounts succeeded, so their sum was not checked; look at the clients' " +
			"errors, or run the test for longer"}
	errNoMultiKeyRead = &reason.Error{Code: "nobody read several keys at once",
		Text: "no read of several keys succeeded, so it was not checked whether clients see writes " +
			"in the same order; add multi-key reads to the test"}
	errNoElementRead = &reason.Error{Code: "no element was ever read",
		Text: "no read returned an element, so the sets were not tested; look at the clients' " +
			"errors, or run the test for longer"}
	errNoFinalRead = &reason.Error{Code: "no final read succeeded after all had been added",
		Text: "no final read succeeded after the last add, so a lost add would not show; end the " +
			"test with final reads",
		BlockedBy: cause.BlockedByOutage}
)

// unreadElements returns the reason for an Unknown result if n elements, such as e, were added
// after the last read.
func unreadElements(n int, e *element) *reason.Error {
	return &reason.Error{
		Code: fmt.Sprintf("%d elements cannot be judged: %s of %s was acknowledged, and nobody read "+
			"the set after that", n, e.value, e.add.Begin.Key),
		Text: fmt.Sprintf("%s had no later read, so the loss of element %s%s would go unnoticed; "+
			"end the test with a read of each set", phrase.Count(n, "acknowledged add"),
			opcheck.Short(e.value), e.add.KeyPhrase("from")),
		BlockedBy: cause.BlockedByOutage}
}

// unmarkedLastRead returns the reason for an Unknown result if the last read misses a write, and
// the history does not say whether that read is a final read.
func unmarkedLastRead(at time.Duration) *reason.Error {
	const advice = "--map 'final=CONDITION' marks the final reads, and 'final=false' says that " +
		"there are none"
	return &reason.Error{
		Code: "the verdict depends on this: the last read of a register, at " +
			fmt.Sprintf("%.6f s", at.Seconds()) +
			", still lacks a write, which is lost if that is a final read; " + advice,
		Text: "the last read of a register, at " + phrase.Time(at) + ", missed a write, which is a " +
			"violation only if it was a final read; " + advice}
}
