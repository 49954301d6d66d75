package txn

import (
	"fmt"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// The functions in this file build the anomalies that are not cycles.

// unrepeatableRead describes a read s of transaction i that differs from want, the result of the
// transaction's earlier steps.
func unrepeatableRead(i int, s Step, want []string) Anomaly {
	where := phrase.InlineKey(s.Key)
	at, found, expected := difference(s.Values, want)
	if len(s.Values) > 1 || len(want) > 1 {
		where = fmt.Sprintf("position %d of %s", at, where)
	}
	return Anomaly{Name: string(class.Internal), Key: s.Key, Txns: []int{i},
		Text: fmt.Sprintf("A transaction read %s from %s, although its own earlier steps showed %s "+
			"there.", found, where, expected),
		Expected: expected + " in " + where}
}

// ownAppendsMissed describes a read s that does not end with the appends of its own transaction, i.
func ownAppendsMissed(i int, s Step, ownAppends []string) Anomaly {
	return Anomaly{Name: string(class.Internal), Key: s.Key, Txns: []int{i},
		Text: fmt.Sprintf("A transaction appended %s to %s and then read %s, although the list should "+
			"have ended with its own append.", phrase.InlineValues(ownAppends), phrase.InlineKey(s.Key),
			phrase.InlineValues(s.Values)),
		Expected: "a list that ends with " + phrase.InlineValues(ownAppends)}
}

// duplicate describes a read that has an element twice.
func (o *object) duplicate(r read, element string) Anomaly {
	element = phrase.Inline(element)
	return Anomaly{Name: string(class.Duplicate), Key: o.key, Txns: []int{r.txn},
		Text: fmt.Sprintf("A read of %s returned the element %s twice, although clients append each "+
			"element only once.", phrase.InlineKey(o.key), element),
		Expected: element + " at most once"}
}

// forbiddenValue describes a value that txns[0] must not have read. why gives the reason.
func (o *object) forbiddenValue(kind class.Class, value, why string, txns ...int) Anomaly {
	key, value := phrase.InlineKey(o.key), phrase.Inline(value)
	return Anomaly{Name: string(kind), Key: o.key, Txns: txns,
		Text:     fmt.Sprintf("A transaction read %s from %s, although %s.", value, key, why),
		Expected: key + " without " + value}
}

// intermediateRead describes a read of a value whose writer went on to write the value final.
func (o *object) intermediateRead(reader, writer int, value, final string) Anomaly {
	return Anomaly{Name: string(class.G1b), Key: o.key, Txns: []int{reader, writer},
		Text: fmt.Sprintf("A read of %s saw only part of a transaction (intermediate read): it saw "+
			"%s, but not %s, which the same transaction wrote afterwards.", phrase.InlineKey(o.key),
			phrase.Inline(value), phrase.Inline(final)),
		Expected: "the state before or after the whole transaction"}
}

// incompatibleOrder describes a read that is not a prefix of the longest read.
func (o *object) incompatibleOrder(r read) Anomaly {
	at, found, other := difference(r.values, o.longest.values)
	return Anomaly{Name: string(class.IncompatibleOrder), Key: o.key,
		Txns: []int{r.txn, o.longest.txn},
		Text: fmt.Sprintf("One read of %s returned %s at position %d, and another returned %s there. "+
			"The list is append-only, so an append was lost or reordered.", phrase.InlineKey(o.key),
			found, at, other)}
}

// initialMissed describes a read that lacks the initial state.
func (o *object) initialMissed(r read) Anomaly {
	return Anomaly{Name: string(class.LostWrite), Key: o.key,
		Txns: []int{r.txn, o.writers[o.initial[0]].txn},
		Text: fmt.Sprintf("A read of %s returned %s, although the initial state had %s.",
			phrase.InlineKey(o.key), phrase.InlineValues(r.values), phrase.InlineValues(o.initial)),
		Expected: "the initial state or a newer one"}
}

// lostUpdate describes two transactions, first and r.txn, that read the same version and both wrote
// the key.
func (o *object) lostUpdate(first int, r read) Anomaly {
	return Anomaly{Name: string(class.LostUpdate), Key: o.key, Txns: []int{first, r.txn},
		Text: fmt.Sprintf("Two transactions both read %s from %s, updated the key and committed. One "+
			"of them should have seen the other's update.", phrase.InlineValues(r.values),
			phrase.InlineKey(o.key))}
}

// difference returns the first place, counted from 1, at which two lists differ, and the elements
// there.
func difference(a, b []string) (place int, inA, inB string) {
	i := 0
	for i < len(a) && i < len(b) && a[i] == b[i] {
		i++
	}
	at := func(values []string) string {
		if i < len(values) {
			return phrase.Inline(values[i])
		}
		return "no value"
	}
	return i + 1, at(a), at(b)
}
