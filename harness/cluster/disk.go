package cluster

import (
	"context"

	"github.com/raftcheck/raftcheck/harness/wire"
)

// DiskFaults is the set of faults of a disk.
type DiskFaults = wire.DiskFaults

// DiskCounts counts the operations of a disk. The counts only grow.
type DiskCounts struct{ Writes, Syncs, Errors, Delayed uint64 }

// PowerFailure describes when and how the power fails.
type PowerFailure = wire.CrashArgs

// PowerLost describes the unsynced data that a power failure discarded.
type PowerLost = wire.CrashResult

// Damage describes the damage to a file: a changed byte or a missing end. It may also say that all
// files are gone or replaced.
type Damage = wire.DamageResult

// DiskCopy is a copy of all files of a node.
type DiskCopy = wire.DiskCopy

// DiskCopier gives nodes old files, or the files of other nodes. It needs a [Spec] with Disk.
type DiskCopier interface {
	// CopyDisk returns a consistent snapshot of all files. The node may be running.
	CopyDisk(ctx context.Context) (DiskCopy, error)
	// ReplaceDisk replaces all files of a node that is Gone by the files of a copy, which may be
	// another node's. It is one of the kinds of damage that [DiskBreaker] describes.
	ReplaceDisk(ctx context.Context, files DiskCopy) (Damage, error)
}

// DiskBreaker injects disk faults. It needs a [Spec] with Disk.
type DiskBreaker interface {
	// BreakDisk replaces the faults of the disk, and returns its counts. The zero DiskFaults heals
	// the disk. Until then, the node is allowed to exit.
	BreakDisk(ctx context.Context, faults DiskFaults) (DiskCounts, error)
	// DiskCounts returns the current counts of the disk.
	DiskCounts(ctx context.Context) (DiskCounts, error)
	// FailPower kills the node's process, and undoes everything that it had not synced.
	FailPower(ctx context.Context, failure PowerFailure) (PowerLost, error)
	// DamageDisk damages the files of a node that is [Gone]. kind is "flip" to invert one bit,
	// "truncate" to shorten one file, or "empty" to remove all files. Until RestoreDisk, the node
	// is allowed to exit.
	DamageDisk(ctx context.Context, kind string, seed uint64) (Damage, error)
	// RestoreDisk undoes the damage, if there is any. The node must be [Gone]. All writes since the
	// damage are lost, so the node must not have acknowledged any of them to a client.
	RestoreDisk(ctx context.Context) error
}
