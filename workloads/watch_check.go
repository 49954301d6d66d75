package workloads

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// watchChecker compares the events that watchers received with each other and with the writes. Each
// change has its own version, so all events and all acknowledged writes form one sequence. A
// watcher must receive a contiguous part of that sequence that starts after the version it asked
// for. Delivery time is not checked, but if the newest writes reached no watcher by the end, the
// result is Unknown.
var watchChecker = opcheck.Checker{ID: "watch", Evidence: check.FinalReads,
	Property: "every watcher sees every change once, in order",
	Judge:    judgeWatches}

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

func (w *keyWrite) deletes() bool { return w.Begin.F == "delete" }

// watchJudge collects the operations and the violations.
type watchJudge struct {
	*opcheck.Judgement
	streams   []*watchResult
	reads     []*watchResult         // each read has exactly one event
	byValue   map[string]*keyWrite   // by key, a line feed and value
	writes    []*keyWrite            // all writes, and the deletes that may have removed a key
	ofKey     map[string][]*keyWrite // writes, by key
	byVersion map[uint64]event       // the known changes by version
	events    int
}

func judgeWatches(_ context.Context, all *opcheck.Judgement) (untested string, err error) {
	j := &watchJudge{Judgement: all, byValue: map[string]*keyWrite{}, byVersion: map[uint64]event{}}
	if err := j.decode(); err != nil {
		return "", err
	}
	j.ofKey = map[string][]*keyWrite{}
	for _, w := range j.writes {
		j.ofKey[w.Begin.Key] = append(j.ofKey[w.Begin.Key], w)
	}
	for _, s := range j.streams {
		j.checkEvents(s)
	}
	for _, s := range j.reads {
		j.checkRead(s)
	}
	versions := make([]uint64, 0, len(j.byVersion))
	for v := range j.byVersion {
		versions = append(versions, v)
	}
	slices.Sort(versions)
	newest := uint64(0)
	for _, s := range j.streams {
		j.checkGaps(s, versions)
		newest = max(newest, s.Compacted) // compacted changes cannot be delivered
		if n := len(s.Events); n > 0 {
			newest = max(newest, s.Events[n-1].version)
		}
	}
	j.checkVersionOrder()
	undelivered := 0
	for _, w := range j.writes {
		if w.version > newest {
			undelivered++
		}
	}
	j.Result.Summary = fmt.Sprintf("%s received %s for %s", phrase.Count(len(j.streams), "watcher"),
		phrase.Count(j.events, "event"), phrase.Count(len(j.writes), "write"))
	j.Result.Details = payload.JSON(map[string]any{"watchers": len(j.streams), "events": j.events,
		"writes": len(j.writes), "never_told": undelivered, "violations": j.Classes})
	switch {
	case j.events == 0 && undelivered == 0 && len(versions) > 0:
		untested = j.Untested(errAllCompacted)
	case j.events == 0:
		untested = j.Untested(errNoEvent)
	case undelivered > 0:
		untested = j.Untested(undeliveredWrites(undelivered))
	}
	return untested, nil
}

