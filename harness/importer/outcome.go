package importer

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file is the one place that decides whether an operation happened, using every relevant
// field. A word gives the outcome if it is in the tables or if other operations prove its meaning:
// a word that accompanies an answer, or a lock that its client later released, means success. Any
// other word is an [unknownWord] and becomes a question. It never silently counts as success.

// outcomePolicy says how to treat words that are not understood.
type outcomePolicy uint8

const (
	// assumeByField treats the outcome as unknown if the word is in an outcome field, and as success
	// if it is in an unrecognised field.
	assumeByField       outcomePolicy = iota
	assumeOK                          // it happened
	assumeUnknown                     // it may or may not have happened
	assumeFailed                      // it did not happen
	distrustSparseReads               // a read counts only if it has no field that others lack
	assumeErrorsFailed                // like assumeByField, but an error means that it did not happen
)

// A word is a value of a field.
type word struct {
	*field
	value string
}

// unknownWord is a word that may or may not mean success, and the line on which it first appears.
type unknownWord struct {
	word
	line int
}

// outcome returns the outcome of an operation from its whole reply. One word that indicates failure
// outweighs any that indicate success. An outcome given by Jepsen or by the map is final, except
// for a compare-and-set that is ok but returns false.
func (b *builder) outcome(c *call) outcome {
	if !c.hasEnded() {
		return unsure
	}
	if certain := c.facts.reply(partOutcome); certain != nil {
		switch o := outcomeOf(certain.value); {
		case o == notUnderstood:
			return b.ask(c, certain)
		case o == happened && slices.ContainsFunc(c.facts, c.isRefusal):
			return refused
		default:
			return o
		}
	}
	out := happened
	for i := range c.facts {
		if o := b.factOutcome(c, &c.facts[i]); o != happened && out != unsure {
			out = o
		}
	}
	if out == happened && reads(c.f) && b.hasSparseField(c) &&
		b.opts.unknownOutcomes == distrustSparseReads {
		return unsure
	}
	if out == happened && b.hasUnknownWord(c) {
		b.inOtherField = true
		switch b.opts.unknownOutcomes {
		case assumeUnknown:
			return unsure
		case assumeFailed:
			return failed
		}
	}
	return out
}

// factOutcome returns the outcome that one fact indicates.
func (b *builder) factOutcome(c *call, f *fact) outcome {
	value := f.truth()
	o := outcomeOf(value)
	switch {
	case !f.isReply:
		return happened
	case c.isRefusal(*f):
		return refused
	case f.part == partValue || f.part == partAnswer:
		if !b.isState(c, value) {
			return happened
		}
	case f.part == partError && isEmpty(value):
		return happened
	case f.part == partError && (o == notUnderstood || string(value) == "true"):
		if b.opts.unknownOutcomes == assumeErrorsFailed {
			return failed
		}
		if roleOf(c.f) != roleNoArg && b.firstError == nil {
			b.firstError = &unknownWord{word{f.field, string(value)}, c.end().line}
		}
		return unsure // there was an error
	case f.part == partFound && string(value) == "false":
		if roleOf(c.f) == roleNoArg {
			return absent
		}
		return happened
	case f.part < partOutcome || f.part > partSuccess:
		return happened
	}
	switch {
	case o != notUnderstood:
		return o
	case b.isProven(f.field, value):
		return happened
	case reads(c.f) && isNull(c.answer) && b.found:
		return unsure // this file reports an empty result differently
	}
	return b.ask(c, f)
}

// isRefusal reports whether f is the answer false to a compare-and-set.
func (c *call) isRefusal(f fact) bool {
	return c.f == "cas" && f.isReply && f.part != partFound && f.part != partError &&
		string(f.truth()) == "false"
}

// isState reports whether the answer of an operation is its outcome. That requires that the
// function returns nothing else, or returns it in another field, and that the answer does not
// repeat the written value.
func (b *builder) isState(c *call, answer []byte) bool {
	switch {
	case isNull(answer) || !isScalar(answer) || same(answer, c.written()):
		return false
	case reads(c.f):
		return b.answers && string(answer) != string(c.answer)
	}
	return roleOf(c.f) != roleOther && !isStep(c.f) && (answer[0] == '"' || isTruth(answer))
}

