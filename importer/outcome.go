package importer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file is the one place that decides whether an operation happened, using every relevant
// field. A word is a value of a field, such as "ok". It gives the outcome if it is in the tables of
// vocabulary.go or if other operations prove its meaning. For example, a word means success if it
// accompanies a read that returned a value, or the acquisition of a lock that the client later
// released. Any other word is an [unknownWord] and becomes a [Question]. It never silently counts
// as success.

// outcomePolicy says how to treat words that are not understood.
type outcomePolicy uint8

const (
	// assumeByField treats the outcome as unknown if the word is in an outcome field, and as success
	// if it is in any other field.
	assumeByField outcomePolicy = iota
	assumeOK                    // the operation happened
	assumeUnknown               // the operation may or may not have happened
	assumeFailed                // the operation did not happen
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
	firstError        *unknownWord // the first error after which a change may have happened
}

// decideOutcomes sets the outcome of each call, and asks about words that are not understood.
func (r *reader) decideOutcomes(all []*call, l layout) *outcomeEvidence {
	d := &outcomeDecider{reader: r, layout: l, readsUnidentified: l.hasUnknownFunctions,
		outcomeEvidence: outcomeEvidence{successWords: map[word]int{}, written: map[string]bool{},
			unwrittenAnswers: map[string]int{}}}
	d.collectEvidence(all)
	for _, c := range all {
		c.outcome = d.outcome(c)
		if isRead(c.f) && c.outcome != happened {
			c.answer = nil
		}
		d.checkMissing(c)
	}
	d.askOutcome()
	return &d.outcomeEvidence
}

// outcome returns the outcome of an operation from its whole reply:
//   - An outcome given by the map is final, except for a compare-and-set that is ok but returns
//     false. So is Jepsen's outcome, unless the record also has an error.
//   - Otherwise one word that indicates failure outweighs any words that indicate success.
//   - An error decides only if no word states the outcome.
func (d *outcomeDecider) outcome(c *call) outcome {
	if !c.hasEnded() {
		return indeterminate
	}
	if stated := c.facts.reply(partOutcome); stated != nil {
		switch o := outcomeOf(stated.value); {
		case o == notUnderstood:
			return d.assumeOutcome(c, stated)
		case o == happened && slices.ContainsFunc(c.facts, c.isRefusal):
			return refused
		case o == happened && !stated.field.fromMap:
			return d.confirmSuccess(c)
		default:
			return o
		}
	}
	out := happened
	isStated := slices.ContainsFunc(c.facts, fact.statesOutcome)
	for i := range c.facts {
		if isStated && c.facts[i].isError() {
			continue
		}
		if o := d.factOutcome(c, &c.facts[i]); o != happened && out != indeterminate {
			out = o
		}
	}
	if out != happened {
		return out
	}
	return d.confirmSuccess(c)
}

// confirmSuccess returns the outcome of an operation that seems to have happened. The options
// decide if it has an error all the same, or if only an answer that nobody wrote suggests success.
func (d *outcomeDecider) confirmSuccess(c *call) outcome {
	statesSuccess := func(f fact) bool { return f.isOutcomeField() && !isNull(f.value) }
	switch f := c.facts.reply(partError); {
	case f != nil && !isEmpty(f.value) && !d.mapExplains(f.field) &&
		outcomeOf(f.value) != happened && outcomeOf(f.value) != absent:
		d.addUnknownWord(f.field, f.value, c)
	case d.isUnwrittenAnswer(c) && !slices.ContainsFunc(c.facts, statesSuccess):
		d.addUnknownWord(d.answerField(c), c.answer, c)
	default:
		return happened
	}
	d.unknownInOtherField = true
	switch d.opts.unknownOutcomes {
	case assumeUnknown:
		return indeterminate
	case assumeFailed:
		return failed
	}
	return happened
}

// factOutcome returns the outcome that one fact indicates, or happened if it indicates none.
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
			d.firstError = &unknownWord{word{f.field, string(value)}, c.endLocation().line}
		}
		return indeterminate // an unknown error does not prove that nothing happened
	case f.part == partFound && string(value) == "false":
		if roleOf(c.f) == roleNoArg {
			return absent
		}
		return happened
	case f.part < partOutcome || f.part > partSuccess: // the field says nothing about the outcome
		return happened
	}
	switch {
	case o != notUnderstood:
		return o
	case d.meansSuccess(f.field, value):
		return happened
	case isRead(c.f) && isNull(c.answer) && d.provenWithoutAnswer:
		// Reads that find nothing have a word for success in this file, so this read had an error.
		return indeterminate
	}
	return d.assumeOutcome(c, f)
}

// statesOutcome reports whether f is a word that leaves no doubt: "fail", or Jepsen's "ok".
func (f fact) statesOutcome() bool {
	return f.isOutcomeField() && f.part != partError && outcomeOf(f.value) == failed ||
		f.isJepsen() && nameOf(f.value) == "ok"
}

// isError reports whether f is in a field for errors. A field named "unknown" gives an outcome.
func (f fact) isError() bool { return f.part == partError && lastWord(f.field.path) != "unknown" }

// isRefusal reports whether f is the answer false to a compare-and-set.
func (c *call) isRefusal(f fact) bool {
	return c.f == "cas" && f.isReply && f.part != partFound && f.part != partError &&
		string(f.asBool()) == "false"
}

// answerIsOutcome reports whether answer, such as "OK", states the outcome of c instead of a value.
// The function of c must return no value, or return its value in another field. An answer that
// repeats the written value is never an outcome.
func (d *outcomeDecider) answerIsOutcome(c *call, answer []byte) bool {
	switch {
	case isNull(answer) || !isScalar(answer) || sameValue(answer, c.writtenValue()):
		return false
	case isRead(c.f):
		return d.answersInValueField && string(answer) != string(c.answer)
	}
	return roleOf(c.f) != roleOther && !isCounterStep(c.f) && (answer[0] == '"' || isBool(answer))
}

