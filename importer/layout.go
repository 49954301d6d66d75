package importer

import (
	"fmt"
	"slices"
)

// layout says where the records of a file have the parts of an operation.
type layout struct {
	// hasKeyField is set if keys are separate from the values.
	hasKeyField bool
	// answersInValueField is set if reads have their answers in the field of written values.
	answersInValueField bool
	// hasPrintedLists is set if some answers were lists inside strings.
	hasPrintedLists bool
	// hasUnknownFunctions is set if the function of an operation is missing or not recognised.
	hasUnknownFunctions bool
	// byFunction says for each function whether its calls have arguments and answers.
	byFunction map[string]valuePresence
}

// valuePresence records whether any call of a function has an argument, and whether any has an
// answer.
type valuePresence struct{ argument, answer bool }

// callParser finds the function, the key, the argument and the answer among the facts of a call.
type callParser struct {
	*reader
	layout
	// keysInObjects is set if keys are inside values such as {:key 1 :value 2}.
	keysInObjects bool
	// numberedFunctions caches the result of hasNumberedFunctions; it is Auto until then.
	numberedFunctions Choice
}

// parseCalls sets the function, the key, the argument and the answer of each call. It completes
// requests to etcd, which need no further stage.
func (r *reader) parseCalls(all []*call) (layout, error) {
	p := &callParser{reader: r, layout: layout{byFunction: map[string]valuePresence{}}}
	for _, c := range all {
		if !c.facts.has(partRequest) { // only requests to etcd are kept whole
			p.parseFunctionAndKey(c)
		} else if err := r.parseEtcdRequest(c); err != nil {
			return layout{}, err
		}
	}
	if r.hasEtcdRequests || r.watches > 0 {
		return p.layout, nil
	}
	r.findValues(all)
	for _, c := range all {
		p.parseValues(c)
	}
	p.hasPrintedLists = !r.isJepsen() && parsePrintedLists(all)
	for _, c := range all {
		has := p.byFunction[c.f]
		has.argument = has.argument || !isNull(c.arg)
		has.answer = has.answer || !isNull(c.answer) ||
			!isRead(c.f) && slices.ContainsFunc(c.facts, func(f fact) bool { return f.isReply })
		p.byFunction[c.f] = has
	}
	p.keysFromPaths(all)
	if !r.isJepsen() {
		replaceNullWords(all)
	}
	return p.layout, nil
}

// parseFunctionAndKey determines the function of an operation, and which facts are its argument and
// its answer.
func (p *callParser) parseFunctionAndKey(c *call) {
	c.f = p.function(c)
	role := roleOf(c.f)
	if value := c.facts.inRequest(partValue); isObject(value) && role != roleOther &&
		(role == roleSwap || isScalar(member(value, "key"))) { // {:key 1 :value 2}
		p.keysInObjects = true
		c.facts.drop(partValue, false)
		c.facts = p.rootField.appendMembers(c.facts, value, false)
	}
	if answer := c.facts.inReply(partValue); isObject(answer) &&
		(p.keysInObjects || role == roleSwap) && hasKnownField(answer) {
		c.facts.drop(partValue, true)
		c.facts = p.rootField.appendMembers(c.facts, answer, true)
	}
	if key := c.facts.inEither(partKey); !isNull(key) {
		c.key, p.hasKeyField = p.keyTexts.of(key), true
	}
	p.answersInValueField = p.answersInValueField || p.wholeRecords && isRead(c.f) &&
		c.facts.inReply(partValue) == nil && !isEmpty(orNull(c.facts.inRequest(partValue)))
}

