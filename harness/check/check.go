// Package check verifies runs: it has the checkers, their verdicts, and the rules that combine
// verdicts. It needs only a history, not a cluster, so any saved history can be checked again.
//
// This package is for users who write a checker of their own. They implement [Checker]: it reads
// an [Input] and returns a [Result], with a [Finding] for each violation. [Judge] runs checkers and
// combines their results. [Stock] and [Traces] return the checkers that raftcheck adds to every
// run.
//
// A promise is a property that the store should have, such as linearizability. There are three
// verdicts: a run is [Valid] if it kept every promise that is observable and not waived, [Invalid]
// if a promise was broken, and [Unknown] if that is not known. Invalid outranks Unknown, and
// Unknown outranks Valid.
package check

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/check/internal/trace"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/harness/timeline/outage"
)

// Validity is the verdict of a checker. The zero value is Unknown, and Unknown is not success.
type Validity uint8

const (
	// Unknown says that the checker could not decide; the result has a reason.
	Unknown Validity = iota
	// Valid says that the promise was tested and kept.
	Valid
	// Invalid says that the promise was broken; the result has evidence.
	Invalid
	// NotObservable says that this run cannot show whether the promise was kept, for instance since
	// the system prints no trace. It does not affect the overall verdict, and is never shown as a
	// pass.
	NotObservable
)

var validityNames = [...]string{"unknown", "valid", "invalid", "not observable"}

func (v Validity) String() string {
	if int(v) >= len(validityNames) {
		return fmt.Sprintf("Validity(%d)", uint8(v))
	}
	return validityNames[v]
}

// MarshalText implements [encoding.TextMarshaler].
func (v Validity) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (v *Validity) UnmarshalText(b []byte) error {
	for i, name := range validityNames {
		if name == string(b) {
			*v = Validity(i)
			return nil
		}
	}
	return fmt.Errorf("validity %q: want unknown, valid, invalid or not observable", b)
}

// Finding is one piece of evidence: a broken promise, or something a person should look at.
type Finding struct {
	// Class is a short name such as "stale read" or "node panicked".
	Class string `json:"class"`
	// Basis is set by some built-in checkers.
	Basis class.Basis `json:"-"`
	// Formerly lists the classes that earlier releases gave to this finding. Checkers leave it empty.
	Formerly []string `json:"formerly,omitempty"`
	// Key and Node are the affected key and node. Either may be empty.
	Key  string `json:"key,omitempty"`
	Node string `json:"node,omitempty"`
	// Group is the affected Raft group, if the store has several and the finding is about only one.
	Group string `json:"group,omitempty"`
	// Text explains the finding in full sentences, for a reader who did not see the run. Its first
	// line is the [Finding.Summary]. Further lines give the evidence, with exact times.
	Text string `json:"text"`
	// Ops holds the history indices of the operations that prove the finding.
	Ops []int64 `json:"ops,omitempty"`
	// Source is set for an imported history. It quotes Ops from the original file, with line numbers.
	Source []string `json:"source,omitempty"`
	// Time is when the problem occurred, measured from the start of the run.
	Time time.Duration `json:"time_ns,omitempty"`
	// Until is the end of an outage that began at Time; 0 if it never ended.
	Until time.Duration `json:"until_ns,omitempty"`
	// Outage is set if clients were not served.
	Outage *Outage `json:"outage,omitempty"`
	// Wrong identifies the operation with an incorrect result, if a single result shows the
	// violation.
	Wrong *WrongResult `json:"wrong,omitempty"`
	// Exit is set if a process ended, and Log if the finding is about a line of a node's log.
	Exit *Exit     `json:"exit,omitempty"`
	Log  *LogQuote `json:"log,omitempty"`
	// ClientErrors lists common errors of the failed requests, the most frequent first.
	ClientErrors []string `json:"client_errors,omitempty"`
	// Request is set if the finding is about one of the store's own requests, and is its name in the
	// system file. Responses are the responses to it that contradict each other.
	Request   string     `json:"request,omitempty"`
	Responses []Response `json:"responses,omitempty"`
	// Fields lists the sorted paths at which the responses differ, such as "jobs.state". A path has no
	// indexes, and * stands for a name that is data, such as an ID. The path of a list means that its
	// members or their order differ, "." is the whole body, and "(status)" the status.
	Fields []string `json:"fields,omitempty"`
	// Writes names the store's own writes that were sent before the checkpoint of the finding.
	Writes []string `json:"writes,omitempty"`
}

