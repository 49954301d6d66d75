package importer

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/importer/internal/ednjson"
)

// In the Kafka workload of Jepsen and Maelstrom, the value of an operation is a list of steps:
//
//	[:send key message]  completes as  [:send key [offset message]]
//	[:poll]              completes as  [:poll {key [[offset message] ...], ...}]
//
// Each send becomes an append of the model "log", and each key of a poll becomes a read. A poll
// does not say where it began, so the importer follows the position of each consumer.

// logOp is the append that a send becomes, or the read that one key of a poll becomes.
type logOp struct {
	f, key      string
	arg, answer []byte
}

// hasLogSteps reports whether c sends or polls.
func hasLogSteps(c *call) bool {
	steps, _ := splitList(c.facts.inRequest(partValue))
	step, _ := splitList(steps.items[0])
	name := nameOf(step.items[0])
	return name == "send" && step.n == 3 || name == "poll" && step.n <= 2
}

// consumer is what is known of the position of a client in each log.
type consumer struct {
	next map[string]int64 // by key, the offset at which the next poll begins
	// inGroup is set if the client may be in a consumer group. The store then assigns its logs, so the
	// position may change between any two operations.
	inGroup bool
}

// logParser converts the operations of a Kafka history.
type logParser struct {
	*reader
	consumers map[string]*consumer // by client
	// hasTransactions is set if the history has transactions. A failed send may then have reached the
	// log before it was aborted.
	hasTransactions bool
}

// interpretLogs is [reader.interpret] for a history that has sends or polls.
func (r *reader) interpretLogs(all []*call) error {
	r.hasLogSteps = true
	r.out.History.Header.Model = "log"
	r.addNote("each send is checked as an append, and each key of a poll as a read")
	p := &logParser{reader: r, consumers: map[string]*consumer{}}
	for _, c := range all {
		if nameOf(c.facts.inRequest(partFunction)) == "txn" && !p.hasTransactions {
			p.hasTransactions = true
			r.out.addDoubt(Doubt{Line: c.line, Valid: true, Text: "the history has transactions, " +
				"whose atomicity and isolation the model log does not check"})
		}
	}
	for _, c := range all {
		if err := p.parse(c); err != nil {
			return c.errorf("%v", err)
		}
	}
	p.checkSendOrder(all)
	p.reportLeftOut(all)
	subscribes := func(c *call) bool { return nameOf(c.facts.inRequest(partFunction)) == "subscribe" }
	if slices.ContainsFunc(all, subscribes) {
		r.addNote("consumer groups are not checked: after a subscribe, each poll may begin anywhere")
	}
	return nil
}

// parse sets the outcome of c, and the operations that stand for it.
func (p *logParser) parse(c *call) error {
	c.outcome = indeterminate
	if o := outcomeOf(c.facts.inReply(partOutcome)); c.hasEnded() && (o == happened || o == failed) {
		c.outcome = o
	}
	client, f := string(c.facts.client()), nameOf(c.facts.inRequest(partFunction))
	if p.consumers[client] == nil {
		p.consumers[client] = &consumer{next: map[string]int64{}, inGroup: true}
	}
	state, value := p.consumers[client], c.facts.inRequest(partValue)
	if !hasLogSteps(c) {
		p.reassign(state, c, f)
		return nil
	}
	isCompleted := c.outcome == happened || hasMessages(c.facts.inReply(partValue))
	if isCompleted {
		value = c.facts.inReply(partValue)
	}
	var steps [][3]json.RawMessage
	if err := json.Unmarshal(orNull(value), &steps); err != nil || len(steps) == 0 {
		return fmt.Errorf("the value %.60s is not a list of sends and polls", value)
	}
	if c.outcome == failed && p.hasTransactions {
		c.outcome = indeterminate
	}
	for _, step := range steps {
		switch name := nameOf(step[0]); {
		case name == "send" && isScalar(step[1]):
			c.logOps = append(c.logOps, p.parseSend(step, isCompleted))
		case name == "poll" && isNull(step[1]): // it returned no messages
		case name == "poll" && isObject(step[1]):
			p.parsePoll(state, c, step[1])
		default:
			return fmt.Errorf("the step %.40s is neither [:send key message] nor [:poll]", step[0])
		}
	}
	if state.inGroup || c.outcome != happened {
		clear(state.next) // the consumer may or may not have moved
	}
	if len(c.logOps) > 0 {
		c.f = f
	}
	return nil
}

// hasMessages reports whether a poll among the steps of an operation has returned.
func hasMessages(steps []byte) bool {
	for _, step := range ednjson.Members(steps) {
		if s, _ := splitList(step); nameOf(s.items[0]) == "poll" && isObject(s.items[1]) {
			return true
		}
	}
	return false
}

