package importer

import (
	"fmt"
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
	assumeByField outcomePolicy = iota
	assumeOK                    // the operation happened
	assumeUnknown               // the operation may or may not have happened
	assumeFailed                // the operation did not happen
	// distrustSparseReads counts a read only if it has no field that other operations lack.
	distrustSparseReads
	// assumeErrorsFailed is like assumeByField, but an error means that the operation did not happen.
	assumeErrorsFailed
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

// outcomeDecider decides the outcomes of operations, and collects what it has to ask about.
type outcomeDecider struct {
	*reader
	layout
	outcomeEvidence
	// unknownWords may say how an operation ended. The two flags say whether such words appear in a
	// field for outcomes, and in other fields.
	unknownWords                               []unknownWord
	unknownInOutcomeField, unknownInOtherField bool
	// readsUnidentified is set if the reads or their answers were not identified, so that no word can
	// be proven to mean success.
	readsUnidentified bool
	sparseFields      []*field     // fields that only some operations have, including reads
	firstError        *unknownWord // the first error after which a change may have happened
}

// decideOutcomes sets the outcome of each call, and asks about words that are not understood.
func (r *reader) decideOutcomes(all []*call, l layout) *outcomeEvidence {
	d := &outcomeDecider{reader: r, layout: l, readsUnidentified: l.hasUnknownFunctions,
		outcomeEvidence: outcomeEvidence{successWords: map[word]int{}, written: map[string]bool{},
			unwrittenAnswers: map[string]int{}}}
	d.collectEvidence(all)
	for _, c := range all {
		if c.ended = d.outcome(c); reads(c.f) && c.ended != happened {
			c.answer = nil
		}
		d.checkMissing(c)
	}
	d.askOutcome()
	return &d.outcomeEvidence
}

// outcome returns the outcome of an operation from its whole reply. One word that indicates failure
// outweighs any words that indicate success. An outcome given by the map is final, except for a
// compare-and-set that is ok but returns false. So is Jepsen's, unless the record reports a
// failure.
func (d *outcomeDecider) outcome(c *call) outcome {
	if !c.hasEnded() {
		return unsure
	}
	if certain := c.facts.reply(partOutcome); certain != nil {
		switch o := outcomeOf(certain.value); {
		case o == notUnderstood:
			return d.ask(c, certain)
		case o == happened && slices.ContainsFunc(c.facts, c.isRefusal):
			return refused
		case o == happened && !certain.field.given:
			return d.unlessDoubted(c, false)
		default:
			return o
		}
	}
	out := happened
	for i := range c.facts {
		if o := d.factOutcome(c, &c.facts[i]); o != happened && out != unsure {
			out = o
		}
	}
	if out == happened && reads(c.f) && d.hasSparseField(c) &&
		d.opts.unknownOutcomes == distrustSparseReads {
		return unsure
	}
	if out != happened {
		return out
	}
	return d.unlessDoubted(c, d.hasUnknownWord(c))
}

// unlessDoubted returns the outcome of an operation that seems to have happened. If it has an
// unknown word, or reports a failure in a field that is not understood, the options decide.
func (d *outcomeDecider) unlessDoubted(c *call, hasUnknownWord bool) outcome {
	if f := d.failureIn(c); f != nil {
		d.addUnknownWord(f.field, f.value, c)
	} else if !hasUnknownWord {
		return happened
	}
	d.unknownInOtherField = true
	switch d.opts.unknownOutcomes {
	case assumeUnknown:
		return unsure
	case assumeFailed:
		return failed
	}
	return happened
}

// factOutcome returns the outcome that one fact indicates.
func (d *outcomeDecider) factOutcome(c *call, f *fact) outcome {
	value := f.asBool()
	o := outcomeOf(value)
	switch {
	case !f.isReply:
		return happened
	case c.isRefusal(*f):
		return refused
	case f.part == partValue || f.part == partAnswer:
		if !d.answerIsOutcome(c, value) {
			return happened
		}
	case f.part == partError && isEmpty(value):
		return happened
	case f.part == partError && (o == notUnderstood || string(value) == "true"):
		if d.opts.unknownOutcomes == assumeErrorsFailed {
			return failed
		}
		if roleOf(c.f) != roleNoArg && d.firstError == nil {
			d.firstError = &unknownWord{word{f.field, string(value)}, c.end().line}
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
	case d.isProven(f.field, value):
		return happened
	case reads(c.f) && isNull(c.answer) && d.provenWithoutAnswer:
		return unsure // this file reports an empty result differently
	}
	return d.ask(c, f)
}

// isRefusal reports whether f is the answer false to a compare-and-set.
func (c *call) isRefusal(f fact) bool {
	return c.f == "cas" && f.isReply && f.part != partFound && f.part != partError &&
		string(f.asBool()) == "false"
}

// answerIsOutcome reports whether the answer of an operation is its outcome. That requires that the
// function returns nothing else, or returns it in another field, and that the answer does not
// repeat the written value.
func (d *outcomeDecider) answerIsOutcome(c *call, answer []byte) bool {
	switch {
	case isNull(answer) || !isScalar(answer) || same(answer, c.written()):
		return false
	case reads(c.f):
		return d.answersInValueField && string(answer) != string(c.answer)
	}
	return roleOf(c.f) != roleOther && !isCounterStep(c.f) && (answer[0] == '"' || isBool(answer))
}

// written returns the value that an operation tried to write, or nil for a read.
func (c *call) written() []byte {
	if p, _ := splitList(c.arg); c.f == "cas" && p.n == 2 {
		return p.all[1]
	}
	return c.arg
}

// asBool returns the value of f, converting a number in a boolean field to true or false.
func (f *fact) asBool() []byte {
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

// hasSparseField reports whether a read has an unrecognised field that other operations lack, and
// records the field. Such a field may mean that the answer comes from a snapshot or is a repeat.
func (d *outcomeDecider) hasSparseField(c *call) (is bool) {
	for _, f := range d.unrecognised {
		if !f.sparse || isNull(f.valueIn(c)) {
			continue
		}
		if is = true; !slices.Contains(d.sparseFields, f) {
			d.sparseFields = append(d.sparseFields, f)
		}
	}
	return is
}

// hasUnknownWord reports whether a seemingly successful operation has a word that is not understood
// and could mean failure. It records such words.
func (d *outcomeDecider) hasUnknownWord(c *call) (is bool) {
	for _, f := range d.possibleOutcomeFields {
		known := func(item fact) bool { return item.field == f && item.part == partState }
		if value := d.finalValue(c, f); f.varies[c.f] && value != nil && !d.isProven(f, value) &&
			!slices.ContainsFunc(c.facts, known) {
			d.addUnknownWord(f, value, c)
			is = true
		}
	}
	if d.isUnwrittenAnswer(c) && !slices.ContainsFunc(c.facts, func(f fact) bool {
		return f.tellsOutcome() && !isNull(f.value) // that field has a word for success
	}) {
		d.addUnknownWord(d.answerField(c), c.answer, c)
		is = true
	}
	return is
}

// answerField returns the field that holds the answer of an operation.
func (d *outcomeDecider) answerField(c *call) *field {
	i := slices.IndexFunc(c.facts, func(f fact) bool { return string(f.value) == string(c.answer) })
	return c.facts[max(i, 0)].field
}

// ask records a word that is not understood and returns the outcome that the options assume.
func (d *outcomeDecider) ask(c *call, f *fact) outcome {
	d.addUnknownWord(f.field, f.value, c)
	d.unknownInOutcomeField = true
	switch no := string(f.value) == "false"; {
	case d.opts.unknownOutcomes == assumeFailed:
		return failed
	case d.opts.unknownOutcomes != assumeOK:
		return unsure
	case no && reads(c.f):
		return absent
	case no:
		return refused
	}
	return happened
}

func (d *outcomeDecider) addUnknownWord(f *field, value []byte, c *call) {
	at := word{f, string(value)}
	if !slices.ContainsFunc(d.unknownWords, func(p unknownWord) bool { return p.word == at }) {
		d.unknownWords = append(d.unknownWords, unknownWord{at, c.end().line})
	}
}

// askOutcome asks what the unknown words mean. An INVALID verdict must hold without the operations
// that have these words, and a VALID verdict must hold if those operations did not happen.
func (d *outcomeDecider) askOutcome() {
	const most = 4
	if d.firstError != nil {
		q := Question{Else: d.opts, Text: fmt.Sprintf("the history is valid only if some operations "+
			"took effect although they returned an error, such as the operation in %s",
			d.out.where(d.firstError.line)),
			Hint: fmt.Sprintf("--map 'fail=%s==%.60s' declares that operations with this error had no "+
				"effect", d.source(d.firstError.field),
				d.firstError.value)}
		q.Valid, q.Else.unknownOutcomes = true, assumeErrorsFailed
		d.out.Remarks = append(d.out.Remarks, q)
	}
	if d.sparseFields != nil {
		var names []string
		for _, f := range d.sparseFields {
			names = append(names, d.source(f))
		}
		q := Question{Else: d.opts, Invalid: true, Weaker: true, Text: fmt.Sprintf("%s: only some "+
			"operations have %s, and it is not known whether such a read returns the latest value",
			d.out.where(d.sparseFields[0].line), strings.Join(names, " or ")),
			Hint: fmt.Sprintf("--map 'unused=%s' if it does", strings.Join(names, ","))}
		q.Else.unknownOutcomes = distrustSparseReads
		d.out.ask(q)
	}
	if len(d.unknownWords) == 0 || d.readsUnidentified {
		return
	}
	var words, rules, unused, paths []string
	for _, p := range d.unknownWords[:min(most, len(d.unknownWords))] {
		is := fmt.Sprintf("%s==%.60s", d.source(p.field), p.value)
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
	if n := len(d.unknownWords) - most; n > 0 {
		more = fmt.Sprintf(" or %d other values", n)
	}
	q := Question{Else: d.opts, Text: fmt.Sprintf("%s: it is not known whether operations with "+
		"%s%s succeeded", d.out.where(d.unknownWords[0].line), strings.Join(words, " or "), more),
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
	d.out.ask(q)
	if d.unknownInOutcomeField {
		q.Else.unknownOutcomes = assumeOK
		d.out.ask(q)
	}
	if d.unknownInOtherField {
		q.Else.unknownOutcomes, q.Invalid, q.Weaker = assumeUnknown, true, true
		d.out.ask(q)
	}
}

// checkMissing records a doubt if the answer or the value of an operation seems to be in an
// unrecognised field, because no call of its function has an answer or a value.
func (d *outcomeDecider) checkMissing(c *call) {
	has := d.byFunction[c.f]
	hidden := len(d.unrecognised) > 0 && d.sources["answer"] == ""
	switch role := roleOf(c.f); {
	case d.isJepsen():
	case role == roleWrite && !isCounterStep(c.f) && (c.arg == nil || !has.argument):
		d.doubtMissing(c, fmt.Sprintf("the %s has no value", c.f), "value", "")
	case !c.hasEnded() || has.answer:
	case role == roleSwap, reads(c.f) && (c.answer == nil || hidden) && c.ended != absent:
		d.readsUnidentified = d.readsUnidentified || reads(c.f)
		d.doubtMissing(c, fmt.Sprintf("no %s has an answer", c.f), "answer", "")
	}
	if again := strings.Contains(d.opts.Model, "reentrant"); isLock(c.f) && c.facts.client() == nil &&
		(again || d.opts.Model == "") {
		d.out.doubt(Doubt{Line: c.line, Valid: again, Invalid: true,
			Text: "the lock may be reentrant, and no field names the client",
			Hint: "--map 'process=.NAME' names it; use --model mutex if the lock is not reentrant"})
	}
	if isCounterStep(c.f) && c.arg == nil && d.sources["value"] == "" &&
		slices.ContainsFunc(d.unrecognised, func(f *field) bool { return f.numbers }) {
		d.out.doubt(Doubt{Line: c.line, Text: "the amount of this counter change is not known",
			Invalid: true, Hint: "--map 'value=.NAME' or 'value=1' sets the amount"})
	}
}
