package models

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// Sets returns a checker that follows each element of each set through time. An element is known to
// be in the set from the end of its add, or from the end of the first read that returns it,
// whichever comes first. Every read that begins later must return the element. An element is like a
// key that is written once, and the linearizability of such a key requires nothing more. So the
// check is sound and complete. Where the system promises that a range read sees a snapshot, that is
// checked as well.
//
// pagedPrefix is the key prefix of the sets that are read in several requests, whose reads are
// therefore not snapshots. It is "" if there are no such sets.
func Sets(pagedPrefix string) opcheck.Checker {
	return opcheck.Checker{ID: "set", Evidence: check.FinalReads,
		Property: "no acknowledged element is lost, none appears from nowhere",
		Evaluate: func(ctx context.Context, ev *opcheck.Evaluation) (untested string, err error) {
			return checkSets(ctx, ev, pagedPrefix)
		}}
}

// element is an element of a set, with the operation that added it.
type element struct {
	add          *opcheck.Operation
	presentSince time.Duration // every read after this time must return it; Never if unknown
	value        string
	wasRead      bool // some read returned it
}

// setRead is a read that succeeded.
type setRead struct {
	*opcheck.Operation
	elements map[string]int // how often the read returned each element
}

// setHistory holds the operations on one set.
type setHistory struct {
	key      string
	elements []*element
	byValue  map[string]*element
	reads    []*setRead // sorted by when they began
}

