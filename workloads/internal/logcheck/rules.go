package logcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// check checks one log. It stops if it finds losses, since a store gives the offsets of lost
// messages to other messages. It also stops if it finds conflicting offsets, since the log then has
// no order.
func (l *logHistory) check(final finalRound) {
	for i := range l.reads {
		l.checkRead(&l.reads[i])
	}
	if l.checkLosses(final) || l.checkConflicts() {
		return
	}
	placed := slices.DeleteFunc(slices.Clone(l.entries),
		func(e *entry) bool { return e.offset == unknownOffset })
	l.checkSkips(placed)
	l.checkRealTime(placed)
}

// checkRead checks that r returned only messages that were appended, in the order of their offsets.
func (l *logHistory) checkRead(r *read) {
	next, isOrdered := r.from, true
	for i, p := range r.places {
		kind, why := opcheck.WhyAbsent("append", l.appendOf(p.message), l.ev.Calls[r.call].To)
		if why != "" {
			l.report(kind, r.call, []int32{p.message.append}, "no "+p.String(),
				"A read of %s returned %s, although %s.", l.name, p, why)
		}
		if p.offset < next && isOrdered {
			isOrdered = false
			why = fmt.Sprintf("it had asked for the messages from offset %d on", r.from)
			if i > 0 {
				why = "it had already returned " + r.places[i-1].String()
			}
			l.report(class.ReaderWentBack, r.call, nil, fmt.Sprint("offsets from ", next),
				"A read of %s returned %s, although %s.", l.name, p, why)
		}
		next = p.offset + 1
	}
}

// checkConflicts reports offsets that have two messages, and returns whether there are any.
func (l *logHistory) checkConflicts() (found bool) {
	for i := 1; i < len(l.entries); i++ {
		first, second := l.entries[i-1], l.entries[i]
		if first.offset != second.offset || first.offset == unknownOffset {
			continue
		}
		found = true
		l.report(class.InconsistentOffsets, second.witness, []int32{first.witness}, first.String(),
			"Offset %d of %s has two messages: %s, and %s.", first.offset, l.name,
			l.evidence(first, "message "+opcheck.Short(first.message.text)),
			l.evidence(second, "message "+opcheck.Short(second.message.text)))
	}
	return found
}

// checkSkips reports the first message that each read has skipped. placed has one entry per offset.
func (l *logHistory) checkSkips(placed []*entry) {
	known := make([]int64, len(placed))
	for i, e := range placed {
		known[i] = e.offset
	}
	var received []int64
	reported := map[int64]bool{}
	for _, r := range l.reads {
		received = received[:0]
		for _, p := range r.places {
			received = append(received, p.offset)
		}
		slices.Sort(received)
		from := r.from
		if from == unknownOffset && len(received) > 0 {
			from = received[0]
		}
		offset, skipped := opcheck.FirstSkipped(known, received, from)
		if !skipped || reported[offset] {
			continue
		}
		i, _ := slices.BinarySearch(known, offset)
		e := placed[i]
		// Jepsen rejects every skip that follows a received message, whenever the append began.
		jepsenRejects := l.ev.History.Header.Imported && (from > 0 || offset > received[0])
		if l.appendOf(e.message).From > l.ev.Calls[r.call].To && !jepsenRejects {
			continue // the read was right, and checkRealTime reports the offset of the later message
		}
		reported[offset] = true
		kind, fate := class.SkippedMessage, ""
		if e.message.firstRead == nil {
			kind, fate = class.LostMessage, " No read ever returned that message."
		}
		next, _ := slices.BinarySearch(received, offset)
		l.report(kind, r.call, []int32{e.witness}, e.String(),
			"A read of %s skipped to offset %d, although %s.%s", l.name, received[next],
			l.evidence(e, e.String()), fate)
	}
}

// checkRealTime reports each message that has a lower offset than another message, although its
// append began after that other message was stored. Jepsen allows that, so in an imported history
// it only sets l.isAgainstRealTime.
func (l *logHistory) checkRealTime(placed []*entry) {
	l.placeAcknowledgements(placed)
	interval := func(e *entry) (from, to time.Duration) {
		return l.appendOf(e.message).From, l.knownAt(e)
	}
	for lower, higher := range opcheck.AgainstRealTime(placed, interval) {
		if l.ev.History.Header.Imported {
			l.isAgainstRealTime = true
			return
		}
		proof := []int32{higher.witness, lower.message.append}
		if higher.witness == higher.message.append && !higher.message.hasOffset {
			proof = append(proof, higher.reader) // only this read shows the offset
		}
		l.report(class.OffsetsOutOfOrder, lower.witness, proof,
			fmt.Sprint("an offset above ", higher.offset),
			"In %s, %s is out of order: %s before the append of message %s began.", l.name, lower,
			l.evidence(higher, higher.String()), opcheck.Short(lower.message.text))
	}
}

// placeAcknowledgements lets each acknowledgement without an offset prove that the first copy of
// its message was stored. A copy is certainly the first only if all lower offsets were read.
func (l *logHistory) placeAcknowledgements(placed []*entry) {
	readFromStart := int64(unknownOffset) // all messages up to this offset are known
	for _, r := range l.reads {
		if r.from == 0 && len(r.places) > 0 {
			readFromStart = max(readFromStart, r.places[len(r.places)-1].offset)
		}
	}
	for _, e := range placed {
		m := e.message
		isFirstCopy := e == m.firstRead && e.offset <= readFromStart
		if m.acknowledged && !m.hasOffset && isFirstCopy {
			l.observe(e.place, m.append)
		}
	}
}

// checkDuplicates reports messages that reads have returned at two offsets. If a later read of the
// whole log lacks one of the two, the message has moved or a copy is lost, which [Checker] reports.
func (l *logHistory) checkDuplicates() {
	for i, r := range slices.Backward(l.reads) {
		if r.whole {
			l.compareFinal(&l.reads[i], true) // it sets mayBeLost
			break
		}
	}
	for _, e := range l.entries {
		first := e.message.firstRead
		isLaterCopy := e.wasRead && e != first
		if !isLaterCopy || e.mayBeLost || first.mayBeLost {
			continue
		}
		text := opcheck.Short(e.message.text)
		l.report(class.Duplicated, e.reader, []int32{e.message.append, first.reader}, text+" only once",
			"Message %s is in %s at offset %d and again at offset %d, although it was appended only once.",
			text, l.name, first.offset, e.offset)
	}
}

func (p place) String() string {
	if p.offset == unknownOffset {
		return "message " + opcheck.Short(p.message.text)
	}
	return fmt.Sprintf("message %s at offset %d", opcheck.Short(p.message.text), p.offset)
}

// evidence returns a clause that says how e is known, such as "n1 returned " followed by object.
func (l *logHistory) evidence(e *entry, object string) string {
	verb := " returned "
	if e.witness == e.message.append {
		verb = " acknowledged "
	}
	return l.ev.Operation(e.witness).Server() + verb + object
}

// report adds a finding that the response to the call wrong contradicts the calls in proof.
// expected says what a correct store would have returned.
func (l *logHistory) report(
	kind class.Class, wrong int32, proof []int32, expected, format string, args ...any,
) {
	proof = append(proof, wrong)
	slices.Sort(proof)
	var ops []*opcheck.Operation
	for _, call := range slices.Compact(proof) {
		if call != noCall {
			ops = append(ops, l.ev.Operation(call))
		}
	}
	l.ev.ReportWrong(kind, l.ev.Operation(wrong), ops, expected, format, args...)
}
