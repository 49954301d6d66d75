package mvcc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
)

// watchRequest is a watch on a key or on a prefix.
type watchRequest struct {
	Key        string
	Revision   int64
	WithPrefix bool
}

type watchResponse struct {
	Events []struct {
		Type, Key string
		Value     jsonValue
		Revision  int64
		IsCreate  bool
		PrevValue *jsonKV
	}
	IsProgressNotify bool
	Revision         int64
}

// watch is a watch and the responses that it received.
type watch struct {
	id        int32 // the index of its call
	key       string
	prefix    bool
	from      int64 // the requested revision; 0 for the next one
	responses []delivery
}

// delivery is a response: events, or a notification that all events up to a revision have been
// sent.
type delivery struct {
	events   []event
	progress int64
}

// event is a change of a key that a watcher received.
type event struct {
	pair
	create   bool
	previous int32 // the index of the pair that it replaced; -1 if not given
}

func (d *decodedHistory) addWatch(req *watchRequest, all []watchResponse, id int32) error {
	w := watch{id: id, key: req.Key, prefix: req.WithPrefix, from: req.Revision}
	for _, r := range all {
		var got delivery
		if r.IsProgressNotify {
			got.progress = r.Revision
		}
		for _, e := range r.Events {
			out := event{pair{e.Key, e.Value.text(), e.Revision, 0}, e.IsCreate, -1}
			switch e.Type {
			case "delete-operation":
				out.value = deletedValue
			case "put-operation":
			default:
				return fmt.Errorf("the type of event %.40q is not known", e.Type)
			}
			d.intern(out.pair)
			if p := e.PrevValue; p != nil {
				out.previous = d.intern(pair{out.key, p.Value.text(), p.ModRevision, p.Version})
			}
			got.events = append(got.events, out)
		}
		if got.progress > 0 || got.events != nil {
			w.responses = append(w.responses, got)
		}
	}
	d.watches = append(d.watches, w)
	return nil
}

func (w *watch) covers(key string) bool {
	return key == w.key || w.prefix && strings.HasPrefix(key, w.key)
}

// check compares what a watch received with the changes of the store. A watch must receive all
// changes from its first revision on, once each and in order, with those of one revision together.
// The results describe the first wrong response and give its revision; text is "" if the watch is
// correct.
func (w *watch) check(s *search) (text string, revision int64) {
	next := -1 // the change that is expected
	start := func(revision int64) { next = s.changesFrom(revision) }
	if w.from > 0 {
		start(w.from)
	}
	skipUnwatched := func() {
		for next < len(s.changes) && !w.covers(s.changes[next].key) {
			next++
		}
	}
	notifiedUpTo := int64(0)
	for _, r := range w.responses {
		for i, e := range r.events {
			if next < 0 {
				start(e.revision)
			}
			skipUnwatched()
			if next == len(s.changes) {
				return e.describeReceipt() + ", although no further change had been made", e.revision
			}
			c, wantRevision := s.changes[next], s.revisionOf(next)
			switch {
			case e.revision <= notifiedUpTo:
				return fmt.Sprintf("%s, although a progress notification had already covered revision %d",
					e.describeReceipt(), notifiedUpTo), e.revision
			case e.revision > wantRevision:
				return fmt.Sprintf("%s without first receiving the event for %s at revision %d",
					e.describeReceipt(), opcheck.Short(c.key), wantRevision), wantRevision
			case e.key != c.key || e.revision != wantRevision:
				return fmt.Sprintf("%s, although the next event should have been for %s at revision "+
					"%d", e.describeReceipt(),
					opcheck.Short(c.key), wantRevision), e.revision
			case (e.value == deletedValue) != (c.after.revision == 0) ||
				e.value != deletedValue && e.value != c.after.value:
				return fmt.Sprintf("%s with %s, although the key then held %s", e.describeReceipt(),
					valueOf(e.value), s.describeCell(c.after)), wantRevision
			case e.create != (c.before.revision == 0 && e.value != deletedValue):
				return fmt.Sprintf("%s with IsCreate %t instead of %t", e.describeReceipt(), e.create,
					!e.create), wantRevision
			case e.previous >= 0 && !c.before.matches(&s.observed[e.previous], false):
				return e.describeReceipt() + " with a previous value other than " +
					s.describeCell(c.before), wantRevision
			}
			next++
			skipUnwatched()
			if i == len(r.events)-1 && next < len(s.changes) && s.revisionOf(next) == wantRevision {
				return fmt.Sprintf("received only some of the events of revision %d in one response, "+
					"although they must arrive together", wantRevision), wantRevision
			}
		}
		if r.progress == 0 {
			continue
		}
		if next >= 0 {
			skipUnwatched()
		}
		if next >= 0 && next < len(s.changes) && s.revisionOf(next) <= r.progress {
			return fmt.Sprintf("received a progress notification for revision %d, although an event "+
				"for %s was still due", r.progress, opcheck.Short(s.changes[next].key)), s.revisionOf(next)
		}
		if next < 0 {
			start(r.progress + 1)
		}
		notifiedUpTo = r.progress
	}
	return "", 0
}

// describeReceipt returns the words that follow "A watcher" in a finding about e.
func (e event) describeReceipt() string {
	return fmt.Sprintf("received an event for %s at revision %d", opcheck.Short(e.key), e.revision)
}

func valueOf(value string) string {
	if value == deletedValue {
		return "a deletion"
	}
	return value
}

// changesFrom returns the position of the first change at a revision or after it.
func (s *search) changesFrom(revision int64) int {
	n := max(revision-2, 0)
	if n >= int64(len(s.levels)) {
		return len(s.changes)
	}
	return s.levels[n].firstChange
}

// revisionOf returns the revision of the n-th change.
func (s *search) revisionOf(n int) int64 {
	at, found := slices.BinarySearchFunc(s.levels, n, func(d level, n int) int {
		return d.firstChange - n
	})
	if !found {
		at--
	}
	return int64(at) + 2
}
