package explore

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/nemesis"
)

// faultClass is a set of faults that break nodes in a similar way. A run chooses classes and not
// faults, so that the eight clock faults do not crowd out the two faults that slow disks.
type faultClass []nemesis.Fault

// failpointClass is the fault class of the faults that hit a disk failpoint. A store has hundreds
// of failpoints and a step tries only one failpoint, so half of the runs have this fault class in
// addition.
const failpointClass = "point"

// failpointFaults lists the faults of the class failpointClass.
var failpointFaults = []string{
	faultname.DiskPointCrash, faultname.DiskPointFail, faultname.DiskPointHang,
}

// classOf returns the name of the fault class of f. That is its family, except where the faults
// of a family do very different harm.
func classOf(f nemesis.Fault) string {
	switch family, harms := f.Family(), harmsOf(f); {
	case family == "process" && harms.Any(history.PausesProcess):
		return "hang"
	case slices.Contains(failpointFaults, f.Name()):
		return failpointClass
	case family == "disk" && harms.Any(history.EndsProcess):
		return "power"
	case family == "disk" && harms.Any(history.SlowsDisk), family == "resources":
		return "slowness"
	case family == "membership", family == "maintenance":
		return "operator"
	default:
		return family
	}
}

// chooseFaultClasses returns the fault classes of a run: a class with a single usual fault, since
// these faults find most bugs; in half of the runs the failpoint class; and one to four random
// classes. A run has no other faults, since some bugs show only if no other fault cures or hides
// them.
func (b *runBuilder) chooseFaultClasses(faults []nemesis.Fault) (chosen []faultClass) {
	all, usual := map[string]faultClass{}, faultClass{}
	for _, f := range faults {
		all[classOf(f)] = append(all[classOf(f)], f)
		if nemesis.IsUsual(f) {
			usual = append(usual, f)
		}
	}
	if len(usual) > 0 {
		chosen = append(chosen, faultClass{oneOf(b.rng, usual...)})
	}
	if points := all[failpointClass]; len(points) > 0 && oneIn(b.rng, 2) {
		chosen = append(chosen, points)
	}
	names := slices.Sorted(maps.Keys(all))
	for _, i := range b.rng.Perm(len(names))[:min(1+b.rng.IntN(4), len(names))] {
		chosen = append(chosen, all[names[i]])
	}
	return chosen
}

func harmsOf(f nemesis.Fault) history.Harms {
	if declared, ok := f.(interface{ Harms() history.Harms }); ok {
		return declared.Harms()
	}
	return 0
}

func changesMembers(f nemesis.Fault) bool { return harmsOf(f).Any(history.ChangesMembers) }
