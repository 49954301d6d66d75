// Package failure answers the questions that commands ask about failures, so that all commands give
// the same answers. It does not depend on reports or commands.
//
//   - Which failures does a run show? [Run] has its [Problem]s, each a symptom of a named failure.
//   - Is this the same failure, and could this run have shown it? [Target.Observe], and the
//     predicates in same_failure.go.
//   - How often does it show, and is it fixed? [Rate] and [Proof].
//   - Were there enough runs for a green result? [Tally.Shortfall].
//   - Does a new build show it more often than an old build? [Pairs].
package failure
