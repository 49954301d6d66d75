package doctor

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/triage/failure"
)

// behaviour is what the history of the short run shows about the cluster.
type behaviour struct {
	header     history.Header
	statuses   []timedStatus
	firstFault time.Duration
	// reads and writes have an entry for each node that got such a request before the first fault. The
	// entry is true if any of them succeeded.
	reads, writes map[string]bool
}

type timedStatus struct {
	sut.Status
	at time.Duration
}

func readBehaviour(dir string) (behaviour, error) {
	h, err := history.ReadFile(filepath.Join(dir, store.HistoryFile))
	if err != nil {
		return behaviour{}, err
	}
	b := behaviour{header: h.Header, firstFault: history.Never,
		reads: map[string]bool{}, writes: map[string]bool{}}
	for op := range h.Ops.All() {
		switch {
		case op.Process == history.Nemesis:
			b.firstFault = min(b.firstFault, op.Time)
		case op.Group != h.Header.Groups.Names()[0]: // one Raft group stands for all
		case op.Process == history.Observer:
			st := timedStatus{at: op.Time}
			isStatus := op.F == "status" || op.F == "final_status"
			if isStatus && json.Unmarshal(op.Value, &st.Status) == nil {
				st.ID = sut.NodeID(op.Node)
				b.statuses = append(b.statuses, st)
			}
		case op.Time >= b.firstFault || op.Type == history.Invoke: // only results before faults count
		case op.OnlyReads():
			b.reads[op.Node] = b.reads[op.Node] || op.Type == history.Ok
		default:
			b.writes[op.Node] = b.writes[op.Node] || op.Type == history.Ok
		}
	}
	return b, nil
}

// firstStatus returns the first status after a time that matches.
func (b *behaviour) firstStatus(after time.Duration, matches func(sut.Status) bool,
) (_ timedStatus, ok bool) {
	for _, st := range b.statuses {
		if st.at > after && matches(st.Status) {
			return st, true
		}
	}
	return timedStatus{}, false
}

// diagnose fills sc.diagnosis.
func (sc *SystemCheck) diagnose() {
	sc.diagnoseServing()
	if sc.Report == nil {
		return
	}
	sc.diagnoseReads()
	if sc.Report.Unsynced != "" {
		sc.addFact("disks", "%s", sc.Report.Unsynced)
	}
	sc.diagnoseFailover()
	sc.diagnoseLeaderName()
	sc.diagnoseStatusFields()
	if sc.hasCrash() || len(sc.findings) > 0 { // that explains skipped faults and timeouts
		return
	}
	for _, f := range sc.Report.Faults {
		if f.Outcome != runreport.Installed {
			keys := "status.role"
			if f.Scenario == adminScenario {
				keys = "maintenance, transfer or members"
			}
			sc.addProblem("%s on %s was %s: %s; check %s", f.Name, f.Target, f.Outcome, f.Reason, keys)
		}
	}
	if sc.Checked.Verdict != check.Invalid { // else the report says what the store has done
		sc.problems = append(sc.problems, sc.Report.Timeouts...)
	}
}

// diagnoseServing finds out which nodes serve clients.
func (sc *SystemCheck) diagnoseServing() {
	serving := func(succeeded map[string]bool) []string {
		return slices.DeleteFunc(collect.SortedKeys(succeeded),
			func(node string) bool { return !succeeded[node] })
	}
	readers, writers := serving(sc.reads), serving(sc.writes)
	if len(readers) == 0 || len(writers) == 0 {
		return
	}
	if sc.header.Standbys && sc.header.Serves == check.OnlyLeader {
		sc.addFact("clients", "%s accepts writes, and the others are read-only standbys", writers[0])
		if !sc.file.Has("failover") {
			sc.ask("failover", "standby", "if the store promotes only an up-to-date standby; it then "+
				"need not survive two faults in a row")
		}
		return
	}
	sc.addFact("clients", "%s served reads; %s served writes", phrase.List(readers),
		phrase.List(writers))
	onlyOneServed := len(readers) == 1 && slices.Equal(readers, writers) && len(sc.reads) > 1
	if onlyOneServed && !sc.hasCrash() && !sc.file.Has("serves") {
		sc.set("serves", "leader", "followers refused all requests; remove this if they should serve")
	}
}

// diagnoseReads finds out whether reads are stale without any fault.
func (sc *SystemCheck) diagnoseReads() {
	firstStaleRead := history.Never
	for _, res := range sc.Report.Properties {
		if res.Checker == "reads" && res.Summary != "" { // the file allows stale reads
			sc.addFact("reads", "%s, and the file promises %s reads", res.Summary, sc.header.Reads)
			return
		}
		for _, f := range res.Findings {
			if f.Class == string(class.PhantomValue) && sc.hasSystemFile && !sc.followsFault(f.Time) {
				sc.addProblem("without any fault, a read returned a value that was never written; check " +
					"get.value, and the rule in get.answers for an absent key")
				return
			}
			showsStaleRead := f.Class == string(class.StaleRead) || sc.Report.KeptReads != ""
			if res.Validity == check.Invalid && showsStaleRead {
				firstStaleRead = min(firstStaleRead, f.Time)
			}
		}
	}
	switch {
	case firstStaleRead != history.Never && !sc.followsFault(firstStaleRead):
		sc.addFact("reads", "some were stale without any fault")
		sc.ask("reads", "eventual", "reads were stale without any fault; that is a bug, unless the "+
			"store promises only eventual or sequential reads")
	case firstStaleRead != history.Never:
		sc.addFact("reads", "some were stale, but only after a fault; that is likely a bug")
	case sc.Checked.Verdict == check.Valid && sc.header.Reads == "": // the reads of a log may lag
		sc.addFact("reads", "none was stale")
	}
}

// followsFault reports whether any fault was injected before a time.
func (sc *SystemCheck) followsFault(at time.Duration) bool {
	return slices.ContainsFunc(sc.Report.Faults, func(f runreport.Fault) bool {
		return f.Outcome != runreport.Skipped && f.From <= at
	})
}

// hasCrash reports whether a node has crashed in the run.
func (sc *SystemCheck) hasCrash() bool {
	return slices.ContainsFunc(sc.Checked.Problems,
		func(p failure.Problem) bool { return p.Outcome == failure.Invalid && crashes().Has(&p) })
}
