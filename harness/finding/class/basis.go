package class

// Basis says how a checker showed a violation, if findings of its class arise in several ways.
type Basis int

// The bases. Most findings have the zero value.
const (
	ByRegister         Basis = iota + 1 // a register is not linearizable
	ByMismatch                          // a failed write explains the mismatch of a compare-and-set
	ByOverlappingReads                  // overlapping reads of a register disagree
	ByObject                            // another object is not linearizable
	ByDequeue                           // a dequeue from such an object missed an element
	ByQueue                             // an operation of the queue workload missed an element
	ByEarlyReads                        // the last reads of a set missed one, too early to prove loss
	BySearch                            // every order of writes, which no read shows, has a cycle
)
