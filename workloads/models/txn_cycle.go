package models

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
)

// txnCycle puts a cycle of dependencies into words. Edge i leads from transaction i to the next.
type txnCycle struct {
	edges  []txn.Edge
	txns   []*txn.Txn
	begins []history.Op // the invocation of each transaction, with the node that served it
}

func (c txnCycle) next(i int) int     { return (i + 1) % len(c.edges) }
func (c txnCycle) previous(i int) int { return (i + len(c.edges) - 1) % len(c.edges) }

// summary returns what the cycle means for clients. If a single read is to blame, wrong is the
// position of its transaction, and expected says what it should have returned.
func (c txnCycle) summary() (text string, wrong int, expected string) {
	edgesByKind := map[txn.EdgeKind][]int{}
	for i, e := range c.edges {
		edgesByKind[e.Kind] = append(edgesByKind[e.Kind], i)
	}
	missed, seen, written := edgesByKind[txn.RW], edgesByKind[txn.WR], edgesByKind[txn.WW]
	realTime := len(edgesByKind[txn.RT]) > 0
	switch {
	case len(missed) == 1:
		text, expected = c.describeMissedWrite(missed[0])
		return text, missed[0], expected
	case len(missed) > 1 && len(c.edges) == 2:
		return fmt.Sprintf("Two transactions each missed the other's write (write skew): %s and %s. "+
			"Whichever ran second should have seen the first.", c.writeName(0), c.writeName(1)), 0, ""
	case len(missed) > 2:
		return fmt.Sprintf("%d transactions each missed a write, such as %s. In any valid order, "+
			"at least one of these writes would have been seen.", len(missed), c.writeName(missed[0])), 0, ""
	case len(missed) == 2:
		return fmt.Sprintf("One transaction missed %s, and another missed %s. In any valid order, "+
			"at least one of these writes would have been seen.", c.writeName(missed[0]),
			c.writeName(missed[1])), 0, ""
	case len(seen) == 2 && len(c.edges) == 2:
		return fmt.Sprintf("Two transactions each saw the other's write: %s and %s. Whichever ran "+
			"first should not have seen the second.", c.writeName(0), c.writeName(1)), 0, ""
	case len(edgesByKind[txn.SO]) > 0:
		return fmt.Sprintf("The store reordered two transactions of one session: %s shows that the "+
			"later one took effect first.", c.writeName(slices.Concat(seen, written)[0])), 0, ""
	case len(seen) > 0:
		return c.describeEarlyWrite(seen[0], realTime), c.next(seen[0]), fmt.Sprintf("%s without %s",
			phrase.InlineKey(c.edges[seen[0]].Key), phrase.Inline(c.edges[seen[0]].Value))
	case realTime:
		why := "the timing of the transactions required the opposite order"
		if len(c.edges) == 2 {
			why = "the two writes did not overlap in time"
		}
		return fmt.Sprintf("The store swapped the order of %s and another write, although %s.",
			c.writeName(written[0]), why), 0, ""
	}
	keys := phrase.InlineKey(c.edges[0].Key)
	if other := c.edges[c.next(0)].Key; other != c.edges[0].Key {
		keys += " and " + phrase.InlineKey(other)
	}
	return fmt.Sprintf("The store interleaved the writes of %d transactions to %s (dirty write), "+
		"although it should have applied one transaction after the other.", len(c.edges), keys), 0, ""
}

