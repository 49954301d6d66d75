package models

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// initialEvidence is what a history says about the initial state of one key.
type initialEvidence struct {
	isList bool
	// early holds the values that were read before any write of them began, in order of time.
	// concurrent holds the other values of reads that began before any write was acknowledged.
	early, concurrent       []json.RawMessage
	firstRead               []json.RawMessage
	reads, emptyReads       int
	timesRead, timesWritten map[string]int // by value
	acknowledged            int64          // the index of the first completed write, or 0
}

// evidenceByKey returns the evidence for each key. lists is true if reads return lists of values.
func evidenceByKey(h *history.History, lists bool) map[string]*initialEvidence {
	byKey, begins := map[string]*initialEvidence{}, map[history.Process]history.Op{}
	for op := range h.Ops.All() {
		if op.Type == history.Invoke {
			begins[op.Process] = op
		} else if op.Type != history.Ok {
			continue
		}
		steps := writesAndReads(&op, begins[op.Process].Value)
		for i, s := range steps {
			e := byKey[s.Key]
			if e == nil {
				e = &initialEvidence{isList: lists, timesRead: map[string]int{}, timesWritten: map[string]int{}}
				byKey[s.Key] = e
			}
			switch {
			case s.F != "r" && op.Type == history.Invoke:
				e.timesWritten[string(s.Value)]++
			case s.F != "r":
				e.acknowledged = cmp.Or(e.acknowledged, op.Index)
			case op.Type == history.Ok:
				e.addRead(s, steps[i+1:], begins[op.Process].Index)
			}
		}
	}
	return byKey
}

// addRead records a read of an operation that began at the index begin. The later steps of that
// operation cannot have written what it found.
func (e *initialEvidence) addRead(read payload.Step, later []payload.Step, begin int64) {
	var values []json.RawMessage
	if !e.isList || json.Unmarshal(read.Value, &values) != nil {
		values = []json.RawMessage{read.Value}
	}
	values = slices.DeleteFunc(values, func(v json.RawMessage) bool {
		return len(v) == 0 || string(v) == "null"
	})
	if e.reads++; e.reads == 1 {
		e.firstRead = values
	}
	if len(values) == 0 {
		e.emptyReads++
	}
	for _, v := range values {
		writes := e.timesWritten[string(v)]
		for _, s := range later {
			if s.F != "r" && s.Key == read.Key && bytes.Equal(s.Value, v) {
				writes--
			}
		}
		if e.timesRead[string(v)]++; writes <= 0 && e.timesRead[string(v)] == 1 {
			e.early = append(e.early, v)
		} else if !e.isList && (e.acknowledged == 0 || begin < e.acknowledged) {
			e.concurrent = append(e.concurrent, v)
		}
	}
}

// contradicts reports whether a read shows that the key began without v. A proof that assumed v
// would blame that read. If no client wrote v, only the first read counts, since the store may
// have lost its initial data later.
func (e *initialEvidence) contradicts(v json.RawMessage) bool {
	written := e.timesWritten[string(v)] > 0
	if e.isList {
		return !hasValue(e.firstRead, v) || written && e.timesRead[string(v)] < e.reads
	}
	return len(e.firstRead) == 0 || written && e.emptyReads > 0
}

// candidates returns the possible initial states of a key of transactions. needed is the state
// that values which no client wrote require, or nil. The optional states have a value that a client
// also wrote.
func (e *initialEvidence) candidates() (needed json.RawMessage, optional []json.RawMessage) {
	if e.isList {
		for i, v := range e.firstRead {
			if !hasValue(e.early, v) || e.contradicts(v) {
				break
			}
			optional = append(optional, payload.JSON(e.firstRead[:i+1]))
			if e.timesWritten[string(v)] == 0 {
				needed, optional = optional[len(optional)-1], nil
			}
		}
		return needed, optional
	}
	for _, v := range slices.Concat(e.early, []json.RawMessage{json.RawMessage(zero)}, e.concurrent) {
		switch {
		case e.timesRead[string(v)] == 0 || e.contradicts(v) || hasValue(optional, v):
		case e.timesWritten[string(v)] == 0:
			return v, nil
		default:
			optional = append(optional, v)
		}
	}
	return nil, optional
}

func hasValue(all []json.RawMessage, v json.RawMessage) bool {
	return slices.ContainsFunc(all, func(other json.RawMessage) bool { return bytes.Equal(other, v) })
}
