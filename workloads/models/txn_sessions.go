package models

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// findAnomalies returns the anomalies that promised forbids, or why that is undecided.
func findAnomalies(
	ev *opcheck.Evaluation, promised txn.Consistency, calls []history.Call, txns []txn.Txn,
) ([]txn.Anomaly, *reason.Error) {
	inSessions := txns
	var doubt *reason.Error
	if promised.IsStrongSession() {
		var sessions map[int32]int
		sessions, doubt = stale.Sessions(ev)
		inSessions = slices.Clone(txns)
		for i := range calls {
			inSessions[i].Session = sessions[calls[i].Invoke]
		}
	}
	anomalies, gaveUp := promised.Decide(inSessions)
	if gaveUp {
		return nil, errTooManyOrders
	}
	if !promised.IsStrongSession() || len(anomalies) == 0 {
		return anomalies, nil
	}
	withoutSessions, _ := promised.Decide(txns)
	switch {
	case doubt != nil && len(withoutSessions) == 0:
		return nil, doubt
	case doubt != nil:
		anomalies = withoutSessions
	case len(withoutSessions) == 0:
		// A proof that tries several orders of writes may need a session only in a cycle that it does
		// not show.
		for i, x := range anomalies {
			if kind, ok := sessionCycles[class.Class(x.Name)]; ok {
				anomalies[i].Name = string(kind)
			}
		}
	}
	return anomalies, nil
}

// sessionCycles maps each class of cycles to its form with the order of a session.
var sessionCycles = map[class.Class]class.Class{
	class.G0: class.G0Process, class.G1c: class.G1cProcess, class.GSingle: class.GSingleProcess,
	class.GNonadjacent: class.GNonadjacentProcess, class.G2Item: class.G2ItemProcess,
}
