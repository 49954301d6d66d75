package timeline

import (
	"strings"

	"github.com/raftcheck/raftcheck/harness/history"
)

// Harm is what a fault can do to the nodes that it names, as a set.
type Harm uint32

const (
	// Ends: their processes end, and start again when the fault is healed.
	Ends Harm = 1 << iota
	// Restarts: their processes end, and start again at once.
	Restarts
	// Pauses: their processes are suspended.
	Pauses
	// Cuts: some nodes or clients cannot reach them.
	Cuts
	// Slows: their links or processors are slow.
	Slows
	// Garbles: packets or messages get lost, or arrive twice or out of order.
	Garbles
	// FailsDisk: their disks answer with errors, or have damaged files.
	FailsDisk
	// SlowsDisk: their disks are slow.
	SlowsDisk
	// LosesData: something that they had written is missing on their disks from then on.
	LosesData
	// ShortensFiles: files lost their ends, which looks like writes that a crash cut short.
	ShortensFiles
	// LimitsMemory: they get little memory, and the kernel may end them.
	LimitsMemory
	// SetsWallClock: their wall clocks are wrong.
	SetsWallClock
	// SetsTimers: their monotonic clocks are wrong, and timeouts with them.
	SetsTimers
	// ChangesMembers: they join or leave the cluster.
	ChangesMembers
	// FillsDisk: their disks refuse to store more, and keep what they have.
	FillsDisk
	// Misconfigures: they are started with wrong settings, and may refuse to run.
	Misconfigures

	// HitsDisk is any of the harms to a disk.
	HitsDisk = FailsDisk | SlowsDisk | LosesData
)

// harms has the faults by name. A family stands for those of its faults that have no entry.
var harms = map[string]Harm{
	"kill":            Ends,
	"stop":            Ends,
	"rolling":         Restarts,
	"upgrade":         Restarts,
	"start-elsewhere": Ends | Cuts | Misconfigures,
	"pause":           Pauses,
	"pause-slow":      Pauses | Slows,
	"freeze":          Pauses,
	"cpu":             Slows,
	"memory":          LimitsMemory,
	"partition":       Cuts,
	"network-slow":    Slows,
	"network-rate":    Slows,
	"network-jam":     Slows,
	"network-loss":    Garbles,
	"network-chaos":   Slows | Garbles,
	"network-flap":    Cuts | Garbles,
	"network-reset":   Garbles,
	"messages":        Garbles,
	"messages-storm":  Cuts | Garbles,
	"clock-jump":      SetsWallClock,
	"clock-strobe":    SetsWallClock,
	"clock-rate-wall": SetsWallClock,
	"clock-boot":      SetsWallClock | Restarts,
	"clock":           SetsTimers,
	"clock-leader":    SetsTimers | Cuts,
	"disk-power":      Ends | LosesData,
	"disk-torn":       Ends | LosesData,
	"disk-fsync":      FailsDisk | LosesData,
	"disk-full":       FailsDisk | LosesData | FillsDisk,
	"disk-slow":       SlowsDisk,
	"disk-stall":      SlowsDisk,
	"disk-truncate":   FailsDisk | Cuts | ShortensFiles,
	"disk-flip":       FailsDisk | Cuts,
	"disk-empty":      FailsDisk | Cuts | ShortensFiles,
	"disk-old":        FailsDisk | Cuts | ShortensFiles,
	"disk-foreign":    FailsDisk | Cuts | ShortensFiles,
	"disk-read":       FailsDisk,
	"disk":            FailsDisk | LosesData,
	"membership":      ChangesMembers,
	// The members stay; the leader hands over.
	"membership-transfer": 0,
	"maintenance":         0,
	"reactive":            Ends | Cuts | Pauses,
	// All members are replaced first.
	"reactive-config-kill": Ends | ChangesMembers,
}

// HarmOf returns what a fault of that name can do.
func HarmOf(fault string) Harm {
	if h, known := harms[fault]; known {
		return h
	}
	family, _, _ := strings.Cut(fault, "-")
	return harms[family]
}

// Is reports whether h has some of these.
func (h Harm) Is(some Harm) bool { return h&some != 0 }

// Only reports whether h has some of these, and nothing else.
func (h Harm) Only(these Harm) bool { return h != 0 && h&^these == 0 }

// Attempted returns all harm that the faults of a run were meant to do, whatever became of them.
func Attempted(h *history.History) (all Harm) {
	for op := range h.Ops.Others() {
		if op.Process == history.Nemesis {
			all |= HarmOf(op.F)
		}
	}
	return all
}
