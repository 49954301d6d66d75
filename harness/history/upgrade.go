package history

import "encoding/json"

// Upgrade converts an operation of version 1, in which a fault may leave its harms to its name. A
// [Reader] calls it. It returns other operations as they are.
func Upgrade(op Op) Op {
	if op.Process != Nemesis {
		return op
	}
	harms := harmsByName(op.F)
	var fields map[string]json.RawMessage
	if harms == 0 || op.Value != nil && json.Unmarshal(op.Value, &fields) != nil {
		return op
	}
	if declared, ok := fields["harms"]; ok && string(declared) != "null" {
		return op
	}
	if fields == nil {
		fields = map[string]json.RawMessage{}
	}
	fields["harms"], _ = harms.MarshalJSON() // names can be encoded
	op.Value, _ = json.Marshal(fields)       // they were decoded from JSON
	return op
}

// harmsByName returns the harms that version 1 gives to a fault that declares none, or zero
// for any other name. New faults are not added here.
func harmsByName(name string) Harms {
	switch name {
	case "partition-leader", "partition-minority", "partition-halves", "partition-majority",
		"partition-ring", "partition-bridge", "partition-oneway", "partition-data",
		"partition-clients", "partition-all":
		return CutsLinks
	case "partition": // the example in FORMAT.md of released versions
		return CutsLinks
	case "pause", "freeze":
		return PausesProcess
	case "kill", "kill-all", "kill-loop", "stop":
		return EndsProcess
	case "rolling-restart", "upgrade":
		return RestartsProcess
	case "pause-slow":
		return PausesProcess | SlowsNode
	case "network-slow", "network-rate", "network-jam", "cpu":
		return SlowsNode
	case "network-loss", "network-reset", "messages-duplicate", "messages-reorder",
		"messages-late", "messages-loss":
		return DisturbsMessages
	case "network-chaos":
		return SlowsNode | DisturbsMessages
	case "network-flap", "messages-storm":
		return CutsLinks | DisturbsMessages
	case "clock-jump", "clock-rate-wall", "clock-strobe":
		return SetsWallClock
	case "clock-boot":
		return SetsWallClock | RestartsProcess
	case "clock-rate", "clock-rate-monotonic", "clock-leap":
		return SetsMonotonicClock
	case "clock-leader":
		return SetsMonotonicClock | CutsLinks
	case "disk-power", "disk-torn":
		return EndsProcess | LosesData
	case "disk-eio", "disk-fsync":
		return FailsDisk | LosesData
	case "disk-read":
		return FailsDisk
	case "disk-full":
		return FailsDisk | LosesData | FillsDisk
	case "disk-slow", "disk-stall":
		return SlowsDisk
	case "disk-flip":
		return FailsDisk | CutsLinks
	case "disk-truncate", "disk-empty", "disk-old", "disk-foreign":
		return FailsDisk | CutsLinks | ShortensFiles
	case "memory":
		return LimitsMemory
	case "membership-add", "membership-remove", "membership-replace", "membership-rotate",
		"membership-swap", "membership-exchange", "membership-crash", "membership-learner",
		"membership-demote", "membership-beside-dead", "membership-race":
		return ChangesMembers
	case "membership-transfer", "maintenance", "start-twice":
		return HarmsNothing
	case "reactive-leader-kill", "reactive-leader-cut", "reactive-leader-pause",
		"reactive-voter-kill", "reactive-commit-cut", "reactive-stale-follower",
		"reactive-leader-returns", "reactive-lost-heir":
		return EndsProcess | CutsLinks | PausesProcess
	case "reactive-config-kill":
		return EndsProcess | ChangesMembers
	case "start-elsewhere":
		return EndsProcess | CutsLinks | Misconfigures
	}
	return 0
}
