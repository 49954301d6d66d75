package importer

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// builder builds a history from the records of a file. The meaning of one operation can depend on
// all the others, so it runs after every record has been read.
type builder struct {
	*reader
	valueFormat
	texts keys
	has   map[string]given // by function
	// keyed is set if keys are separate from the values, and opened if they are inside objects such as
	// {:key 1 :value 2}.
	keyed, opened bool
	// answers is set if read results share a field with written values.
	answers bool
	// codes is 1 if functions are numbered, as in porcupine's example, -1 if they are not, and 0 until
	// that is known.
	codes int
	// proven counts how often a word accompanied a read result or a lock that was later released,
	// either of which shows success. found is set if such words also appear without a result, which
	// then means that the read found nothing.
	proven map[word]int
	found  bool
	// written holds the written values as strings. exact is set if a read should return one of them,
	// and unwritten counts the other read results.
	written   map[string]bool
	exact     bool
	unwritten map[string]int
	// unknownWords may say how an operation ended. inOutcomeField is set if some appear in a field for
	// outcomes, and inOtherField if some appear elsewhere. blind is set if the reads or their results
	// were not identified, so that nothing can be proven.
	unknownWords                        []unknownWord
	inOutcomeField, inOtherField, blind bool

	sparseFields []*field     // fields that only some operations have, including reads
	suspects     []*field     // fields whose values may be outcomes
	firstError   *unknownWord // the first error after which a change may have happened
	clients      processes
}

// given records whether any call of a function has an argument, and whether any has an answer.
type given struct{ argument, answer bool }

// build builds the history from the moments at which operations begin and end.
func (r *reader) build(moments []moment) error {
	b := &builder{reader: r, has: map[string]given{},
		texts: keys{}, proven: map[word]int{}, written: map[string]bool{},
		unwritten: map[string]int{},
		clients:   processes{numbers: map[string]history.Process{}, busy: map[history.Process]bool{}}}
	h := &history.History{Complete: r.out.complete}
	r.out.History = h
	var all []*call
	for _, m := range moments {
		if !m.ends && m.isClient() {
			all = append(all, m.call)
			b.clients.next = max(b.clients.next, numberOf(m.facts.client())+1)
		}
	}
	if err := b.interpret(all); err != nil {
		return err
	}
	if r.opts.Paced && r.out.Conflict == "" {
		b.spread(moments)
	}
	for i := range moments {
		b.emit(&moments[i])
	}
	b.clients.report(b.note)
	r.out.unknownFields = b.unknownFields()
	return nil
}

// interpret determines the function, key, values and outcome of each operation.
func (b *builder) interpret(all []*call) error {
	for _, c := range all {
		if c.facts.has(partRequest) { // kept only for etcd
			if err := b.etcdRequest(c); err != nil {
				return err
			}
			continue
		}
		b.name(c)
	}
	if b.etcd || b.watches > 0 {
		return nil
	}
	b.findValues(all)
	for _, c := range all {
		b.value(c)
	}
	found := !b.isJepsens() && openLists(all)
	for _, c := range all {
		has := b.has[c.f]
		has.argument = has.argument || !isNull(c.arg)
		has.answer = has.answer || !isNull(c.answer) ||
			!reads(c.f) && slices.ContainsFunc(c.facts, func(f fact) bool { return f.isReply })
		b.has[c.f] = has
	}
	b.keysFromPaths(all)
	if !b.isJepsens() {
		nullAnswers(all)
		b.doubtGroups()
	}
	b.learn(all)
	for _, c := range all {
		if c.ended = b.outcome(c); reads(c.f) && c.ended != happened {
			c.answer = nil
		}
		b.checkMissing(c)
	}
	b.askOutcome()
	b.onlyFinal(all)
	if err := b.detectFormat(all, found); err != nil {
		return err
	}
	for _, c := range all {
		if err := b.normalize(c); err != nil {
			return err
		}
	}
	b.canonicalize(all)
	b.reconcile(all)
	appends := func(c *call) bool { return c.f == "append" }
	if b.lists && b.opts.Model == "" && slices.ContainsFunc(all, appends) {
		b.out.History.Header.Model = "list-append"
		b.note("judged as list-append, since reads answer lists; --model names another")
	}
	if g := newGuard(all); g != nil {
		for _, c := range all {
			g.apply(c)
		}
	}
	return nil
}

