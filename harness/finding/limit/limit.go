// Package limit lists the limits of all checkers: the numbers that bound their work, their memory
// and the evidence that they keep.
//
// A checker that reaches a limit may give a longer proof, or the verdict unknown. Reaching a limit
// never makes a verdict valid. The limits are in one place so that a test can show this: it lowers
// each limit to its minimum, and checks saved runs that are known to be invalid.
package limit

import "sync/atomic"

// Limit is a number that bounds something that a checker does.
type Limit struct {
	normal, minimum int
	lowered         atomic.Bool
}

// Limits on the search for a verdict. When a checker reaches one of these limits, the verdict is
// unknown, unless the comment says otherwise.
var (
	// SearchSteps and SearchBytes bound the search for a linearization of one key or object.
	SearchSteps = define(50_000_000, 1)
	SearchBytes = define(1<<30, 1)
	// FirstSearchSteps bounds the first round of that search; later rounds get more.
	FirstSearchSteps = define(1_000_000, 1)
	// OpenOperations is the number of completed operations on a register that may overlap in the
	// fast search. Beyond it a general search decides.
	OpenOperations = define(128, 0)
	// DominanceClasses is the number of classes of indeterminate operations up to which states are
	// compared by dominance. Beyond it the search visits more states.
	DominanceClasses = define(64, 0)
	// RevisionSteps bounds the search for an order of operations that carry revisions.
	RevisionSteps = define(50_000_000, 0)
	// WriteOrderSteps bounds the search for an order of the writes of transactions.
	WriteOrderSteps = define(50_000_000, 0)
	// Sessions is the number of sessions that raftnode remembers, and Answers the number of cached
	// responses in each session. The model that replays the log does not know which of them raftnode
	// forgets beyond these limits.
	Sessions = define(4096, 0)
	Answers  = define(64, 0)
	// InitialCounts is the number of values that are tried as the initial value of a counter.
	InitialCounts = define(16, 0)
)

// Limits on the search for a good proof. When a checker reaches one of these limits, the proof is
// longer, or has a more general name.
var (
	// CycleWork is the number of edges that are visited in search of a shorter cycle of
	// transactions.
	CycleWork = define(20_000_000, 0)
	// MinimizeSteps bounds the work to minimize one violation of linearizability, and DecisionSteps
	// the work for each decision on the way.
	MinimizeSteps = define(20_000_000, 1)
	DecisionSteps = define(1_000_000, 1)
	// ReachableStates is the number of states of an object that a proof considers.
	ReachableStates = define(1<<13, 0)
	// RegisterConfirmSteps and ObjectConfirmSteps bound the confirmation of a proof by porcupine.
	RegisterConfirmSteps = define(1<<22, 0)
	ObjectConfirmSteps   = define(1<<20, 0)
	// CoreOperations is the number of operations that are checked to shrink a history.
	CoreOperations = define(400_000, 0)
)

// Limits on the evidence. They apply after the findings that a fault exempts have been removed.
var (
	// FindingsOfClass is the number of findings of one class in a workload's result.
	FindingsOfClass = define(5, 1)
	// IllegalKeys is the number of keys that get a finding of the linearizability checker.
	IllegalKeys = define(10, 1)
	// FurtherKeys is the number of further illegal keys that are searched for other failures.
	FurtherKeys = define(990, 1)
	// TraceFindings is the number of findings of a checker of traces.
	TraceFindings = define(10, 1)
	// LogAlarms is the number of lines of one node's log that become findings.
	LogAlarms = define(5, 1)
)

func define(normal, minimum int) *Limit { return &Limit{normal: normal, minimum: minimum} }

// All returns all limits by name.
func All() map[string]*Limit {
	return map[string]*Limit{
		"SearchSteps":          SearchSteps,
		"SearchBytes":          SearchBytes,
		"FirstSearchSteps":     FirstSearchSteps,
		"OpenOperations":       OpenOperations,
		"DominanceClasses":     DominanceClasses,
		"RevisionSteps":        RevisionSteps,
		"WriteOrderSteps":      WriteOrderSteps,
		"Sessions":             Sessions,
		"Answers":              Answers,
		"InitialCounts":        InitialCounts,
		"CycleWork":            CycleWork,
		"MinimizeSteps":        MinimizeSteps,
		"DecisionSteps":        DecisionSteps,
		"ReachableStates":      ReachableStates,
		"RegisterConfirmSteps": RegisterConfirmSteps,
		"ObjectConfirmSteps":   ObjectConfirmSteps,
		"CoreOperations":       CoreOperations,
		"FindingsOfClass":      FindingsOfClass,
		"IllegalKeys":          IllegalKeys,
		"FurtherKeys":          FurtherKeys,
		"TraceFindings":        TraceFindings,
		"LogAlarms":            LogAlarms,
	}
}

// Value returns the limit.
func (l *Limit) Value() int {
	if l.lowered.Load() {
		return l.minimum
	}
	return l.normal
}

// Lower sets the limit to its minimum, in the whole process, until restore is called. It is for
// tests that do not run in parallel with others.
func (l *Limit) Lower() (restore func()) {
	l.lowered.Store(true)
	return func() { l.lowered.Store(false) }
}
