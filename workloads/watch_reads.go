package workloads

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// knownSince returns the time by which a response had shown that w took effect.
func (ev *watchEvaluation) knownSince(w *keyWrite) time.Duration {
	if seen := ev.firstSeenBy[w.version]; seen != nil {
		return min(w.To, seen.To)
	}
	return w.To
}

// newestFor returns the newest of the changes that the read res must reflect, or nil.
func (ev *watchEvaluation) newestFor(res *watchResult) (newest *keyWrite) {
	for _, w := range ev.byKey[res.Events[0].key] {
		mustReflect := ev.knownSince(w) < res.From
		if res.At > 0 { // a read at an old version
			mustReflect = 0 < w.version && w.version <= res.At
		}
		if mustReflect && (newest == nil || w.version > newest.version) {
			newest = w
		}
	}
	return newest
}

// followsDelete reports whether a delete with a known version may have come between newest and the
// read res.
func (ev *watchEvaluation) followsDelete(res *watchResult, newest *keyWrite) bool {
	return slices.ContainsFunc(ev.byKey[newest.Begin.Key], func(w *keyWrite) bool {
		inRange := w.version >= newest.version && (res.At == 0 || w.version <= res.At)
		return w.isDelete() && w.From < res.To && inRange
	})
}

// checkRead checks that a read is not older than a change that it must reflect, or newer than the
// version that it asked for.
func (ev *watchEvaluation) checkRead(res *watchResult) {
	e, newest := res.Events[0], ev.newestFor(res)
	if e.isAbsent() && (newest == nil || res.followsUnseenDelete || ev.followsDelete(res, newest)) {
		return
	}
	switch isStale := newest != nil && newest.version > e.version; {
	case res.At > 0 && e.version > res.At:
		ev.report(class.WrongOldVersion, res, e.key, fmt.Sprintf("version %d or older", res.At),
			"A read of %s as of version %d returned %s, which was not written until version %d.",
			opcheck.Short(e.key), res.At, e.valueText(), e.version)
	case res.At > 0 && isStale:
		ev.report(class.WrongOldVersion, res, e.key, newest.event().valueText(),
			"A read of %s as of version %d returned %s, although it should have seen the %s "+
				"(version %d).",
			opcheck.Short(e.key), res.At, e.valueText(), newest.event().describe(), newest.version)
	case isStale:
		ev.reportStale(res, newest)
	}
}

// reportStale reports that res missed the change newest.
func (ev *watchEvaluation) reportStale(res *watchResult, newest *keyWrite) {
	e, witness, verb := res.Events[0], newest.Operation, "acknowledged"
	if newest.Outcome != history.Ok || newest.To >= res.From {
		witness, verb = ev.firstSeenBy[newest.version].Operation, "returned"
	}
	ev.report(class.StaleRead, res, e.key, fmt.Sprintf("version %d or newer", newest.version),
		"A %s of %s returned %s, although %s had %s a newer %s before the %[1]s began.\n"+
			"The %[1]s returned version %[7]d. Version %d was %[5]s at %[9]s.", res.Begin.F,
		opcheck.Short(e.key), e.valueText(), witness.Server(), verb, newest.event().describe(),
		e.version, newest.version, phrase.Time(witness.To))
}
