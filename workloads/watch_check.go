package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// watchChecker compares the events that watchers received with each other and with the writes. Each
// change has its own version, so all events and all acknowledged writes form one sequence. A
// watcher must receive a contiguous part of that sequence that starts after the version it asked
// for. Delivery time is not checked, but if the newest writes reached no watcher by the end, or no
// watcher of some node, the result is Unknown.
var watchChecker = opcheck.Checker{ID: "watch", Evidence: check.FinalReads,
	Property: "every watcher sees every change once, in order",
	Evaluate: checkWatches}

// watchResult is a watch, or a read, with the events it returned.
type watchResult struct {
	watchPayload
	oldRead // zero for a read of the newest version
	*opcheck.Operation
}

// keyWrite is a write or a delete, and the version it created.
type keyWrite struct {
	*opcheck.Operation
	version uint64 // 0 if unknown
}

func (w *keyWrite) isDelete() bool { return w.Begin.F == "delete" }

// keyValue identifies a write, since no value is written to a key twice.
type keyValue struct{ key, value string }

// watchEvaluation is the state of [watchChecker]: the decoded operations and their indexes.
type watchEvaluation struct {
	*opcheck.Evaluation
	watches    []*watchResult
	reads      []*watchResult         // each read has exactly one event
	byValue    map[keyValue]*keyWrite // all writes
	writes     []*keyWrite            // all writes, and the deletes that may have removed a key
	byKey      map[string][]*keyWrite // the elements of writes, by key
	byVersion  map[uint64]event       // the known changes by version
	eventCount int                    // how many events all watchers received
}

func checkWatches(_ context.Context, base *opcheck.Evaluation) (untested string, err error) {
	ev := &watchEvaluation{Evaluation: base, byValue: map[keyValue]*keyWrite{},
		byVersion: map[uint64]event{}}
	if err := ev.decode(); err != nil {
		return "", err
	}
	ev.byKey = map[string][]*keyWrite{}
	for _, w := range ev.writes {
		ev.byKey[w.Begin.Key] = append(ev.byKey[w.Begin.Key], w)
	}
	for _, res := range ev.watches {
		ev.checkEvents(res)
	}
	for _, res := range ev.reads {
		ev.checkRead(res)
	}
	versions := slices.Sorted(maps.Keys(ev.byVersion))
	deliveredUpTo := uint64(0)
	for _, res := range ev.watches {
		ev.checkGaps(res, versions)
		deliveredUpTo = max(deliveredUpTo, res.lastVersion())
	}
	ev.checkVersionOrder()
	undelivered := 0
	for _, w := range ev.writes {
		if w.version > deliveredUpTo {
			undelivered++
		}
	}
	ev.Result.Summary = fmt.Sprintf("%s received %s for %s", phrase.Count(len(ev.watches), "watcher"),
		phrase.Count(ev.eventCount, "event"), phrase.Count(len(ev.writes), "write"))
	ev.Result.Details = payload.JSON(map[string]any{"watchers": len(ev.watches),
		"events": ev.eventCount, "writes": len(ev.writes), "never_told": undelivered,
		"violations": ev.Classes})
	allCompacted := ev.eventCount == 0 && undelivered == 0 && len(versions) > 0
	switch silent := ev.silentNode(); {
	case allCompacted:
		untested = ev.Untested(errAllCompacted)
	case ev.eventCount == 0:
		untested = ev.Untested(errNoEvent)
	case undelivered > 0:
		untested = ev.Untested(undeliveredWrites(undelivered))
	case silent != "":
		untested = ev.Untested(silentWatchers(silent))
	}
	return untested, nil
}

// silentNode returns a node whose final watch was confirmed, although none of its watchers ever
// received a change that had been acknowledged long before, or any later change. Otherwise it
// returns "".
func (ev *watchEvaluation) silentNode() string {
	deliveredUpTo := map[string]uint64{} // by node
	for _, res := range ev.watches {
		deliveredUpTo[res.Begin.Node] = max(deliveredUpTo[res.Begin.Node], res.lastVersion())
	}
	finalStart := stale.FinalRound(ev.History)
	for _, res := range ev.watches {
		isOwed := func(w *keyWrite) bool {
			return w.version > max(res.After, deliveredUpTo[res.Begin.Node]) &&
				ev.HadTimeToConverge(w.To, res.From)
		}
		if res.From >= finalStart && len(res.Events) == 0 && res.Broken == "" &&
			slices.ContainsFunc(ev.writes, isOwed) {
			return res.Begin.Node
		}
	}
	return ""
}

