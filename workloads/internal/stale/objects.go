package stale

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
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
	changes      []*change // in order of invocation
	acknowledged []*change // the changes that succeeded, in order of completion

	writers  map[string][]*change // the changes that may have produced a value
	refused  map[string]*change   // by value, the first operation that certainly did not write it
	valueOf  map[*change]string   // the value that each change wrote; empty if unknown
	replaced map[*change]string   // the value that an acknowledged cas has replaced
	// firstRead has, by value, the earliest end of a read of a register that returned it.
	firstRead map[string]time.Duration
}

func newObject(kind Kind) *object {
	return &object{kind: kind, writers: map[string][]*change{}, refused: map[string]*change{},
		valueOf: map[*change]string{}, replaced: map[*change]string{},
		firstRead: map[string]time.Duration{}}
}

// view is the state of an object that a read returned.
type view struct {
	// newestChange is the most recently started change that the state certainly includes, or nil.
	newestChange *change
	// excludes reports whether the state certainly does not include a change of the object.
	excludes func(*change) bool
	// relatedChange is used instead of the other fields if no state explains the response. It is the
	// change that the finding cites: a write of the value that began too late or was rejected, or the
	// only add of a duplicated element. It is nil if there is no such change.
	relatedChange *change
}

// absent is the value of a register that was never written, or was deleted.
const absent = "null"

// add adds an operation on the object. Operations must be added in the order of their beginnings.
func (o *object) add(op *opcheck.Operation) error {
	value, happened, ok := string(op.Begin.Value), op.Outcome != history.Fail, op.Outcome == history.Ok
	switch f := op.Begin.F; {
	case f == "read" && ok && o.kind == Register:
		if first, known := o.firstRead[string(op.Response)]; !known || op.To < first {
			o.firstRead[string(op.Response)] = op.To
		}
		return nil
	case f == "read", f == "add-again":
		return nil
	case o.kind == Counter:
		var once struct{ Value json.RawMessage }
		value = string(op.Response)
		if json.Unmarshal(op.Response, &once) == nil {
			value = string(once.Value)
		}
		if !ok {
			value = ""
		}
	case f == "delete":
		value, happened = absent, happened && (!ok || string(op.Response) != "false")
	case f == "cas":
		var pair [2]json.RawMessage
		var response payload.CASResponse
		if json.Unmarshal(op.Begin.Value, &pair) != nil ||
			ok && json.Unmarshal(op.Response, &response) != nil {
			return fmt.Errorf("cas of %.40s with the answer %.40s", op.Begin.Value, op.Response)
		}
		value, happened = string(pair[1]), happened && (!ok || response.Swapped)
		if ok {
			o.replaced[op] = string(pair[0])
		}
	}
	if !happened {
		o.refused[value] = cmp.Or(o.refused[value], op)
		return nil
	}
	o.changes, o.valueOf[op] = append(o.changes, op), value
	o.writers[value] = append(o.writers[value], op)
	if ok {
		o.acknowledged = append(o.acknowledged, op)
	}
	return nil
}

// oldestMissed returns the oldest change that was acknowledged before the read began and is missing
// from its view v, or nil.
func (o *object) oldestMissed(v view, read *opcheck.Operation) *change {
	for _, c := range o.acknowledged {
		if c.To >= read.From {
			break
		}
		if v.excludes(c) {
			return c
		}
	}
	return nil
}

// view returns the state that a read found. If no state of the object explains the response,
// anomaly is the class of the finding, and why is the clause that follows "although" in its text.
func (o *object) view(read *opcheck.Operation) (v view, anomaly class.Class, why string) {
	switch o.kind {
	case Set:
		return o.setView(read)
	case Counter:
		return o.counterView(read)
	}
	value := cmp.Or(string(read.Response), absent)
	sources := begunBy(o.writers[value], read)
	if len(sources) == 0 && value != absent {
		return o.explainUnwritten(value, read)
	}
	if len(sources) == 0 && len(o.changes) > 0 && o.changes[0].Begin.Process == history.Initial {
		return v, class.PhantomValue, "the register had an initial value and no client had deleted it"
	}
	// By this time, every operation that may have written the value had ended.
	end := history.Never
	if !slices.ContainsFunc(sources, func(c *change) bool { return c.Outcome != history.Ok }) {
		end = -1
		for _, c := range sources {
			end = max(end, c.To)
		}
	}
	unique := len(o.writers[value]) == 1 && value != absent
	if unique { // the write takes effect once, and had done so when its value was first read
		end = min(end, o.firstRead[value])
	}
	if len(sources) == 1 && value != absent {
		v.newestChange = sources[0]
	}
	v.excludes = func(c *change) bool {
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

// explainUnwritten explains why a value cannot have been read.
func (o *object) explainUnwritten(
	value string, read *opcheck.Operation,
) (v view, anomaly class.Class, why string) {
	switch refused := o.refused[value]; {
	case refused != nil && refused.From <= read.To:
		v.relatedChange = refused
		return v, class.RefusedButDone, "the write of " + opcheck.Short(value) + " was rejected"
	case refused != nil || len(o.writers[value]) > 0:
		v.relatedChange = refused
		if len(o.writers[value]) > 0 {
			v.relatedChange = o.writers[value][0]
		}
		return v, class.PhantomValue, "no client had begun to write " + opcheck.Short(value) + " yet"
	}
	return v, class.PhantomValue, "no client ever wrote " + opcheck.Short(value)
}

func (o *object) setView(read *opcheck.Operation) (v view, anomaly class.Class, why string) {
	var elements []json.RawMessage
	if json.Unmarshal(read.Response, &elements) != nil {
		return v, class.Garbage, "a read of a set must return a list"
	}
	has := make(map[string]bool, len(elements))
	for _, raw := range elements {
		e := string(raw)
		adds := begunBy(o.writers[e], read)
		switch {
		case len(adds) == 0:
			return o.explainUnwritten(e, read)
		case has[e]:
			return view{relatedChange: adds[0]}, class.Duplicated,
				"a set can hold " + opcheck.Short(e) + " only once"
		case v.newestChange == nil || adds[0].From > v.newestChange.From:
			v.newestChange = adds[0]
		}
		has[e] = true
	}
	v.excludes = func(c *change) bool { return !has[o.valueOf[c]] }
	return v, "", ""
}

func (o *object) counterView(read *opcheck.Operation) (v view, anomaly class.Class, why string) {
	n, err := strconv.Atoi(string(read.Response))
	begun := len(begunBy(o.changes, read))
	switch {
	case err != nil || n < 0:
		return v, class.Garbage, "a count must be an integer of 0 or more"
	case n > begun:
		return v, class.PhantomValue, "only " + phrase.Count(begun, "increment") + " had begun"
	}
	if made := begunBy(o.writers[string(read.Response)], read); len(made) > 0 {
		v.newestChange = made[0]
	}
	v.excludes = func(c *change) bool {
		made, err := strconv.Atoi(o.valueOf[c])
		return err == nil && made > n
	}
	return v, "", ""
}
