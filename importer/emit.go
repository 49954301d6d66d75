package importer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// emitter appends operations to the history, and gives each operation a process.
type emitter struct {
	*reader
	clients processTable
}

// emitHistory appends an operation to the history for each event. all holds the calls of clients.
func (r *reader) emitHistory(all []*call, events []event) {
	e := &emitter{r, processTable{numbers: map[string]history.Process{},
		busy: map[history.Process]bool{}}}
	r.out.clients = map[history.Process]string{}
	for _, c := range all {
		e.clients.next = max(e.clients.next, numberOf(c.facts.client())+1)
	}
	for i := range events {
		e.emit(&events[i])
	}
	e.clients.report(r.addNote)
	if slices.ContainsFunc(all, func(c *call) bool { return isNull(c.facts.client()) }) {
		r.addNote("operations without a client were assigned process numbers; these numbers separate " +
			"concurrent operations and do not identify clients")
	}
	if slices.ContainsFunc(all, func(c *call) bool { return c.f == "drain" }) {
		r.addNote("a drain is checked as concurrent dequeues: one dequeue for each element that the " +
			"drain took or may have taken, plus one empty dequeue if the drain completed")
	}
}

// emit appends the invocation or completion of an operation to the history.
func (e *emitter) emit(ev *event) {
	c := ev.call
	op := history.Op{Time: time.Duration(ev.time), F: c.f, Key: c.key, Type: history.Invoke,
		Value: orNull(c.arg), Node: nameOf(c.facts.find(partNode, ev.isEnd && c.endRecord.line > 0))}
	if !ev.isEnd {
		e.countCall(c)
		op.Extra = c.finalMark()
	}
	switch {
	case !c.isClient():
		op.Process, op.Type = c.nonClient, history.Info
		op.F, op.Value = nameOf(c.facts.inEither(partFunction)), c.facts.inEither(partValue)
	case c.f == "":
		return
	case !ev.isEnd:
		e.assignProcess(c)
		op.Process = c.process
	default:
		delete(e.clients.busy, c.process)
		op.Process = c.process
		e.setCompletion(c, &op)
	}
	if c.logOps != nil {
		e.emitLogOps(ev, op)
		return
	}
	first := e.out.History.Ops.Len()
	if c.f == "drain" {
		e.emitDrain(ev, op)
	} else {
		e.append(ev, op)
	}
	e.keepRecorded(ev, op, first)
}

// assignProcess gives c the process of its client, or another one if that is busy. The order of the
// client's operations is then lost, which matters to the models that check it.
func (e *emitter) assignProcess(c *call) {
	client := c.facts.client()
	c.process = e.clients.acquire(client)
	if _, known := e.out.clients[c.process]; known || isNull(client) {
		return
	}
	e.out.clients[c.process] = nameOf(client)
	if c.process != e.clients.number(client) && (e.opts.Sessions || e.opts.Reads == "sequential") {
		e.out.addDoubt(Doubt{Line: c.line, Valid: true,
			Text: "a client has several operations in progress, so its order was not checked",
			Hint: "--map 'process=.NAME' names a field whose operations follow each other"})
	}
}

// append appends an operation to the history.
func (e *emitter) append(ev *event, op history.Op) {
	op.Index = int64(e.out.History.Ops.Len())
	e.out.History.Ops.Append(op)
	e.out.locations = append(e.out.locations, ev.position())
}

// setCompletion turns op into the completion of c.
func (e *emitter) setCompletion(c *call, op *history.Op) {
	op.Type, op.Value, op.Version = historyTypes[c.outcome], c.answer, c.version
	isCAS := c.f == "cas"
	failsIfAbsent := roleOf(c.f) != roleNoArg || isLock(c.f)
	switch {
	case !isCAS && (c.outcome == refused || c.outcome == absent && failsIfAbsent):
		op.Type = history.Fail
	case isCAS && op.Type == history.Ok:
		op.Value = fmt.Appendf(nil, `{"swapped":%t}`, c.outcome == happened)
	case isCAS && c.outcome == failed && e.opts.Refused && c.errorText() == "":
		op.Type, op.Value = history.Ok, []byte(`{"swapped":false}`)
	case isCounterStep(c.f) && c.arg == nil && op.Type == history.Ok && !isSum(c.answer):
		op.Value = e.newSum(c)
	case op.Type == history.Ok:
		op.Value = orNull(c.answer)
	}
	if op.Type != history.Ok {
		op.Error = c.errorText()
	}
}

// errorText returns the reason for the outcome of an operation.
func (c *call) errorText() string {
	const maxBytes = 1000
	text := cmp.Or(nameOf(c.facts.inReply(partError)), nameOf(c.facts.inReply(partState)))
	if len(text) > maxBytes {
		text = strings.ToValidUTF8(text[:maxBytes], "") + "…"
	}
	return text
}

// emitDrain expands an operation that empties a queue into concurrent dequeues: one per element,
// plus a dequeue that finds the queue empty. If the drain did not succeed, the elements that it
// took are unknown, so it gets one dequeue for each element that may have been in the queue.
func (e *emitter) emitDrain(ev *event, op history.Op) {
	c := ev.call
	var taken []json.RawMessage
	switch {
	case c.outcome != happened:
		taken = slices.Repeat([]json.RawMessage{nil}, e.countUndequeued())
	case isNull(c.answer) || json.Unmarshal(c.answer, &taken) == nil:
		taken = slices.Concat(taken, []json.RawMessage{json.RawMessage("null")})
	default:
		e.out.addDoubt(Doubt{Line: c.line, Valid: true, Invalid: true,
			Text: fmt.Sprintf("a drain returns %.60s, which is not a list", c.answer)})
	}
	op.F = "dequeue"
	for k, element := range taken {
		if op.Type == history.Ok {
			op.Value = element
		}
		if k > 0 {
			op.Process = e.clients.concurrent(c.facts.client(), k+1)
		}
		e.append(ev, op)
	}
}

// countUndequeued returns the number of enqueued elements that no dequeue returned, but at least 1.
func (e *emitter) countUndequeued() (n int) {
	for _, c := range e.calls {
		switch {
		case c.f == "enqueue":
			n++
		case c.f == "dequeue" && c.outcome == happened && !isNull(c.answer):
			n--
		}
	}
	return max(n, 1)
}

// newSum returns the counter's sum after c, an increment or decrement by one. It returns null if
// the answer of c is not an integer.
func (e *emitter) newSum(c *call) []byte {
	n, ok := parseInteger(c.answer)
	switch {
	case !ok:
		return []byte("null")
	case e.opts.incrementAnswer == answerIsOldSum && c.f == "increment":
		n++
	case e.opts.incrementAnswer == answerIsOldSum:
		n--
	}
	return strconv.AppendInt(nil, n, 10)
}
