package txn

import (
	"fmt"
	"slices"
	"strings"

	"github.com/raftcheck/raftcheck/harness/finding/class"
)

// Consistency is what a store promises about its transactions, by its usual name. The zero value
// means strict serializability.
type Consistency string

// The models, each of which includes the promises of those before it.
const (
	ReadUncommitted    Consistency = "read-uncommitted"
	ReadCommitted      Consistency = "read-committed"
	SnapshotIsolation  Consistency = "snapshot-isolation"
	Serializable       Consistency = "serializable"
	StrictSerializable Consistency = "strict-serializable"
)

// The models that also order the transactions of each session; see [Txn.Session], and Daudjee and
// Salem, Lazy Database Replication with Snapshot Isolation (VLDB 2006).
const (
	StrongSessionSnapshotIsolation Consistency = sessionPrefix + SnapshotIsolation
	StrongSessionSerializable      Consistency = sessionPrefix + Serializable
)

const sessionPrefix = "strong-session-"

// Consistencies lists the models. Each comes after those whose promises it includes.
func Consistencies() []Consistency {
	return []Consistency{
		ReadUncommitted, ReadCommitted, SnapshotIsolation, StrongSessionSnapshotIsolation,
		Serializable, StrongSessionSerializable, StrictSerializable,
	}
}

// ConsistencyNamed returns a model by its name. The error lists the existing models.
func ConsistencyNamed(name string) (Consistency, error) {
	var names []string
	for _, c := range Consistencies() {
		if string(c) == name {
			return c, nil
		}
		names = append(names, string(c))
	}
	return "", fmt.Errorf("unknown consistency %q: want one of %s", name, strings.Join(names, ", "))
}

// weakest maps an anomaly to the weakest model that excludes it, by Adya's definitions and Cerone
// and Gotsman, Analysing Snapshot Isolation (PODC 2016). Every model excludes the anomalies that
// are not listed: values that were never written, and lists that lose or repeat elements.
var weakest = map[class.Class]Consistency{
	class.G1a: ReadCommitted, class.G1b: ReadCommitted, class.G1c: ReadCommitted,
	class.FutureRead: ReadCommitted,
	class.Internal:   SnapshotIsolation, class.LostUpdate: SnapshotIsolation,
	class.GSingle: SnapshotIsolation, class.GNonadjacent: SnapshotIsolation,
	class.G2Item:     Serializable,
	class.G0Realtime: StrictSerializable, class.G1cRealtime: StrictSerializable,
	class.GSingleRealtime: StrictSerializable, class.G2ItemRealtime: StrictSerializable,

	class.G0Process:           StrongSessionSnapshotIsolation,
	class.G1cProcess:          StrongSessionSnapshotIsolation,
	class.GSingleProcess:      StrongSessionSnapshotIsolation,
	class.GNonadjacentProcess: StrongSessionSnapshotIsolation,
	class.G2ItemProcess:       StrongSessionSerializable,
}

// IsStrict reports whether c is strict serializability.
func (c Consistency) IsStrict() bool { return c.promises(StrictSerializable) }

// IsSerializable reports whether c is at least serializability.
func (c Consistency) IsSerializable() bool { return c.promises(Serializable) }

// IsStrongSession reports whether c is one of the two strong-session models.
func (c Consistency) IsStrongSession() bool { return strings.HasPrefix(string(c), sessionPrefix) }

// promises reports whether c promises at least what other does.
func (c Consistency) promises(other Consistency) bool {
	if c == Serializable && other.IsStrongSession() {
		return false
	}
	all := Consistencies()
	return c == "" || slices.Index(all, c) >= slices.Index(all, other)
}

// DependsOnOrder reports whether c can be violated by the order of versions that were never read.
// Below snapshot isolation it cannot: these levels allow a read to miss writes, so any order of the
// writes is acceptable that agrees with the acyclic dependencies.
func (c Consistency) DependsOnOrder() bool { return c.promises(SnapshotIsolation) }

// excludes reports whether c rules out an anomaly.
func (c Consistency) excludes(anomaly class.Class) bool { return c.promises(weakest[anomaly]) }

// Repeated returns a value that two steps write to the same key, and the transactions of these
// steps. Then a read does not show which write it saw, and [Consistency.Check] must not be used.
// Aborted transactions do not count.
func Repeated(txns []Txn) (key, value string, by [2]int, found bool) {
	writers := map[[2]string]int{}
	for i := range txns {
		for _, s := range txns[i].Steps {
			if s.Kind == Read || txns[i].Fate == Aborted {
				continue
			}
			at := [2]string{s.Key, s.Value}
			if first, twice := writers[at]; twice {
				return s.Key, s.Value, [2]int{first, i}, true
			}
			writers[at] = i
		}
	}
	return "", "", by, false
}
