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
	// followsUnseenDelete is set for a read of an absent key if an unanswered delete explains it.
	followsUnseenDelete bool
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
	reads      []*watchResult         // and deletes that found no key; each has one event
	byValue    map[keyValue]*keyWrite // all writes
	writes     []*keyWrite            // all writes, and the deletes that may have removed a key
	byKey      map[string][]*keyWrite // the elements of writes, by key
	byVersion  map[uint64]event       // the known changes by version
	eventCount int                    // how many events all watchers received
	// firstSeenBy has, by version, the watch or read that was the first to end with that change.
	firstSeenBy map[uint64]*watchResult
}

func checkWatches(_ context.Context, base *opcheck.Evaluation) (untested string, err error) {
	ev := &watchEvaluation{Evaluation: base, byValue: map[keyValue]*keyWrite{},
		byVersion: map[uint64]event{}, firstSeenBy: map[uint64]*watchResult{}}
	if err := ev.decode(); err != nil {
		return "", err
	}
	ev.byKey = map[string][]*keyWrite{}
	for _, w := range ev.writes {
		ev.byKey[w.Begin.Key] = append(ev.byKey[w.Begin.Key], w)
	}
	unseenDeletes := ev.checkResults()
	versions := slices.Sorted(maps.Keys(ev.byVersion))
	deliveredUpTo := uint64(0)
	for _, res := range ev.watches {
		ev.checkGaps(res, versions)
		deliveredUpTo = max(deliveredUpTo, res.lastVersion())
	}
	ev.checkVersionOrder()
	undelivered := 0
	for _, v := range slices.Concat(versions, unseenDeletes) {
		if v > deliveredUpTo {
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

// checkResults checks the events of watchers and the results of reads. It returns the result of
// [watchEvaluation.assignDeletes].
func (ev *watchEvaluation) checkResults() (unseenDeletes []uint64) {
	for _, res := range ev.watches {
		ev.checkEvents(res)
	}
	for _, res := range ev.reads {
		if e := res.Events[0]; !e.isAbsent() {
			ev.checkChange(res, e)
		}
	}
	unseenDeletes = ev.assignDeletes()
	for _, res := range ev.reads {
		ev.checkRead(res)
	}
	return unseenDeletes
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
			} else if ok { // it found the key absent
				ev.reads = append(ev.reads,
					&watchResult{Operation: c, watchPayload: watchPayload{Events: []event{w.event()}}})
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

// causeOf returns the operation that made a change, or nil. Deletes of a key can be told apart only
// by version; if none matches, it returns the first unanswered delete, and
// [watchEvaluation.assignDeletes] decides.
func (ev *watchEvaluation) causeOf(e event) *keyWrite {
	if !e.isAbsent() {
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
	if first := ev.firstSeenBy[e.version]; first == nil || res.To < first.To {
		ev.firstSeenBy[e.version] = res
	}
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
