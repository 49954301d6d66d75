package models

import (
	"slices"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/reason"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// findAnomalies returns the anomalies that promised forbids, or why that is undecided.
func findAnomalies(
	ev *opcheck.Evaluation, promised txn.Consistency, calls []history.Call, txns []txn.Txn,
) ([]txn.Anomaly, *reason.Error) {
	inSessions := txns
	if promised.IsStrongSession() {
		inSessions = slices.Clone(txns)
		assignSessions(ev, calls, inSessions)
	}
	anomalies, gaveUp := promised.Decide(inSessions)
	if gaveUp {
		return nil, errTooManyOrders
	}
	if !promised.IsStrongSession() || len(anomalies) == 0 {
		return anomalies, nil
	}
	withoutSessions, _ := promised.Decide(txns)
	switch balanced := ev.Promises.Attached.IsBalanced(); {
	case balanced && len(withoutSessions) == 0:
		return nil, errSessionBehindBalancer
	case balanced:
		return withoutSessions, nil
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

// assignSessions sets the session of each transaction. In a history of another tool, a session is
// a process, as in Elle. The clients of a run carry nothing over to their next connection, so there
// a session is a connection.
func assignSessions(ev *opcheck.Evaluation, calls []history.Call, txns []txn.Txn) {
	if ev.History.Header.Workload == "" {
		for i := range calls {
			if !txns[i].Initial {
				txns[i].Session = int(ev.History.Invocation(&calls[i]).Process) + 1
			}
		}
		return
	}
	sessions := stale.Sessions(ev.History)
	for i := range calls {
		// A read of a single key is not sent as a transaction, so it follows the promise about reads.
		op := ev.History.Invocation(&calls[i])
		isPlainRead := op.Key != "" && op.F != "append"
		if calls[i].Outcome == history.Ok &&
			(!isPlainRead || sut.Reads(ev.Promises.Reads) != sut.Eventual) {
			txns[i].Session = sessions[calls[i].Invoke]
		}
	}
}
