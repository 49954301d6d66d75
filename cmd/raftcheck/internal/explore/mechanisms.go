package explore

import (
	"maps"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/faultname"
	"github.com/raftcheck/raftcheck/nemesis"
)

// mechanism is a set of faults that break nodes in a similar way. A run draws mechanisms and not
// faults, so that the eight faults of clocks do not crowd out the two faults of slow disks.
type mechanism []nemesis.Fault

// atPoints is the mechanism of the faults that strike at a point of the disk. A store has hundreds
// of points and a step tries only one point, so half of the runs have this mechanism in addition.
const atPoints = "point"

// failpointFaults lists the faults of the class atPoints.
var failpointFaults = []string{
	faultname.DiskPointCrash, faultname.DiskPointFail, faultname.DiskPointHang,
}

// mechanismOf returns the name of the mechanism of f. That is its family, except where the faults
// of a family do very different harm.
func mechanismOf(f nemesis.Fault) string {
	switch family, harms := f.Family(), harmsOf(f); {
	case family == "process" && harms.Any(history.PausesProcess):
		return "hang"
	case slices.Contains(failpointFaults, f.Name()):
		return atPoints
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

// drawMechanisms returns one of the usual faults, which find most bugs, and one to four mechanisms.
// A run does without all others: some bugs show only if no other fault cures or hides them.
func (d *draft) drawMechanisms(faults []nemesis.Fault) (drawn []mechanism) {
	all, usual := map[string]mechanism{}, mechanism{}
	for _, f := range faults {
		all[mechanismOf(f)] = append(all[mechanismOf(f)], f)
		if nemesis.IsUsual(f) {
			usual = append(usual, f)
		}
	}
	if len(usual) > 0 {
		drawn = append(drawn, mechanism{oneOf(d.rng, usual...)})
	}
	if points := all[atPoints]; len(points) > 0 && oneIn(d.rng, 2) {
		drawn = append(drawn, points)
	}
	names := slices.Sorted(maps.Keys(all))
	for _, i := range d.rng.Perm(len(names))[:min(1+d.rng.IntN(4), len(names))] {
		drawn = append(drawn, all[names[i]])
	}
	return drawn
}

func harmsOf(f nemesis.Fault) history.Harms {
	if declared, ok := f.(interface{ Harms() history.Harms }); ok {
		return declared.Harms()
	}
	return 0
}

func changesMembers(f nemesis.Fault) bool { return harmsOf(f).Any(history.ChangesMembers) }
