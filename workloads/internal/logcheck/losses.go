package logcheck

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// finalRound is the last round of final reads.
type finalRound struct {
	start   time.Duration // history.Never if there is none
	isEarly bool          // the nodes still had time to catch up
}

// finalRead is a read of a whole log in the last round.
type finalRead struct {
	*read
	offsets map[*message][]int64 // where it found each message
	missing []*entry             // what it had to return, and did not
}

// checkLosses reports the entries that final reads lack, and returns whether there are any.
func (l *logHistory) checkLosses(final finalRound) (found bool) {
	var reads []finalRead
	for i, r := range l.reads {
		if r.whole && l.ev.Calls[r.call].From >= final.start {
			reads = append(reads, l.compareFinal(&l.reads[i], final.isEarly))
		}
	}
	reported := map[*entry]bool{}
	for _, r := range reads {
		if len(r.missing) > 0 && !reported[r.missing[0]] {
			reported[r.missing[0]] = true
			l.reportLoss(r, reads)
		}
	}
	return len(reported) > 0
}

// compareFinal finds the entries that r lacks although they were known when it began. If r may have
// come or ended too early to show a loss, it sets mayBeLost on them instead of listing them.
func (l *logHistory) compareFinal(r *read, isEarly bool) finalRead {
	final := finalRead{read: r, offsets: map[*message][]int64{}}
	began := l.ev.Calls[r.call].From
	endedInSilence := l.ev.History.Completion(&l.ev.Calls[r.call]).SilentEnd
	for _, p := range r.places {
		final.offsets[p.message] = append(final.offsets[p.message], p.offset)
	}
	for _, e := range l.entries {
		knownAt := l.knownAt(e)
		if m := e.message; m.acknowledged && final.offsets[m] == nil {
			knownAt = min(knownAt, l.appendOf(m).To) // the acknowledgement may have had no offset
		}
		switch {
		case final.has(e), knownAt >= began:
			continue
		case isEarly || !l.ev.HadTimeToConverge(knownAt, began):
			e.mayBeLost = true
		case endedInSilence && final.mayFollow(e):
			e.mayBeLost, l.hasSilentEnd = true, true
		default:
			final.missing = append(final.missing, e)
		}
	}
	return final
}

func (r finalRead) has(e *entry) bool { return slices.Contains(r.offsets[e.message], e.offset) }

// mayFollow reports whether e may come after all that r returned.
func (r finalRead) mayFollow(e *entry) bool {
	isLater := len(r.places) == 0 || e.offset > r.places[len(r.places)-1].offset
	return r.offsets[e.message] == nil && (isLater || e.offset == unknownOffset)
}

// reportLoss reports the first entry that r lacks. all has the final reads of every node.
func (l *logHistory) reportLoss(r finalRead, all []finalRead) {
	e := r.missing[0]
	witness := e.witness
	if offsets := r.offsets[e.message]; offsets != nil {
		l.report(class.InconsistentOffsets, r.call, []int32{witness}, e.String(),
			"The final read of %s returned %s, although %s.", l.name, place{offsets[0], e.message},
			l.evidence(e, fmt.Sprint("it at offset ", e.offset)))
		return
	}
	proof := []int32{witness}
	extent := fmt.Sprintf("The read lacks %d of %s, after the cluster had time to converge.",
		len(r.missing), phrase.Count(len(l.entries), "message"))
	if i := slices.IndexFunc(all, func(other finalRead) bool { return other.has(e) }); i >= 0 {
		proof = append(proof, all[i].call)
		extent += fmt.Sprintf(" The final read on %s has message %s.",
			l.ev.Operation(all[i].call).Server(), opcheck.Short(e.message.text))
	}
	l.report(class.LostMessage, r.call, proof, "a log with "+e.String(),
		"The final read of %s did not return %s, although %s.\n%s", l.name, e, l.evidence(e, "it"),
		extent)
}
