package importer

import (
	"fmt"
	"slices"
	"strings"
)

// name determines the function of an operation, and which facts are its argument and its answer.
func (b *builder) name(c *call) {
	c.f = b.function(c)
	role := roleOf(c.f)
	if value := c.facts.inRequest(partValue); isObject(value) && role != roleOther &&
		(role == roleSwap || isScalar(member(value, "key"))) { // {:key 1 :value 2}
		b.opened = true
		c.facts.drop(partValue, false)
		c.facts = b.names.openAll(c.facts, value, false)
	}
	if answer := c.facts.inReply(partValue); isObject(answer) && (b.opened || role == roleSwap) &&
		hasKnown(answer) {
		c.facts.drop(partValue, true)
		c.facts = b.names.openAll(c.facts, answer, true)
	}
	if key := c.facts.inEither(partKey); !isNull(key) {
		c.key, b.keyed = b.texts.of(key), true
	}
	b.answers = b.answers || b.whole && reads(c.f) && c.facts.inReply(partValue) == nil &&
		!isEmpty(orNull(c.facts.inRequest(partValue)))
}

// function returns the models' name for the function of an operation, or else its own name, or ""
// if it has none. If several fields could be the function, the one that most often names a known
// function wins.
func (b *builder) function(c *call) string {
	var best *fact
	better := func(f *field) bool {
		if f.given != best.field.given {
			return f.given
		}
		named, was := f.part == partFunction && f.functions > 0,
			best.field.part == partFunction && best.field.functions > 0
		return named && !was || named == was && f.functions > best.field.functions
	}
	for i := range c.facts {
		if f := &c.facts[i]; f.part == partFunction && (best == nil || better(f.field)) {
			best = f
		}
	}
	switch {
	case isTransaction(c.facts.inEither(partValue)):
		return "txn" // whatever it is called
	case best == nil || isNull(best.value):
		b.blind = true
		b.doubtMissing(c, "an operation has no function", "f", `, --map 'f="read"' that all are reads`)
		return ""
	}
	if f := functionOf(best.value); f != "" {
		return f
	}
	name := nameOf(best.value)
	if f := map[string]string{"0": "get", "1": "put", "2": "append"}[name]; f != "" && b.coded() {
		return f
	}
	b.unknownFunction(best, c.line)
	return name
}

// coded reports whether the functions 0, 1 and 2 mean get, put and append, as in porcupine's
// example: a get has no argument, and the others return nothing.
func (b *builder) coded() bool {
	if b.codes == 0 {
		b.codes = 1
		for _, c := range b.all {
			said := c.facts
			code, value := string(said.inRequest(partFunction)), orNull(said.inRequest(partValue))
			answer := orNull(said.inReply(partValue))
			if code == "0" && !isEmpty(value) || code != "0" && (!isEmpty(answer) || isNull(value)) ||
				code > "2" {
				b.codes = -1
			}
		}
	}
	return b.codes > 0
}

// value takes the argument and the answer of an operation from its facts.
func (b *builder) value(c *call) {
	value, answer := c.facts.inRequest(partArgument), c.facts.inReply(partValue)
	given := value != nil
	role, result := roleOf(c.f), c.facts.inReply(partAnswer)
	if value == nil {
		value = c.facts.inRequest(partValue)
	}
	if value == nil && role == roleOther {
		value = c.facts.object()
	} else if value == nil {
		value = c.facts.inRequest(partContent)
	}
	if isNull(answer) && !isNull(result) && !b.answers &&
		(reads(c.f) || isStep(c.f) || role == roleOther) {
		answer = result
	}
	switch {
	case reads(c.f) && b.whole:
		if answer == nil && !given {
			answer = value
		}
		value = nil
	case role == roleNoArg && b.whole:
		value = nil
	case role == roleWrite && value == nil:
		value = c.facts.inRequest(partNew)
	case role == roleSwap && (c.facts.inRequest(partOld) != nil || c.facts.inRequest(partNew) != nil):
		to := c.facts.inRequest(partNew)
		if to == nil {
			to = value
		}
		if to == nil {
			b.doubtMissing(c, "the cas has no new value", "new", "")
		}
		value = fmt.Appendf(nil, "[%s,%s]", orNull(c.facts.inRequest(partOld)), orNull(to))
	}
	if role == roleOther && answer == nil && b.whole {
		answer = value
	}
	c.arg, c.answer = value, answer
}

// object returns the argument of a function with several parameters, such as a transfer {:from 1
// :to 2 :amount 5}, or nil if there are none.
func (all facts) object() []byte {
	var names []string
	var values [][]byte
	for _, f := range all {
		if !f.isReply && (f.part == partOld || f.part == partNew || f.part == partContent) {
			names, values = append(names, lastWord(f.field.path)), append(values, f.value)
		}
	}
	if names == nil {
		return nil
	}
	return objectOf(names, values)
}

// drop removes part p from the request or the reply.
func (all *facts) drop(p part, told bool) {
	*all = slices.DeleteFunc(*all, func(f fact) bool { return f.part == p && f.isReply == told })
}

// doubtMissing records a doubt about an operation that lacks a part that a map rule could supply.
func (b *builder) doubtMissing(c *call, text, rule, more string) {
	b.out.doubt(Doubt{Line: c.line, Text: text, Valid: true, Invalid: true,
		rule: rule + "=.NAME",
		Hint: fmt.Sprintf("--map '%s=.NAME' says which field has it%s", rule, more)})
}

// checkMissing records a doubt if the answer or the value of an operation seems to be in an
// unrecognised field, because no call of its function has one.
func (b *builder) checkMissing(c *call) {
	has := b.has[c.f]
	hidden := len(b.unrecognised) > 0 && b.sources["answer"] == ""
	switch role := roleOf(c.f); {
	case b.isJepsens():
	case role == roleWrite && !isStep(c.f) && (c.arg == nil || !has.argument):
		b.doubtMissing(c, fmt.Sprintf("the %s has no value", c.f), "value", "")
	case !c.hasEnded() || has.answer:
	case role == roleSwap, reads(c.f) && (c.answer == nil || hidden) && c.ended != absent:
		b.blind = b.blind || reads(c.f)
		b.doubtMissing(c, fmt.Sprintf("no %s has an answer", c.f), "answer", "")
	}
	if again := strings.Contains(b.opts.Model, "reentrant"); isLock(c.f) && c.facts.client() == nil &&
		(again || b.opts.Model == "") {
		b.out.doubt(Doubt{Line: c.line, Valid: again, Invalid: true,
			Text: "the lock may be reentrant, and no field names the client",
			Hint: "--map 'process=.NAME' names it; use --model mutex if the lock is not reentrant"})
	}
	if isStep(c.f) && c.arg == nil && b.sources["value"] == "" &&
		slices.ContainsFunc(b.unrecognised, func(f *field) bool { return f.numbers }) {
		b.out.doubt(Doubt{Line: c.line, Text: "the amount of this counter change is not known",
			Invalid: true, Hint: "--map 'value=.NAME' or 'value=1' sets the amount"})
	}
}

// unknownFields lists the unrecognised fields that are not constant.
func (b *builder) unknownFields() string {
	var names []string
	for _, f := range b.unrecognised {
		if (len(f.values) != 1 || f.uses < len(b.all)) && !f.known && !b.explains(f) {
			names = append(names, b.source(f))
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}
