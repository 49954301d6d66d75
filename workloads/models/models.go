// Package models has the models that a history can be checked against, whatever program recorded
// it, and finds the model and the initial state that fit a history of another tool.
//
// Workloads share four of its checkers: [Transactions], [Sets], [Versions] and [ConstantSum].
package models

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/logcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/mvcc"
	"github.com/raftcheck/raftcheck/workloads/internal/payload"
)

// Model is a specification that a history can be checked against, whatever program recorded it.
type Model struct {
	// Name is the argument of --model. Doc is a one-line description.
	Name, Doc string

	checker check.Checker
}

// Models lists all models in order of their names: the linearizable objects, and the models of
// workloads.
func Models() []Model {
	all := []Model{
		{"bank", "transfers, and reads of all accounts: the sum is constant, no balance is negative",
			ConstantSum(false)},
		{"etcd", "requests to one etcd store: each change increments the revision",
			mvcc.Checker{}},
		{"list-append", "transactions that append to lists and read them: strictly serializable",
			Transactions{}},
		{"log", "append unique messages to logs, and read from offsets: all readers see one log",
			checkerPair{logcheck.Checker, logcheck.Duplicates}},
		{"long-fork", "writes of one key, reads of several: all reads see writes in the same order",
			longForkChecker},
		{"rw-register", "transactions that write and read registers: strictly serializable",
			Transactions{registers: true}},
		{"set-full", "add to a set, and read all elements: no element is lost or stale",
			Sets("")},
		{"unique-ids", "generate IDs: every ID is unique", uniqueIDChecker},
	}
	all = append(all, weakerModels()...)
	for _, m := range linearizability.Models() {
		var c check.Checker = linearizability.NewChecker(linearizability.Options{Model: m.Name})
		if m.Name == "mutex" {
			c = mutex{c}
		}
		all = append(all, Model{m.Name, m.Doc, c})
	}
	slices.SortFunc(all, func(a, b Model) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

// ModelNamed returns a model by its name. The error lists the existing models. The name of a model
// for transactions may be followed by a weaker consistency, see [txn.Consistency]:
// "rw-register/serializable". The name of a model for registers, sets or counters may be followed
// by a promise about reads, see [sut.Reads]: "register/sequential".
func ModelNamed(name string) (Model, error) {
	if base, weaker, found := strings.Cut(name, "/"); found {
		m, err := ModelNamed(base)
		if err == nil {
			m, err = m.withConsistency(weaker)
		}
		return m, err
	}
	var names []string
	for _, m := range Models() {
		if m.Name == name {
			return m, nil
		}
		names = append(names, m.Name)
	}
	return Model{}, fmt.Errorf("unknown model %q%s", name, phrase.Suggest(name, names))
}

// withConsistency returns the model with another consistency.
func (m Model) withConsistency(name string) (Model, error) {
	if reads := sut.Reads(name); reads.MayBeStale() {
		return m.withReads(reads)
	}
	c, ok := m.checker.(Transactions)
	if !ok {
		return m, fmt.Errorf("the model %s has no transactions, so the consistency %s does not apply",
			m.Name, name)
	}
	var err error
	c.consistency, err = txn.ConsistencyNamed(name)
	m.checker = c
	if !c.consistency.IsStrict() {
		m.Name += "/" + name
	}
	return m, err
}

// Checkers returns the checkers of the model. If no operation of a history succeeded, the result is
// Unknown.
func (m Model) Checkers() []check.Checker {
	all := []check.Checker{wrap(m.checker, m.Name)}
	if pair, ok := m.checker.(checkerPair); ok && pair.second != nil {
		all = append(all, pair.second)
	}
	return all
}

// checkerPair holds the checkers of a model that reports two promises. second may be nil.
type checkerPair struct {
	check.Checker
	second check.Checker
}

// Suggest returns the name of the model that fits the functions of a history, or "".
func Suggest(h *history.History) string {
	// Transactions are decoded only up to this index, to save time. The loop still visits all
	// operations, since a set may be read only at the end.
	const maxDecodedIndex = 10_000
	used := map[string]bool{}
	var hasSteps, hasAppendSteps, readsLists, readsAccounts, hasFinalReads bool
	for op := range h.Ops.All() {
		if !op.Process.IsClient() {
			continue
		}
		used[op.F] = true
		hasFinalReads = hasFinalReads || isMarkedFinal(h, &op)
		if op.F == "read" && op.Type == history.Ok {
			readsLists = readsLists || bytes.HasPrefix(op.Value, []byte("["))
			readsAccounts = readsAccounts || hasBalances(op.Value)
		}
		var all []payload.Step
		if op.F == "txn" && op.Index <= maxDecodedIndex && json.Unmarshal(op.Value, &all) == nil {
			for _, s := range all {
				hasSteps = true
				hasAppendSteps = hasAppendSteps || strings.HasSuffix(s.F, "append")
			}
		}
	}
	switch {
	case used[mvcc.Function]:
		return "etcd"
	case hasAppendSteps:
		return "list-append"
	case hasSteps && !used["transfer"]:
		return "rw-register"
	case used["transfer"], readsAccounts && len(used) == 1: // the balances were read but never written
		return "bank"
	case used["acquire"], used["lock"]:
		return "mutex"
	case used["append"]:
		return "kv"
	case used["add"] && readsLists && hasFinalReads:
		// Maelstrom marks the final reads when it tests an eventually consistent store.
		return "eventual-set"
	case used["add"] && readsLists:
		return "set"
	case (used["add"] || used["increment"]) && hasFinalReads:
		return "eventual-counter"
	case used["add"], used["increment"]:
		return "counter"
	case used["generate"]:
		return "unique-ids"
	case used["enqueue"], used["dequeue"]:
		return "fifo-queue"
	}
	return ""
}

// hasBalances reports whether a response is a non-empty JSON object of numbers.
func hasBalances(response json.RawMessage) bool {
	var balances map[string]float64
	return len(response) > len("{}") && response[0] == '{' &&
		json.Unmarshal(response, &balances) == nil
}
