package timeline

import (
	"cmp"

	"github.com/raftcheck/raftcheck/harness/history"
)

const (
	// breaksDisk is the harms after which a disk returns errors or wrong data.
	breaksDisk = history.FailsDisk | history.FillsDisk | history.ShortensFiles
	// touchesDisk is the harms during which a call to a disk may fail or hang.
	touchesDisk = breaksDisk | history.SlowsDisk | history.LosesData
	// stopsProcess is the harms that end a process.
	stopsProcess = history.EndsProcess | history.RestartsProcess
)

// faultsOf returns the faults of a history, with Harms set by [harmsOf]. harmless has the result of
// [isHarmless] for each fault.
func faultsOf(h *history.History) (faults []history.Fault, harmless []bool) {
	faults = h.Faults()
	for i := range faults {
		f := &faults[i]
		harmless = append(harmless, isHarmless(f.Name, f.Harms))
		f.Harms = harmsOf(f.Name, f.Harms)
		if f.Custom {
			f.Effects = nil // the nemesis sees only a part of what a custom fault does
		}
	}
	return faults, harmless
}

// harmsOf returns the harms of a fault: the effects that it is permitted to have. If the history
// declares none, they are looked up by the fault's name. The result is zero for a harmless fault.
func harmsOf(name string, declared history.Harms) history.Harms {
	return cmp.Or(declared, legacyHarms(name)) &^ history.HarmsNothing
}

// isHarmless reports whether a fault promises that a correct store works as usual. A fault that
// merely declares no harms, like those of other tools, is not harmless: it may do anything.
func isHarmless(name string, declared history.Harms) bool {
	return cmp.Or(declared, legacyHarms(name)) == history.HarmsNothing
}

// hasOnly reports whether h has at least one of the allowed harms, and no other harm.
func hasOnly(h, allowed history.Harms) bool { return h != 0 && h&^allowed == 0 }

// legacyHarms returns the harms of a fault in a history that was written before faults declared
// their harms, or zero for any other name. New faults are not added here.
func legacyHarms(name string) history.Harms {
	switch name {
	case "partition-leader", "partition-minority", "partition-halves", "partition-majority",
		"partition-ring", "partition-bridge", "partition-oneway", "partition-data",
		"partition-clients", "partition-all":
		return history.CutsLinks
	case "partition": // the example in FORMAT.md of released versions
		return history.CutsLinks
	case "pause", "freeze":
		return history.PausesProcess
	case "kill", "kill-all", "kill-loop", "stop":
		return history.EndsProcess
	case "rolling-restart", "upgrade":
		return history.RestartsProcess
	case "pause-slow":
		return history.PausesProcess | history.SlowsNode
	case "network-slow", "network-rate", "network-jam", "cpu":
		return history.SlowsNode
	case "network-loss", "network-reset", "messages-duplicate", "messages-reorder",
		"messages-late", "messages-loss":
		return history.DisturbsMessages
	case "network-chaos":
		return history.SlowsNode | history.DisturbsMessages
	case "network-flap", "messages-storm":
		return history.CutsLinks | history.DisturbsMessages
	case "clock-jump", "clock-rate-wall", "clock-strobe":
		return history.SetsWallClock
	case "clock-boot":
		return history.SetsWallClock | history.RestartsProcess
	case "clock-rate", "clock-rate-monotonic", "clock-leap":
		return history.SetsMonotonicClock
	case "clock-leader":
		return history.SetsMonotonicClock | history.CutsLinks
	case "disk-power", "disk-torn":
		return history.EndsProcess | history.LosesData
	case "disk-eio", "disk-fsync":
		return history.FailsDisk | history.LosesData
	case "disk-read":
		return history.FailsDisk
	case "disk-full":
		return history.FailsDisk | history.LosesData | history.FillsDisk
	case "disk-slow", "disk-stall":
		return history.SlowsDisk
	case "disk-flip":
		return history.FailsDisk | history.CutsLinks
	case "disk-truncate", "disk-empty", "disk-old", "disk-foreign":
		return history.FailsDisk | history.CutsLinks | history.ShortensFiles
	case "memory":
		return history.LimitsMemory
	case "membership-add", "membership-remove", "membership-replace", "membership-rotate",
		"membership-swap", "membership-exchange", "membership-crash", "membership-learner",
		"membership-demote", "membership-beside-dead", "membership-race":
		return history.ChangesMembers
	case "membership-transfer", "maintenance", "start-twice":
		return history.HarmsNothing
	case "reactive-leader-kill", "reactive-leader-cut", "reactive-leader-pause",
		"reactive-voter-kill", "reactive-commit-cut", "reactive-stale-follower",
		"reactive-leader-returns", "reactive-lost-heir":
		return history.EndsProcess | history.CutsLinks | history.PausesProcess
	case "reactive-config-kill":
		return history.EndsProcess | history.ChangesMembers
	case "start-elsewhere":
		return history.EndsProcess | history.CutsLinks | history.Misconfigures
	}
	return 0
}
