package beside

import "github.com/raftcheck/raftcheck/harness/cluster"

// Hand is the former name of Host.
//
// Deprecated: use [Host].
type Hand = Host

// Blame sets whether the harness caused an exit: with the signal by, which may be empty, or through
// the disk. An exit code of -1 means unknown.
//
// Deprecated: it does not support launchers. The runtimes of this module do not use it.
func (h *Host) Blame(x *cluster.Exit, by cluster.Signal) {
	x.BadDisk = h.DiskExcuses(x.At)
	x.Actions.DiskBroken = x.BadDisk
	x.Actions.Killed, x.Actions.Terminated = by == cluster.Kill, by == cluster.Term
	x.Terminated = by == cluster.Term && x.Code != KilledCode
	killed := by != "" && (x.Code == KilledCode || x.Code == -1)
	x.Asked = killed || x.Terminated || x.BadDisk
}
