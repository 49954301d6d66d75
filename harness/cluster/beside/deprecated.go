package beside

import "github.com/raftcheck/raftcheck/harness/cluster"

// Hand is the former name of Host.
//
// Deprecated: use [Host].
type Hand = Host

// Blame records in x whether the harness caused the exit, with a signal or with a disk fault. The
// argument by is the signal that the harness sent, or empty. An exit code of -1 means unknown.
//
// Deprecated: Blame does not support nodes that a wrapper process starts. The runtimes of this
// module do not use it.
func (h *Host) Blame(x *cluster.Exit, by cluster.Signal) {
	x.BadDisk = h.DiskExcuses(x.At)
	x.Actions.DiskBroken = x.BadDisk
	x.Actions.Killed, x.Actions.Terminated = by == cluster.Kill, by == cluster.Term
	x.Terminated = by == cluster.Term && x.Code != KilledCode
	killed := by != "" && (x.Code == KilledCode || x.Code == -1)
	x.Asked = killed || x.Terminated || x.BadDisk
}
