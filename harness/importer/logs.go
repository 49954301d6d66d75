package importer

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/importer/internal/ednjson"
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
	// position may change at any time.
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
	if c.outcome == happened {
		value = c.facts.inReply(partValue)
	} else {
		clear(state.next) // the consumer may or may not have moved
	}
	var steps [][3]json.RawMessage
	if err := json.Unmarshal(orNull(value), &steps); err != nil || len(steps) == 0 {
		return fmt.Errorf("the value %.60s is not a list of sends and polls", value)
	}
	if c.outcome == failed && (p.hasTransactions || len(steps) > 1) {
		c.outcome = indeterminate
	}
	for _, step := range steps {
		switch name := nameOf(step[0]); {
		case name == "send" && isScalar(step[1]):
			c.logOps = append(c.logOps, p.parseSend(step, c.outcome))
		case name == "poll" && isNull(step[1]): // it returned no messages
		case name == "poll" && isObject(step[1]):
			for key, messages := range ednjson.Members(step[1]) {
				c.logOps = append(c.logOps, state.poll(p.keyOf(ednjson.Quote(key)), messages))
			}
		default:
			return fmt.Errorf("the step %.40s is neither [:send key message] nor [:poll]", step[0])
		}
	}
	if len(c.logOps) > 0 {
		c.f = f
	}
	return nil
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

func (p *logParser) parseSend(step [3]json.RawMessage, o outcome) logOp {
	op := logOp{f: "append", key: p.keyOf(step[1]), arg: step[2]}
	if pair, _ := splitList(step[2]); pair.n == 2 && o == happened {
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
	if offset, ok := parseInteger(last.items[0]); ok && !c.inGroup && offset >= from {
		c.next[key] = offset + 1
	} else if last.n > 0 {
		delete(c.next, key)
	}
	return op
}

// emitLogOps expands an operation into concurrent appends and reads.
func (e *emitter) emitLogOps(ev *event, op history.Op) {
	for k, step := range ev.call.logOps {
		op.F, op.Key, op.Value = step.f, step.key, orNull(step.arg)
		if ev.isEnd {
			op.Value = step.answer
		}
		if k > 0 {
			op.Process = e.clients.concurrent(ev.call.facts.client(), k+1)
		}
		e.append(ev, op)
	}
}