// written returns the value that an operation tried to write, or nil for a read.
func (c *call) written() []byte {
	if p, _ := split(c.arg); c.f == "cas" && p.n == 2 {
		return p.all[1]
	}
	return c.arg
}

// truth returns the value of f, converting a number in a boolean field to true or false.
func (f *fact) truth() []byte {
	n, err := strconv.ParseFloat(string(f.value), 64)
	if err != nil || f.part != partFound && f.part != partSuccess {
		return f.value
	}
	return strconv.AppendBool(nil, n != 0)
}

// reply returns the fact for part p in the reply, or nil.
func (all facts) reply(p part) *fact {
	i := slices.IndexFunc(all, func(f fact) bool { return f.part == p && f.isReply })
	if i < 0 {
		return nil
	}
	return &all[i]
}

// learn collects what the operations themselves prove: which values were written, which words mean
// success, and which unrecognised fields differ between calls of the same function.
func (b *builder) learn(all []*call) {
	b.exact = !b.isJepsens() // Jepsen's outcomes are certain
	for _, c := range all {
		switch value := c.written(); {
		case c.f == "append" || c.f == "add" || isStep(c.f) || roleOf(c.f) == roleOther:
			b.exact = false
		case b.exact && !reads(c.f) && isScalar(value):
			b.written[plainText(value)] = true
		}
	}
	b.exact = b.exact && len(b.written) > 0
	for scalar := range scalarsIn(cellValue(b.opts.Initial)) {
		b.written[plainText(scalar)] = true
	}
	for _, c := range all {
		if reads(c.f) && c.hasEnded() && !b.written[plainText(c.answer)] {
			b.unwritten[plainText(c.answer)]++
		}
	}
	last := map[string]*call{} // by client
	var held []*call
	releasesOnlyHeld := false // clients release only what they acquired
	for _, c := range all {
		client := string(c.facts.client())
		switch before := last[client]; {
		case b.isAnswered(c):
			b.prove(c)
		case client == "" || before == nil || !isLock(c.f) || !acquires(before.f):
		case acquires(c.f):
			releasesOnlyHeld = true
		default:
			held = append(held, before)
		}
		last[client] = c
	}
	for _, c := range held {
		if releasesOnlyHeld || !b.keyed {
			b.prove(c)
		}
	}
	for _, c := range all {
		b.found = b.found || reads(c.f) && isNull(c.answer) &&
			slices.ContainsFunc(c.facts, func(f fact) bool {
				return f.tellsOutcome() && b.isProven(f.field, f.value)
			})
	}
	b.findCodes(all)
	for _, f := range b.unrecognised {
		if !f.known && !b.explains(f) {
			f.varies = b.variesIn(f, all)
			f.sparse = slices.ContainsFunc(all, func(c *call) bool {
				return c.hasEnded() && !slices.ContainsFunc(c.facts, fact.isFailure) && isNull(f.of(c))
			})
		}
	}
}

// findCodes finds the fields in which writes return numbers. Differing numbers may be status codes,
// unless all are distinct, in which case they are lengths or revisions.
func (b *builder) findCodes(all []*call) {
	var writes []*call
	var codes []*field
	for _, c := range all {
		if roleOf(c.f) != roleWrite || isStep(c.f) {
			continue
		}
		writes = append(writes, c)
		for _, f := range c.facts {
			if f.part == partAnswer && isInteger(f.value) && !slices.Contains(codes, f.field) {
				codes = append(codes, f.field)
			}
		}
	}
	b.suspects = slices.Clone(b.unrecognised)
	for _, f := range codes {
		if f.varies = b.variesIn(f, writes); !slices.Contains(b.suspects, f) {
			b.suspects = append(b.suspects, f)
		}
	}
}

// tellsOutcome reports whether f is in an outcome field of the reply.
func (f *fact) tellsOutcome() bool {
	return f.isReply && f.part >= partOutcome && f.part <= partSuccess
}

// prove records the words of an operation that succeeded.
func (b *builder) prove(c *call) {
	for i := range c.facts {
		f := &c.facts[i]
		if (f.tellsOutcome() || f.part == partUnknown || f.part == partAnswer) &&
			string(f.value) != "false" && string(f.value) != string(c.answer) &&
			len(f.field.values) < maxValues {
			b.proven[word{f.field, string(withoutHost(f.value))}]++
			f.field.proofs++
		}
	}
}