// onlyFinal discards non-final reads if any read is marked final. Maelstrom checks only the final
// reads of an eventually consistent store.
func (b *builder) onlyFinal(all []*call) {
	isFinal := func(c *call) bool { return string(c.facts.inEither(partFinal)) == "true" }
	if !slices.ContainsFunc(all, isFinal) {
		return
	}
	b.note("some reads are final: the others may be stale and are not checked")
	b.out.History.Header.FinalReads = true
	for _, c := range all {
		if c.f == "read" && !isFinal(c) {
			c.ended, c.answer = unsure, nil
		}
	}
}

// normalize sets the key of an operation and converts its values to the form that models expect.
func (b *builder) normalize(c *call) error {
	role := roleOf(c.f)
	if role != roleNoArg && isNull(c.arg) && !b.answersSum(c) {
		c.arg = c.answer
	}
	if role == roleWrite && !isStep(c.f) && !b.isJepsens() {
		c.answer = nil // Jepsen's answer repeats the argument
	}
	if b.pairs {
		if err := b.takeKey(c); err != nil {
			return err
		}
	}
	if b.versioned {
		c.arg, _ = withoutVersion(c.arg, role)
		c.answer, c.version = withoutVersion(c.answer, role)
	}
	if n, ok := integer(c.facts.inReply(partVersion)); ok && n > 0 && b.isJepsens() {
		c.version = uint64(n)
	}
	if isTransaction(c.arg) {
		c.f = "txn"
	}
	if c.f == "txn" {
		if bytes.HasPrefix(c.arg, []byte(`[{`)) {
			b.out.doubt(Doubt{Line: c.line, Valid: true, Invalid: true,
				Text: fmt.Sprintf("a step of this transaction is not understood: %.80s", c.arg),
				Hint: "--map 'value=[.NAME[] | [.FUNCTION,.KEY,.VALUE]]' makes steps of its fields"})
		}
		c.arg, c.answer = plainSteps(c.key, c.arg), plainSteps(c.key, c.answer)
	}
	if isNull(c.arg) && role == roleWrite && b.late {
		// It may have written anything, so give it a unique value that no read returned.
		c.arg = fmt.Appendf(nil, `"(not known: line %d)"`, c.line)
		b.out.Unsure = fmt.Sprintf("what the %s of line %d wrote was never known", c.f, c.line)
		b.out.doubt(Doubt{Line: c.line, Text: "what this wrote was never known", Invalid: true})
	}
	for _, value := range []*[]byte{&c.arg, &c.answer} {
		if b.empty && string(*value) == `""` || isNull(*value) {
			*value = nil
		}
	}
	return nil
}

// emit appends the invocation or completion of an operation to the history.
func (b *builder) emit(m *moment) {
	c := m.call
	op := history.Op{Time: time.Duration(m.time), F: c.f, Key: c.key, Type: history.Invoke,
		Value: orNull(c.arg), Node: nameOf(c.facts.find(partNode, m.ends && c.until.line > 0))}
	switch p := special(c.facts.client()); {
	case p != 0:
		op.Process, op.Type = p, history.Info
		op.F, op.Value = nameOf(c.facts.inEither(partFunction)), c.facts.inEither(partValue)
	case c.f == "":
		return
	case !m.ends:
		c.process = b.clients.free(c.facts.client())
		op.Process = c.process
	default:
		delete(b.clients.busy, c.process)
		op.Process = c.process
		b.end(c, &op)
	}
	if c.f == "drain" {
		b.drain(m, op)
	} else {
		b.append(m, op)
	}
}

// append appends an operation to the history.
func (b *builder) append(m *moment, op history.Op) {
	op.Index = int64(b.out.History.Ops.Len())
	b.out.History.Ops.Append(op)
	b.out.places = append(b.out.places, m.at())
}

