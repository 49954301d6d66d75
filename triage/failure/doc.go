// Package failure answers the questions that commands ask about failures, so that all commands give
// the same answers. It does not depend on reports or commands.
//
// A failure is a named kind of misbehaviour, such as "lost update". A [Problem] is one symptom of a
// failure, as a checker reported it. Several problems may belong to the same failure.
//
//   - Which failures does a run show? See [Run.List].
//   - Is this the same failure, and could this run have shown it? See [HasName] and
//     [Target.Observe].
//   - Did enough runs of a search have a verdict for a green result? See [Tally.Shortfall].
//
// Package ledger decides how often a failure occurs, and whether it is fixed.
package failure