// describeMissedWrite returns the summary of a cycle in which only transaction i missed a write.
// The rest of the cycle shows that the write came first.
func (c txnCycle) describeMissedWrite(i int) (text, expected string) {
	e, before, direct := c.edges[i], c.previous(i), len(c.edges) == 2
	key, value := phrase.InlineKey(e.Key), phrase.Inline(e.Value)
	expected = value + " or newer in " + key
	if c.isAppend(i) {
		expected = "a list with " + value + " in " + key
	}
	switch kind := c.edges[before].Kind; {
	case kind == txn.RT:
		return c.describeStaleRead(i), expected
	case kind == txn.SO && direct:
		return fmt.Sprintf("A transaction missed %s, although the same session had already committed "+
			"it.", c.writeName(i)), expected
	case kind == txn.SO:
		return fmt.Sprintf("A transaction missed %s, although that write preceded an earlier "+
			"transaction of the same session.", c.writeName(i)), expected
	case kind == txn.WR && direct:
		return fmt.Sprintf("A transaction saw only part of another transaction (read skew): it saw "+
			"%s, but not %s.", c.writeName(before), c.writeName(i)), expected
	case kind == txn.WR:
		return fmt.Sprintf("A transaction saw %s, but not %s, which came earlier (read skew).",
			c.writeName(before), c.writeName(i)), expected
	}
	return fmt.Sprintf("A transaction missed %s, although its own write to %s took effect later.",
		c.writeName(i), phrase.InlineKey(c.edges[before].Key)), expected
}

// describeStaleRead describes transaction i, which missed a write that took effect before it began.
func (c txnCycle) describeStaleRead(i int) string {
	e, writer := c.edges[i], c.begins[c.next(i)]
	read := c.txns[i].Steps[slices.IndexFunc(c.txns[i].Steps, func(s txn.Step) bool {
		return s.Kind == txn.Read && s.Key == e.Key
	})]
	what := "the newer value "
	if c.isAppend(i) {
		what = "the append of "
	} else if len(read.Values) == 0 {
		what = "the value "
	}
	what += phrase.Inline(e.Value)
	why := "other transactions show that " + what + " had taken effect before the read began"
	if writer.Process == history.Initial {
		why = "the initial state had " + phrase.Inline(e.Value)
	} else if len(c.edges) == 2 {
		why = fmt.Sprintf("%s had acknowledged %s before the read began",
			cmp.Or(phrase.Inline(writer.Node), "the store"), what)
	}
	return fmt.Sprintf("A read of %s returned %s, although %s.", phrase.InlineKey(e.Key),
		phrase.InlineValues(read.Values), why)
}

// describeEarlyWrite describes a cycle in which a write of transaction i was read by a transaction
// that must come before i.
func (c txnCycle) describeEarlyWrite(i int, realTime bool) string {
	why := "the writer in turn depended on that transaction's writes, so neither can have run first"
	if realTime && len(c.edges) == 2 {
		why = "that write began only after the transaction had ended"
	} else if realTime {
		why = "other transactions show that this write took effect only later"
	}
	return fmt.Sprintf("A transaction saw %s, but %s.", c.writeName(i), why)
}

// evidence says for each transaction why it must come before the next.
func (c txnCycle) evidence() (lines []string) {
	for i, e := range c.edges {
		a, b := i+1, c.next(i)+1
		why := fmt.Sprintf("T%d ended before T%d began", a, b)
		switch e.Kind {
		case txn.WW:
			why = fmt.Sprintf("%s by T%d followed T%d's write to that key", c.writeName(i), b, a)
		case txn.WR:
			why = fmt.Sprintf("T%d saw %s by T%d", b, c.writeName(i), a)
		case txn.RW:
			why = fmt.Sprintf("T%d missed %s by T%d", a, c.writeName(i), b)
		case txn.SO:
			why = fmt.Sprintf("process %s ran them in that order in one session", c.begins[i].Process)
		default:
		}
		but := ""
		if b == 1 {
			but = "But "
		}
		lines = append(lines, fmt.Sprintf("%sT%d must come before T%d, because %s.", but, a, b, why))
	}
	return lines
}

// writeName names the write that edge i is about: "the append of 3 to x".
func (c txnCycle) writeName(i int) string {
	function := "write"
	if c.isAppend(i) {
		function = "append"
	}
	return fmt.Sprintf("the %s of %s to %s", function, phrase.Inline(c.edges[i].Value),
		phrase.InlineKey(c.edges[i].Key))
}

// isAppend reports whether edge i is about a list.
func (c txnCycle) isAppend(i int) bool {
	return slices.ContainsFunc(slices.Concat(c.txns[i].Steps, c.txns[c.next(i)].Steps),
		func(s txn.Step) bool { return s.Kind == txn.Append && s.Key == c.edges[i].Key })
}