// isProven reports whether a word accompanies success often enough to mean success. Once is not
// enough, because a program may leave a stale answer next to a word for failure.
func (b *builder) isProven(f *field, value []byte) bool {
	const maxRatio = 20
	n := b.proven[word{f, string(value)}]
	return n > 0 && maxRatio*n >= f.proofs
}

// variesIn returns the functions whose operations have differing values in f, which may then be an
// outcome. It returns nil for operation numbers and times, which differ every time.
func (b *builder) variesIn(f *field, all []*call) map[string]bool {
	const few = 8
	first, varies := map[string]string{}, map[string]bool{}
	numbers, n, inRow := map[string]bool{}, 0, true
	previous := int64(0)
	for _, c := range all {
		if !c.hasEnded() || slices.ContainsFunc(c.facts, fact.isFailure) {
			continue // the reply to a failed operation can lack the field
		}
		value := string(b.last(c, f))
		if was, known := first[c.f]; !known {
			first[c.f] = value
		} else if was != value {
			varies[c.f] = true
		}
		n++
		if strings.ContainsAny(value, "0123456789") {
			numbers[value] = true
		}
		next, _ := integer([]byte(textOf([]byte(value))))
		inRow = inRow && (n == 1 || next == previous+1)
		previous = next
	}
	if len(f.values) >= maxValues || n > 2 && inRow || n >= few && 10*len(numbers) >= 9*n {
		return nil
	}
	return varies
}

// isFailure reports whether f is a recognised word for an operation that did not succeed.
func (f fact) isFailure() bool {
	o := outcomeOf(f.truth())
	return f.tellsOutcome() && o != happened && o != notUnderstood ||
		f.part == partError && !isEmpty(f.value)
}

// isDate matches dates, which are never outcomes.
var isDate = regexp.MustCompile(`^"\d{4}-\d\d-\d\d[T ]`)

// last returns the value of an unrecognised field at the end of an operation, or nil.
func (b *builder) last(c *call, f *field) (value []byte) {
	for _, said := range c.facts {
		if said.field == f && (said.isReply || b.whole) && !isNull(said.value) && !isObject(said.value) &&
			!isDate.Match(said.value) {
			value = withoutHost(said.value)
		}
	}
	return value
}

// hasSparseField reports whether a read has an unrecognised field that other operations lack, and
// records the field. It may mean that the answer comes from a snapshot or is a repeat.
func (b *builder) hasSparseField(c *call) (is bool) {
	for _, f := range b.unrecognised {
		if !f.sparse || isNull(f.of(c)) {
			continue
		}
		if is = true; !slices.Contains(b.sparseFields, f) {
			b.sparseFields = append(b.sparseFields, f)
		}
	}
	return is
}

// hasUnknownWord reports whether a seemingly successful operation has a word that is not understood
// and could mean failure. It records such words.
func (b *builder) hasUnknownWord(c *call) (is bool) {
	for _, f := range b.suspects {
		known := func(said fact) bool { return said.field == f && said.part == partState }
		if value := b.last(c, f); f.varies[c.f] && value != nil && !b.isProven(f, value) &&
			!slices.ContainsFunc(c.facts, known) {
			b.addUnknownWord(f, value, c)
			is = true
		}
	}
	if b.isStray(c) && !slices.ContainsFunc(c.facts, func(f fact) bool {
		return f.tellsOutcome() && !isNull(f.value) // and it is a word for success
	}) {
		b.addUnknownWord(b.answerField(c), c.answer, c)
		is = true
	}
	return is
}

// isAnswered reports whether a read returned a written value, as far as that can be determined.
func (b *builder) isAnswered(c *call) bool {
	return reads(c.f) && c.hasEnded() && !isEmpty(orNull(c.answer)) &&
		(!b.exact || !isScalar(c.answer) || b.written[plainText(c.answer)])
}

// isStray reports whether a read returned a string that was never written, or such a number that
// other reads also returned. The value may stand for an error or for null.
func (b *builder) isStray(c *call) bool {
	n := b.unwritten[plainText(c.answer)]
	return b.exact && reads(c.f) && isScalar(c.answer) && n > 0 && (c.answer[0] == '"' || n > 1)
}

