// Package scenario builds plans for combinations of faults that a random search rarely produces. A
// scenario opens a window, a short state of one node (the subject) in which Raft bugs are likely.
// It injects its main fault during the window, and then makes the cluster depend on the
// subject. [End] adds a similar liveness phase to any plan.
//
// [Cells] lists all scenarios. [Progress] chooses the least tried cells, writes them as an ordinary
// plan, and reads from the report of the run whether each main fault came inside its window.
package scenario

import (
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/nemesis"
)

// The targets that refer to the nodes of a scenario.
const (
	subject nemesis.Target = "subject" // the node whose window is open
	third   nemesis.Target = "third"   // a node that is neither the subject nor the leader
	others  nemesis.Target = "others"  // the nodes outside a minimal quorum with the subject
)

// The faults that scenarios consist of.
const (
	kill        = faultname.Kill
	killAll     = faultname.KillAll
	pause       = faultname.Pause
	partition   = faultname.PartitionHalves // cuts off its target
	slowLinks   = faultname.NetworkSlow
	powerLoss   = faultname.DiskPower
	tornWrite   = faultname.DiskTorn
	failingDisk = faultname.DiskEIO
	slowDisk    = faultname.DiskSlow
	add         = faultname.MembershipAdd
	remove      = faultname.MembershipRemove
	transfer    = faultname.MembershipTransfer
	maintenance = faultname.Maintenance
)

// mainFault is the fault that a scenario injects during its window. name is its part of
// [Cell.Name].
type mainFault struct{ name, fault string }

var mainFaults = []mainFault{
	{"kill", kill}, {"power", powerLoss}, {"pause", pause}, {"cut", partition}, {"disk", failingDisk},
	{"change", remove},
}

// mainTargets are the nodes that a main fault can hit.
var mainTargets = []nemesis.Target{subject, nemesis.Leader, third}

// Cell is a scenario: a cell in the table of all windows, main faults and targets.
type Cell struct {
	window    *window
	mainFault mainFault
	target    nemesis.Target
}

// Cells returns all scenarios, including the scenarios that no store allows.
func Cells() (all []Cell) {
	for _, w := range windows {
		for _, target := range mainTargets {
			for _, fault := range mainFaults {
				all = append(all, Cell{w, fault, target})
			}
		}
	}
	return all
}

// Name returns the name that the cell has in plans, histories and the runs directory.
func (c Cell) Name() string {
	return strings.Join([]string{c.window.name, c.mainFault.name, string(c.target)}, "/")
}

// Cluster says what the cluster of a run allows.
type Cluster struct {
	// Nodes is the number of voters.
	Nodes int
	// NonVoters returns the targets with which a fault hits nodes that do not vote; with keepService,
	// only nodes that the cluster can lose. It may be nil.
	NonVoters func(fault string, keepService bool) []nemesis.Target
	// WhyUnsupported returns why the run cannot have a fault, or "" if it can.
	WhyUnsupported func(fault string) string
	// Leaderless says that the nodes do not report the leader.
	Leaderless bool
	// MissingIndexes lists the keys for log indexes that the status in the system file lacks.
	MissingIndexes []string
	// ReportsSnapshots says that the nodes report when a follower gets a snapshot.
	ReportsSnapshots bool
	// ShortTimeouts says that the nodes have short timeouts.
	ShortTimeouts bool
	// ElectionTimeout is the election timeout of the store. It is never 0.
	ElectionTimeout time.Duration
	// KeepMajority says that a majority must keep working.
	KeepMajority bool
	// ShortEnding says that the liveness phase changes the leader only once.
	ShortEnding bool
	// SkipRestart says that the liveness phase does not end with a restart of all nodes.
	SkipRestart bool
	// MaxScenarios bounds the scenarios of the run; 0 is no limit.
	MaxScenarios int
}

func (c Cluster) has(fault string) bool { return c.WhyUnsupported(fault) == "" }

// Obstacle returns why the scenario is not possible in a cluster, or "" if it is possible.
func (c Cell) Obstacle(cluster Cluster) string {
	if c.window.excludes != nil {
		if why := c.window.excludes(c); why != "" {
			return why
		}
	}
	switch {
	case cluster.Nodes < 3:
		return "a scenario needs at least three nodes"
	case cluster.Leaderless:
		return "the nodes do not report the leader"
	case slices.Contains(cluster.MissingIndexes, c.window.index):
		return "the window cannot be observed: set status." + c.window.index + " in the system file"
	case c.window.needsSnapshots && !cluster.ReportsSnapshots:
		return "the nodes do not report snapshots: the system has no log pattern for the event " +
			"installing or snapshot_sent"
	}
	for _, fault := range slices.Concat(c.window.requiredFaults, []string{c.mainFault.fault}) {
		if why := cluster.WhyUnsupported(fault); why != "" {
			return why
		}
	}
	return ""
}
