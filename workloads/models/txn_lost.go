package models

import (
	"fmt"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/finding/limit"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/linearizability/txn"
	"github.com/raftcheck/raftcheck/workloads/internal/opcheck"
	"github.com/raftcheck/raftcheck/workloads/internal/stale"
)

// lostWrites returns an anomaly for each key whose final reads lack an acknowledged write. If the
// store promises less than strict serializability, no dependency cycle shows such a loss, since the
// write can be ordered after all reads. If the node returns the write when it is asked again, the
// anomaly is only a stale read. undecided is the reason for an Unknown result if a missing write
// may still have been replicating.
func lostWrites(
	ev *opcheck.Evaluation, promised txn.Consistency, calls []history.Call, txns []txn.Txn,
) (lost []txn.Anomaly, undecided string) {
	if promised.IsStrict() || ev.IsImported() {
		return nil, ""
	}
	finalStart := stale.FinalRound(ev.History)
	hadTime := ev.HadTimeToConverge
	advice := "a run with --reads eventual waits for that"
	if sut.Reads(ev.Promises.Reads).MayBeStale() {
		waited := !stale.EndedEarly(ev.Input)
		hadTime = func(_, _ time.Duration) bool { return waited }
		advice = "the run ended too early"
	}
	acknowledged := acknowledgedBy(int64(finalStart), promised, txns)
	reported := map[class.Class][]string{} // by class, the keys that have an anomaly
	var finalReads []int
	type replica struct{ key, node string }
	upToDate := map[replica]bool{} // a final read has returned every write
	replicaOf := func(i int) replica {
		return replica{txns[i].Steps[0].Key, ev.History.Invocation(&calls[i]).Node}
	}
	for i, t := range txns {
		isFinalRead := t.Fate == txn.Committed && calls[i].From >= finalStart && len(t.Steps) == 1
		if !isFinalRead {
			continue
		}
		finalReads = append(finalReads, i)
		if _, missing := acknowledged.missingFrom(t.Steps[0]); !missing {
			upToDate[replicaOf(i)] = true
		}
	}
	for _, i := range finalReads {
		read := txns[i].Steps[0]
		kind := class.LostWrite
		if upToDate[replicaOf(i)] {
			kind = class.StaleRead
		}
		switch w, missing := acknowledged.missingFrom(read); {
		case !missing || slices.Contains(reported[kind], read.Key):
			continue
		case !hadTime(calls[w.txn].To, calls[i].From):
			undecided = fmt.Sprintf("a final read of %s lacks an acknowledged write, but the nodes had no "+
				"time to converge; %s", read.Key, advice)
		case len(reported[kind]) < limit.FindingsOfClass.Value():
			reported[kind] = append(reported[kind], read.Key)
			value := phrase.Inline(w.value)
			lost = append(lost, txn.Anomaly{Name: string(kind), Key: read.Key,
				Txns: []int{w.txn, i}, Wrong: 1, Expected: "a state that reflects the write of " + value,
				Text: fmt.Sprintf("The store acknowledged a write of %s to %s, but the write was missing "+
					"from a final read, after the cluster had time to converge.", value,
					phrase.InlineKey(read.Key))})
		}
	}
	return lost, undecided
}

// acknowledgedWrites holds what the final reads must reflect.
type acknowledgedWrites struct {
	appends map[string][]txnWrite        // by key
	newer   map[registerVersion]txnWrite // a write that certainly came after the version
}

// txnWrite is a value, and the index of the transaction that wrote it.
type txnWrite struct {
	txn   int
	value string
}

// registerVersion is a state of a register. The value is empty if the register is absent.
type registerVersion struct{ key, value string }

func versionRead(read txn.Step) registerVersion {
	if len(read.Values) == 0 {
		return registerVersion{key: read.Key}
	}
	return registerVersion{read.Key, read.Values[0]}
}

// acknowledgedBy returns the writes that were acknowledged by the time end. A write of a register
// supersedes only its ancestors: the version that its transaction read, and so on. So if two
// transactions overwrote the same version, a final read may return either write.
func acknowledgedBy(end int64, promised txn.Consistency, txns []txn.Txn) acknowledgedWrites {
	all := acknowledgedWrites{map[string][]txnWrite{}, map[registerVersion]txnWrite{}}
	var parents map[registerVersion]string
	if promised != txn.ReadUncommitted { // a dirty read may see a write that takes effect later
		parents = parentValues(txns)
	}
	for i, t := range txns {
		if t.Fate != txn.Committed || t.To > end {
			continue
		}
		for _, s := range t.Steps {
			switch w := (txnWrite{i, s.Value}); s.Kind {
			case txn.Append:
				all.appends[s.Key] = append(all.appends[s.Key], w)
			case txn.Write:
				all.supersede(s.Key, w, parents)
			default:
			}
		}
	}
	return all
}

// supersede records that w is newer than its ancestors, the oldest of which is the absent register.
func (a acknowledgedWrites) supersede(key string, w txnWrite, parents map[registerVersion]string) {
	for v := (registerVersion{key, w.value}); v.value != ""; {
		v.value = parents[v]
		if _, known := a.newer[v]; known {
			return
		}
		a.newer[v] = w
	}
}

// parentValues returns for each committed version of a register the value that its transaction had
// read before it wrote.
func parentValues(txns []txn.Txn) map[registerVersion]string {
	parents := map[registerVersion]string{}
	for _, t := range txns {
		read := map[string]string{}
		for _, s := range t.Steps {
			if s.Kind == txn.Read {
				read[s.Key] = versionRead(s).value
			} else if s.Kind == txn.Write && t.Fate == txn.Committed {
				parents[registerVersion{s.Key, s.Value}] = read[s.Key]
			}
		}
	}
	return parents
}

// missingFrom returns the first write that a read does not reflect.
func (a acknowledgedWrites) missingFrom(read txn.Step) (w txnWrite, missing bool) {
	if read.Kind != txn.Read {
		return w, false
	}
	for _, w := range a.appends[read.Key] {
		if !slices.Contains(read.Values, w.value) {
			return w, true
		}
	}
	w, missing = a.newer[versionRead(read)]
	return w, missing
}
