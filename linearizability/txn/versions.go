package txn

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
)

// object holds the writes and reads of one key.
type object struct {
	key     string
	writers map[string]writer // by value
	reads   []read            // what committed transactions read before they changed the key
	longest read              // for a list, the read with the most elements
	initial []string          // the initial value, or the initial elements
	isList  bool
}

// writer is the transaction that wrote a value. last says that it wrote no later value to the key.
type writer struct {
	txn  int
	last bool
}

// read is what a transaction found before it changed the key itself.
type read struct {
	txn    int
	values []string
}

// analysis is the state of checking one history.
type analysis struct {
	txns        []Txn
	consistency Consistency
	objects     map[string]*object
	keys        []*object // in order of first use
	anomalies   []Anomaly
	count       map[string]int // how many anomalies of each name were found
	wasRead     []bool         // by transaction, whether its writes were read
	graph       graph
}

func newAnalysis(txns []Txn) *analysis {
	return &analysis{
		txns: txns, objects: map[string]*object{}, count: map[string]int{},
		wasRead: make([]bool, len(txns)),
	}
}

// report records an anomaly if the consistency excludes it.
func (a *analysis) report(x Anomaly) {
	if a.consistency.excludes(class.Class(x.Name)) {
		a.record(x)
	}
}

func (a *analysis) record(x Anomaly) {
	if a.count[x.Name]++; a.count[x.Name] <= limit.FindingsOfClass.Value() {
		a.anomalies = append(a.anomalies, x)
	}
}

func (a *analysis) object(key string) *object {
	o := a.objects[key]
	if o == nil {
		o = &object{key: key, writers: map[string]writer{}}
		a.objects[key] = o
		a.keys = append(a.keys, o)
	}
	return o
}

// indexWriters records which transaction wrote each value. If an aborted transaction was retried,
// the retry counts as the writer.
func (a *analysis) indexWriters() {
	for i := range a.txns {
		last := map[string]string{}
		for _, s := range a.txns[i].Steps {
			if s.Kind != Read {
				o := a.object(s.Key)
				o.isList = o.isList || s.Kind == Append
				if w, again := o.writers[s.Value]; again && w.txn != i && a.txns[i].Fate == Aborted {
					continue
				}
				o.writers[s.Value] = writer{txn: i}
				last[s.Key] = s.Value
				if a.txns[i].Initial {
					o.initial = append(o.initial, s.Value)
				}
			}
		}
		for key, value := range last {
			a.objects[key].writers[value] = writer{i, true}
		}
	}
}

// checkInternal checks each transaction on its own, and records what it read before it changed a
// key.
func (a *analysis) checkInternal() {
	for i := range a.txns {
		if a.txns[i].Fate != Committed {
			continue
		}
		expected := map[string][]string{}   // by key, what the next read must find
		ownAppends := map[string][]string{} // by key, what it appended so far
		wrote := map[string]bool{}          // the registers that it wrote so far
		for _, s := range a.txns[i].Steps {
			before, readBefore := expected[s.Key]
			switch {
			case s.Kind == Append:
				ownAppends[s.Key] = append(ownAppends[s.Key], s.Value)
				if readBefore {
					expected[s.Key] = append(slices.Clone(before), s.Value)
				}
			case s.Kind == Write:
				expected[s.Key], wrote[s.Key] = []string{s.Value}, true
			case wrote[s.Key] && !slices.Equal(before, s.Values) && a.consistency.promises(ReadCommitted):
				a.record(unrepeatableRead(i, s, before))
			case readBefore && (a.isolated() || slices.Equal(before, s.Values)):
				if !slices.Equal(before, s.Values) {
					a.report(unrepeatableRead(i, s, before))
				} else if o := a.object(s.Key); o.isList && a.isolated() {
					a.updateLongest(o, i, s.Values)
				}
			default:
				a.recordFirstRead(i, s, ownAppends[s.Key])
				expected[s.Key] = s.Values
			}
		}
	}
}

