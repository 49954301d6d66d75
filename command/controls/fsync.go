package controls

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/check"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/finding/class"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/store"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/wire"
	"github.com/raftcheck/raftcheck/nemesis"
	"github.com/raftcheck/raftcheck/run"
	"github.com/raftcheck/raftcheck/run/plant"
	"github.com/raftcheck/raftcheck/triage/night"
)

const (
	powerFault = faultname.DiskPower
	// powerOffFor is the duration of the power failure in the middle of the run. fsyncRun is the
	// length of the first run; each further run is twice as long as the one before.
	powerOffFor = 500 * time.Millisecond
	fsyncRun    = 6 * time.Second
)

// missingFsync is the control in which the disks ignore fsync, and then the power fails everywhere.
func missingFsync() control {
	return control{name: plant.MissingFsync, maxRuns: 3, prepare: prepareFsync, examine: examineFsync}
}

func prepareFsync(ctx context.Context, a *attempt) (outcome, error) {
	if a.userSpec.InMemory() {
		return outcome{result: night.ControlNotPossible, text: "the fake runtime has no disks"}, nil
	}
	limit := fsyncRun << len(a.earlierAttempts)
	// The model of XFS loses unsynced directory entries together with unsynced file contents. So each
	// disk returns to a state that it once had, from which a node can start.
	step := nemesis.Step{Fault: powerFault, Target: nemesis.All, At: limit / 2, For: powerOffFor,
		Seed: a.cfg.Seed, Params: nemesis.Params{"fs": wire.XFS}}
	if a.hasNoModel() { // only checkpoints can show the loss
		step.Checkpoint = string(api.Around)
	}
	a.setPlan(limit, powerFault, step)
	if len(a.earlierAttempts) > 0 {
		return outcome{}, nil
	}
	// Before the first run, check that this machine can inject disk faults. Probe looks only at faults
	// that were selected as a group, so ask for the whole group.
	probe := a.cfg
	probe.Faults, probe.TimeLimit = []string{"disk"}, time.Hour
	q, err := a.env.Request(run.Plan{Config: probe})
	if err != nil {
		return outcome{}, err
	}
	if why := run.Probe(ctx, q)[wire.BreakDisks]; why != "" {
		return outcome{result: night.ControlNotPossible,
			text: "this machine cannot inject disk faults: " + why}, nil
	}
	return a.whyNoPowerFailure(), nil
}

// whyNoPowerFailure explains why the user's own runs never make a majority of the nodes lose
// unsynced data, and so cannot find a missing fsync. It returns the zero outcome if they can.
func (a *attempt) whyNoPowerFailure() outcome {
	subject := "the night"
	if a.setup.Faults == nil {
		subject = "the test"
	}
	change := a.placeOf("faults") + ": add " + powerFault + ":target=all to the faults"
	if plan := a.setup.Config.Plan; plan != "" {
		change = plan + ": add a step with fault: " + powerFault + " and target: all"
	}
	o := outcome{result: night.ControlMissed}
	switch hasPowerFault := slices.ContainsFunc(a.userFaults(), cutsPower); {
	case !hasPowerFault && slices.Contains(a.userSpec.Capabilities.Without, powerFault):
		o.result = night.ControlAllowed
		o.text = "the store does not promise to survive a power failure (without: " + powerFault + ")"
	case a.dataDir() == "":
		o.text, o.advice = "no data directory is set, so a power failure loses nothing", a.dataAdvice()
	case !hasPowerFault:
		o.text, o.advice = subject+" has no power failure", change
	case a.setup.Config.KeepMajority:
		o.text = subject + " keeps a healthy quorum, so the power never fails on all nodes"
		o.advice = a.placeOf("keep-majority") + ": remove the setting"
	case a.setup.Faults == nil && !a.cutsPowerOfMajority():
		o.text, o.advice = "the power never fails on a majority of the nodes", change
	default:
		return outcome{}
	}
	return o
}

func cutsPower(fault string) bool {
	return fault == powerFault || fault == faultname.DiskTorn || fault == faultname.DiskFsync
}

