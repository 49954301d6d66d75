package timeline

import "github.com/raftcheck/raftcheck/harness/history"

const (
	// breaksDisk is the harms after which a disk returns errors or wrong data.
	breaksDisk = history.FailsDisk | history.FillsDisk | history.ShortensFiles
	// touchesDisk is the harms during which a call to a disk may fail or hang.
	touchesDisk = breaksDisk | history.SlowsDisk | history.LosesData
	// stopsProcess is the harms that end a process.
	stopsProcess = history.EndsProcess | history.RestartsProcess
)

// faultsOf returns the faults of a history, with zero Harms for a harmless fault. harmless says
// which faults promise that a correct store works as usual. A fault that merely declares no harms,
// like those of other tools, is not harmless: it may do anything.
func faultsOf(h *history.History) (faults []history.Fault, harmless []bool) {
	faults = h.Faults()
	for i := range faults {
		f := &faults[i]
		harmless = append(harmless, f.Harms == history.HarmsNothing)
		f.Harms &^= history.HarmsNothing
		if f.Custom {
			f.Effects = nil // the nemesis sees only a part of what a custom fault does
		}
	}
	return faults, harmless
}

// hasOnly reports whether h has at least one of the allowed harms, and no other harm.
func hasOnly(h, allowed history.Harms) bool { return h != 0 && h&^allowed == 0 }
