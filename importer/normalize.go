package importer

import (
	"bytes"
	"fmt"

	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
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
	if n.keyed {
		if err := n.takeKey(c); err != nil {
			return err
		}
	}
	if n.versioned {
		c.arg, _ = withoutVersion(c.arg, role)
		c.answer, c.version = withoutVersion(c.answer, role)
	}
	if v, ok := parseInteger(c.facts.inReply(partVersion)); ok && v > 0 && n.isJepsen() {
		c.version = uint64(v)
	}
	if isTransaction(c.arg) {
		c.f = "txn"
	}
	if c.f == "txn" {
		if bytes.HasPrefix(c.arg, []byte(`[{`)) {
			n.out.addDoubt(Doubt{Line: c.line, Valid: true, Invalid: true,
				Text: fmt.Sprintf("a step of this transaction is not understood: %.80s", c.arg),
				Hint: "--map 'value=[.NAME[] | [.FUNCTION,.KEY,.VALUE]]' builds the steps from its fields"})
		}
		c.arg, c.answer = normalizeSteps(c.key, c.arg), normalizeSteps(c.key, c.answer)
	}
	if isNull(c.arg) && role == roleWrite && n.valueOnlyAtEnd {
		// The operation may have written anything, so it gets a unique value that no read returned.
		c.arg = ednjson.Quote([]byte("(not known: " + n.out.where(c.line) + ")"))
		n.out.addDoubt(Doubt{Line: c.line, Text: "the value that this operation wrote is not known",
			Invalid: true})
	}
	for _, value := range []*[]byte{&c.arg, &c.answer} {
		if n.emptyIsNull && string(*value) == `""` || isNull(*value) {
			*value = nil
		}
	}
	return nil
}

// answersSum reports whether c is an increment or decrement whose answer is the counter's sum. c
// must have no argument. Unless --map names the answer, the number could also be the old sum or the
// amount, so answersSum adds a [Question] for each alternative.
func (n *normalizer) answersSum(c *call) bool {
	if !isCounterStep(c.f) || !isInteger(c.answer) {
		return isCounterStep(c.f)
	}
	if n.mapRules["answer"] != "" {
		return true
	}
	others := []incrementAnswer{answerIsOldSum}
	if !n.wholeRecords {
		others = append(others, answerIsAmount)
	}
	for _, meaning := range others {
		other := n.opts
		other.incrementAnswer = meaning
		n.out.addQuestion(Question{Invalid: true, Else: other, Hint: "--map 'answer=…' gives the new sum",
			Text: fmt.Sprintf("%s: it is not known whether %s is the new sum", n.out.where(c.line),
				c.answer)})
	}
	return n.opts.incrementAnswer != answerIsAmount
}

// takeKey removes the key from the argument and the answer of an operation.
func (n *normalizer) takeKey(c *call) error {
	request := c.arg
	parsed, _ := splitList(c.arg)
	role := roleOf(c.f)
	switch {
	case role == roleNoArg && isScalar(c.arg):
		c.key, c.arg = n.keyTexts.of(c.arg), nil
	case parsed.n == 2 && isScalar(parsed.items[0]):
		c.key, c.arg = n.keyTexts.of(parsed.items[0]), parsed.items[1]
	case parsed.n == 3 && role == roleSwap:
		c.key, c.arg = n.keyTexts.of(parsed.items[0]), withoutFirst(c.arg, parsed)
	default:
		return c.errorf("a %s has no key: its value is %.60s, but [key value] was expected", c.f,
			orNull(c.arg))
	}
	if len(c.answer) > 0 && string(c.answer) == string(request) && role != roleNoArg {
		c.answer = c.arg // the answer only repeats the request
		return nil
	}
	parsed, _ = splitList(c.answer)
	switch {
	case parsed.n == 3 && role == roleSwap && n.keyTexts.of(parsed.items[0]) == c.key:
		c.answer = withoutFirst(c.answer, parsed)
	case parsed.n != 2 || !isScalar(parsed.items[0]) || !n.canFollowKey(parsed.items[1], c.f):
	case n.keyTexts.of(parsed.items[0]) == c.key:
		c.answer = parsed.items[1]
	case role != roleSwap && c.outcome == happened:
		return &Error{Line: c.endRecord.line,
			Text: fmt.Sprintf("the answer %.60s is for a different key "+
				"than the requested %s", c.answer, c.key)}
	}
	return nil
}

// withoutFirst returns a list without its first element.
func withoutFirst(list []byte, parsed listElements) []byte {
	return append([]byte{'['}, list[1+len(parsed.items[0])+1:]...)
}

// canFollowKey resolves an answer of the function f that has the form [x value]. It reports whether
// value has the shape of a complete answer, so that x can be the key. Otherwise the whole pair is
// the answer.
func (n *normalizer) canFollowKey(value []byte, f string) bool {
	parsed, isList := splitList(value)
	switch {
	case isNull(value):
		return true
	case n.readsLists && f == "read":
		return isList || n.hasRegisters
	case n.versioned && roleOf(f) == roleSwap:
		_, pair := splitList(parsed.items[1])
		return parsed.n == 2 && pair
	case n.versioned && IsRegister(f):
		return parsed.n == 2
	}
	return true
}
