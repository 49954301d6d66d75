package driver

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// prefixLetters is the number of random characters in a prefix. Each has five bits.
const prefixLetters = 12

// confine gives the clients of a running cluster keys or a table of their own. The prefix needs no
// escaping in URLs, paths and SQL identifiers. It is random, so no input can select other data.
func (s *System) confine() {
	s.prefix = "raftcheck_" + strings.ToLower(rand.Text()[:prefixLetters]) + "_"
	if s.spec.sql() != nil {
		s.db.config = s.db.config.WithTable(s.ownTable())
	}
}

func (s *System) ownTable() string { return s.prefix + "kv" }

// forRun is [attached.Cluster.ForRun].
func (s *System) forRun(abort func(error)) (sut.System, error) {
	fresh, err := New(s.ref)
	if err != nil {
		return nil, err
	}
	fresh.abort = abort
	return fresh, nil
}

// ownData is [attached.Cluster.OwnData].
func (s *System) ownData() string {
	if s.spec.sql() != nil {
		return "the table " + s.ownTable()
	}
	return "the keys that begin with " + s.prefix
}

// prefixBackend adds the prefix of a run to the keys in requests, and removes it from the keys in
// responses, so that workloads and histories have plain keys.
type prefixBackend struct {
	backend
	system    *System
	abilities []sut.Ability
}

// Do implements [sut.Doer]. It refuses the operations of other workloads, such as a workload in Go,
// since their values may contain keys.
func (b prefixBackend) Do(
	ctx context.Context, workload, f, key string, value json.RawMessage,
) (_ json.RawMessage, err error) {
	known := wholeOperations()[workload]
	i := slices.Index(operationNames(known), f)
	if i < 0 || !slices.Contains(b.abilities, sut.AbleAll(workload)) {
		return nil, sut.Failed(b.system.unconfined(fmt.Errorf("the operation %s of the workload %s "+
			"could touch other data in the running cluster; choose another workload", f, workload)))
	}
	var written []string
	switch {
	case workload == "append":
		if value, written, err = prefixSteps(b.system.prefix, value); err != nil {
			return nil, sut.Failed(b.system.unconfined(err))
		}
	case workload != "lease" && !known[i].readOnly: // the key of a lease expires
		written = []string{key}
	}
	result, err := b.backend.Do(ctx, workload, f, b.system.prefix+key, value)
	if !sut.Definite(err) {
		for _, key := range written {
			b.system.created.Store(createdObject(key), nil)
		}
	}
	return result, err
}

// prefixSteps adds a prefix to the keys in a transaction of the workload "append", which ignores
// the keys in the response. It also returns the plain keys that the transaction writes.
func prefixSteps(prefix string, txn json.RawMessage) (_ []byte, written []string, err error) {
	var steps [][3]json.RawMessage // the function, the key and the value
	err = json.Unmarshal(txn, &steps)
	for i := 0; err == nil && i < len(steps); i++ {
		var key string
		err = json.Unmarshal(steps[i][1], &key)
		steps[i][1], _ = json.Marshal(prefix + key) // encoding a string never fails
		if string(steps[i][0]) != `"r"` {
			written = append(written, key)
		}
	}
	if err != nil {
		return nil, nil, fmt.Errorf("find the keys in the transaction %.100s: %w", txn, err)
	}
	txn, err = json.Marshal(steps)
	return txn, written, err
}

func (b prefixBackend) call(ctx context.Context, op operation, q question) (outcome, error) {
	written := q.addPrefix(b.system.prefix, op)
	o, err := b.backend.call(ctx, op, q)
	if !op.readOnly && !sut.Definite(err) {
		for _, key := range written {
			b.system.created.Store(createdKey(key), nil)
		}
	}
	if err != nil || o == (absentKey{}) {
		return o, err
	}
	switch op.name {
	case "open_session":
		if id, err := parsed(o, "session", parseID); err == nil {
			b.system.created.Store(createdSession(id), nil)
		}
	case "close_session":
		b.system.created.Delete(createdSession(q.Session))
	}
	return prefixOutcome{o, b.system, op.name}, nil
}

// addPrefix puts a prefix before every key of q, without changing the slices that q had. It returns
// the plain keys that op may write, unless op only reads.
func (q *question) addPrefix(prefix string, op operation) (written []string) {
	arguments := dataArguments("", op.name)
	if slices.Contains(arguments, argKey) || q.Key != "" {
		written, q.Key = append(written, q.Key), prefix+q.Key
	}
	if slices.Contains(arguments, argPrefix) || q.Prefix != "" { // an empty prefix means all keys
		q.Prefix = prefix + q.Prefix
		q.PrefixEnd = prefixArguments(q.Prefix).PrefixEnd
	}
	if op.name == "page" || q.Start != "" {
		q.Start = prefix + q.Start
	}
	q.Txn.If = slices.Clone(q.Txn.If)
	for i, c := range q.Txn.If {
		q.Txn.If[i].Key = prefix + c.Key
	}
	for _, steps := range []*[]step{&q.Steps, &q.Txn.Then, &q.Txn.Else} {
		*steps = slices.Clone(*steps)
		for i, s := range *steps {
			written, (*steps)[i].Key = append(written, s.Key), prefix+s.Key
		}
	}
	return written
}

// prefixOutcome is an outcome whose keys must have the prefix of the run.
type prefixOutcome struct {
	outcome
	system    *System
	operation string
}

func (o prefixOutcome) items() ([]outcome, error) {
	items, err := o.outcome.items()
	for i, item := range items {
		items[i] = prefixOutcome{item, o.system, o.operation}
	}
	return items, err
}

func (o prefixOutcome) result(name string) (string, error) {
	s, err := o.outcome.result(name)
	if err != nil || name != "key" {
		return s, err
	}
	key, own := strings.CutPrefix(s, o.system.prefix)
	if !own { // the key is not quoted, since the history records the error
		at := o.system.spec.Operations[o.operation].From
		if program := o.system.spec.Program; program != nil {
			at = program.From
		}
		return "", o.system.unconfined(at.Errorf("the response to %s has a key that does not belong to "+
			"this run; ask the store only for keys with the given prefix", o.operation))
	}
	return key, nil
}

// unconfined ends the run because its clients could touch other data, and marks err as our own.
func (s *System) unconfined(err error) error {
	if s.abort != nil {
		s.abort(err)
	}
	return sut.Hopeless(err)
}
