package timeline

import (
	"cmp"
	"regexp"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
)

// invalidAccess matches how the runtimes of Go, Java and Rust, sanitizers and the kernel report the
// use of a nil pointer or of an index out of range. It leaves out SIGBUS, which is how a mapped
// file reports an I/O error.
var invalidAccess = regexp.MustCompile(`\bruntime error: |NullPointerException|` +
	`IndexOutOfBoundsException|index out of bounds|out of range for slice|\b(SIG)?SEGV\b`)

// hadDamagedFiles applies to any crash on files that a fault damaged, since a store without
// checksums follows the pointers in its files. A custom disk fault may have damaged files too.
func (c *crash) hadDamagedFiles() (Cause, bool) {
	return c.diskFault(func(f *history.Fault) bool {
		if f.Custom {
			return f.Harms.Any(history.FailsDisk|history.ShortensFiles) && !f.Harms.Any(history.FillsDisk)
		}
		// The built-in faults that damage files also cut the node off, and end its process at the heal.
		return c.isDuring(f, history.ShortensFiles) ||
			c.isDuring(f, history.FailsDisk) && f.Harms.Any(history.CutsLinks)
	})
}

// hadDiskError applies to a crash after the disk failed or hung, since a store may stop on purpose
// then. It does not apply to an [invalidAccess], which shows that the store mishandled the error.
func (c *crash) hadDiskError() (Cause, bool) {
	if invalidAccess.MatchString(c.text) {
		return Itself, false
	}
	if cause, ok := c.diskFault(func(f *history.Fault) bool { return f.Harms.Any(breaksDisk) }); ok {
		return cause, true
	}
	// A disk that hangs explains an exit. It explains an alarm only if the process then exited by
	// itself, and the alarm did not precede the fault.
	x := cmp.Or(c.exit, c.exitAfter(c.node, c.at-c.slack))
	if x == nil || !x.BadDisk {
		return Itself, false
	}
	cause := c.activeFault(c.node, x.Op.Time, history.FailsDisk|history.SlowsDisk)
	culprit := cause
	for i, f := range c.During(Interval{x.Op.Time - diskSlack, x.Op.Time}) {
		if cause < 0 && f.Harms.Any(touchesDisk) && slices.Contains(f.Nodes, c.node) {
			culprit = i // no fault was active at the exit, but this one had just been healed
		}
	}
	beforeFault := culprit >= 0 && c.at < c.Faults[culprit].Asked
	gaveUp := !x.Killed && !beforeFault
	return cause, c.exit != nil || gaveUp
}

// diskFault returns the latest matching fault that hit the process.
func (c *crash) diskFault(matches func(*history.Fault) bool) (Cause, bool) {
	wasHit := c.wasHitByDiskFault()
	return c.lastFault(func(f *history.Fault) bool {
		restartedSince := slices.ContainsFunc(c.Exits, func(x Exit) bool {
			return x.Op.Node == c.node && f.To <= x.Op.Time && x.Op.Time < c.at-c.slack
		})
		// raftcheck cannot see which calls a custom fault hits.
		mayHaveHit := f.Custom && (c.exit == nil || c.at <= f.To)
		return matches(f) && !restartedSince && (wasHit || mayHaveHit)
	})
}

// wasHitByDiskFault reports whether the crash may follow from a failed call or a damaged file. That
// can take long: a store may fail to preallocate a file, and exit only when it needs that file.
func (c *crash) wasHitByDiskFault() bool {
	x := c.exit
	if x == nil {
		// The alarm may come from the current process, or from one that has just exited.
		return !c.diskWorked(c.at) || slices.ContainsFunc(c.Exits, func(x Exit) bool {
			justExited := x.Op.Node == c.node && c.at-c.slack <= x.Op.Time && x.Op.Time <= c.at
			return justExited && !x.DiskWorked
		})
	}
	_, outlived := c.OutlivedDiskError(c.node, c.at)
	isDeliberate := x.Code < 128 || x.Code == abortedCode || x.Code == 255 // 255 is exit(-1)
	return x.BadDisk || outlived && isDeliberate && !x.DiskWorked
}

// diskWorked reports whether it is known that no disk fault hit the process that ran at a time.
func (c *crash) diskWorked(at time.Duration) bool {
	if x := c.exitAfter(c.node, at); x != nil {
		return x.DiskWorked
	}
	return slices.ContainsFunc(c.workingDisks, func(o Observation) bool { return o.Op.Node == c.node })
}