// answerField returns the field that holds the answer of an operation.
func (b *builder) answerField(c *call) *field {
	i := slices.IndexFunc(c.facts, func(f fact) bool { return string(f.value) == string(c.answer) })
	return c.facts[max(i, 0)].field
}

// ask records a word that is not understood and returns the outcome that the options assume.
func (b *builder) ask(c *call, f *fact) outcome {
	b.addUnknownWord(f.field, f.value, c)
	b.inOutcomeField = true
	switch no := string(f.value) == "false"; {
	case b.opts.unknownOutcomes == assumeFailed:
		return failed
	case b.opts.unknownOutcomes != assumeOK:
		return unsure
	case no && reads(c.f):
		return absent
	case no:
		return refused
	}
	return happened
}

func (b *builder) addUnknownWord(f *field, value []byte, c *call) {
	at := word{f, string(value)}
	if !slices.ContainsFunc(b.unknownWords, func(p unknownWord) bool { return p.word == at }) {
		b.unknownWords = append(b.unknownWords, unknownWord{at, c.end().line})
	}
}

// askOutcome asks what the unknown words mean. An INVALID verdict must hold without their
// operations, and a VALID verdict must hold if those operations did not happen.
func (b *builder) askOutcome() {
	const most = 4
	if b.firstError != nil {
		q := Question{Else: b.opts, Text: fmt.Sprintf("it is valid only because operations with an "+
			"error may have happened, such as that of line %d", b.firstError.line), Hint: fmt.Sprintf(
			"--map 'fail=%s==%.60s' says that it did not", b.source(b.firstError.field), b.firstError.value)}
		q.Else.unknownOutcomes = assumeErrorsFailed
		b.out.Remarks = append(b.out.Remarks, q)
	}
	if b.sparseFields != nil {
		var names []string
		for _, f := range b.sparseFields {
			names = append(names, b.source(f))
		}
		q := Question{Else: b.opts, Invalid: true, Weaker: true, Text: fmt.Sprintf("line %d: only some "+
			"operations have %s, and it is not known whether such a read returns the latest value",
			b.sparseFields[0].line, strings.Join(names, " or ")),
			Hint: fmt.Sprintf("--map 'unused=%s' if it does", strings.Join(names, ","))}
		q.Else.unknownOutcomes = distrustSparseReads
		b.out.ask(q)
	}
	if len(b.unknownWords) == 0 || b.blind {
		return
	}
	var words, rules, unused, paths []string
	for _, p := range b.unknownWords[:min(most, len(b.unknownWords))] {
		is := fmt.Sprintf("%s==%.60s", b.source(p.field), p.value)
		words, rules = append(words, is), append(rules, "unknown="+is)
		switch {
		case p.part != partUnknown || slices.Contains(unused, p.source) ||
			slices.Contains(paths, p.source):
		case p.isPath():
			paths = append(paths, p.source)
		default:
			unused = append(unused, p.source)
		}
	}
	more := ""
	if n := len(b.unknownWords) - most; n > 0 {
		more = fmt.Sprintf(" or %d other values", n)
	}
	q := Question{Else: b.opts, Text: fmt.Sprintf("line %d: it is not known whether operations with "+
		"%s%s succeeded", b.unknownWords[0].line, strings.Join(words, " or "), more),
		Hint: fmt.Sprintf("--map '%s' if the outcome is unknown, or with refused, absent, fail or ok in "+
			"place of unknown", strings.Join(rules, " "))}
	if unused != nil {
		q.Hint += "; --map 'unused=" + strings.Join(unused, ",") + "' if the field is neither the " +
			"outcome nor the key"
	}
	if paths != nil {
		q.Hint += "; --map 'key=" + paths[0] + "' if it names the key, or a part of it"
	}
	q.Else.unknownOutcomes = assumeFailed
	b.out.ask(q)
	if b.inOutcomeField {
		q.Else.unknownOutcomes = assumeOK
		b.out.ask(q)
	}
	if b.inOtherField {
		q.Else.unknownOutcomes, q.Invalid, q.Weaker = assumeUnknown, true, true
		b.out.ask(q)
	}
}
