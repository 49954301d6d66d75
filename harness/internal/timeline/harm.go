package timeline

import "strings"

// harm is the set of effects that a fault can have on its target nodes.
type harm uint32

const (
	// ends: their processes end, and start again when the fault is healed.
	ends harm = 1 << iota
	// restarts: their processes end, and start again at once.
	restarts
	// pauses: their processes are suspended.
	pauses
	// cuts: some nodes or clients cannot reach them.
	cuts
	// slows: their links or processors are slow.
	slows
	// garbles: packets or messages get lost, or arrive twice or out of order.
	garbles
	// failsDisk: their disks answer with errors, or have damaged files.
	failsDisk
	// slowsDisk: their disks are slow.
	slowsDisk
	// losesData: something that they had written is missing on their disks from then on.
	losesData
	// shortensFiles: files lost their ends, which looks like writes that a crash cut short.
	shortensFiles
	// limitsMemory: they get little memory, and the kernel may end them.
	limitsMemory
	// setsWallClock: their wall clocks are wrong.
	setsWallClock
	// setsTimers: their monotonic clocks are wrong, and timeouts with them.
	setsTimers
	// changesMembers: they join or leave the cluster.
	changesMembers
	// fillsDisk: their disks refuse to store more, and keep what they have.
	fillsDisk
	// misconfigures: they are started with wrong settings, and may refuse to run.
	misconfigures

	// hitsDisk is any of the harms to a disk.
	hitsDisk = failsDisk | slowsDisk | losesData
)

// harms maps fault names to harms. A fault without an entry uses that of the first word of its
// name.
var harms = map[string]harm{
	"kill":            ends,
	"stop":            ends,
	"rolling":         restarts,
	"upgrade":         restarts,
	"start-twice":     0, // the first process keeps running
	"start-elsewhere": ends | cuts | misconfigures,
	"pause":           pauses,
	"pause-slow":      pauses | slows,
	"freeze":          pauses,
	"cpu":             slows,
	"memory":          limitsMemory,
	"partition":       cuts,
	"network-slow":    slows,
	"network-rate":    slows,
	"network-jam":     slows,
	"network-loss":    garbles,
	"network-chaos":   slows | garbles,
	"network-flap":    cuts | garbles,
	"network-reset":   garbles,
	"messages":        garbles,
	"messages-storm":  cuts | garbles,
	"clock-jump":      setsWallClock,
	"clock-strobe":    setsWallClock,
	"clock-rate-wall": setsWallClock,
	"clock-boot":      setsWallClock | restarts,
	"clock":           setsTimers,
	"clock-leader":    setsTimers | cuts,
	"disk-power":      ends | losesData,
	"disk-torn":       ends | losesData,
	"disk-fsync":      failsDisk | losesData,
	"disk-full":       failsDisk | losesData | fillsDisk,
	"disk-slow":       slowsDisk,
	"disk-stall":      slowsDisk,
	"disk-truncate":   failsDisk | cuts | shortensFiles,
	"disk-flip":       failsDisk | cuts,
	"disk-empty":      failsDisk | cuts | shortensFiles,
	"disk-old":        failsDisk | cuts | shortensFiles,
	"disk-foreign":    failsDisk | cuts | shortensFiles,
	"disk-read":       failsDisk,
	"disk":            failsDisk | losesData,
	"membership":      changesMembers,
	// The members stay; the leader hands over.
	"membership-transfer": 0,
	"maintenance":         0,
	"reactive":            ends | cuts | pauses,
	// All members are replaced first.
	"reactive-config-kill": ends | changesMembers,
}

// harmOf returns what a fault of that name can do.
func harmOf(fault string) harm {
	if h, known := harms[fault]; known {
		return h
	}
	first, _, _ := strings.Cut(fault, "-")
	return harms[first]
}

// is reports whether h has any of the given harms.
func (h harm) is(some harm) bool { return h&some != 0 }

// only reports whether h has at least one of the given harms, and no others.
func (h harm) only(these harm) bool { return h != 0 && h&^these == 0 }