// Response is a response that a report shows beside other responses.
type Response struct {
	// From names the nodes that gave it.
	From string `json:"from"`
	Text string `json:"text"`
}

// WrongResult names the operation that a report marks as wrong.
type WrongResult struct {
	// Op is the index of its invocation in the history.
	Op int64 `json:"op"`
	// Expected says in a few words what a correct store would have returned, such as "65 or newer".
	// It is empty if the checker cannot tell.
	Expected string `json:"expected,omitempty"`
}

// Exit describes how a process ended.
type Exit struct {
	Code int `json:"code"`
	// OOM reports that the process ran out of memory.
	OOM bool `json:"oom,omitempty"`
	// Booting reports that the process exited during startup, before its first response.
	Booting bool `json:"booting,omitempty"`
	// CrashState reports that the process was started without its peers, on the files that a
	// simulated crash left. See [CrashStates].
	CrashState bool `json:"crash_state,omitempty"`
	// Lines are the last lines of its log.
	Lines []string `json:"lines,omitempty"`
}

// LogQuote is a line of a node's log.
type LogQuote struct {
	// Number counts from 1. It is 0 if it is not known.
	Number int `json:"number,omitempty"`
	// Time is when the node logged the line, if that is known. Checkers do not set it.
	Time time.Duration `json:"time_ns,omitempty"`
	// Line is the line, or the beginning of a long line. An event of a trace has only a Number.
	Line string `json:"line"`
	// Signal names the signal that killed a child process, such as "SIGSEGV", if the line reports
	// such a crash. The line may then come from the kernel.
	Signal string `json:"signal,omitempty"`
	// Lines is set if no single line shows the failure. It is an excerpt that ends with Line, or the
	// report of a crash, of which Line is the message.
	Lines []string `json:"lines,omitempty"`
}

// Result is a checker's verdict on one promise: a row of the property table.
type Result struct {
	// Checker is the name of the checker, e.g. "linearizability".
	Checker string `json:"checker"`
	// Property is the promise in words, e.g. "linearizable reads and writes".
	Property string `json:"property"`
	// Term is the standard name of the promise, e.g. "log matching". A checker may set it; reports
	// know the terms of the built-in checkers.
	Term string `json:"term,omitempty"`
	// Kind is the kind of the promise. Only reports set it; see [KindOf].
	Kind Kind `json:"kind,omitempty"`
	// Validity is the verdict.
	Validity Validity `json:"verdict"`
	// Waived is "broken" or "undecided" if the user has waived a promise that was not kept. Validity
	// is then NotObservable, so that the promise does not affect the overall verdict.
	Waived string `json:"waived,omitempty"`
	// Summary is a line about what was checked, and how ("4113 operations on 20 keys; porcupine").
	Summary string `json:"summary,omitempty"`
	// Reason says why the verdict is Unknown or NotObservable, or what was broken.
	Reason string `json:"reason,omitempty"`
	// Code identifies the Reason of a result without findings. Unlike Reason, it is never reworded. If
	// it is empty, Reason serves as the code.
	Code string `json:"code,omitempty"`
	// BlockedBy is set if the verdict is Unknown, and a failure of the store may be the only reason.
	// It is "outage" if the store did not serve or respond enough, and "failure" if the run ended
	// early after a failure. A known issue for such a failure also accepts this result.
	BlockedBy string `json:"blocked_by,omitempty"`
	// Findings is the evidence, the most important first.
	Findings []Finding `json:"findings,omitempty"`
	// Unexamined says what a checker left out after it had found a violation. Other violations may be
	// hidden there. So if all findings are known issues, the run is unknown instead of passing.
	Unexamined string `json:"unexamined,omitempty"`
	// Notes say what the checker saw but does not blame the store for, and why. Summaries show them.
	Notes []string `json:"notes,omitempty"`
	// Details holds the checker's metrics, as JSON. The same history must give the same bytes.
	Details json.RawMessage `json:"details,omitempty"`
}

