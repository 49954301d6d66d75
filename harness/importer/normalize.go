package importer

import (
	"bytes"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/importer/internal/ednjson"
)

// normalizer converts keys and values to the form that models expect.
type normalizer struct {
	*reader
	valueFormat
}

// normalizeCalls converts the keys and values of all operations, which have the given format.
func (r *reader) normalizeCalls(all []*call, format valueFormat) error {
	n := &normalizer{r, format}
	for _, c := range all {
		if err := n.normalize(c); err != nil {
			return err
		}
	}
	n.markSums(all)
	n.canonicalize(all)
	n.checkValueTypes(all)
	return nil
}

// normalize sets the key of an operation and converts its values to the form that models expect.
func (n *normalizer) normalize(c *call) error {
	role := roleOf(c.f)
	if role != roleNoArg && isNull(c.arg) && !n.answersSum(c) {
		c.arg = c.answer
	}
	if role == roleWrite && !isCounterStep(c.f) && !n.isJepsen() {
		c.answer = nil // only in Jepsen's format does the completion carry the written value
	}
	if n.pairs {
		if err := n.takeKey(c); err != nil {
			return err
		}
	}
	if n.versioned {
		c.arg, _ = withoutVersion(c.arg, role)
		c.answer, c.version = withoutVersion(c.answer, role)
	}
	if v, ok := integer(c.facts.inReply(partVersion)); ok && v > 0 && n.isJepsen() {
		c.version = uint64(v)
	}
	if isTransaction(c.arg) {
		c.f = "txn"
	}
	if c.f == "txn" {
		if bytes.HasPrefix(c.arg, []byte(`[{`)) {
			n.out.doubt(Doubt{Line: c.line, Valid: true, Invalid: true,
				Text: fmt.Sprintf("a step of this transaction is not understood: %.80s", c.arg),
				Hint: "--map 'value=[.NAME[] | [.FUNCTION,.KEY,.VALUE]]' builds the steps from its fields"})
		}
		c.arg, c.answer = plainSteps(c.key, c.arg), plainSteps(c.key, c.answer)
	}
	if isNull(c.arg) && role == roleWrite && n.late {
		// The operation may have written anything, so it gets a unique value that no read returned.
		c.arg = ednjson.Quote([]byte("(not known: " + n.out.where(c.line) + ")"))
		n.out.Unsure = fmt.Sprintf("the value that the %s of %s wrote is not known",
			c.f, n.out.where(c.line))
		n.out.doubt(Doubt{Line: c.line, Text: "the value that this operation wrote is not known",
			Invalid: true})
	}
	for _, value := range []*[]byte{&c.arg, &c.answer} {
		if n.empty && string(*value) == `""` || isNull(*value) {
			*value = nil
		}
	}
	return nil
}

// answersSum reports whether the answer to an increment without an amount is the sum. The answer
// could also be the amount, unless the answer has its own field.
func (n *normalizer) answersSum(c *call) bool {
	if !isCounterStep(c.f) || !isInteger(c.answer) {
		return isCounterStep(c.f)
	}
	if n.sources["answer"] != "" {
		return true
	}
	others := []incrementAnswer{oldSum}
	if !n.wholeRecords {
		others = append(others, amount)
	}
	for _, meaning := range others {
		other := n.opts
		other.incrementAnswer = meaning
		n.out.ask(Question{Invalid: true, Else: other, Hint: "--map 'answer=…' gives the new sum",
			Text: fmt.Sprintf("%s: it is not known whether %s is the new sum", n.out.where(c.line),
				c.answer)})
	}
	return n.opts.incrementAnswer != amount
}

// takeKey removes the key from the argument and the answer of an operation.
func (n *normalizer) takeKey(c *call) error {
	request := c.arg
	p, _ := splitList(c.arg)
	role := roleOf(c.f)
	switch {
	case role == roleNoArg && isScalar(c.arg):
		c.key, c.arg = n.keyTexts.of(c.arg), nil
	case p.n == 2 && isScalar(p.all[0]):
		c.key, c.arg = n.keyTexts.of(p.all[0]), p.all[1]
	case p.n == 3 && role == roleSwap:
		c.key, c.arg = n.keyTexts.of(p.all[0]), withoutFirst(c.arg, p)
	default:
		return c.fail("a %s has no key: its value is %.60s, but [key value] was expected", c.f,
			orNull(c.arg))
	}
	if len(c.answer) > 0 && string(c.answer) == string(request) && role != roleNoArg {
		c.answer = c.arg // the answer only repeats the request
		return nil
	}
	p, _ = splitList(c.answer)
	switch {
	case p.n == 3 && role == roleSwap && n.keyTexts.of(p.all[0]) == c.key:
		c.answer = withoutFirst(c.answer, p)
	case p.n != 2 || !isScalar(p.all[0]) || !n.canFollowKey(p.all[1], c.f):
	case n.keyTexts.of(p.all[0]) == c.key:
		c.answer = p.all[1]
	case role != roleSwap && c.ended == happened:
		return &Error{Line: c.until.line, Text: fmt.Sprintf("the answer %.60s is for a different key "+
			"than the requested %s", c.answer, c.key)}
	}
	return nil
}

// withoutFirst returns a list without its first element.
func withoutFirst(list []byte, p listElements) []byte {
	return append([]byte{'['}, list[1+len(p.all[0])+1:]...)
}

// canFollowKey reports whether value can be what follows the key in an answer, rather than the
// second half of an answer that has no key.
func (n *normalizer) canFollowKey(value []byte, f string) bool {
	p, isList := splitList(value)
	switch {
	case isNull(value):
		return true
	case n.lists && f == "read":
		return isList
	case n.versioned && roleOf(f) == roleSwap:
		_, pair := splitList(p.all[1])
		return p.n == 2 && pair
	case n.versioned && IsRegister(f):
		return p.n == 2
	}
	return true
}
