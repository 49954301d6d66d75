package stale

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Kind is what is stored under a key.
type Kind int

// The kinds of object.
const (
	Other    Kind = iota // not checked
	Register             // read, write, cas and delete
	Set                  // add, and read of all elements
	Counter              // increments by one, and read
)

// change is an operation that may have changed an object.
type change = opcheck.Operation

// object is a key with its changes. A value is the JSON text of a register's value, of a set's
// element, or of the number that an increment returned.
type object struct {
	kind         Kind
	changes      []*change // in the order of their beginnings
	acknowledged []*change // in the order of their ends

	writers  map[string][]*change // the changes that may have produced a value
	refused  map[string]*change   // the values of operations that certainly did not happen
	valueOf  map[*change]string   // of every change; empty if it is not known
	replaced map[*change]string   // the value that an acknowledged cas has replaced
}

func newObject(kind Kind) *object {
	return &object{kind: kind, writers: map[string][]*change{}, refused: map[string]*change{},
		valueOf: map[*change]string{}, replaced: map[*change]string{}}
}

// view is the state of an object that a read returned.
type view struct {
	// shows is the most recently started change that the state certainly includes, or nil.
	shows *change
	// lacks reports whether the state certainly does not include a change of the object.
	lacks func(*change) bool
	// impossible is set instead if no state explains the answer: it is the change that made the value
	// too late, in vain, or only once. It is nil if there is no such change.
	impossible *change
}

// absent is the value of a register that was never written, or was deleted.
const absent = "null"

// add adds an operation on the object. Operations must be added in the order of their beginnings.
func (o *object) add(op *opcheck.Operation) error {
	value, happened, ok := string(op.Begin.Value), op.Outcome != history.Fail, op.Outcome == history.Ok
	switch f := op.Begin.F; {
	case f == "read", f == "add-again":
		return nil
	case o.kind == Counter:
		var once struct{ Value json.RawMessage }
		if value = string(op.Answer); json.Unmarshal(op.Answer, &once) == nil {
			value = string(once.Value)
		}
		if !ok {
			value = ""
		}
	case f == "delete":
		value, happened = absent, happened && (!ok || string(op.Answer) != "false")
	case f == "cas":
		var pair [2]json.RawMessage
		var answer payload.CASAnswer
		if json.Unmarshal(op.Begin.Value, &pair) != nil ||
			ok && json.Unmarshal(op.Answer, &answer) != nil {
			return fmt.Errorf("cas of %.40s with the answer %.40s", op.Begin.Value, op.Answer)
		}
		if value, happened = string(pair[1]), happened && (!ok || answer.Swapped); ok {
			o.replaced[op] = string(pair[0])
		}
	}
	if !happened {
		o.refused[value] = op
		return nil
	}
	o.changes, o.valueOf[op] = append(o.changes, op), value
	o.writers[value] = append(o.writers[value], op)
	if ok {
		o.acknowledged = append(o.acknowledged, op)
	}
	return nil
}

// oldestMissed returns the change that was acknowledged first among the changes that a read lacks
// although they were acknowledged before it began, or nil.
func (o *object) oldestMissed(v view, read *opcheck.Operation) *change {
	for _, c := range o.acknowledged {
		if c.To >= read.From {
			break
		}
		if v.lacks(c) {
			return c
		}
	}
	return nil
}

// view returns the state that a read found. If no state of the object explains the answer, anomaly
// is the class of the finding, and why ends its sentence.
func (o *object) view(read *opcheck.Operation) (v view, anomaly class.Class, why string) {
	switch o.kind {
	case Set:
		return o.setView(read)
	case Counter:
		return o.counterView(read)
	}
	value := cmp.Or(string(read.Answer), absent)
	sources := begunBy(o.writers[value], read)
	if len(sources) == 0 && value != absent {
		return o.unwritten(value)
	}
	if len(sources) == 0 && len(o.changes) > 0 && o.changes[0].Begin.Process == history.Initial {
		return v, class.PhantomValue, "the register had an initial value and no client had deleted it"
	}
	end := history.Never // by then, every operation that may have written the value had ended
	if !slices.ContainsFunc(sources, func(c *change) bool { return c.Outcome != history.Ok }) {
		end = -1
		for _, c := range sources {
			end = max(end, c.To)
		}
	}
	unique := len(o.writers[value]) == 1 && value != absent
	if len(sources) == 1 && value != absent {
		v.shows = sources[0]
	}
	v.lacks = func(c *change) bool {
		return (end < c.From || unique && o.replaced[c] == value) && o.valueOf[c] != value
	}
	return v, "", ""
}

// begunBy returns the changes that had begun when a read ended.
func begunBy(changes []*change, read *opcheck.Operation) []*change {
	n, _ := slices.BinarySearchFunc(changes, read, func(c *change, read *opcheck.Operation) int {
		if c.From <= read.To {
			return -1
		}
		return 1
	})
	return changes[:n]
}

// unwritten explains why a value cannot have been read.
func (o *object) unwritten(value string) (v view, anomaly class.Class, why string) {
	switch {
	case len(o.writers[value]) > 0:
		v.impossible = o.writers[value][0]
		return v, class.PhantomValue, "no client had begun to write " + opcheck.Short(value) + " yet"
	case o.refused[value] != nil:
		v.impossible = o.refused[value]
		return v, class.RefusedButDone, "the write of " + opcheck.Short(value) + " was rejected"
	}
	return v, class.PhantomValue, "no client ever wrote " + opcheck.Short(value)
}

func (o *object) setView(read *opcheck.Operation) (v view, anomaly class.Class, why string) {
	var elements []json.RawMessage
	if json.Unmarshal(read.Answer, &elements) != nil {
		return v, class.Garbage, "a read of a set must return a list"
	}
	has := make(map[string]bool, len(elements))
	for _, raw := range elements {
		e := string(raw)
		adds := begunBy(o.writers[e], read)
		switch {
		case len(adds) == 0:
			return o.unwritten(e)
		case has[e]:
			return view{impossible: adds[0]}, class.Duplicated,
				"a set can hold " + opcheck.Short(e) + " only once"
		case v.shows == nil || adds[0].From > v.shows.From:
			v.shows = adds[0]
		}
		has[e] = true
	}
	v.lacks = func(c *change) bool { return !has[o.valueOf[c]] }
	return v, "", ""
}

func (o *object) counterView(read *opcheck.Operation) (v view, anomaly class.Class, why string) {
	n, err := strconv.Atoi(string(read.Answer))
	begun := len(begunBy(o.changes, read))
	switch {
	case err != nil || n < 0:
		return v, class.Garbage, "a count must be an integer of 0 or more"
	case n > begun:
		return v, class.PhantomValue, "only " + phrase.Count(begun, "increment") + " had begun"
	}
	if made := begunBy(o.writers[string(read.Answer)], read); len(made) > 0 {
		v.shows = made[0]
	}
	v.lacks = func(c *change) bool {
		made, err := strconv.Atoi(o.valueOf[c])
		return err == nil && made > n
	}
	return v, "", ""
}
