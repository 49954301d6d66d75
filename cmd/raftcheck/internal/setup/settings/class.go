package settings

import (
	"reflect"

	"github.com/raftcheck/raftcheck/harness/config"
)

// Class says where a setting comes from when the plan of a failure is repeated.
type Class int

const (
	// Experiment settings decide what happens to the store. A plan repeats them.
	Experiment Class = iota
	// Planning settings are the part of the experiment that only generates the steps of a plan. A plan
	// has those steps instead.
	Planning
	// Strictness settings decide how a run is checked. A run passes only if they are at least as
	// strict as when the failure showed.
	Strictness
	// Build settings name the programs under test, and Machine settings say where these run. Restored
	// state supplies neither.
	Build
	// Machine: see Build.
	Machine
)

// classes has each field of [config.Config] in exactly one class.
var classes = map[Class][]string{
	Experiment: {"Nodes", "Workload", "Seed", "TimeLimit", "Rate", "Load", "Concurrency", "OpTimeout",
		"SystemOptions", "CrashStates", "CrashPoints", "Control"},
	Planning: {"Faults", "Plan", "Quiet", "FaultInterval", "FaultDuration", "LongFault", "Overlap",
		"KeepMajority", "OnEvents", "Event", "Paced", "SeedDrawn"},
	Strictness: {"Reads", "Consistency", "Waive", "BootLimit", "RecoveryLimit", "RecoveryLimitFixed",
		"AvailabilityLimit", "AvailabilityLimitFixed", "CheckLimit", "NodeLogLimit"},
	Build: {"System", "SystemSpec", "SystemFiles", "Image", "Binary", "Dockerfile", "UpgradeTo",
		"Fake"},
	Machine: {"Runtime", "Store", "Keep", "Secrets"},
}

// Take returns cfg with the values that from has for the settings of some classes. It shares their
// maps and slices with from.
func Take(cfg, from config.Config, of ...Class) config.Config {
	to, source := reflect.ValueOf(&cfg).Elem(), reflect.ValueOf(from)
	for _, class := range of {
		for _, name := range classes[class] {
			to.FieldByName(name).Set(source.FieldByName(name))
		}
	}
	return cfg
}
