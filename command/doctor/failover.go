package doctor

import (
	"fmt"
	"path/filepath"
	"time"

	builds "github.com/raftcheck/raftcheck/command/compare"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/settings"
)

// failover sums up the failovers of the short run.
type failover struct {
	// took is the longest failover. outage is the longest time without a write. It may exceed took,
	// since a client may wait up to its timeout for the old leader.
	took, outage time.Duration
	// wasIsolated says that an isolated leader was replaced. That is usually the slowest failover,
	// since the other nodes see no connection close.
	wasIsolated bool
}

// diagnoseFailover reports how long failovers and restarts took.
func (sc *SystemCheck) diagnoseFailover() {
	if _, whyNot := builds.Failovers(&sc.spec); whyNot != "" {
		sc.addFact("failover", "not measured, since %s", whyNot)
	}
	var all failover
	for _, f := range sc.Report.Faults {
		if f.Outcome != runreport.Installed || f.Scenario == adminScenario {
			continue
		}
		if f.Scenario == failoverScenario {
			sc.measureFailover(f, &all)
		}
		if f.Name == faultname.Kill && !sc.checkRestart(f) {
			break // later failovers lacked that node
		}
	}
	if all.took > 0 {
		sc.suggestElectionTimeout(all)
	}
}

// addBreakdown notes that a healthy cluster has not recovered from a fault. The short run itself
// does not judge outages, so the command repeats its plan as a test. keys may explain the
// breakdown.
func (sc *SystemCheck) addBreakdown(what, keys string) {
	cfg := sc.spec.Config
	again := settings.OnlySystem(cfg)
	again.Nodes, again.Workload, again.TimeLimit = cfg.Nodes, cfg.Workload, cfg.TimeLimit
	again.Plan = filepath.Join(sc.Dir, store.ScheduleFile)
	sc.addFinding("%s; %s\n  raftcheck test %s", what, timing.CheckKeys(keys),
		settings.Arguments(again))
}

// measureFailover adds the failover after the fault f to all.
func (sc *SystemCheck) measureFailover(f runreport.Fault, all *failover) {
	node := sut.NodeID(f.Nodes[0])
	what := "isolated"
	if f.Name == faultname.Kill {
		what = "killed"
	}
	text := fmt.Sprintf("%s was %s: writes stopped for %.1f s", node, what, f.WriteOutage.Seconds())
	successor, found := sc.firstStatus(f.From, func(st sut.Status) bool {
		if f.Target == "primary" {
			return st.ID != node && st.Access == topology.ReadWrite
		}
		return st.ID != node && topology.Leads(st.Role)
	})
	if longestWait := sc.header.AvailabilityLimit * 3 / 2; f.WriteOutage >= longestWait {
		sc.addBreakdown(text+", until doctor gave up", "failover, "+timing.RestartKeys)
		return
	}
	took := f.WriteOutage
	if found && successor.at < f.To {
		text += fmt.Sprintf(", and %s led after %.1f s", successor.ID, (successor.at - f.From).Seconds())
		outageWithoutClientWait := f.WriteOutage - sc.spec.Config.OpTimeout
		took = max(successor.at-f.From, outageWithoutClientWait)
		all.wasIsolated = all.wasIsolated || f.Name != faultname.Kill
	}
	sc.addFact("failover", "%s", text)
	all.took, all.outage = max(all.took, took), max(all.outage, f.WriteOutage)
}

// checkRestart reports whether the node that f killed came back.
func (sc *SystemCheck) checkRestart(f runreport.Fault) bool {
	node := sut.NodeID(f.Nodes[0])
	// The old process may still respond just after the start of the fault.
	_, isBack := sc.firstStatus(f.From+time.Second, func(st sut.Status) bool { return st.ID == node })
	if isBack {
		sc.addFact("restart", "%s came back", node)
	} else {
		sc.addBreakdown(string(node)+" did not come back after its restart",
			"the node's command, node.first_args, node.data and init.repeat_if")
	}
	return isBack
}

// suggestElectionTimeout compares the failovers with election_timeout. It leaves the decision to
// the user if the store was slower than the file allows, since that may be a bug.
func (sc *SystemCheck) suggestElectionTimeout(f failover) {
	const key = "election_timeout"
	current := sc.spec.Capabilities.ElectionTimeout
	measured, _ := time.ParseDuration(timing.RoundUp(f.took))
	effect := fmt.Sprintf("a failover took %.1f s; this allows outages of %v instead of %v",
		f.took.Seconds(), outageLimit(measured), outageLimit(current))
	isSlowerThanDeclared := sc.file.Has(key) && f.took > 2*current+time.Second
	switch {
	case f.outage > outageLimit(current), isSlowerThanDeclared:
		sc.ask(key, measured.String(), effect+", so use it only if that is no bug")
	case measured == current: // nothing to correct
	case measured < current && !f.wasIsolated: // the slowest kind of failover was not measured
	case !sc.file.Has(key):
		sc.set(key, measured.String(), effect)
	case 2*measured < current:
		sc.addFact("failover", "%s is %v; %v would make runs shorter and stricter",
			key, current, measured)
	}
}