// parsePoll adds a read to c for each log of a poll. Even if c did not succeed, the messages have
// to agree with the log. Yet they do not count as received, so only a [Question] checks them.
func (p *logParser) parsePoll(state *consumer, c *call, byKey []byte) {
	for name, messages := range ednjson.Members(byKey) {
		key := p.keyOf(ednjson.Quote(name))
		if _, known := state.next[key]; known && state.inGroup && p.wasRebalanced(c, key) {
			delete(state.next, key)
		}
		c.logOps = append(c.logOps, state.poll(key, messages))
		if c.outcome != happened && !p.opts.allPollsCount {
			q := Question{Else: p.opts, Valid: true, Hint: "Jepsen checks those messages too",
				Text: "the log contradicts the messages of a poll that did not succeed, such as the poll " +
					"in " + p.out.where(c.endLocation().line)}
			q.Else.allPollsCount = true
			p.out.addQuestion(q)
		}
	}
}

// wasRebalanced reports whether the store took a log from the consumer, or gave it one, during c.
func (p *logParser) wasRebalanced(c *call, key string) bool {
	if strings.HasPrefix(p.out.Form, "Jepsen's") && !p.opts.noRebalances { // its logs do not say
		q := Question{Else: p.opts, Valid: true, Hint: "check history.edn, which has the rebalances",
			Text: "the history is valid only if a consumer was rebalanced between two polls of one " +
				"operation, as in " + p.out.where(c.line)}
		q.Else.noRebalances = true
		p.out.addQuestion(q)
		return true
	}
	for _, f := range c.unread {
		if plainWord(f.field.path) != "rebalancelog" {
			continue
		}
		for _, event := range ednjson.Members(f.value) {
			for _, moved := range ednjson.Members(member(event, "keys")) {
				if p.keyOf(moved) == key {
					return true
				}
			}
		}
	}
	return false
}

// reassign handles an operation that neither sends nor polls, such as assign, subscribe or crash.
func (p *logParser) reassign(state *consumer, c *call, f string) {
	switch f {
	case "debug-topic-partitions": // it only asks where the logs are
		return
	case "assign", "subscribe", "crash":
	default:
		p.out.addDoubt(Doubt{Line: c.line, Valid: true, Invalid: true,
			Text: fmt.Sprintf("the function %.40q is not known in a history of sends and polls", f)})
	}
	clear(state.next)
	state.inGroup = f != "assign" || c.outcome != happened
	seeksToBeginning := func(f fact) bool {
		return plainWord(f.field.path) == "seektobeginning" && string(f.value) == "true"
	}
	if !state.inGroup && slices.ContainsFunc(c.facts, seeksToBeginning) {
		for _, key := range ednjson.Members(c.facts.inRequest(partValue)) {
			state.next[p.keyOf(key)] = 0
		}
	}
}

// keyOf returns the name of a log. It drops the colon of an EDN keyword, because the same keyword
// has no colon when it is the key of a map.
func (p *logParser) keyOf(key []byte) string { return strings.TrimPrefix(p.keyTexts.of(key), ":") }

func (p *logParser) parseSend(step [3]json.RawMessage, isCompleted bool) logOp {
	op := logOp{f: "append", key: p.keyOf(step[1]), arg: step[2]}
	if pair, _ := splitList(step[2]); pair.n == 2 && isCompleted {
		op.arg, op.answer = pair.items[1], fmt.Appendf(nil, `{"offset":%s}`, pair.items[0])
	}
	return op
}

// poll returns the read of one log, and advances the position.
func (c *consumer) poll(key string, messages []byte) logOp {
	op := logOp{f: "read", key: key, arg: []byte("{}"), answer: messages}
	from, known := c.next[key]
	if known {
		op.arg = fmt.Appendf(nil, `{"from":%d}`, from)
	}
	var last listElements
	for _, message := range ednjson.Members(messages) {
		last, _ = splitList(message)
	}
	if offset, ok := parseInteger(last.items[0]); ok && offset >= from {
		c.next[key] = offset + 1
	} else if last.n > 0 {
		delete(c.next, key)
	}
	return op
}

// emitLogOps expands an operation into concurrent appends and reads.
func (e *emitter) emitLogOps(ev *event, op history.Op) {
	kind := op.Type
	for k, step := range ev.call.logOps {
		op.Type, op.F, op.Key, op.Value = kind, step.f, step.key, orNull(step.arg)
		if ev.isEnd {
			op.Value = step.answer
		}
		if ev.isEnd && step.f == "read" && e.opts.allPollsCount {
			op.Type = history.Ok
		}
		if k > 0 {
			op.Process = e.clients.concurrent(ev.call.facts.client(), k+1)
		}
		e.append(ev, op)
	}
}
