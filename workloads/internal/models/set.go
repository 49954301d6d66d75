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
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/class"
	"github.com/raftcheck/raftcheck/workloads/internal/judge"
)

// Sets follows each element of each set through time. An element is known to be in the set
// from the end of its add, or from the end of the first read that returns it, whichever comes
// first. Every read that begins later must return the element. For keys that are written once,
// linearizability of each key requires nothing more, so the check is sound and complete. Where the
// system promises that a range read sees one moment, that is checked as well.
//
// pages is the key prefix of the sets that are read in several requests, so that a read does not
// see one moment; "" if there are none.
func Sets(pages string) judge.Checker {
	return judge.Checker{ID: "set", Evidence: check.FinalReads,
		Property: "no acknowledged element is lost, none appears from nowhere",
		Judge: func(ctx context.Context, j *judge.Judgement) (untested string, err error) {
			return judgeSets(ctx, j, pages)
		}}
}

// element is an add and what is known of its element.
type element struct {
	add   *judge.Operation
	known time.Duration // every read after this time must return it; Never if unknown
	value string
	seen  bool // by any read
}

// setRead is a read that succeeded.
type setRead struct {
	*judge.Operation
	elements map[string]int // how often the read returned each element
}

// setHistory holds the operations on one set.
type setHistory struct {
	key      string
	elements []*element
	byValue  map[string]*element
	reads    []*setRead // sorted by when they began
}

func judgeSets(ctx context.Context, j *judge.Judgement, pages string) (untested string, err error) {
	if len(j.Calls) == 0 {
		return "", errors.New("there are no operations to judge")
	}
	sets, err := decodeSets(j)
	if err != nil {
		return "", err
	}
	t := setTally{j: j, Classes: j.Classes}
	for _, s := range sets {
		if ctx.Err() != nil {
			return "", errors.New(check.OutOfTime(context.Cause(ctx)))
		}
		before := len(j.Result.Findings)
		s.judge(&t)
		inPages := pages != "" && strings.HasPrefix(s.key, pages)
		if j.Promises.AtomicRanges && !inPages && len(j.Result.Findings) == before {
			s.checkSnapshots(&t)
		}
	}
	return t.result(len(sets)), nil
}

// decodeSets groups the operations by set.
func decodeSets(j *judge.Judgement) ([]*setHistory, error) {
	var sets judge.ByKey[setHistory]
	for c := range j.All() {
		if err := sets.Of(c.Begin.Key).add(c); err != nil {
			return nil, c.Errorf("%w", err)
		}
	}
	for _, s := range sets.All {
		slices.SortStableFunc(s.reads, func(a, b *setRead) int { return cmp.Compare(a.From, b.From) })
	}
	return sets.All, nil
}

