package importer

import (
	"slices"

	"github.com/raftcheck/raftcheck/importer/internal/formats"
)

// outcomeEvidence is what the operations themselves prove about the words in their records.
type outcomeEvidence struct {
	// successWords counts how often each word accompanied an operation that must have succeeded: a
	// read that returned a value, or the acquisition of a lock that was later released.
	successWords map[word]int
	// provenWithoutAnswer is set if a success word also accompanies a read without an answer. Such a
	// read then found nothing.
	provenWithoutAnswer bool
	// written holds the written values as strings. readsReturnWritten is set if every read should
	// return a written value, and unwrittenAnswers counts the other answers of reads.
	written            map[string]bool
	readsReturnWritten bool
	unwrittenAnswers   map[string]int
}

// collectEvidence collects what the operations themselves prove: which values were written, and
// which words mean success.
func (d *outcomeDecider) collectEvidence(all []*call) {
	d.readsReturnWritten = !d.isJepsen() // Jepsen's outcomes are certain
	for _, c := range all {
		switch value := c.writtenValue(); {
		case c.f == "append" || c.f == "add" || isCounterStep(c.f) || roleOf(c.f) == roleOther:
			d.readsReturnWritten = false
		case d.readsReturnWritten && !isRead(c.f) && isScalar(value):
			d.written[canonicalText(value)] = true
		}
	}
	d.readsReturnWritten = d.readsReturnWritten && len(d.written) > 0
	for scalar := range scalarsIn(formats.CellValue(d.opts.Initial)) {
		d.written[canonicalText(scalar)] = true
	}
	for _, c := range all {
		if isRead(c.f) && c.hasEnded() && !d.written[canonicalText(c.answer)] {
			d.unwrittenAnswers[canonicalText(c.answer)]++
		}
	}
	// An acquire has succeeded if its client releases a lock next. Two acquires in a row show that
	// clients do not release after a failed acquire.
	lastCall := map[string]*call{} // by client
	var releasedAcquires []*call
	releasesOnlyHeld := false // clients release only locks that they acquired
	for _, c := range all {
		client := string(c.facts.client())
		switch before := lastCall[client]; {
		case d.readWrittenValue(c):
			d.recordSuccess(c)
		case client == "" || before == nil || !isLock(c.f) || !isAcquire(before.f):
		case isAcquire(c.f):
			releasesOnlyHeld = true
		default:
			releasedAcquires = append(releasedAcquires, before)
		}
		lastCall[client] = c
	}
	for _, c := range releasedAcquires {
		if releasesOnlyHeld || !d.hasKeyField {
			d.recordSuccess(c)
		}
	}
	for _, c := range all {
		d.provenWithoutAnswer = d.provenWithoutAnswer || isRead(c.f) && isNull(c.answer) &&
			slices.ContainsFunc(c.facts, func(f fact) bool {
				return f.isOutcomeField() && d.meansSuccess(f.field, f.value)
			})
	}
}

// isOutcomeField reports whether f is in an outcome field of the reply.
func (f *fact) isOutcomeField() bool {
	return f.isReply && f.part >= partOutcome && f.part <= partSuccess
}

// recordSuccess counts the words of an operation that is known to have succeeded as evidence that
// they mean success.
func (d *outcomeDecider) recordSuccess(c *call) {
	for i := range c.facts {
		f := &c.facts[i]
		if (f.isOutcomeField() || f.part == partUnknown || f.part == partAnswer) &&
			string(f.value) != "false" && string(f.value) != string(c.answer) &&
			len(f.field.values) < maxValues {
			d.successWords[word{f.field, string(withoutHost(f.value))}]++
			f.field.successCount++
		}
	}
}

// meansSuccess reports whether a word accompanies success often enough to mean success. Once is not
// enough, because a program may leave a stale answer next to a word for failure.
func (e *outcomeEvidence) meansSuccess(f *field, value []byte) bool {
	const maxRatio = 20
	n := e.successWords[word{f, string(value)}]
	return n > 0 && maxRatio*n >= f.successCount
}

// readWrittenValue reports whether a read returned a written value, as far as that can be
// determined.
func (d *outcomeDecider) readWrittenValue(c *call) bool {
	return isRead(c.f) && c.hasEnded() && !isEmpty(orNull(c.answer)) &&
		(!d.readsReturnWritten || !isScalar(c.answer) || d.written[canonicalText(c.answer)])
}

// isUnwrittenAnswer reports whether a read returned a string that was never written, or a number
// that was never written and that other reads also returned. Such a value may stand for an error or
// for null.
func (d *outcomeDecider) isUnwrittenAnswer(c *call) bool {
	n := d.unwrittenAnswers[canonicalText(c.answer)]
	return d.readsReturnWritten && isRead(c.f) && isScalar(c.answer) && n > 0 &&
		(c.answer[0] == '"' || n > 1)
}
