package driver

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/driver/internal/sqlclient"
)

// ability declares how a file or a client program provides a [sut.Ability]: with all of the
// operations, and by listing the feature. The keys of a file, the messages of a program and the
// checks of both follow from these declarations.
type ability struct {
	name       sut.Ability // empty for a feature that package sut has no Ability for
	operations []operation
	feature    string   // an entry of the key "features", or empty
	requires   []string // operations and features of other abilities
	// conflictsWith is a workload that would mix its whole operations with this ability on the same
	// keys.
	conflictsWith string
}

// operation is a request of a client. Its name is a key of a file, and the "f" of a message to a
// program.
type operation struct {
	name     string
	readOnly bool
	// no is the meaning of a negative response in a file, and flag is the field in which a program
	// answers true or false. Without flag, the negative response of a program is the value null.
	no   meaning
	flag string
	// results and optional name what a response holds: templates in a file, fields in a reply.
	results, optional []string
	compacts          bool   // the response may be that a version was compacted
	streams           bool   // only a program can have the operation
	empty             string // the JSON that a negative response stands for in a whole operation
}

// The features: what a store promises about its operations.
const (
	featureVersions      = "versions"
	featureDeleteVersion = "delete_version"
	featureAtomicRange   = "atomic_range"
	featureLateRetry     = "late_retry"
)

// basicOperations returns the operations of [sut.AbleKV], which have keys of their own in a file.
func basicOperations() []operation {
	return []operation{{name: "get", readOnly: true, no: isAbsent}, {name: "put"},
		{name: "cas", no: isOther, flag: "swapped"}}
}

// abilities returns the abilities beyond get, put and cas.
func abilities() []ability {
	type ops = []operation
	type names = []string
	value := names{"value", "version"}
	list := names{"items", "item.key", "item.value"}
	return []ability{
		{name: sut.AbleDelete, operations: ops{
			{name: "delete", no: isAbsent, flag: "existed", optional: names{"version"}}}},
		{name: sut.AbleAppend, operations: ops{{name: "append"}}},
		{name: sut.AbleIncrement, conflictsWith: "counter", operations: ops{
			{name: "increment", optional: names{"value"}}}},
		{name: sut.AbleRange, operations: ops{{name: "range", readOnly: true, no: isAbsent,
			results: list, optional: names{"more", "item.version"}}}},
		{feature: featureAtomicRange, requires: names{"range"}},
		{name: sut.AblePages, conflictsWith: "set", operations: ops{{name: "page", readOnly: true,
			no: isAbsent, results: list, optional: names{"more", "item.version"}}}},
		{name: sut.AbleTxn, operations: ops{{name: "txn", no: isOther, flag: "succeeded",
			results: names{"items", "item.found", "item.value"}, optional: names{"item.version"}}}},
		{name: sut.AblePlainTxn, operations: ops{{name: "plain_txn",
			results: names{"items", "item.found", "item.value"}, optional: names{"item.version"}}}},
		{name: sut.AbleTxnCount, feature: "txn_increment", requires: names{"txn"}},
		{name: sut.AbleTxnFail, feature: "txn_fail", requires: names{"txn"}, conflictsWith: "append"},
		{name: sut.AbleGuard, operations: ops{{name: "put_guarded", no: isOther, flag: "applied"}}},
		{name: sut.AbleStale, operations: ops{
			{name: "get_stale", readOnly: true, no: isAbsent, optional: value}}},
		{name: sut.AbleVersions, feature: featureVersions},
		{name: sut.AbleVersionedDelete, feature: featureDeleteVersion,
			requires: names{"delete", featureVersions}},
		{name: sut.AbleOldRead, requires: names{featureVersions}, operations: ops{
			{name: "get_at", readOnly: true, no: isAbsent, compacts: true, optional: value}}},
		{name: sut.AbleWatch, requires: names{featureVersions}, operations: ops{
			{name: "watch", streams: true, compacts: true},
			{name: "events", streams: true, compacts: true}, {name: "unwatch", streams: true}}},
		{name: sut.AbleLease, operations: ops{{name: "grant", results: names{"lease", "ttl_ms"}},
			{name: "renew", no: isAbsent, flag: "existed"},
			{name: "revoke", no: isAbsent, flag: "existed"}}},
		{name: sut.AbleRetry, operations: ops{{name: "open_session", results: names{"session"}}}},
		{operations: ops{{name: "close_session"}}, requires: names{"open_session"}},
		{feature: featureLateRetry, requires: names{"open_session"}},
	}
}

// wholeOperations returns the operations of the workloads that a store can carry out in its own
// way, by workload; see [sut.Doer].
func wholeOperations() map[string][]operation {
	value := []string{"value"}
	return map[string][]operation{
		"append": {{name: "txn", optional: value}},
		"counter": {{name: "add", optional: value},
			{name: "read", readOnly: true, no: isAbsent, empty: "0", optional: value}},
		"lease": {{name: "grant", results: []string{"lease", "ttl_ms"}},
			{name: "renew", no: isAbsent, empty: "false"}, {name: "revoke", no: isAbsent, empty: "false"},
			{name: "read", readOnly: true, no: isAbsent, empty: "false"}},
		"queue": {{name: "enqueue"}, {name: "dequeue", no: isAbsent, empty: "null", optional: value}},
		"set": {{name: "add"},
			{name: "read", readOnly: true, no: isAbsent, empty: "[]", optional: value}},
	}
}

// programWorkloads lists the workloads that a program can serve.
func programWorkloads() []string {
	all := append(slices.Collect(maps.Keys(wholeOperations())), registerWorkload)
	slices.Sort(all)
	return all
}

// furtherOperations returns the operations of all [abilities].
func furtherOperations() (all []operation) {
	for _, a := range abilities() {
		all = append(all, a.operations...)
	}
	return all
}

// operationNames returns the names of the operations.
func operationNames(all []operation) (names []string) {
	for _, op := range all {
		names = append(names, op.name)
	}
	return names
}

// parts returns the names of the operations and of the feature that make up the ability.
func (a ability) parts() []string {
	if a.feature != "" {
		return append(operationNames(a.operations), a.feature)
	}
	return operationNames(a.operations)
}

// means returns the meanings that the responses of a file may have besides ok, fail and unknown.
func (o operation) means() (all []meaning) {
	if o.no != "" {
		all = append(all, o.no)
	}
	if o.compacts {
		all = append(all, isCompacted)
	}
	return all
}

// isCompacted means that the store no longer has the version that was asked for.
const isCompacted meaning = "compacted"

// Abilities implements [sut.Able].
func (s *System) Abilities() (all []sut.Ability) {
	if s.spec.sql() != nil {
		return sqlclient.Abilities()
	}
	if s.spec.hasKeys() {
		all = append(all, sut.AbleKV)
		if s.spec.Values == anyText {
			all = append(all, sut.AbleText)
		}
	}
	for _, a := range abilities() {
		if a.name != "" && s.spec.has(a.parts()[0]) { // a valid file has all parts or none
			all = append(all, a.name)
		}
	}
	for _, workload := range s.spec.wholeWorkloads() {
		if s.spec.keysToConfine(workload) == "" {
			all = append(all, sut.AbleAll(workload))
		}
	}
	return all
}

// AtomicRanges implements [sut.AtomicRanger].
func (s *System) AtomicRanges() bool { return s.spec.has(featureAtomicRange) }