func (j *watchJudge) decode() error {
	for c := range j.All() {
		var answer struct{ Version uint64 }
		w, ok := &keyWrite{Operation: c}, c.Outcome == history.Ok
		switch c.Begin.F {
		case "write":
			name := c.Begin.Key + "\n" + string(c.Begin.Value)
			if j.byValue[name] != nil {
				return c.Errorf("%s is written a second time", c.Begin.Value)
			}
			j.byValue[name], j.writes = w, append(j.writes, w)
			if !ok {
				continue
			}
			if err := json.Unmarshal(c.Answer, &answer); err != nil || answer.Version == 0 {
				return c.Errorf("the answer of the write has no version")
			}
			w.version = answer.Version
			j.byVersion[w.version] = w.event()
		case "delete":
			if ok {
				if err := json.Unmarshal(c.Answer, &answer); err != nil {
					return c.Errorf("%w", err)
				}
			}
			if w.version = answer.Version; w.version > 0 {
				j.byVersion[w.version] = w.event()
			}
			if w.version > 0 || c.Outcome == history.Info {
				j.writes = append(j.writes, w)
			}
		case "read":
			s := &watchResult{Operation: c, watchPayload: watchPayload{Events: make([]event, 1)}}
			if !ok || string(c.Answer) == jsonText(compacted) {
				continue
			}
			err := json.Unmarshal(c.Answer, &s.Events[0])
			if err == nil && c.Begin.Value != nil {
				err = json.Unmarshal(c.Begin.Value, &s.oldRead)
			}
			if err != nil {
				return c.Errorf("%w", err)
			}
			j.reads = append(j.reads, s)
		case "watch":
			s := &watchResult{Operation: c}
			if !ok {
				continue
			}
			if err := json.Unmarshal(c.Answer, &s.watchPayload); err != nil {
				return c.Errorf("%w", err)
			}
			if s.After != impossibleVersion {
				j.streams = append(j.streams, s)
				j.events += len(s.Events)
			}
		default:
			return c.Errorf("the watch workload has no function %q", c.Begin.F)
		}
	}
	return nil
}

// checkEvents checks each event of a watcher, and the order of the events.
func (j *watchJudge) checkEvents(s *watchResult) {
	last := s.After
	for _, e := range s.Events {
		switch {
		case e.version == last && last != s.After:
			j.found(class.ToldTwice, s, e.key, "each event once",
				"A watcher received the %s (version %d) twice instead of once.", e.change(), e.version)
		case e.version <= s.After:
			j.found(class.TooOld, s, e.key, fmt.Sprint("versions above ", s.After),
				"A watcher received the %s (version %d), although it had asked only for changes after "+
					"version %d.", e.change(), e.version, s.After)
		case e.version < last:
			j.found(class.OutOfOrder, s, e.key, fmt.Sprintf("version %d before %d", e.version, last),
				"A watcher received events out of order: version %d (the %s) arrived after version %d.",
				e.version, e.change(), last)
		}
		last = max(last, e.version)
		j.checkChange(s, e)
	}
}

// includes reports whether the read s must reflect a change.
func (s *watchResult) includes(w *keyWrite) bool {
	if s.At > 0 {
		return 0 < w.version && w.version <= s.At
	}
	return w.To < s.From
}

// checkRead checks that a read returned a real change. That change must not be older than a change
// that the read must reflect, or newer than the version that the read asked for.
func (j *watchJudge) checkRead(s *watchResult) {
	e := s.Events[0]
	var newest *keyWrite // of the changes that the read must reflect
	for _, w := range j.ofKey[e.key] {
		if s.includes(w) && (newest == nil || w.version > newest.version) {
			newest = w
		}
	}
	if string(e.value) != "null" {
		j.checkChange(s, e)
	} else if newest == nil || slices.ContainsFunc(j.ofKey[e.key], func(w *keyWrite) bool {
		return w.deletes() && w.From < s.To && (w.version == 0 ||
			w.version >= newest.version && (s.At == 0 || w.version <= s.At))
	}) {
		return
	}
	switch stale := newest != nil && newest.version > e.version; {
	case s.At > 0 && e.version > s.At:
		j.found(class.WrongOldVersion, s, e.key, fmt.Sprintf("version %d or older", s.At),
			"A read of %s as of version %d returned %s, which was not written until version %d.",
			opcheck.Short(e.key), s.At, e.content(), e.version)
	case s.At > 0 && stale:
		j.found(class.WrongOldVersion, s, e.key, newest.event().content(),
			"A read of %s as of version %d returned %s, although it should have seen the %s "+
				"(version %d).",
			opcheck.Short(e.key), s.At, e.content(), newest.event().change(), newest.version)
	case stale:
		j.found(class.StaleRead, s, e.key, fmt.Sprintf("version %d or newer", newest.version),
			"A read of %s returned %s, although %s had acknowledged a newer %s before the read began.\n"+
				"The read returned version %d. Version %d was acknowledged at %s.", opcheck.Short(e.key),
			e.content(), newest.Server(), newest.event().change(), e.version, newest.version,
			phrase.Time(newest.To))
	}
}

