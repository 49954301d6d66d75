package driver

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/attached"
)

// prefixLetters is the number of random characters in a prefix. Each has five bits.
const prefixLetters = 12

// confine gives the clients of a running cluster keys or a table of their own. The prefix needs no
// escaping in URLs, paths and SQL identifiers. No input can choose it, and so aim at other data.
func (s *System) confine() {
	s.prefix = "raftcheck_" + strings.ToLower(rand.Text()[:prefixLetters]) + "_"
	if s.spec.sql() != nil {
		s.db.config = s.db.config.WithTable(s.ownTable())
	}
}

func (s *System) ownTable() string { return s.prefix + "kv" }

// ForRun implements [attached.Confined].
func (s *System) ForRun() (attached.Confined, error) { return New(s.ref) }

// Prefix implements [attached.Confined]. It is empty if raftcheck starts the nodes.
func (s *System) Prefix() string { return s.prefix }

// OwnData implements [attached.Confined].
func (s *System) OwnData() string {
	if s.spec.sql() != nil {
		return "the table " + s.ownTable()
	}
	return "the keys that begin with " + s.prefix
}

// prefixBackend adds the prefix of a run to the keys in requests, and removes it from the keys in
// responses, so that workloads and histories have plain keys.
type prefixBackend struct {
	backend
	system *System
}

// Do implements [sut.Doer].
func (b prefixBackend) Do(
	ctx context.Context, workload, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	return b.backend.Do(ctx, workload, f, b.system.prefix+key, value)
}

func (b prefixBackend) call(ctx context.Context, op operation, q question) (outcome, error) {
	o, err := b.backend.call(ctx, op, q.withPrefix(b.system.prefix))
	if err != nil || o == (absentKey{}) {
		return o, err
	}
	return prefixOutcome{o, b.system.prefix, op.name}, nil
}

// withPrefix returns q with a prefix before every key. That includes the keys that the operation
// does not set, since an empty text may mean all keys.
func (q question) withPrefix(prefix string) question {
	q.Key, q.Prefix, q.Start = prefix+q.Key, prefix+q.Prefix, prefix+q.Start
	q.PrefixEnd = prefixArguments(q.Prefix).PrefixEnd
	q.Txn.If = slices.Clone(q.Txn.If)
	for i, c := range q.Txn.If {
		q.Txn.If[i].Key = prefix + c.Key
	}
	for _, steps := range []*[]step{&q.Steps, &q.Txn.Then, &q.Txn.Else} {
		*steps = slices.Clone(*steps)
		for i, s := range *steps {
			(*steps)[i].Key = prefix + s.Key
		}
	}
	return q
}

// prefixOutcome is an outcome whose keys must have a prefix.
type prefixOutcome struct {
	outcome
	prefix, operation string
}

func (o prefixOutcome) items() ([]outcome, error) {
	items, err := o.outcome.items()
	for i, item := range items {
		items[i] = prefixOutcome{item, o.prefix, o.operation}
	}
	return items, err
}

func (o prefixOutcome) result(name string) (string, error) {
	s, err := o.outcome.result(name)
	if err != nil || name != "key" {
		return s, err
	}
	key, own := strings.CutPrefix(s, o.prefix)
	if !own { // the key is not quoted, since the history records the error
		return "", sut.Hopeless(fmt.Errorf("the response to %s has a key that does not begin with "+
			"the run's prefix %s; the operation must return only keys with the requested prefix",
			o.operation, o.prefix))
	}
	return key, nil
}