func checkSets(
	ctx context.Context, ev *opcheck.Evaluation, pagedPrefix string,
) (untested string, err error) {
	if len(ev.Calls) == 0 {
		return "", errNoOperations
	}
	sets, err := decodeSets(ev)
	if err != nil {
		return "", err
	}
	t := setTally{ev: ev, Classes: ev.Classes, finalStart: stale.FinalRound(ev.History)}
	for _, s := range sets {
		if ctx.Err() != nil {
			return "", errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		findingsBefore := len(ev.Result.Findings)
		s.check(&t)
		inPages := pagedPrefix != "" && strings.HasPrefix(s.key, pagedPrefix)
		readsSnapshots := ev.Promises.AtomicRanges && !inPages
		if readsSnapshots && len(ev.Result.Findings) == findingsBefore {
			s.checkSnapshots(&t)
		}
	}
	return t.summarize(len(sets)), nil
}

// decodeSets groups the operations by set.
func decodeSets(ev *opcheck.Evaluation) ([]*setHistory, error) {
	var sets opcheck.ByKey[setHistory]
	for c := range ev.All() {
		if err := sets.Of(c.Begin.Key).add(c); err != nil {
			return nil, c.Errorf("%w", err)
		}
	}
	for _, s := range sets.All {
		slices.SortStableFunc(s.reads, func(a, b *setRead) int { return cmp.Compare(a.From, b.From) })
	}
	return sets.All, nil
}

func (s *setHistory) add(c *opcheck.Operation) error {
	s.key = c.Begin.Key
	switch c.Begin.F {
	case "add":
		value := string(c.Begin.Value)
		if s.byValue[value] != nil {
			return fmt.Errorf("%s is added to %s a second time: elements have to be unique", value, s.key)
		}
		e := &element{add: c, value: value, presentSince: history.Never}
		if c.Outcome == history.Ok {
			e.presentSince = c.To
		}
		if s.byValue == nil {
			s.byValue = map[string]*element{}
		}
		s.elements = append(s.elements, e)
		s.byValue[value] = e
	case "read":
		if c.Outcome != history.Ok {
			return nil
		}
		var found []json.RawMessage
		if err := json.Unmarshal(c.Response, &found); err != nil {
			return fmt.Errorf("the answer to a read of %s is not a list: %w", s.key, err)
		}
		r := &setRead{c, make(map[string]int, len(found))}
		for _, raw := range found {
			r.elements[string(raw)]++
		}
		s.reads = append(s.reads, r)
	default:
		return fmt.Errorf("a set has no function %q", c.Begin.F)
	}
	return nil
}

// check checks each read and then each element.
func (s *setHistory) check(t *setTally) {
	for _, r := range s.reads {
		s.checkPresent(r, t)
	}
	for _, e := range s.elements {
		t.Elements++
		if e.add.Outcome == history.Info && e.presentSince == history.Never {
			t.Indeterminate++
		}
		if e.presentSince == history.Never {
			continue
		}
		s.checkLaterReads(e, t)
	}
	t.Reads += len(s.reads)
}

// checkPresent checks the elements that a read returned.
func (s *setHistory) checkPresent(r *setRead, t *setTally) {
	for _, value := range slices.Sorted(maps.Keys(r.elements)) {
		e, times := s.byValue[value], r.elements[value]
		var add *history.Call
		if e != nil {
			add = &e.add.Call
		}
		if kind, why := opcheck.WhyAbsent("add", add, r.To); why != "" {
			t.ev.ReportWrong(kind, r.Operation, r.withAdd(e), "a set without "+opcheck.Short(value),
				"A read%s returned element %s, although %s.", r.KeyPhrase("of"), opcheck.Short(value), why)
		} else {
			e.presentSince = min(e.presentSince, r.To)
			e.wasRead = true
		}
		if times > 1 {
			t.ev.ReportWrong(class.Duplicated, r.Operation, r.withAdd(e), opcheck.Short(value)+" only once",
				"A read%s returned %d copies of element %s, although no client added it more than once.",
				r.KeyPhrase("of"), times, opcheck.Short(value))
		}
	}
}

// withAdd returns a proof that consists of r and the add of e, which may be nil.
func (r *setRead) withAdd(e *element) []*opcheck.Operation {
	if e == nil {
		return []*opcheck.Operation{r.Operation}
	}
	return []*opcheck.Operation{r.Operation, e.add}
}

// checkLaterReads checks that e is in every read that began after e was known to be in the set.
func (s *setHistory) checkLaterReads(e *element, t *setTally) {
	first, _ := slices.BinarySearchFunc(s.reads, e.presentSince,
		func(r *setRead, d time.Duration) int {
			if r.From > d {
				return 1
			}
			return -1
		})
	laterReads := s.reads[first:]
	var missing []*setRead
	lastByNode := map[string]*setRead{}
	for _, r := range laterReads {
		// Once a final read returns e, the node has kept it, whatever later reads on that node return.
		last := lastByNode[r.Begin.Node]
		nodeKeptIt := last != nil && last.From >= t.finalStart && last.elements[e.value] > 0
		if !nodeKeptIt {
			lastByNode[r.Begin.Node] = r
		}
		if r.elements[e.value] == 0 {
			missing = append(missing, r)
		}
	}
	switch {
	case len(laterReads) == 0 && !e.wasRead:
		t.NeverRead++
		t.unread = e
	case len(missing) > 0:
		t.ev.Add(e.missingFinding(t.ev.Input, missing, lastByNode))
	default:
		t.Stable++
	}
}

// whyPresent returns a clause that says why a read had to return e, whose add succeeded.
func (e *element) whyPresent() string {
	if e.add.Begin.Process == history.Initial {
		return "it was in the set from the start"
	}
	return e.add.Server() + " had acknowledged adding it before the read began"
}

// missingFinding describes the reads that began after e was in the set and did not return it.
// lastByNode has, for each node, the last read that began after e was in the set. e is lost on a
// node if that read lacks e although the cluster had time to converge.
func (e *element) missingFinding(
	in *check.Input, missing []*setRead, lastByNode map[string]*setRead,
) check.Finding {
	first := missing[0]
	why, evidence := e.whyPresent(), ""
	if e.add.Outcome != history.Ok || e.add.To >= first.From {
		why = "an earlier read had returned it"
		evidence = "\nThe first read that returned the element ended at " + phrase.Time(e.presentSince) +
			"."
	}
	text := fmt.Sprintf("A read%s did not return element %s, although %s.", first.KeyPhrase("of"),
		opcheck.Short(e.value), why)
	var presentOn, lostOn, behindOn []string
	for _, node := range slices.Sorted(maps.Keys(lastByNode)) {
		switch r := lastByNode[node]; {
		case r.elements[e.value] > 0:
			presentOn = append(presentOn, node)
		case in.HadTimeToConverge(e.presentSince, r.From):
			lostOn = append(lostOn, node)
		default:
			behindOn = append(behindOn, node)
		}
	}
	kind := class.StaleRead
	var basis class.Basis
	switch {
	case len(lostOn) > 0 && len(presentOn) == 0:
		kind = class.LostElement
		text += fmt.Sprintf(" It was still missing at the end.\nThe cluster had time to converge "+
			"before the last read, at %s.",
			phrase.Time(lastByNode[lostOn[0]].From))
	case len(lostOn) > 0:
		kind = class.LostOnNode
		text += fmt.Sprintf(" It stayed missing on %s.\nThe last read on %s had it, and %[1]s had "+
			"time to catch up.", phrase.List(lostOn), phrase.List(presentOn))
	case len(behindOn) > 0:
		basis = class.ByEarlyReads
		text += "\nThe last reads came too early to tell whether the element was lost for good."
	default:
		text += "\nLater reads returned the element."
	}
	f := opcheck.FindingOf(kind, first.Operation, first.withAdd(e), "%s", text+evidence)
	f.Basis = basis
	return first.MarkWrong(f, "a set with "+opcheck.Short(e.value))
}