// recordFirstRead records s, the first read of a key by transaction i. ownAppends holds the
// elements that the transaction had already appended to the key. If other transactions can write
// between its steps, a later read that finds something new also counts as a first read.
func (a *analysis) recordFirstRead(i int, s Step, ownAppends []string) {
	n := len(s.Values) - len(ownAppends)
	if n < 0 || !slices.Equal(s.Values[n:], ownAppends) {
		// Without isolation, other elements may come between or after its own, but none may be missing.
		missing := slices.ContainsFunc(ownAppends, func(v string) bool {
			return !slices.Contains(s.Values, v)
		})
		if a.isolated() || missing && a.consistency.promises(ReadCommitted) {
			a.record(ownAppendsMissed(i, s, ownAppends))
		}
		return
	}
	o := a.object(s.Key)
	r := read{i, s.Values[:n]}
	if !a.checkWritten(o, r) {
		return
	}
	o.reads = append(o.reads, r)
	if a.isolated() {
		a.updateLongest(o, i, s.Values)
	} else {
		a.updateLongest(o, i, r.values)
	}
}

// isolated reports whether the consistency model hides concurrent writes from a transaction. If it
// does not, another transaction may append an element between the list that this transaction read
// and the elements that it appends.
func (a *analysis) isolated() bool { return a.consistency.promises(SnapshotIsolation) }

// updateLongest records that transaction i saw a list as values, the last of which it may have
// appended itself.
func (a *analysis) updateLongest(o *object, i int, values []string) {
	if len(values) > len(o.longest.values) {
		o.longest = read{i, values}
	}
}

// checkWritten reports whether the values that were read can have been written, and records
// anomalies.
func (a *analysis) checkWritten(o *object, r read) bool {
	if n := len(r.values); n <= len(o.longest.values) &&
		slices.Equal(r.values, o.longest.values[:n]) && !slices.ContainsFunc(r.values,
		func(v string) bool { return o.writers[v].txn == r.txn }) {
		return a.checkLast(o, r) // the values were checked as part of the longest read
	}
	valid := true
	times := make(map[string]int, len(r.values))
	for _, v := range r.values {
		w, written := o.writers[v]
		if times[v]++; times[v] == 2 {
			twice := o.duplicate(r, v)
			if written && w.txn != r.txn {
				twice.Shown = []int{w.txn}
			}
			a.report(twice)
			valid = false
		}
		switch {
		case !written:
			a.report(o.forbiddenValue(class.Phantom, v, "no transaction wrote that value", r.txn))
			valid = false
		case w.txn == r.txn:
			a.report(o.forbiddenValue(class.FutureRead, v, "it wrote that value only in a later step",
				r.txn))
			valid = false
		case a.txns[w.txn].Fate == Aborted:
			a.report(o.forbiddenValue(class.G1a, v, "the transaction that wrote it failed", r.txn, w.txn))
			valid = false
		default:
			a.wasRead[w.txn] = true
		}
	}
	return valid && a.checkLast(o, r)
}

// checkLast reports whether the version that was read is the last one that its transaction wrote.
func (a *analysis) checkLast(o *object, r read) bool {
	if len(r.values) == 0 {
		return true
	}
	v := r.values[len(r.values)-1]
	if w := o.writers[v]; !w.last {
		final, _ := a.lastWritten(w.txn, o.key)
		a.report(o.intermediateRead(r.txn, w.txn, v, final))
		return false
	}
	return true
}

// checkLists compares the reads of each list with the longest one.
func (a *analysis) checkLists() {
	for _, o := range a.keys {
		if !o.isList {
			continue
		}
		for _, r := range o.reads {
			if n := len(r.values); !slices.Equal(r.values, o.longest.values[:n]) {
				a.report(o.incompatibleOrder(r))
				break
			}
		}
	}
}

// checkInitial looks for reads of a state that cannot follow from the initial state.
func (a *analysis) checkInitial() {
	for _, o := range a.keys {
		for _, r := range o.reads {
			if n := len(o.initial); len(r.values) < n || o.isList && !slices.Equal(r.values[:n], o.initial) {
				a.report(o.initialMissed(r))
				break
			}
		}
	}
}

// checkLostUpdates looks for two transactions that found the same version and wrote after it: the
// second should have found the write of the first.
func (a *analysis) checkLostUpdates() {
	for _, o := range a.keys {
		overwriters := map[string]int{}
		for _, r := range o.reads {
			if !a.writes(r.txn, o.key) {
				continue
			}
			v := ""
			if n := len(r.values); n > 0 {
				v = "=" + r.values[n-1]
			}
			if first, twice := overwriters[v]; twice && first != r.txn {
				a.report(o.lostUpdate(first, r))
				continue
			}
			overwriters[v] = r.txn
		}
	}
}

// writes reports whether a transaction writes to a key.
func (a *analysis) writes(i int, key string) bool {
	return slices.ContainsFunc(a.txns[i].Steps, func(s Step) bool {
		return s.Kind != Read && s.Key == key
	})
}