// lastVersion returns the version of the last event, or the compacted version if that is later,
// since compacted changes cannot be delivered.
func (res *watchResult) lastVersion() uint64 {
	if n := len(res.Events); n > 0 {
		return max(res.Compacted, res.Events[n-1].version)
	}
	return res.Compacted
}

// decode sorts the operations into writes, reads and watches.
func (ev *watchEvaluation) decode() error {
	for c := range ev.All() {
		var response struct{ Version uint64 }
		w := &keyWrite{Operation: c}
		ok := c.Outcome == history.Ok
		switch c.Begin.F {
		case "write":
			written := keyValue{c.Begin.Key, string(c.Begin.Value)}
			if ev.byValue[written] != nil {
				return c.Errorf("%s is written a second time", c.Begin.Value)
			}
			ev.byValue[written] = w
			ev.writes = append(ev.writes, w)
			if !ok {
				continue
			}
			if err := json.Unmarshal(c.Response, &response); err != nil || response.Version == 0 {
				return c.Errorf("the answer of the write has no version")
			}
			w.version = response.Version
			ev.byVersion[w.version] = w.event()
		case "delete":
			if ok {
				if err := json.Unmarshal(c.Response, &response); err != nil {
					return c.Errorf("%w", err)
				}
			}
			w.version = response.Version
			if w.version > 0 {
				ev.byVersion[w.version] = w.event()
			}
			if w.version > 0 || c.Outcome == history.Info {
				ev.writes = append(ev.writes, w)
			}
		case "read":
			res := &watchResult{Operation: c, watchPayload: watchPayload{Events: make([]event, 1)}}
			if !ok || string(c.Response) == jsonText(compacted) {
				continue
			}
			err := json.Unmarshal(c.Response, &res.Events[0])
			if err == nil && c.Begin.Value != nil {
				err = json.Unmarshal(c.Begin.Value, &res.oldRead)
			}
			if err != nil {
				return c.Errorf("%w", err)
			}
			ev.reads = append(ev.reads, res)
		case "watch":
			res := &watchResult{Operation: c}
			if !ok {
				continue
			}
			if err := json.Unmarshal(c.Response, &res.watchPayload); err != nil {
				return c.Errorf("%w", err)
			}
			if res.After != impossibleVersion {
				ev.watches = append(ev.watches, res)
				ev.eventCount += len(res.Events)
			}
		default:
			return c.Errorf("the watch workload has no function %q", c.Begin.F)
		}
	}
	return nil
}

// checkEvents checks each event of a watcher, and the order of the events.
func (ev *watchEvaluation) checkEvents(res *watchResult) {
	maxVersion := res.After
	for _, e := range res.Events {
		switch {
		case e.version == maxVersion && maxVersion != res.After:
			ev.report(class.ToldTwice, res, e.key, "each event once",
				"A watcher received the %s (version %d) twice instead of once.", e.describe(), e.version)
		case e.version <= res.After:
			ev.report(class.TooOld, res, e.key, fmt.Sprint("versions above ", res.After),
				"A watcher received the %s (version %d), although it had asked only for changes after "+
					"version %d.", e.describe(), e.version, res.After)
		case e.version < maxVersion:
			ev.report(class.OutOfOrder, res, e.key,
				fmt.Sprintf("version %d before %d", e.version, maxVersion),
				"A watcher received events out of order: version %d (the %s) arrived after version %d.",
				e.version, e.describe(), maxVersion)
		}
		maxVersion = max(maxVersion, e.version)
		ev.checkChange(res, e)
	}
}

// mustReflect reports whether the read res must reflect the change w.
func (res *watchResult) mustReflect(w *keyWrite) bool {
	if res.At > 0 { // a read at an old version
		return 0 < w.version && w.version <= res.At
	}
	return w.To < res.From
}

