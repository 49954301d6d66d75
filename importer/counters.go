package importer

import (
	"bytes"
	"fmt"
	"slices"
)

// An operation that changes a counter may return the new sum. In Jepsen's histories, however, the
// answer just repeats the amount that was added. To tell the two apart, the importer marks a sum by
// wrapping it: {"sum":10}.

// isSum reports whether an answer is a marked sum.
func isSum(answer []byte) bool { return bytes.HasPrefix(answer, []byte(`{"sum":`)) }

// changesCounter reports whether the function f adds to a counter.
func (v valueFormat) changesCounter(f string) bool {
	return isCounterStep(f) || f == "add" && !v.readsLists
}

// answerFact returns the fact that holds the answer of c, or nil. A rule of the map takes
// precedence.
func (c *call) answerFact() *fact {
	i := slices.IndexFunc(c.facts, func(f fact) bool {
		return f.isReply && (f.part == partAnswer || f.part == partValue) && !isNull(f.value)
	})
	if i < 0 {
		return nil
	}
	return &c.facts[i]
}

// markSums marks the numbers that counter changes returned as new sums, unless the numbers are
// constant or just repeat the amounts. It adds a [Question] in two cases, so that an INVALID
// verdict must also hold without the sums:
//
// If --map does not name the numbers as the answers, they could also be old sums or revisions.
//
// If --map names them but they always equal the amounts, either the store echoes the amounts or
// every update was lost.
func (n *normalizer) markSums(all []*call) {
	var changes []sample
	var sums variation
	echoesAmounts := true
	for _, c := range all {
		if !n.changesCounter(c.f) || c.outcome != happened || c.arg == nil && c.answer != nil {
			continue // without an amount, the answer is unambiguous in the history
		}
		f := c.answerFact()
		if f == nil || n.opts.withoutSums || n.isUnchecked(f.field) {
			continue
		}
		value := f.value
		if n.isJepsen() {
			value = orNull(c.answer) // without the key
		}
		if sum := []byte(canonicalText(value)); isInteger(sum) {
			changes = append(changes, sample{c, sum})
			sums.add(sum)
			echoesAmounts = echoesAmounts && sameValue(sum, c.arg)
		}
	}
	if len(changes) == 0 {
		return
	}
	first, namedByMap := changes[0], n.mapRules["answer"] != ""
	source := n.source(first.answerFact().field)
	amount := first.facts.fact(partValue)
	isEcho := echoesAmounts && (!namedByMap || amount == nil || n.source(amount.field) == source)
	isConstant := !echoesAmounts && !sums.differs
	if isEcho || isConstant {
		return
	}
	for _, s := range changes {
		s.answer = fmt.Appendf(nil, `{"sum":%s}`, s.value)
	}
	if namedByMap && !echoesAmounts {
		return
	}
	q := Question{Else: n.opts, Invalid: true, Weaker: true,
		Text: fmt.Sprintf("%s: it is not known whether %s of each %s is the new sum",
			n.out.where(first.endLocation().line), source, first.f),
		Hint: fmt.Sprintf("--map 'answer=%s' if it is, --map 'unchecked=%[1]s' if not", source)}
	if namedByMap {
		q.Hint = fmt.Sprintf("--map 'unchecked=%s' if it only repeats the amount", source)
	}
	q.Else.withoutSums = true
	n.out.addQuestion(q)
}
