package check

import (
	"cmp"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// This file builds the reasons for Unknown verdicts about crashes, outages and recovery. Each has a
// text for people, which may be reworded, and a code. The code reads like a sentence too, but it
// identifies the reason in stored results and must never change; see package reason.

// crashPossiblyExempt returns the reason for a crash that a disk fault may or may not explain.
func crashPossiblyExempt(node string, q *LogQuote) reason.Error {
	return reason.Error{
		Code: fmt.Sprintf("%s printed in line %d of its log: %s; it is not known which of its "+
			"processes did, and a broken disk would excuse only some of them", node, q.Number, q.Line),
		Text: fmt.Sprintf(`%s crashed with "%s", but an injected disk fault may excuse that crash; `+
			"read its log at line %d", node, cause.Readable(q.Line), q.Number)}
}

// outageUndecided returns the reason for an outage whose cause may lie outside the store.
func outageUndecided(o *outage.Outage) reason.Error {
	e := o.Decisive()
	return reason.Error{
		Code: fmt.Sprintf("for %.3f s from %s no %s succeeded although a majority could communicate; "+
			"but %s", o.Counted.Length().Seconds(), phrase.Time(o.Counted.From), whatFailed(o),
			cmp.Or(e.Code, e.Reason)),
		Text: fmt.Sprintf("no %s succeeded for %s, but the store may not be at fault: %s",
			whatFailed(o), outageLength(o), e.Reason)}
}

// stillCatchingUp returns the reason for a node that was behind, but not stuck, at a checkpoint.
func stillCatchingUp(o observation) reason.Error {
	return reason.Error{
		Code: fmt.Sprintf("%s was still catching up when the run ended: it had applied index %d, "+
			"and %s %d", o.Op.Node, o.Index, o.Ahead, o.AheadIndex),
		Text: fmt.Sprintf("%s was still catching up at %s: it was at index %d, and %s at index %d; "+
			"raise --recovery-limit to wait longer", o.Op.Node, phrase.Time(o.Op.Time), o.Index, o.Ahead,
			o.AheadIndex)}
}

// stalledOnBusyMachine returns the reason for a node that stalled while the machine was overloaded.
func stalledOnBusyMachine(t *timeline.Timeline, node string, during interval) reason.Error {
	e := outage.BusyMachine(t, during)
	return reason.Error{
		Code: fmt.Sprintf("%s applied nothing from %s to %s, but %s", node, phrase.Time(during.From),
			phrase.Time(during.To), e.Code),
		Text: fmt.Sprintf("%s applied no entry for %s, but the store may not be at fault: %s", node,
			roundSeconds(during.Length()), e.Reason)}
}

// neverHealed returns the result for a run that stopped before its faults were healed.
func neverHealed(property string) Result {
	return Result{Property: property, Code: "the faults were never healed",
		Reason: "a fault may still have been active when the run stopped, so recovery could not be " +
			"checked; run the test again, to its end"}
}

// nothingToRecover returns the result for a history whose operations name no node and no key.
func nothingToRecover(property string) Result {
	return Result{Property: property,
		Code: "no key and no node is known that would have to work again",
		Reason: "recovery is checked per node and per key, but the operations in this history name " +
			"neither; record the node or key of each operation"}
}

// harnessFailedAfterHeal returns the result for a run in which raftcheck could not send requests
// after the last heal.
func harnessFailedAfterHeal(property string, healed time.Duration) Result {
	return Result{Property: property,
		Code: "raftcheck itself failed after the heal at " + phrase.Time(healed) +
			", so it is not known when everything answered again",
		Reason: "raftcheck itself failed to send requests after the faults ended, so recovery " +
			"could not be " +
			"checked; repeat the run"}
}