// causeOf returns the operation that made a change, or nil. Deletes of a key can be told apart only
// by version; if none matches, the cause may be any unanswered delete.
func (j *watchJudge) causeOf(e event) *keyWrite {
	if string(e.value) != "null" {
		return j.byValue[e.key+"\n"+string(e.value)]
	}
	var open *keyWrite
	for _, w := range j.ofKey[e.key] {
		switch {
		case !w.deletes():
		case w.version == e.version:
			return w
		case w.version == 0 && open == nil:
			open = w // the first to begin
		}
	}
	return open
}

// checkChange compares an event with the write that caused it and with the events of other
// watchers.
func (j *watchJudge) checkChange(s *watchResult, e event) {
	w := j.causeOf(e)
	switch {
	case w == nil || w.From > s.To:
		j.found(class.Phantom, s, e.key, "no such change",
			"%s saw a %s, although no client had made that change.", s.subject(), e.change())
		return
	case w.Outcome == history.Fail:
		j.found(class.Phantom, s, e.key, "no such change",
			"%s saw the %s, although that write was rejected.", s.subject(), e.change())
		return
	case w.version == 0 && !w.deletes():
		w.version = e.version // the write got no answer, but it took effect
	case w.version != e.version && !w.deletes():
		j.found(class.TwoVersions, s, e.key, fmt.Sprint("version ", w.version),
			"%s saw the %s as version %d, although the store also reported that write as version %d.",
			s.subject(), e.change(), e.version, w.version)
	}
	old, known := j.byVersion[e.version]
	if known && (old.key != e.key || string(old.value) != string(e.value)) {
		j.found(class.TwoChanges, s, e.key, "the "+old.change(),
			"%s saw the %s as version %d, although that version belonged to the %s.", s.subject(),
			e.change(), e.version, old.change())
		return
	}
	j.byVersion[e.version] = e
}

// checkGaps reports the first change that a watcher missed between the version it asked for and the
// last version it received.
func (j *watchJudge) checkGaps(s *watchResult, versions []uint64) {
	if len(s.Events) == 0 {
		return
	}
	received := make(map[uint64]bool, len(s.Events))
	last := uint64(0)
	for _, e := range s.Events {
		received[e.version] = true
		last = max(last, e.version)
	}
	from, _ := slices.BinarySearch(versions, s.After+1)
	for _, v := range versions[from:] {
		if v > last {
			return
		}
		if !received[v] {
			e := j.byVersion[v]
			j.found(class.Gap, s, e.key, fmt.Sprint("an event for version ", v),
				"A watcher never received the %s (version %d), although it received the later version "+
					"%d.\nThe watcher had asked for all changes after version %d.", e.change(), v, last,
				s.After)
			return
		}
	}
}

// checkVersionOrder reports writes that completed before another write began and yet have the
// larger version.
func (j *watchJudge) checkVersionOrder() {
	known := slices.DeleteFunc(slices.Clone(j.writes), func(w *keyWrite) bool {
		return w.version == 0 || w.Outcome == history.Fail
	})
	slices.SortFunc(known, func(a, b *keyWrite) int { return cmp.Compare(a.version, b.version) })
	var latest *keyWrite // of the writes with smaller versions, the last to begin
	for _, w := range known {
		if latest != nil && w.To < latest.From {
			j.found(class.VersionsOutOfOrder, &watchResult{Operation: latest.Operation}, latest.Begin.Key,
				fmt.Sprint("a version above ", w.version),
				"The %s was given version %d, although %s had acknowledged version %d before that "+
					"change began.\n"+
					"Version %[4]d was the %s (%s).", latest.event().change(), latest.version, w.Server(),
				w.version, w.event().change(), opcheck.Span(w.Call))
		}
		if latest == nil || w.From > latest.From {
			latest = w
		}
	}
}