// checkRead checks that a read returned a change that a client made. That change must not be older
// than a change that the read must reflect, or newer than the version that the read asked for.
func (ev *watchEvaluation) checkRead(res *watchResult) {
	e := res.Events[0]
	var newest *keyWrite // of the changes that the read must reflect
	for _, w := range ev.byKey[e.key] {
		if res.mustReflect(w) && (newest == nil || w.version > newest.version) {
			newest = w
		}
	}
	// explainsAbsence reports whether w is a delete that may have come between newest and the read.
	explainsAbsence := func(w *keyWrite) bool {
		inRange := w.version >= newest.version && (res.At == 0 || w.version <= res.At)
		return w.isDelete() && w.From < res.To && (w.version == 0 || inRange)
	}
	if string(e.value) != "null" {
		ev.checkChange(res, e)
	} else if newest == nil || slices.ContainsFunc(ev.byKey[e.key], explainsAbsence) {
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
		ev.report(class.StaleRead, res, e.key, fmt.Sprintf("version %d or newer", newest.version),
			"A read of %s returned %s, although %s had acknowledged a newer %s before the read began.\n"+
				"The read returned version %d. Version %d was acknowledged at %s.", opcheck.Short(e.key),
			e.valueText(), newest.Server(), newest.event().describe(), e.version, newest.version,
			phrase.Time(newest.To))
	}
}

// causeOf returns the operation that made a change, or nil. Deletes of a key can be told apart only
// by version; if none matches, the cause may be any unanswered delete.
func (ev *watchEvaluation) causeOf(e event) *keyWrite {
	if string(e.value) != "null" {
		return ev.byValue[keyValue{e.key, string(e.value)}]
	}
	var indeterminate *keyWrite
	for _, w := range ev.byKey[e.key] {
		switch {
		case !w.isDelete():
			continue
		case w.version == e.version:
			return w
		case w.version == 0 && indeterminate == nil:
			indeterminate = w // the first to begin
		}
	}
	return indeterminate
}

// checkChange compares an event with the write that caused it and with the events of other
// watchers.
func (ev *watchEvaluation) checkChange(res *watchResult, e event) {
	w := ev.causeOf(e)
	switch {
	case w == nil || w.From > res.To:
		ev.report(class.Phantom, res, e.key, "no such change",
			"%s saw a %s, although no client had made that change.", res.subject(), e.describe())
		return
	case w.Outcome == history.Fail:
		ev.report(class.Phantom, res, e.key, "no such change",
			"%s saw the %s, although that write was rejected.", res.subject(), e.describe())
		return
	case w.version == 0 && !w.isDelete():
		w.version = e.version // the write got no response, but it took effect
	case w.version != e.version && !w.isDelete():
		ev.report(class.TwoVersions, res, e.key, fmt.Sprint("version ", w.version),
			"%s saw the %s as version %d, although the store also reported that write as version %d.",
			res.subject(), e.describe(), e.version, w.version)
	}
	old, known := ev.byVersion[e.version]
	if known && (old.key != e.key || string(old.value) != string(e.value)) {
		ev.report(class.TwoChanges, res, e.key, "the "+old.describe(),
			"%s saw the %s as version %d, although that version belonged to the %s.", res.subject(),
			e.describe(), e.version, old.describe())
		return
	}
	ev.byVersion[e.version] = e
}

// checkGaps reports the first change that a watcher missed between the version it asked for and the
// last version it received.
func (ev *watchEvaluation) checkGaps(res *watchResult, versions []uint64) {
	received := make([]uint64, len(res.Events))
	for i, e := range res.Events {
		received[i] = e.version
	}
	slices.Sort(received)
	if v, skipped := opcheck.FirstSkipped(versions, received, res.After+1); skipped {
		e := ev.byVersion[v]
		ev.report(class.Gap, res, e.key, fmt.Sprint("an event for version ", v),
			"A watcher never received the %s (version %d), although it received the later version "+
				"%d.\nThe watcher had asked for all changes after version %d.", e.describe(), v,
			slices.Max(received), res.After)
	}
}

// checkVersionOrder reports writes that completed before another write began and yet have the
// larger version.
func (ev *watchEvaluation) checkVersionOrder() {
	known := slices.DeleteFunc(slices.Clone(ev.writes), func(w *keyWrite) bool {
		return w.version == 0 || w.Outcome == history.Fail
	})
	slices.SortFunc(known, func(a, b *keyWrite) int { return cmp.Compare(a.version, b.version) })
	interval := func(w *keyWrite) (from, to time.Duration) { return w.From, w.To }
	for lower, w := range opcheck.AgainstRealTime(known, interval) {
		ev.report(class.VersionsOutOfOrder, &watchResult{Operation: lower.Operation}, lower.Begin.Key,
			fmt.Sprint("a version above ", w.version),
			"The %s was given version %d, although %s had acknowledged version %d before that "+
				"change began.\n"+
				"Version %[4]d was the %s (%s).", lower.event().describe(), lower.version, w.Server(),
			w.version, w.event().describe(), opcheck.Span(w.Call))
	}
}