// cutsPowerOfMajority reports whether a power failure of the user's test may hit a majority.
func (a *attempt) cutsPowerOfMajority() bool {
	hitsMajority := func(target nemesis.Target) bool {
		for _, k := range a.userSpec.Capabilities.Kinds {
			if string(target) == "all-"+k.Name {
				return k.Votes && len(k.Nodes) >= topology.Majority(a.userSpec.Config.Nodes)
			}
		}
		return target == nemesis.All || target == nemesis.Majority ||
			topology.Minority(a.userSpec.Config.Nodes) == 0
	}
	if plan := a.userSpec.Schedule; plan != nil {
		return slices.ContainsFunc(plan.Steps,
			func(s nemesis.Step) bool { return cutsPower(s.Fault) && hitsMajority(s.Target) })
	}
	return slices.ContainsFunc(a.userSpec.Faults, func(f nemesis.Fault) bool {
		return cutsPower(f.Name()) && slices.ContainsFunc(f.Targets(), hitsMajority)
	})
}

// dataDir names the directories that disk faults affect, or returns "" if there are none.
func (a *attempt) dataDir() string {
	nodes := make([]sut.Node, a.userSpec.NodeCount())
	for i := range nodes {
		nodes[i] = sut.Node{ID: sut.NodeID(fmt.Sprint("n", i+1)), Addr: netip.IPv4Unspecified()}
	}
	var dirs []string
	for _, n := range nodes {
		if dir := a.userSpec.System.Command(n, nodes).DataDir; dir != "" && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return strings.Join(dirs, " or ")
}

func (a *attempt) dataAdvice() string {
	if len(a.userSpec.Capabilities.Kinds) > 0 {
		return a.placeInSystem("kinds") +
			": set node.data of each kind to the directory in which it keeps its data"
	}
	return cmp.Or(a.systemDocument().At("node").At("data").Position(), a.placeInSystem("node")) +
		": set node.data to the directory in which the store keeps its data"
}

func examineFsync(_ context.Context, a *attempt) (controlCriteria, error) {
	var incident plant.Incident
	if err := a.readJSON(plant.IncidentFile, &incident); err != nil || len(incident.Nodes) == 0 {
		return noIncident(), err
	}
	o := outcome{result: night.ControlMissed, advice: a.dataAdvice()}
	if incident.Writes == 0 && incident.Syncs == 0 {
		o.text = "no node wrote below " + a.dataDir() + " while clients worked"
		return withFixedOutcome(o), nil
	}
	h, err := history.ReadFile(filepath.Join(a.res.Dir, store.HistoryFile))
	if err != nil {
		return controlCriteria{}, err
	}
	faults := h.Faults()
	powerIndex := slices.IndexFunc(faults, func(f history.Fault) bool { return f.Installed })
	switch {
	case powerIndex < 0:
		return withFixedOutcome(tryAgain(undecided("the power failure did not take effect"))), nil
	case a.res.Checked.Verdict == check.Invalid:
		o = undecided("the run failed, but not because writes were lost")
	case !wroteBefore(h, faults[powerIndex].From):
		o = undecided("no write succeeded before the power failure, so there was nothing to lose")
	case incident.Syncs == 0:
		o.text = "no node synced a file below " + a.dataDir() + ", and no checker found a lost write"
	default:
		o.text = fmt.Sprintf("all nodes lost their writes below %s from the last %v, but no checker "+
			"found a lost write", a.dataDir(), (incident.To - incident.From).Round(time.Second))
		o.advice += "; if the directory is correct, choose a workload that reads its writes (" +
			a.placeOf("workload") + ")"
	}
	return controlCriteria{ifUnnoticed: tryAgain(o),
		concerns: func(row check.Result, f check.Finding) bool {
			return check.KindOf(row.Checker) == check.Safety && showsLoss(f, faults[powerIndex])
		}}, nil
}

// wroteBefore reports whether a write had succeeded by a time.
func wroteBefore(h *history.History, at time.Duration) bool {
	calls, _ := h.Calls() // the checkers have already parsed this history
	return slices.ContainsFunc(calls, func(c history.Call) bool {
		op := h.Invocation(&c)
		return c.Outcome == history.Ok && c.To < at && !op.OnlyReads()
	})
}

// showsLoss reports whether a violation of safety shows that a power failure lost data: responses
// after the power failure contradict responses before it, or something is missing afterwards. A
// finding of missing data with fewer than two operations need not cite one from before.
func showsLoss(f check.Finding, power history.Fault) bool {
	before := slices.ContainsFunc(f.Ops, func(op int64) bool { return op < power.Index })
	after := f.Time > power.From ||
		slices.ContainsFunc(f.Ops, func(op int64) bool { return op > power.Index })
	switch class.Class(f.Class) {
	case class.SavedEntriesLost, class.AcknowledgedEntriesLost:
		return true // traces show these at a restart, and the run has no other restart
	case class.LostWrite, class.LostElement, class.StateChanged, class.UnlikeReference:
		return after && (before || len(f.Ops) < 2)
	}
	return before && after
}
