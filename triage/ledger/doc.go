// Package ledger decides what many runs prove about one failure. Replays, regression files, nights
// and the release gate only choose their next run, and add what it has shown.
//
// An [Entry] says that runs have shown the failure, have passed, or could not have shown it. A
// [Round] has the entries of one command or night, in any order, and a [Series] fills a round with
// the runs of a plan. A [Record] sums up the earlier rounds, and is what files store.
//
//   - How often does the failure occur? See [Round.Rate] and [Record.Rate].
//   - Is it fixed, and how many passes are left? See [Record.Status].
//   - Is this the same build? See [Inputs].
package ledger