// Promises describes what a run intended to test: the header of its history. Nodes are all nodes
// that ever were members.
type Promises = history.Header

// PromisesOf returns what the run that recorded hist intended to test. It uses only the history, so
// checking a saved file gives the same result as the check at the end of the run.
func PromisesOf(hist *history.History) Promises {
	p := hist.Header
	p.Members, p.Nodes = hist.Members()
	return p
}

// OnlyLeader is the value of [history.Header.Serves] for stores in which only the leader serves
// clients.
const OnlyLeader = topology.Leader

// errSharded is the reason why checkers that assume a single Raft group skip a sharded store.
var errSharded = errors.New(string(sharded))

// finalVoters lists the nodes that vote when the run ends.
func (in *Input) finalVoters() []string { return in.Promises.Kinds.Voting(in.finalMembers()) }

// finalMembers lists the nodes, of any kind, that belong to the cluster when the run ends.
func (in *Input) finalMembers() []string {
	if in.Promises.Members == nil {
		return in.Promises.Nodes
	}
	return in.Promises.Members
}

// Input is everything that checkers may read.
type Input struct {
	History  *history.History
	Promises Promises
	// Dir is the run directory (node logs under nodes/), or nil when only a history was given.
	Dir fs.FS

	// The remaining fields cache data that is derived on first use and shared by all checkers.
	timelineCache struct {
		once sync.Once
		all  *timeline.Timeline
	}
	outageCache struct {
		once sync.Once
		run  *outage.Run
	}
	groupCache struct {
		once sync.Once
		all  []*Input
	}
	pauseCache struct {
		once sync.Once
		all  []interval
	}
	traceCache struct {
		once sync.Once
		all  *trace.Set
		err  error
	}
	shared sync.Map // see [Shared]
}

// Shared returns the result of compute, which it calls only once for an input and a type. Checkers
// of other packages share costly data with it.
func Shared[T any](in *Input, compute func() T) T {
	once, _ := in.shared.LoadOrStore((*T)(nil), sync.OnceValue(compute))
	get, _ := once.(func() T)
	return get()
}

// Calls is [history.History.Calls] of the history.
func (in *Input) Calls() ([]history.Call, error) { return in.History.Calls() }

// HadWrongClock reports whether a fault may have made the clock of a node wrong between two times.
func (in *Input) HadWrongClock(from, to time.Duration) bool {
	return in.timeline().HadWrongClock(timeline.Interval{From: from, To: to})
}

// HadBusyMachine reports whether the run waited for an overloaded machine for most of a period.
func (in *Input) HadBusyMachine(from, to time.Duration) bool {
	return in.timeline().MachineWait(from, to) > (to-from)/2
}

// HadTimeToConverge reports whether a change that was acknowledged at changedAt should have reached
// every replica by readAt. A read that misses the change proves data loss only in that case. The
// result is false for a history whose times show only the order of operations.
func (in *Input) HadTimeToConverge(changedAt, readAt time.Duration) bool {
	return in.History.Header.Times == "" && in.timeline().HadTimeToConverge(changedAt, readAt)
}

// timeline returns the states of all nodes over the run, and their causes. Checkers report nothing
// that the timeline explains. They share the timeline and must not change it.
func (in *Input) timeline() *timeline.Timeline {
	in.timelineCache.once.Do(func() { in.timelineCache.all = timeline.New(in.History) })
	return in.timelineCache.all
}

// Checker verifies a history. Check may be called from several goroutines on different inputs. It
// obeys ctx and must be deterministic: the same input gives the same Result. It should also declare
// its [Evidence].
type Checker interface {
	// Name is short, unique and stable: it goes into files.
	Name() string
	// Check examines the input. If the input has errors, the Result is Unknown with a reason.
	Check(ctx context.Context, in *Input) Result
}

// Stock returns the standard checkers, in the order in which reports list them. They apply to every
// run, whatever its workload.
func Stock() []Checker {
	return []Checker{
		Coverage{}, OneLeader{}, monotonicTerms{}, ReplicasAgree{}, NodeHealth{}, Availability{},
		Recovery{}, degradation{}, stableLeader{}, Changes{}, Rest{},
	}
}