// end turns op into the completion of c.
func (b *builder) end(c *call, op *history.Op) {
	op.Type, op.Value, op.Version = types[c.ended], c.answer, c.version
	switch {
	case c.ended == refused && c.f != "cas", c.ended == absent && c.f != "cas" &&
		(roleOf(c.f) != roleNoArg || isLock(c.f)):
		op.Type = history.Fail
	case c.f == "cas" && op.Type == history.Ok:
		op.Value = fmt.Appendf(nil, `{"swapped":%t}`, c.ended == happened)
	case c.ended == failed && c.f == "cas" && b.opts.Refused && c.errorText() == "":
		op.Type, op.Value = history.Ok, []byte(`{"swapped":false}`)
	case isStep(c.f) && c.arg == nil && op.Type == history.Ok:
		op.Value = b.newSum(c)
	case op.Type == history.Ok:
		op.Value = orNull(c.answer)
	}
	if op.Type != history.Ok {
		op.Error = c.errorText()
	}
}

// errorText returns the reason for the outcome of an operation.
func (c *call) errorText() string {
	const most = 1000
	text := cmp.Or(nameOf(c.facts.inReply(partError)), nameOf(c.facts.inReply(partState)))
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "…"
	}
	return text
}

// drain expands an operation that empties a queue into concurrent dequeues: one per element, plus
// one that finds the queue empty. If the drain has no answer, the elements it took are unknown.
func (b *builder) drain(m *moment, op history.Op) {
	c := m.call
	var taken []json.RawMessage
	switch {
	case c.ended != happened:
		taken = slices.Repeat([]json.RawMessage{nil}, b.untaken())
	case isNull(c.answer) || json.Unmarshal(c.answer, &taken) == nil:
		taken = slices.Concat(taken, []json.RawMessage{json.RawMessage("null")})
	default:
		b.out.doubt(Doubt{Line: c.line, Valid: true, Invalid: true,
			Text: fmt.Sprintf("a drain answers %.60s, which is not a list", c.answer)})
	}
	op.F = "dequeue"
	for k, element := range taken {
		if op.Type == history.Ok {
			op.Value = element
		}
		if k > 0 {
			op.Process = b.clients.concurrent(c.facts.client(), k+1)
		}
		b.append(m, op)
	}
}

// untaken counts the elements that no dequeue returned.
func (b *builder) untaken() (n int) {
	for _, c := range b.all {
		switch {
		case c.f == "enqueue":
			n++
		case c.f == "dequeue" && c.ended == happened:
			n--
		}
	}
	return max(n, 1)
}

// answersSum reports whether the answer to an increment without an amount is the sum. It could also
// be the amount, unless the answer has its own field.
func (b *builder) answersSum(c *call) bool {
	if !isStep(c.f) || !isInteger(c.answer) {
		return isStep(c.f)
	}
	if b.sources["answer"] != "" {
		return true
	}
	others := []incrementAnswer{oldSum}
	if !b.whole {
		others = append(others, amount)
	}
	for _, meaning := range others {
		other := b.opts
		other.incrementAnswer = meaning
		b.out.ask(Question{Invalid: true, Else: other, Hint: "--map 'answer=…' gives the new sum",
			Text: fmt.Sprintf("line %d: whether %s is the new sum is not known", c.line, c.answer)})
	}
	return b.opts.incrementAnswer != amount
}

// newSum returns the sum after an increment by one, or null if the answer does not give it.
func (b *builder) newSum(c *call) []byte {
	n, ok := integer(c.answer)
	switch {
	case !ok:
		return []byte("null")
	case b.opts.incrementAnswer == oldSum && c.f == "increment":
		n++
	case b.opts.incrementAnswer == oldSum:
		n--
	}
	return strconv.AppendInt(nil, n, 10)
}

// spread converts times to seconds if they are too close together to be nanoseconds.
func (b *builder) spread(all []moment) {
	n := len(all)
	if n == 0 || !tooDenseForNanos(all[0].time, all[n-1].time, n) {
		if n > 0 && b.clock.isCounter() && !b.isJepsens() && b.names.within["Input"] == nil {
			b.note("the unit of the times is not known, and they are taken for nanoseconds; a map can " +
				"multiply them: start=.NAME*1000")
		}
		return
	}
	for i := range all {
		all[i].time *= int64(time.Second)
	}
	if all[0].from == missing {
		b.note("the history has no times: operation 3 is shown at 3 s")
		return
	}
	b.note("the times are too close to be nanoseconds: the last, %d, is shown as seconds",
		all[n-1].time/int64(time.Second))
}

// note records something that the user needs to know along with the verdict.
func (r *reader) note(format string, args ...any) {
	r.out.Notes = append(r.out.Notes, fmt.Sprintf(format, args...))
}
