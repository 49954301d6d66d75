// Package confidence decides what repeated runs prove about a failure. Package failure says what a
// single run shows; this package has the statistics over many runs.
//
//   - How often does the failure occur? See [Rate] and [Sample].
//   - How many passing replays prove a fix? See [Rate.PassesNeeded] and [Proof].
//   - Does a new build fail more often than an old build? See [Pairs].
//   - Does the failure occur only in reused containers? See [ReuseCheck].
package confidence
