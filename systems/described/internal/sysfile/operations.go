package sysfile

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/files/yamldoc"
)

// CapabilityDecl declares what a system file or a client program needs in order to provide a
// [sut.Ability]: all of the operations, and the feature in its list "features". The valid keys of a
// file and the valid messages of a program are derived from these declarations.
type CapabilityDecl struct {
	name       sut.Ability // empty for a feature that package sut has no Ability for
	Operations []Operation
	Feature    string   // an entry of the key "features", or empty
	requires   []string // operations and features of other capabilities
	// conflictsWith names a native workload (see [NativeOperations]) that a file must not have
	// together with this capability, because the two would use the same keys in different ways.
	conflictsWith string
}

// Operation declares a kind of client request. Its name is the key of the request in a system file,
// and the field "f" of a message to a client program.
type Operation struct {
	Name     string
	ReadOnly bool
	// NegativeMeaning is the meaning that a file's rules give to a negative response, such as "key not
	// found". It is empty if the operation has no negative response.
	NegativeMeaning Meaning
	// SuccessField is the boolean field of a program's reply that is false in a negative response. If
	// there is no such field, a negative response has the value null.
	SuccessField string
	// RequiredResults and OptionalResults name the values in a response. A file extracts each value
	// with a template; a program returns it in a field of its reply.
	RequiredResults, OptionalResults []string
	// MayBeCompacted is set if the store may respond that the requested version was compacted.
	MayBeCompacted bool
	// NeedsProgram is set for streaming operations, which a file's requests cannot express.
	NeedsProgram bool
	// NegativeResult is the JSON that an operation of a native workload returns after a negative
	// response.
	NegativeResult string

	// The fields below are set only in a [Client].
	Request *OperationSpec // nil if a client program carries out the operation
	Source  yamldoc.Value  // where the file declares the operation
}

// Entries of the key "features", each of which is a promise about the store's operations.
const (
	FeatureVersions      = "versions"
	featureDeleteVersion = "delete_version"
	FeatureAtomicRange   = "atomic_range"
	FeatureLateRetry     = "late_retry"
)

// BasicOperations returns the operations of [sut.AbleKV], which have keys of their own in a file.
func BasicOperations() []Operation {
	return []Operation{{Name: "get", ReadOnly: true, NegativeMeaning: MeansAbsent}, {Name: "put"},
		{Name: "cas", NegativeMeaning: MeansMismatch, SuccessField: "swapped"}}
}

// Capabilities returns the capabilities beyond get, put and cas.
func Capabilities() []CapabilityDecl {
	type ops = []Operation
	type names = []string
	value := names{"value", "version"}
	list := names{"items", "item.key", "item.value"}
	return []CapabilityDecl{
		{name: sut.AbleDelete, Operations: ops{
			{Name: "delete", NegativeMeaning: MeansAbsent, SuccessField: "existed",
				OptionalResults: names{"version"}}}},
		{name: sut.AbleAppend, Operations: ops{{Name: "append"}}},
		{name: sut.AbleIncrement, conflictsWith: "counter", Operations: ops{
			{Name: "increment", OptionalResults: names{"value"}}}},
		{name: sut.AbleRange, Operations: ops{{Name: "range", ReadOnly: true,
			NegativeMeaning: MeansAbsent,
			RequiredResults: list, OptionalResults: names{"more", "item.version"}}}},
		{Feature: FeatureAtomicRange, requires: names{"range"}},
		{name: sut.AblePages, conflictsWith: "set", Operations: ops{{Name: "page", ReadOnly: true,
			NegativeMeaning: MeansAbsent, RequiredResults: list,
			OptionalResults: names{"more", "item.version"}}}},
		{name: sut.AbleTxn, Operations: ops{{Name: "txn", NegativeMeaning: MeansMismatch,
			SuccessField:    "succeeded",
			RequiredResults: names{"items", "item.found", "item.value"},
			OptionalResults: names{"item.version"}}}},
		{name: sut.AblePlainTxn, Operations: ops{{Name: "plain_txn",
			RequiredResults: names{"items", "item.found", "item.value"},
			OptionalResults: names{"item.version"}}}},
		{name: sut.AbleTxnCount, Feature: "txn_increment", requires: names{"txn"}},
		{name: sut.AbleTxnFail, Feature: "txn_fail", requires: names{"txn"}, conflictsWith: "append"},
		{name: sut.AbleGuard, Operations: ops{{Name: "put_guarded", NegativeMeaning: MeansMismatch,
			SuccessField: "applied"}}},
		{name: sut.AbleStale, Operations: ops{
			{Name: "get_stale", ReadOnly: true, NegativeMeaning: MeansAbsent, OptionalResults: value}}},
		{name: sut.AbleVersions, Feature: FeatureVersions},
		{name: sut.AbleVersionedDelete, Feature: featureDeleteVersion,
			requires: names{"delete", FeatureVersions}},
		{name: sut.AbleOldRead, requires: names{FeatureVersions}, Operations: ops{
			{Name: "get_at", ReadOnly: true, NegativeMeaning: MeansAbsent, MayBeCompacted: true,
				OptionalResults: value}}},
		{name: sut.AbleWatch, requires: names{FeatureVersions}, Operations: ops{
			{Name: "watch", NeedsProgram: true, MayBeCompacted: true},
			{Name: "events", NeedsProgram: true, MayBeCompacted: true},
			{Name: "unwatch", NeedsProgram: true}}},
		{name: sut.AbleLease, Operations: ops{{Name: "grant", RequiredResults: names{"lease", "ttl_ms"}},
			{Name: "renew", NegativeMeaning: MeansAbsent, SuccessField: "existed"},
			{Name: "revoke", NegativeMeaning: MeansAbsent, SuccessField: "existed"}}},
		{name: sut.AbleRetry, Operations: ops{{Name: "open_session", RequiredResults: names{"session"}}}},
		{Operations: ops{{Name: "close_session"}}, requires: names{"open_session"}},
		{Feature: FeatureLateRetry, requires: names{"open_session"}},
	}
}

