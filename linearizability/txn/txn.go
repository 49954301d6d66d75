// Package txn decides whether transactions over lists and registers are strictly serializable:
// whether they can have happened one after the other, each at a point in time between its begin and
// its end. If not, it names the anomaly and returns the few transactions that prove it.
//
// It requires that each value is written once per key. Then a list shows the order in which its
// elements were appended, and a register that is always read before it is written in a transaction
// shows its previous version. The order of versions gives dependencies between transactions:
//
//	ww   a wrote a version, and b the next one
//	wr   a wrote a version, and b read it
//	rw   a read a version, and b wrote the next one
//	rt   a ended before b began
//	so   a came before b in one session
//
// Transactions on a cycle of dependencies cannot be put into an order. Every anomaly found is real,
// since each dependency holds in every order of the transactions that explains the reads (for ww
// and rw of lists, because an append never reorders existing elements). If every write of a
// register comes with a read of it, no violation is missed: the order of versions is then known,
// and an order of the transactions that follows all dependencies gives each read what it saw. Only
// a write of a register without a read leaves the place of its version open, and then a violation
// of strict serializability can be missed. The models from snapshot isolation to strong-session
// serializability search the orders that are left open; see [Consistency.Decide].
//
// See Adya, Weak Consistency (1999), for the names of the anomalies, and Kingsbury and Alvaro, Elle
// (VLDB 2020), for the inference from lists. The time is linear in the number of operations and
// dependencies, except for that search, and the search for a short cycle if there is one.
package txn

// Kind says what a step does. The zero value is not a kind.
type Kind uint8

const (
	// Read finds Values: the elements of a list, or the one value of a register, none if absent.
	Read Kind = iota + 1
	// Append puts Value at the end of a list.
	Append
	// Write puts Value into a register.
	Write
)

// Step is a part of a transaction. Keys and values are compared as texts; a key is a list or a
// register, and is never both.
type Step struct {
	Kind   Kind
	Key    string
	Value  string
	Values []string
}

// Fate is the outcome of a transaction.
type Fate uint8

// The outcomes of a transaction. The zero value is invalid.
const (
	// Committed: it happened, and its reads are what it found.
	Committed Fate = iota + 1
	// Aborted: it certainly did not happen.
	Aborted
	// Open: it may have happened at any time after its begin, or not. Its reads say nothing.
	Open
)

// Txn is a transaction. If it took effect, it did so at a point in time between From and To, both
// included.
type Txn struct {
	Fate     Fate
	From, To int64
	Steps    []Step
	// Session identifies the transaction's session, or is 0 if it has none. The transactions of a
	// session must be listed in their order. Only the strong-session models use it.
	Session int
	// Initial marks a transaction that writes initial values. It must end before the others begin.
	Initial bool
}

// Anomaly is a reason why transactions cannot have happened one after the other.
type Anomaly struct {
	// Name is the usual name: "G0", "G1a", "G1b", "G1c", "G-single", "G-nonadjacent" or "G2-item",
	// with the suffix "-realtime" or "-process" if the order of time or of a session is part of it;
	// or "phantom", "duplicate", "incompatible order", "internal", "future read", "lost update" or
	// "lost write".
	Name string
	// Key is the key on which it was seen; empty for a cycle over several keys.
	Key string
	// Text explains an anomaly that is not a cycle. A cycle has a text only if it assumes an order of
	// writes, and every other order has a cycle too.
	Text string
	// Expected says what the transaction Txns[Wrong] should have returned. It is empty for a cycle,
	// and if no single transaction is to blame.
	Expected string
	Wrong    int
	// Txns are the indexes of the transactions that prove it, for a cycle in its order.
	Txns []int
	// Shown are other transactions that belong to the proof: the reads that show the order of list
	// elements that a cycle depends on, or the writer of an element that was found twice.
	Shown []int
	// Edges says for a cycle why each of Txns comes before the next, and the last before the first.
	Edges []Edge
}

// Edge is a reason why one transaction comes before another.
type Edge struct {
	Kind EdgeKind
	// Key is the key that both use, Value what the second wrote (ww, rw) or read (wr).
	Key, Value string
}

// EdgeKind is the kind of a dependency.
type EdgeKind uint8

// The kinds of dependencies.
const (
	WW EdgeKind = iota
	WR
	RW
	RT
	SO
)

func (k EdgeKind) String() string { return [...]string{"ww", "wr", "rw", "rt", "so"}[k] }

// Check is like [Consistency.Decide], but returns only the anomalies.
func (c Consistency) Check(txns []Txn) []Anomaly {
	anomalies, _ := c.Decide(txns)
	return anomalies
}

// Decide returns the anomalies that c excludes, the most severe first, and none if there is an
// order; see the package comment for the limits. The result is deterministic. gaveUp is true if the
// search for an order of the writes reached its limit, so that an empty result proves nothing.
func (c Consistency) Decide(txns []Txn) (anomalies []Anomaly, gaveUp bool) {
	a := newAnalysis(txns)
	a.consistency = c
	a.indexWriters()
	a.checkInternal()
	a.checkLists()
	a.checkLostUpdates()
	if !c.IsStrict() { // otherwise real time puts the initial state first
		a.checkInitial()
	}
	if len(a.anomalies) == 0 {
		a.buildGraph()
		a.checkCycles()
	}
	if len(a.anomalies) == 0 && c.DependsOnOrder() && (!c.IsStrict() || a.hasOpenWrite()) {
		gaveUp = a.checkWriteOrders()
	}
	return a.anomalies, gaveUp
}
