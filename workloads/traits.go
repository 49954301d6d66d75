package workloads

import "github.com/raftcheck/raftcheck/harness/history"

// Traits tell the commands of raftcheck how to treat a workload, so that no command has to know
// workloads by name. The zero value suits most workloads.
//
// A workload declares its traits in [Spec.Traits], or with a method
//
//	Traits() workloads.Traits
//
// A type that embeds the type of another workload inherits that method.
type Traits struct {
	// Control marks a workload that even a correct store must fail. "raftcheck explore" never chooses
	// it.
	Control bool
	// Weight is how often "raftcheck explore" chooses the workload, relative to other workloads. Zero
	// means 1.
	Weight int
	// WithoutMemberChanges is set for a workload that tests changes of the membership. "raftcheck
	// explore" uses this other workload instead in runs whose members do not change.
	WithoutMemberChanges Workload
	// LaggingReads says that the workload accepts reads that lag behind, whatever the store promises.
	// Its final reads are then repeated until the nodes have caught up.
	LaggingReads bool
	// Live reports whether a client's operation, given its invocation or its completion, is on a
	// linearizable register with the functions and values of [Register]. Such operations are checked
	// during the run, which --fail-fast requires. If Live is nil, no operation is.
	Live func(op *history.Op) bool
}

// TraitsOf returns the traits that w declares, with a Weight of at least 1.
func TraitsOf(w Workload) (t Traits) {
	if declared, ok := w.(interface{ Traits() Traits }); ok {
		t = declared.Traits()
	}
	t.Weight = max(t.Weight, 1)
	return t
}