// NativeOperations returns the operations of each native workload. A workload is native if the
// store implements its operations directly, for example with a queue type, so that raftcheck does
// not build them from get and put; see [sut.Doer].
func NativeOperations() map[string][]Operation {
	value := []string{"value"}
	return map[string][]Operation{
		"append": {{Name: "txn", OptionalResults: value}},
		"counter": {{Name: "add", OptionalResults: value},
			{Name: "read", ReadOnly: true, NegativeMeaning: MeansAbsent, NegativeResult: "0",
				OptionalResults: value}},
		"lease": {{Name: "grant", RequiredResults: []string{"lease", "ttl_ms"}},
			{Name: "renew", NegativeMeaning: MeansAbsent, NegativeResult: "false"},
			{Name: "revoke", NegativeMeaning: MeansAbsent, NegativeResult: "false"},
			{Name: "read", ReadOnly: true, NegativeMeaning: MeansAbsent, NegativeResult: "false"}},
		LogWorkload: {{Name: "append", OptionalResults: []string{"offset"}},
			{Name: "read", ReadOnly: true, NegativeMeaning: MeansAbsent, NegativeResult: "[]",
				RequiredResults: []string{"items", "item.offset", "item.value"}}},
		"queue": {{Name: "enqueue"},
			{Name: "dequeue", NegativeMeaning: MeansAbsent, NegativeResult: "null", OptionalResults: value}},
		"set": {{Name: "add"},
			{Name: "read", ReadOnly: true, NegativeMeaning: MeansAbsent, NegativeResult: "[]",
				OptionalResults: value}},
	}
}

// LogWorkload is the name of the workload for append-only logs.
const LogWorkload = "log"

// programWorkloads lists the workloads that a program can serve.
func programWorkloads() []string {
	all := append(slices.Collect(maps.Keys(NativeOperations())), registerWorkload, api.Workload)
	slices.Sort(all)
	return all
}

// ExtraOperations returns all operations beyond get, put and cas; see [Capabilities].
func ExtraOperations() (all []Operation) {
	for _, decl := range Capabilities() {
		all = append(all, decl.Operations...)
	}
	return all
}

// OperationNames returns the names of the operations.
func OperationNames(all []Operation) (names []string) {
	for _, op := range all {
		names = append(names, op.Name)
	}
	return names
}

// parts returns the names of the operations and of the feature that make up the capability.
func (decl CapabilityDecl) parts() []string {
	if decl.Feature != "" {
		return append(OperationNames(decl.Operations), decl.Feature)
	}
	return OperationNames(decl.Operations)
}

// extraMeanings returns the meanings that a file's rules may give to a response to o, in addition
// to ok, fail and unknown.
func (o Operation) extraMeanings() (all []Meaning) {
	if o.NegativeMeaning != "" {
		all = append(all, o.NegativeMeaning)
	}
	if o.MayBeCompacted {
		all = append(all, MeansCompacted)
	}
	return all
}

// MeansCompacted means that the store no longer has the version that was asked for.
const MeansCompacted Meaning = "compacted"