// writtenValue returns the value that an operation tried to write, or nil for a read.
func (c *call) writtenValue() []byte {
	if p, _ := splitList(c.arg); c.f == "cas" && p.n == 2 {
		return p.items[1]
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

// answerField returns the field that holds the answer of an operation.
func (d *outcomeDecider) answerField(c *call) *field {
	i := slices.IndexFunc(c.facts, func(f fact) bool { return string(f.value) == string(c.answer) })
	return c.facts[max(i, 0)].field
}

// assumeOutcome records a word that is not understood and returns the outcome that the options
// assume.
func (d *outcomeDecider) assumeOutcome(c *call, f *fact) outcome {
	d.addUnknownWord(f.field, f.value, c)
	d.unknownInOutcomeField = true
	switch isFalse := string(f.value) == "false"; {
	case d.opts.unknownOutcomes == assumeFailed:
		return failed
	case d.opts.unknownOutcomes != assumeOK:
		return indeterminate
	case isFalse && isRead(c.f):
		return absent
	case isFalse:
		return refused
	}
	return happened
}

func (d *outcomeDecider) addUnknownWord(f *field, value []byte, c *call) {
	at := word{f, string(value)}
	if !slices.ContainsFunc(d.unknownWords, func(p unknownWord) bool { return p.word == at }) {
		d.unknownWords = append(d.unknownWords, unknownWord{at, c.endLocation().line})
	}
}

// askOutcome adds the questions about errors and unknown words. For unknown words,
// an INVALID verdict must hold without the operations that have them, and a VALID verdict must hold
// if those operations did not happen.
func (d *outcomeDecider) askOutcome() {
	const maxListed = 4
	if d.firstError != nil {
		q := Question{Else: d.opts, Valid: true,
			Text: "the history is valid only if some operations took effect although they returned an " +
				"error, such as the operation in " + d.out.where(d.firstError.line),
			Hint: fmt.Sprintf("--map 'fail=%s==%.60s' declares that operations with this error had no "+
				"effect", d.source(d.firstError.field), d.firstError.value)}
		q.Else.unknownOutcomes = assumeErrorsFailed
		d.out.Remarks = append(d.out.Remarks, q)
	}
	if len(d.unknownWords) == 0 || d.readsUnidentified {
		return
	}
	var words, rules []string
	for _, p := range d.unknownWords[:min(maxListed, len(d.unknownWords))] {
		condition := fmt.Sprintf("%s==%.60s", d.source(p.field), p.value)
		words = append(words, condition)
		rules = append(rules, "unknown="+condition)
	}
	more := ""
	if n := len(d.unknownWords) - maxListed; n > 0 {
		more = fmt.Sprintf(" or %d other values", n)
	}
	q := Question{Else: d.opts, Text: fmt.Sprintf("%s: it is not known whether operations with "+
		"%s%s succeeded", d.out.where(d.unknownWords[0].line), strings.Join(words, " or "), more),
		Hint: fmt.Sprintf("--map '%s' if the outcome is unknown, or with refused, absent, fail or ok in "+
			"place of unknown", strings.Join(rules, " "))}
	q.Else.unknownOutcomes = assumeFailed
	d.out.addQuestion(q)
	if d.unknownInOutcomeField {
		q.Else.unknownOutcomes = assumeOK
		d.out.addQuestion(q)
	}
	if d.unknownInOtherField {
		q.Else.unknownOutcomes = assumeUnknown
		q.Invalid, q.Weaker = true, true
		d.out.addQuestion(q)
	}
}

// checkMissing records a doubt if the answer or the value of an operation seems to be in an
// unrecognised field, because no call of its function has an answer or a value. It also records a
// doubt if the client of a lock or the amount of a counter change is missing.
func (d *outcomeDecider) checkMissing(c *call) {
	has := d.byFunction[c.f]
	mayBeElsewhere := len(d.unrecognised) > 0 && d.mapRules["answer"] == ""
	readLacksAnswer := isRead(c.f) && (c.answer == nil || mayBeElsewhere) && c.outcome != absent
	switch role := roleOf(c.f); {
	case d.isJepsen(): // its fields are known
	case role == roleWrite && !isCounterStep(c.f) && (c.arg == nil || !has.argument):
		d.reportMissingPart(c, fmt.Sprintf("the %s has no value", c.f), "value", "")
	case c.hasEnded() && !has.answer && (role == roleSwap || readLacksAnswer):
		d.readsUnidentified = d.readsUnidentified || isRead(c.f)
		d.reportMissingPart(c, fmt.Sprintf("no %s has an answer", c.f), "answer", "")
	}
	reentrant := strings.Contains(d.opts.Model, "reentrant")
	if isLock(c.f) && c.facts.client() == nil && (reentrant || d.opts.Model == "") {
		d.out.addDoubt(Doubt{Line: c.line, Valid: reentrant, Invalid: true,
			Text: "the lock may be reentrant, and no field names the client",
			Hint: "--map 'process=.NAME' names it; use --model mutex if the lock is not reentrant"})
	}
	lacksAmount := isCounterStep(c.f) && c.arg == nil && d.mapRules["value"] == ""
	mayBeAmount := func(f *field) bool { return f.hasIntegers }
	if lacksAmount && slices.ContainsFunc(d.unrecognised, mayBeAmount) {
		d.out.addDoubt(Doubt{Line: c.line, Text: "the amount of this counter change is not known",
			Invalid: true, Hint: "--map 'value=.NAME' or 'value=1' sets the amount"})
	}
}