// function returns the models' name for the function of an operation, or else the name in the file,
// or "" if the operation has no function. If several fields could be the function, the field that
// most often names a known function wins.
func (p *callParser) function(c *call) string {
	var best *fact
	isBetter := func(f *field) bool {
		if f.fromMap != best.field.fromMap {
			return f.fromMap
		}
		named, bestNamed := f.part == partFunction && f.functionCount > 0,
			best.field.part == partFunction && best.field.functionCount > 0
		return named && !bestNamed || named == bestNamed && f.functionCount > best.field.functionCount
	}
	for i := range c.facts {
		if f := &c.facts[i]; f.part == partFunction && (best == nil || isBetter(f.field)) {
			best = f
		}
	}
	if best != nil {
		c.functionField = best.field
	}
	switch {
	case isTransaction(c.facts.inEither(partValue)):
		return "txn" // whatever the file calls it
	case best == nil || isNull(best.value):
		p.hasUnknownFunctions = true
		p.reportMissingPart(c, "an operation has no function", "f",
			`; --map 'f="read"' treats all operations as reads`)
		return ""
	}
	if f := functionOf(best.value); f != "" {
		return f
	}
	name := nameOf(best.value)
	if f := map[string]string{"0": "get", "1": "put", "2": "append"}[name]; f != "" &&
		p.hasNumberedFunctions() {
		return f
	}
	p.hasUnknownFunctions = true
	p.reportUnknownFunction(best, c.line)
	return name
}

// hasNumberedFunctions reports whether the functions 0, 1 and 2 mean get, put and append, as in
// porcupine's example: a get has no argument, and the other functions return nothing.
func (p *callParser) hasNumberedFunctions() bool {
	if p.numberedFunctions == Auto {
		p.numberedFunctions = Yes
		for _, c := range p.calls {
			record := c.facts
			code, value := string(record.inRequest(partFunction)), orNull(record.inRequest(partValue))
			answer := orNull(record.inReply(partValue))
			if code == "0" && !isEmpty(value) || code != "0" && (!isEmpty(answer) || isNull(value)) ||
				code > "2" {
				p.numberedFunctions = No
			}
		}
	}
	return p.numberedFunctions == Yes
}

// parseValues takes the argument and the answer of an operation from its facts.
func (p *callParser) parseValues(c *call) {
	value, answer := c.facts.inRequest(partArgument), c.facts.inReply(partValue)
	hasArgument := value != nil
	role, result := roleOf(c.f), c.facts.inReply(partAnswer)
	if value == nil {
		value = c.facts.inRequest(partValue)
	}
	if value == nil && role == roleOther {
		value = c.facts.argumentObject()
	} else if value == nil {
		value = c.facts.inRequest(partContent)
	}
	if isNull(answer) && !isNull(result) && !p.answersInValueField &&
		(isRead(c.f) || isCounterStep(c.f) || role == roleOther) {
		answer = result
	}
	switch {
	case isRead(c.f) && p.wholeRecords:
		if answer == nil && !hasArgument {
			answer = value
		}
		value = nil
	case role == roleNoArg && p.wholeRecords:
		value = nil
	case role == roleWrite && value == nil:
		value = c.facts.inRequest(partNew)
	case role == roleSwap && (c.facts.inRequest(partOld) != nil || c.facts.inRequest(partNew) != nil):
		newValue := c.facts.inRequest(partNew)
		if newValue == nil {
			newValue = value
		}
		if newValue == nil {
			p.reportMissingPart(c, "the cas has no new value", "new", "")
		}
		value = fmt.Appendf(nil, "[%s,%s]", orNull(c.facts.inRequest(partOld)), orNull(newValue))
	}
	if role == roleOther && answer == nil && p.wholeRecords {
		answer = value
	}
	c.arg, c.answer = value, answer
}

// argumentObject returns the argument of a function with several parameters, such as a transfer
// {:from 1 :to 2 :amount 5}, or nil if there are none.
func (all facts) argumentObject() []byte {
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
func (all *facts) drop(p part, isReply bool) {
	*all = slices.DeleteFunc(*all, func(f fact) bool { return f.part == p && f.isReply == isReply })
}

// reportMissingPart records a doubt about an operation that lacks a part that a map rule could
// supply.
func (r *reader) reportMissingPart(c *call, text, rule, hintSuffix string) {
	r.out.addDoubt(Doubt{Line: c.line, Text: text, Valid: true, Invalid: true,
		rule: rule + "=.NAME",
		Hint: fmt.Sprintf("--map '%s=.NAME' names the field%s", rule, hintSuffix)})
}
