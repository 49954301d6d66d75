package logcheck

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// logHistory is what the operations on one log reveal. Operations are indexes of ev.Calls, since a
// log may have millions of them.
type logHistory struct {
	ev       *opcheck.Evaluation
	name     string // for use in a sentence
	messages map[string]*message
	// entries has every position at which a response showed a message that a client may have
	// appended. They are sorted by offset.
	entries []*entry
	reads   []read // the reads that succeeded
	// isAgainstRealTime is set if an imported log has offsets that contradict real time.
	isAgainstRealTime bool
	// hasSilentEnd is set if a final read lacks messages, but the store had only fallen silent.
	hasSilentEnd bool
}

// noCall stands for an operation that does not exist.
const noCall = -1

// unknownOffset is the offset of a message that was acknowledged without an offset and never read,
// and the start of a read that did not record it. It is below all other offsets.
const unknownOffset = math.MinInt64

// message is a message that a client appended or read.
type message struct {
	text         string
	append       int32 // noCall if no client appended it
	acknowledged bool
	hasOffset    bool // the acknowledgement has an offset
	copies       []*entry
	firstRead    *entry // the copy with the lowest offset that a read returned, or nil
}

// place is a message at an offset.
type place struct {
	offset  int64
	message *message
}

// entry is a place with the evidence for it.
type entry struct {
	place
	witness int32 // the operation whose response first proved that the message was stored
	reader  int32 // a read that returned it, if wasRead
	wasRead bool
	// mayBeLost is set if a final read lacks the entry, but may have come too early.
	mayBeLost bool
}

// read is a read that succeeded.
type read struct {
	call   int32
	from   int64
	whole  bool // it continued until the log had no further message
	places []place
}

// decodeLog decodes the operations on one key. Appends come first, since reads look them up.
func decodeLog(ev *opcheck.Evaluation, key history.KeyCalls) (*logHistory, error) {
	l := &logHistory{ev: ev, name: opcheck.Short(key.Key), messages: map[string]*message{}}
	if !strings.HasPrefix(l.name, "log") {
		l.name = "log " + l.name
	}
	for _, call := range key.Calls {
		var err error
		switch op := ev.History.Invocation(&ev.Calls[call]); {
		case op.F == "append":
			err = l.decodeAppend(call, string(op.Value))
		case op.F != "read":
			err = fmt.Errorf("a log has no function %q", op.F)
		case ev.Calls[call].Outcome == history.Ok:
			l.reads = append(l.reads, read{call: call})
		}
		if err != nil {
			return nil, ev.Operation(call).Errorf("%w", err)
		}
	}
	for i := range l.reads {
		if err := l.decodeRead(&l.reads[i]); err != nil {
			return nil, ev.Operation(l.reads[i].call).Errorf("%w", err)
		}
	}
	// Once a read has shown the offset of a message, its entry without an offset is redundant.
	l.entries = slices.DeleteFunc(l.entries, func(e *entry) bool {
		return e.offset == unknownOffset && e.message.firstRead != nil
	})
	slices.SortFunc(l.entries, func(a, b *entry) int {
		if a.offset != b.offset {
			return cmp.Compare(a.offset, b.offset)
		}
		return cmp.Or(cmp.Compare(l.knownAt(a), l.knownAt(b)),
			cmp.Compare(a.message.append, b.message.append))
	})
	return l, nil
}

func (l *logHistory) decodeAppend(call int32, text string) error {
	if l.messages[text] != nil {
		return fmt.Errorf("%s is appended a second time: messages have to be unique", text)
	}
	c := &l.ev.Calls[call]
	m := &message{text: text, append: call, acknowledged: c.Outcome == history.Ok}
	l.messages[text] = m
	if !m.acknowledged {
		return nil
	}
	var response payload.LogAppended
	if raw := l.ev.History.Completion(c).Value; len(raw) > 0 && raw[0] == '{' {
		if err := json.Unmarshal(raw, &response); err != nil {
			return fmt.Errorf("the response to an append: %w", err)
		}
	}
	m.hasOffset = response.Offset != nil
	if m.hasOffset {
		l.observe(place{*response.Offset, m}, call)
	} else {
		l.observe(place{unknownOffset, m}, call)
	}
	return nil
}

func (l *logHistory) decodeRead(r *read) error {
	c := &l.ev.Calls[r.call]
	argument := l.ev.History.Invocation(c).Value
	r.whole = len(argument) == 0 || string(argument) == "null"
	if !r.whole {
		var start payload.LogRead
		if err := json.Unmarshal(argument, &start); err != nil {
			return fmt.Errorf(`the argument of a read is %.40s: want {"from": OFFSET}`, argument)
		}
		r.from = unknownOffset
		if start.From != nil {
			r.from = *start.From
		}
	}
	returned, err := payload.ParseLogEntries(l.ev.History.Completion(c).Value)
	r.places = make([]place, len(returned))
	for i, got := range returned {
		m := l.messages[string(got.Message)]
		if m == nil {
			m = &message{text: string(got.Message), append: noCall}
		}
		r.places[i] = place{got.Offset, m}
		if _, why := opcheck.WhyAbsent("append", l.appendOf(m), c.To); why != "" {
			continue // checkRead reports it
		}
		e := l.observe(r.places[i], r.call)
		if !e.wasRead {
			e.reader, e.wasRead = r.call, true
		}
		if m.firstRead == nil || e.offset < m.firstRead.offset {
			m.firstRead = e
		}
	}
	return err
}

// observe records that the response to call showed a message at an offset.
func (l *logHistory) observe(p place, call int32) *entry {
	m := p.message
	i := slices.IndexFunc(m.copies, func(e *entry) bool { return e.offset == p.offset })
	if i < 0 {
		e := &entry{place: p, witness: call}
		m.copies = append(m.copies, e)
		l.entries = append(l.entries, e)
		return e
	}
	e := m.copies[i]
	if l.ev.Calls[call].To < l.knownAt(e) {
		e.witness = call
	}
	return e
}

// knownAt returns a time at which the message was certainly stored at its offset.
func (l *logHistory) knownAt(e *entry) time.Duration { return l.ev.Calls[e.witness].To }

// appendOf returns the operation that appended m, or nil.
func (l *logHistory) appendOf(m *message) *history.Call {
	if m.append == noCall {
		return nil
	}
	return &l.ev.Calls[m.append]
}
