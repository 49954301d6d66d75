package described

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// scope is the data that a run may touch. In a running cluster, these are the keys or the table
// with the run's prefix. Otherwise the prefix is empty, and the scope limits nothing.
type scope struct {
	spec        *sysfile.Spec
	layout      *layout
	prefix      string
	description string      // for users; see [attachspec.Cluster.OwnData]
	abort       func(error) // ends the run; nil before [System.forRun]
	created     sync.Map    // the set of items for [scope.removeCreated] to remove

	refusesMaintenance bool // see [attachspec.Cluster.AllowMaintenance]
}

// A prefix is prefixStart, then prefixLetters random Base32 characters, then an underscore.
const (
	prefixStart   = "raftcheck_"
	prefixLetters = 12
)

// choosePrefix chooses a prefix for the keys or the SQL table of this run, so that clients leave
// the other data in a running cluster alone. The prefix needs no escaping in URLs, paths and SQL
// identifiers. It is random, so that no user input can make it match existing data.
func (s *scope) choosePrefix() {
	s.prefix = prefixStart + strings.ToLower(rand.Text()[:prefixLetters]) + "_"
	s.description = "the keys that begin with " + s.prefix
}

func (s *scope) table() string { return s.prefix + "kv" }

// prefixCaller adds the prefix of a run to the keys in requests, and removes it from the keys in
// responses, so that workloads and histories have plain keys.
type prefixCaller struct {
	caller
	scope        *scope
	capabilities []sut.Ability
}

// Do implements [sut.Doer]. It refuses operations that are not in [sysfile.NativeOperations], such
// as those of a user's workload in Go, since their values may contain keys that it cannot prefix.
func (c prefixCaller) Do(
	ctx context.Context, workload, f, key string, value json.RawMessage,
) (_ json.RawMessage, err error) {
	operations := sysfile.NativeOperations()[workload]
	i := slices.Index(sysfile.OperationNames(operations), f)
	if i < 0 || !slices.Contains(c.capabilities, sut.AbleAll(workload)) {
		return nil, sut.Failed(c.scope.abortUnsafeRun(fmt.Errorf("the operation %s of the workload %s "+
			"could touch other data in the running cluster; choose another workload", f, workload)))
	}
	// Remember the keys that the operation may create, so that [scope.removeCreated] can remove them.
	var written []string
	switch {
	case workload == "append":
		if value, written, err = prefixSteps(c.scope.prefix, value); err != nil {
			return nil, sut.Failed(c.scope.abortUnsafeRun(err))
		}
	case workload == "lease":
	// The store deletes the key when its lease expires, so there is nothing to remove.
	case !operations[i].ReadOnly:
		written = []string{key}
	}
	result, err := c.caller.Do(ctx, workload, f, c.scope.prefix+key, value)
	if !sut.Definite(err) {
		for _, key := range written {
			c.scope.created.Store(createdObject(key), nil)
		}
	}
	return result, err
}

// prefixSteps adds a prefix to the keys in a transaction of the workload "append". It also returns
// the written keys, without the prefix. The response needs no conversion, because the workload
// ignores the keys in it.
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

func (c prefixCaller) call(
	ctx context.Context, op sysfile.Operation, req tmpl.RequestData,
) (outcome, error) {
	written := addPrefix(&req, c.scope.prefix, op)
	o, err := c.caller.call(ctx, op, req)
	if !op.ReadOnly && !sut.Definite(err) {
		for _, key := range written {
			c.scope.created.Store(createdKey(key), nil)
		}
	}
	if err != nil || o == (absentKey{}) {
		return o, err
	}
	switch op.Name {
	case "open_session":
		if id, err := parseResult(o, "session", parseID); err == nil {
			c.scope.created.Store(createdSession(id), nil)
		}
	case "close_session":
		c.scope.created.Delete(createdSession(req.Session))
	}
	return prefixOutcome{o, c.scope, op.Name}, nil
}

// addPrefix puts a prefix before every key of req. It copies slices before it changes them. It
// returns the keys that op may write, without the prefix; the caller must ignore them if op is
// read-only.
func addPrefix(req *tmpl.RequestData, prefix string, op sysfile.Operation) (written []string) {
	arguments := dataArguments("", op.Name)
	if slices.Contains(arguments, argKey) || req.Key != "" {
		written = append(written, req.Key)
		req.Key = prefix + req.Key
	}
	if slices.Contains(arguments, argPrefix) || req.Prefix != "" { // an empty prefix means all keys
		req.Prefix = prefix + req.Prefix
		req.PrefixEnd = tmpl.PrefixArguments(req.Prefix).PrefixEnd
	}
	if op.Name == "page" || req.Start != "" {
		req.Start = prefix + req.Start
	}
	for _, s := range slices.Concat(req.Steps, req.Txn.Then, req.Txn.Else) {
		written = append(written, s.Key)
	}
	req.CloneSteps()
	for _, key := range keysOf(req, argTxn) {
		*key = prefix + *key
	}
	return written
}

// prefixOutcome is an [outcome] that strips the run's prefix from keys. A key without the prefix
// aborts the run.
type prefixOutcome struct {
	outcome
	scope     *scope
	operation string
}

func (o prefixOutcome) items() ([]outcome, error) {
	items, err := o.outcome.items()
	for i, item := range items {
		items[i] = prefixOutcome{item, o.scope, o.operation}
	}
	return items, err
}

func (o prefixOutcome) result(name string) (string, error) {
	s, err := o.outcome.result(name)
	if err != nil || name != "key" {
		return s, err
	}
	key, hasPrefix := strings.CutPrefix(s, o.scope.prefix)
	if !hasPrefix { // leave the key out of the error: it is user data, and the history records errors
		at := o.scope.spec.Client.Operations[o.operation].Source
		return "", o.scope.abortUnsafeRun(at.Errorf("the response to %s has a key that does "+
			"not belong to this run; ask the store only for keys with the given prefix", o.operation))
	}
	return key, nil
}

// abortUnsafeRun aborts the run because its clients could touch data outside the run's prefix. It
// returns err marked as a permanent error of raftcheck, so that no node is blamed.
func (s *scope) abortUnsafeRun(err error) error {
	if s.abort != nil {
		s.abort(err)
	}
	return sut.Hopeless(err)
}
