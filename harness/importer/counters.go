package importer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// A change of a counter can return the new sum. Where the change has an amount, Jepsen's answer
// repeats that amount, so the history marks a sum as such: {"sum":10}.

// isSum reports whether an answer is a marked sum.
func isSum(answer []byte) bool { return bytes.HasPrefix(answer, []byte(`{"sum":`)) }

// changesCounter reports whether the function f adds to a counter.
func (v valueFormat) changesCounter(f string) bool {
	return isCounterStep(f) || f == "add" && !v.lists
}

// change returns the amount by which c changes a counter.
func (c *call) change() int64 {
	by, given := integer(c.arg)
	if !given {
		by = 1
	}
	if c.f == "decrement" {
		return -by
	}
	return by
}

// returned returns the fact that holds the answer of c, or nil. A rule of the map takes precedence.
func (c *call) returned() *fact {
	i := slices.IndexFunc(c.facts, func(f fact) bool {
		return f.isReply && (f.part == partAnswer || f.part == partValue) && !isNull(f.value)
	})
	if i < 0 {
		return nil
	}
	return &c.facts[i]
}

// mapNamesSums reports whether the map names the answers of a counter.
func (r *reader) mapNamesSums(all []*call) bool {
	readsList := func(c *call) bool { return reads(c.f) && bytes.HasPrefix(c.answer, []byte("[")) }
	return r.sources["answer"] != "" && !strings.Contains(r.opts.Model, "set") &&
		!slices.ContainsFunc(all, readsList)
}

// markSums marks the numbers that operations on a counter returned as new sums, unless the numbers
// are constant or repeat the amounts. The numbers could also be old sums or revisions, so an
// INVALID verdict must hold without them, unless the map names them as the answers. If the answers
// that the map names always equal the amounts, either the store repeats the amounts or every update
// was lost, so markSums asks a question then too.
func (n *normalizer) markSums(all []*call) {
	var changes []sample
	var sums variation
	repeats := true
	for _, c := range all {
		if !n.changesCounter(c.f) || c.ended != happened || c.arg == nil && c.answer != nil {
			continue // without an amount, the answer is unambiguous in the history
		}
		f := c.returned()
		if f == nil || n.opts.withoutSums || n.isUnchecked(f.field) {
			continue
		}
		value := f.value
		if n.isJepsen() {
			value = orNull(c.answer) // without the key
		}
		if sum := []byte(plainText(value)); isInteger(sum) {
			changes = append(changes, sample{c, sum})
			sums.add(sum)
			repeats = repeats && same(sum, c.arg)
		}
	}
	if len(changes) == 0 {
		return
	}
	first, named := changes[0], n.sources["answer"] != ""
	source := n.source(first.returned().field)
	amount := first.facts.fact(partValue)
	if repeats && (!named || amount == nil || n.source(amount.field) == source) ||
		!repeats && !sums.differs {
		return
	}
	for _, s := range changes {
		s.answer = fmt.Appendf(nil, `{"sum":%s}`, s.value)
	}
	if named && !repeats {
		return
	}
	q := Question{Else: n.opts, Invalid: true, Weaker: true,
		Text: fmt.Sprintf("%s: it is not known whether %s of each %s is the new sum",
			n.out.where(first.end().line), source, first.f),
		Hint: fmt.Sprintf("--map 'answer=%s' if it is, --map 'unchecked=%[1]s' if not", source)}
	if named {
		q.Hint = fmt.Sprintf("--map 'unchecked=%s' if it only repeats the amount", source)
	}
	q.Else.withoutSums = true
	n.out.ask(q)
}