func (s *setHistory) add(c *judge.Operation) error {
	s.key = c.Begin.Key
	switch c.Begin.F {
	case "add":
		value := string(c.Begin.Value)
		if s.byValue[value] != nil {
			return fmt.Errorf("%s is added to %s a second time: elements have to be unique", value, s.key)
		}
		e := &element{add: c, value: value, known: history.Never}
		if c.Outcome == history.Ok {
			e.known = c.To
		}
		if s.byValue == nil {
			s.byValue = map[string]*element{}
		}
		s.elements, s.byValue[value] = append(s.elements, e), e
	case "read":
		if c.Outcome != history.Ok {
			return nil
		}
		var found []json.RawMessage
		if err := json.Unmarshal(c.Answer, &found); err != nil {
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

// judge checks each read and then each element.
func (s *setHistory) judge(t *setTally) {
	for _, r := range s.reads {
		s.checkPresent(r, t)
	}
	for _, e := range s.elements {
		t.Elements++
		if e.add.Outcome == history.Info && e.known == history.Never {
			t.Indeterminate++
		}
		if e.known == history.Never {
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
		where := fmt.Sprintf("process %v read it%s (%s)", r.Begin.Process, judge.OnNode(r.Begin.Node),
			judge.Span(r.Call))
		proof := []*judge.Operation{r.Operation}
		if e != nil {
			proof = append(proof, e.add)
		}
		switch {
		case e == nil:
			t.j.Found(class.Phantom, r.Operation, proof, "Nobody has ever added %s, but %s.", value, where)
		case e.add.From > r.To:
			t.j.Found(class.Phantom, r.Operation, proof,
				"%s was read before anybody had begun to add it: %s, the "+
					"add began at %s.", value, where, judge.Time(e.add.From))
		case e.add.Outcome == history.Fail:
			t.j.Found(class.RefusedButDone,
				r.Operation, proof, "The add of %s was refused for certain at %s, "+
					"but %s.", value, judge.Time(e.add.To), where)
		default:
			e.known, e.seen = min(e.known, r.To), true
		}
		if times > 1 {
			t.j.Found(class.Duplicated,
				r.Operation, proof, "%s was added once and is there %d times: %s.", value,
				times, where)
		}
	}
}

// checkLaterReads checks that e is in every read that began after e was known to be in the set.
func (s *setHistory) checkLaterReads(e *element, t *setTally) {
	first, _ := slices.BinarySearchFunc(s.reads, e.known, func(r *setRead, d time.Duration) int {
		if r.From > d {
			return 1
		}
		return -1
	})
	after := s.reads[first:]
	var missing []*setRead
	last := map[string]*setRead{} // by node
	for _, r := range after {
		if last[r.Begin.Node] = r; r.elements[e.value] == 0 {
			missing = append(missing, r)
		}
	}
	switch {
	case len(after) == 0 && !e.seen:
		t.NeverRead++
		t.unread = fmt.Sprintf("%s of %s was acknowledged, and nobody read the set after that",
			e.value, s.key)
	case len(missing) > 0:
		t.j.Add(e.missingFinding(t.j.Input, missing, last))
	default:
		t.Stable++
	}
}

// acknowledged says since when e has been in the set, in a clause.
func (e *element) acknowledged() string {
	op := &e.add.Begin
	if op.Process == history.Initial {
		return e.value + " was in the set from the start"
	}
	return fmt.Sprintf("The add of %s by process %v%s was acknowledged (%s)", e.value, op.Process,
		judge.OnNode(op.Node), judge.Span(e.add.Call))
}

// missingFinding describes the reads that began after e was in the set and did not return it. last
// has, for each node, the last read that began after e was in the set. e is lost on a node if that
// read lacks e although the cluster had time to converge.
func (e *element) missingFinding(
	in *check.Input, missing []*setRead, last map[string]*setRead,
) check.Finding {
	text := e.acknowledged() + "."
	if op := &e.add.Begin; e.add.Outcome != history.Ok || e.known < e.add.To {
		text = fmt.Sprintf("The add of %s by process %v%s began at %s, and somebody had read it "+
			"by %s.", e.value, op.Process, judge.OnNode(op.Node), judge.Time(e.add.From),
			judge.Time(e.known))
	}
	first := missing[0]
	text += fmt.Sprintf(" The read by process %v%s (%s) does not have it.", first.Begin.Process,
		judge.OnNode(first.Begin.Node), judge.Span(first.Call))
	var with, lost, behind []string
	for _, node := range slices.Sorted(maps.Keys(last)) {
		switch r := last[node]; {
		case r.elements[e.value] > 0:
			with = append(with, node)
		case in.HadTimeToConverge(e.known, r.From):
			lost = append(lost, node)
		default:
			behind = append(behind, node)
		}
	}
	kind, formerly := class.StaleRead, []string(nil)
	switch {
	case len(lost) > 0 && len(with) == 0:
		kind = class.LostElement
		text += fmt.Sprintf(" It was still missing at %s, when the cluster had had time to converge.",
			judge.Time(last[lost[0]].From))
	case len(lost) > 0:
		kind = class.LostOnNode
		text += fmt.Sprintf(" The last read has it on %s, and not on %s, which had had time to catch up.",
			strings.Join(with, ", "), strings.Join(lost, ", "))
	case len(behind) > 0:
		formerly = class.Names(class.LostElement, class.LostOnNode)
		text += " Only a read after the cluster has had time to converge could show that it is lost."
	default:
		text += " It was seen again later."
	}
	f := judge.FindingOf(kind, first.Operation, []*judge.Operation{first.Operation, e.add}, "%s", text)
	f.Formerly = formerly
	return f
}
