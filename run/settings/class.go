package settings

import (
	"reflect"

	"github.com/raftcheck/raftcheck/harness/config"
)

// Class groups settings by their role. When the saved plan of a failure is run again, the class
// decides whether a setting comes from the saved plan or from the current command.
type Class int

const (
	// Experiment settings decide what happens to the store. They are saved with a plan, and restored
	// with it.
	Experiment Class = iota
	// Planning settings only control how the steps of a plan are generated. A saved plan has the
	// steps, so it does not need them.
	Planning
	// Strictness settings decide how a run is checked. A valid run counts towards a fix only if they
	// are at least as strict as in the run that failed.
	Strictness
	// Build settings name the programs under test. They never come from saved state.
	Build
	// Machine settings say where the programs run. They never come from saved state either.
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
		"Fake", "SuiteSystem", "SuiteWorkload"},
	Machine: {"Runtime", "Store", "Keep", "Secrets"},
}

// Take returns cfg with all settings of the given classes copied from another configuration. The
// copy is shallow: maps and slices are shared.
func Take(cfg, from config.Config, of ...Class) config.Config {
	to, source := reflect.ValueOf(&cfg).Elem(), reflect.ValueOf(from)
	for _, class := range of {
		for _, name := range classes[class] {
			to.FieldByName(name).Set(source.FieldByName(name))
		}
	}
	return cfg
}
