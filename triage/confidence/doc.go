// Package confidence has the statistics of failure rates. Package ledger counts the runs.
//
//   - How many passes make a fix likely? See [Rate.PassesNeeded].
//   - Does a new build fail more often than an old build? See [Pairs].
package confidence
