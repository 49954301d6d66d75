package sut

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
)

// Ability is a capability of a system's clients, beyond the methods of [Conn]. Each workload needs
// some abilities, and runs only on a system that has them. The text of an Ability is shown to
// users.
type Ability string

// The abilities, each with the interface that the Conn of such a system implements.
const (
	AbleKV        Ability = "get/put/cas" // [KV]
	AbleDelete    Ability = "delete"      // [Deleter]
	AbleAppend    Ability = "append"      // [Appender]
	AbleIncrement Ability = "increment"   // [Incrementer]
	AbleRange     Ability = "range"       // [Ranger]
	AblePages     Ability = "pages"       // [Pager]
	AbleTxn       Ability = "txn"         // [Transactor]
	AbleGuard     Ability = "guarded put" // [Guarder]
	AbleRetry     Ability = "safe retry"  // [Retrier]
	AbleStale     Ability = "stale read"  // [StaleReader]
	AbleVersions  Ability = "versions"    // [VersionedWriter]; [Value.Version] is filled in
	AbleWatch     Ability = "watch"       // [Watcher]
	AbleLease     Ability = "lease"       // [Leaser]
	// AbleOldRead means that the Conn is an [OldReader].
	AbleOldRead Ability = "read at a version"
	// AbleVersionedDelete means that the Conn is a [VersionedDeleter].
	AbleVersionedDelete Ability = "delete with a version"
	// AbleText means that the [KV] keeps any text as written, including trailing spaces, up to a MiB
	// or an error. Without it, values must be short integers.
	AbleText Ability = "any text"
	// AbleTxnCount means that the [Transactor] supports [StepIncrement].
	AbleTxnCount Ability = "increment in txn"
	// AbleTxnFail means that the [Transactor] supports [StepFail].
	AbleTxnFail Ability = "failing step in txn"
	// AblePlainTxn means that the Conn is a [Transactor] for transactions without conditions, with
	// the steps [StepGet], [StepPut] and [StepAppend]. It is for systems that lack [AbleTxn].
	AblePlainTxn Ability = "plain txn"
)

// AbleAll returns the ability to carry out all operations of the workload with the given name. The
// Conn is a [Doer].
func AbleAll(workload string) Ability { return Ability("workload " + workload) }

// Able is a System that lists the abilities of its clients, which decide the workloads that can
// run. Without Able, the system has only [AbleKV], whatever methods its Conn has.
type Able interface {
	Abilities() []Ability
}

// Abilities returns the abilities of the clients of s.
func Abilities(s System) []Ability {
	if able, ok := s.(Able); ok {
		return able.Abilities()
	}
	return []Ability{AbleKV}
}

// Missing returns the abilities in needs that the clients of s do not have.
func Missing(s System, needs []Ability) []Ability {
	has := Abilities(s)
	return slices.DeleteFunc(slices.Clone(needs), func(a Ability) bool {
		return slices.Contains(has, a)
	})
}

// Selective is a Conn that has the methods of abilities which it does not offer, because a single
// type serves many stores. Without Selective, a workload may use every method that a Conn has.
type Selective interface {
	// Offers reports whether the methods of the ability may be called.
	Offers(a Ability) bool
}

// Can reports whether c implements the interface of a, and offers a if c is [Selective]. Tests of
// adapters call Can for each ability that the adapter lists.
func Can(c Conn, a Ability) (ok bool) {
	if s, selective := c.(Selective); selective && !s.Offers(a) {
		return false
	}
	switch a {
	case AbleKV, AbleText:
		_, ok = c.(KV)
	case AbleDelete:
		_, ok = c.(Deleter)
	case AbleAppend:
		_, ok = c.(Appender)
	case AbleIncrement:
		_, ok = c.(Incrementer)
	case AbleRange:
		_, ok = c.(Ranger)
	case AblePages:
		_, ok = c.(Pager)
	case AbleTxn, AbleTxnCount, AbleTxnFail, AblePlainTxn:
		_, ok = c.(Transactor)
	case AbleGuard:
		_, ok = c.(Guarder)
	case AbleRetry:
		_, ok = c.(Retrier)
	case AbleStale:
		_, ok = c.(StaleReader)
	case AbleVersions:
		_, ok = c.(VersionedWriter)
	case AbleWatch:
		_, ok = c.(Watcher)
	case AbleLease:
		_, ok = c.(Leaser)
	case AbleOldRead:
		_, ok = c.(OldReader)
	case AbleVersionedDelete:
		_, ok = c.(VersionedDeleter)
	}
	return ok
}

// The errors of all methods below have the same meaning as those of [KV].

// Doer carries out the operations of a workload natively, so that raftcheck does not build them
// from get and put. A store may have queues, for example, but no keys with values.
type Doer interface {
	// Do carries out function f of a workload on the object named key. docs/reference/CLIENTS.md lists
	// the functions with their values and results, which are JSON; nil for none.
	Do(ctx context.Context, workload, f, key string, value json.RawMessage) (json.RawMessage, error)
}

// Deleter removes keys.
type Deleter interface {
	// Delete reports whether the key existed.
	Delete(ctx context.Context, key string) (existed bool, err error)
}

// Appender appends atomically to the text under a key, which is empty if the key is absent.
type Appender interface {
	Append(ctx context.Context, key, text string) error
}

// Incrementer increments numbers.
type Incrementer interface {
	// Increment atomically adds delta to the number under key, which is 0 if the key is absent, and
	// returns the new number.
	Increment(ctx context.Context, key string, delta int64) (int64, error)
}

// Ranger reads many keys.
type Ranger interface {
	// Range returns all keys that begin with prefix, in order. It may take several requests. Each key
	// is read at some time during the call, but the result is a snapshot only if the system is an
	// [AtomicRanger].
	Range(ctx context.Context, prefix string) ([]Item, error)
}

