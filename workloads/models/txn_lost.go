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
		case !hadTime(calls[w.witness].To, calls[i].From):
			undecided = fmt.Sprintf("a final read of %s lacks an acknowledged write, but the nodes had no "+
				"time to converge; %s", read.Key, advice)
		case len(reported[kind]) < limit.FindingsOfClass.Value():
			reported[kind] = append(reported[kind], read.Key)
			lost = append(lost, w.lostAnomaly(kind, read.Key, i))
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
	// witness is the transaction whose response showed the commit: txn, or a reader of its writes.
	witness int
}

// lostAnomaly returns the anomaly that the final read at the index reader lacks w.
func (w txnWrite) lostAnomaly(kind class.Class, key string, reader int) txn.Anomaly {
	verb, value := "acknowledged", phrase.Inline(w.value)
	if w.witness != w.txn {
		verb = "committed"
	}
	x := txn.Anomaly{Name: string(kind), Key: key, Txns: []int{w.txn, reader}, Wrong: 1,
		Expected: "a state that reflects the write of " + value,
		Text: fmt.Sprintf("The store %s a write of %s to %s, but the write was missing from a final "+
			"read, after the cluster had time to converge.", verb, value, phrase.InlineKey(key))}
	if w.witness != w.txn {
		x.Shown = []int{w.witness}
		x.Text += "\nIts transaction got no response, but another transaction read its writes."
	}
	return x
}

// registerVersion is a state of a register. The value is empty if the register is absent.
type registerVersion struct{ key, value string }

func versionRead(read txn.Step) registerVersion {
	if len(read.Values) == 0 {
		return registerVersion{key: read.Key}
	}
	return registerVersion{read.Key, read.Values[0]}
}

// acknowledgedBy returns the writes that were known to be committed by the time end. A write of a
// register supersedes only its ancestors: the version that its transaction read, and so on. So if
// two transactions overwrote the same version, a final read may return either write.
func acknowledgedBy(end int64, promised txn.Consistency, txns []txn.Txn) acknowledgedWrites {
	all := acknowledgedWrites{map[string][]txnWrite{}, map[registerVersion]txnWrite{}}
	var parents map[registerVersion]string
	var readers map[int]int
	if promised != txn.ReadUncommitted { // a dirty read may see a write that takes effect later
		parents, readers = parentValues(txns), firstReaders(txns)
	}
	for i, t := range txns {
		witness, wasRead := readers[i]
		if !wasRead {
			witness = i
		}
		if txns[witness].Fate != txn.Committed || txns[witness].To > end {
			continue
		}
		for _, s := range t.Steps {
			switch w := (txnWrite{i, s.Value, witness}); s.Kind {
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

// firstReaders returns, for each transaction without a response whose writes were read, the
// committed reader that ended first. Transactions are indexes.
func firstReaders(txns []txn.Txn) map[int]int {
	writers, readers := map[registerVersion]int{}, map[int]int{}
	for i, t := range txns {
		for _, s := range t.Steps {
			if t.Fate == txn.Open && s.Kind != txn.Read {
				writers[registerVersion{s.Key, s.Value}] = i
			}
		}
	}
	for i, t := range txns {
		for _, s := range t.Steps {
			for _, value := range s.Values {
				w, isOpen := writers[registerVersion{s.Key, value}]
				if !isOpen || t.Fate != txn.Committed {
					continue
				}
				if first, known := readers[w]; !known || t.To < txns[first].To {
					readers[w] = i
				}
			}
		}
	}
	return readers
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