// AtomicRanger is a System whose range reads are snapshots, so that checkers can demand more of
// them. Without AtomicRanger, a range read may see its keys at different times.
type AtomicRanger interface {
	// AtomicRanges reports whether a range read sees all its keys at a single point in time.
	AtomicRanges() bool
}

// Pager reads many keys, a page at a time.
type Pager interface {
	// Pages is like [Ranger.Range], but each request returns at most the given number of keys, which
	// is at least 1, and each page begins after the last key of the previous page. Each page is as
	// recent as any other read.
	Pages(ctx context.Context, prefix string, keys int) ([]Item, error)
}

// Item is a key with its value.
type Item struct {
	Key string
	Value
}

// Transactor runs several steps as one transaction.
type Transactor interface {
	// Txn runs the steps of Then if all conditions in If hold, and those of Else otherwise, which is
	// not an error. If one step fails, none takes effect.
	Txn(ctx context.Context, t Txn) (TxnResult, error)
}

// Txn is a transaction. Its steps run in order and see the effects of earlier steps. A system whose
// steps do not see earlier steps must reject, with a definite error, two steps on the same key if
// either step writes.
type Txn struct {
	If         []Condition
	Then, Else []Step
}

// Condition is a condition on a key. Exactly one of its other fields is set.
type Condition struct {
	Key string
	// Value: the key exists and has this value.
	Value *string
	// Version: the key has this version, see [Value.Version]; 0 for a key that is absent.
	Version *uint64
	// Exists: the key exists, or does not.
	Exists *bool
}

// Step is a part of a transaction.
type Step struct {
	Do         StepKind
	Key, Value string
}

// StepKind is the kind of a step.
type StepKind string

// The kinds of steps.
const (
	StepGet    StepKind = "get"
	StepPut    StepKind = "put"
	StepDelete StepKind = "delete"
	// StepAppend requires [AbleAppend] or [AblePlainTxn].
	StepAppend StepKind = "append"
	// StepIncrement adds one to the number under a key, and fails if the value is not a number. It
	// requires [AbleTxnCount].
	StepIncrement StepKind = "increment"
	// StepFail cannot be carried out, so that the whole transaction fails, if the key has a value
	// that is not a number. It requires [AbleTxnFail].
	StepFail StepKind = "fail"
)

// TxnResult is the response to a transaction.
type TxnResult struct {
	Succeeded bool
	// Values has an entry for each step that ran: the value found by a get, and possibly an empty
	// Value for other steps.
	Values []Value
	// Version is the version of everything that the transaction changed; zero if the system does not
	// return it.
	Version uint64
}

// Guarder writes with a condition on many keys. That is an ordinary request, but the system takes
// long to apply it, which reveals some bugs.
type Guarder interface {
	// PutGuarded writes if key is absent and all keys that begin with prefix meet a condition. The
	// adapter chooses a condition that always holds. applied reports whether the value was written.
	PutGuarded(ctx context.Context, prefix, key, value string) (applied bool, err error)
}

// Retrier sends requests that the store deduplicates, for example in a client session, so that they
// are safe to retry.
type Retrier interface {
	// Once returns a view: a Conn that shares this connection and has the same methods, but attaches
	// a fixed ID to its request. That request may be sent any number of times, even after an error.
	// It takes effect once, and always returns the first response.
	//
	// The view must be used for one request only, before the next call of Once. If Once returns an
	// error, nothing has happened.
	Once(ctx context.Context) (Conn, error)
}

// Repeater is a [Retrier] whose requests may also be sent again much later, after the client has
// sent other requests, and through any node. Without Repeater, a request is only repeated at once.
type Repeater interface {
	// Lasting is like [Retrier.Once], and also returns a name with which Repeat can resend the view's
	// request later.
	Lasting(ctx context.Context) (view Conn, request string, err error)
	// Repeat returns a view whose first request repeats the request with that name, whichever
	// connection sent it before. If the store has forgotten the request, the view returns an error,
	// and nothing happens.
	Repeat(request string) (Conn, error)
}

// StaleReader reads the value that a node has locally, even if a newer value has been committed.
type StaleReader interface {
	GetStale(ctx context.Context, key string) (Value, error)
}

// VersionedWriter writes and returns the new version. Versions of a key increase with each change,
// and a later change of any key has a larger version.
type VersionedWriter interface {
	PutVersioned(ctx context.Context, key, value string) (version uint64, err error)
	CASVersioned(ctx context.Context, key, old, new string) (CASResult, uint64, error)
}

// VersionedDeleter removes keys and returns the version of that change; zero if the key was absent.
type VersionedDeleter interface {
	DeleteVersioned(ctx context.Context, key string) (version uint64, err error)
}

// OldReader reads what a key held at an earlier version of the store.
type OldReader interface {
	// GetAt returns the value of key after all changes up to version. The error is a [CompactedError]
	// if the system no longer has that version.
	GetAt(ctx context.Context, key string, version uint64) (Value, error)
}

// Watcher receives changes.
type Watcher interface {
	// Watch calls each for every change of a key that begins with prefix and whose version is larger
	// than after, in the order received, until ctx is done, which is not an error. It calls ready
	// once, when the system has confirmed the watch. The error is a [CompactedError] if the system no
	// longer has some of these changes.
	Watch(ctx context.Context, prefix string, after uint64, ready func(), each func(Event)) error
}

// CompactedError reports that changes up to a version are gone: they cannot be watched or read.
type CompactedError struct{ Version uint64 }

func (e CompactedError) Error() string {
	return fmt.Sprintf("all versions up to %d were compacted", e.Version)
}

// Event is a change received by a [Watcher]. The key was deleted if it is not Present.
type Event struct {
	Item
}
