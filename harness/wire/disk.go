package wire

import (
	"context"
	"path"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/launcher"
)

// GateSocket is an abstract socket in the network namespace that a node shares with its agent. The
// launcher, a program that runs before the node's own, connects to it and waits until the disk is
// mounted. In the names of this package, "gate" means that launcher.
const GateSocket = "@raftcheck-gate"

// GateCommand returns the command with which a node's container starts the launcher. libraries
// lists the agent's libraries if the agent is not a static program.
func GateCommand(dataDir string, libraries []string) []string {
	entry := path.Join(dataDir, launcher.EntryFile)
	if len(libraries) == 0 {
		return []string{entry}
	}
	program := path.Join(dataDir, launcher.ProgramFile)
	return []string{entry, "--library-path", path.Dir(entry), program}
}

// DiskArgs are the arguments of OpDiskOpen and OpDiskMount.
type DiskArgs struct {
	// Backing is the directory with the node's files, as the agent sees it.
	Backing string `json:"backing,omitempty"`
	// Wipe empties Backing first.
	Wipe bool `json:"wipe,omitempty"`
	// Libraries lists the agent's loader and then its libraries, separated by colons. They are copied
	// with the launcher, because the node's file system may have other versions or none. Libraries is
	// empty if the agent is statically linked.
	Libraries string `json:"libraries,omitempty"`
	// Target is the data directory, as the node sees it.
	Target string `json:"target,omitempty"`
	// Here mounts the disk in the agent's own mount namespace, for a node that starts in a copy of
	// it. Otherwise the node has its own mount namespace and its launcher waits on [GateSocket].
	Here bool `json:"here,omitempty"`
	// HasGate is set if the node's container already has the launcher, so that it need not be copied
	// into Backing.
	HasGate bool `json:"has_gate,omitempty"`
}

// DiskFaults is the set of faults of a disk. The zero value is a healthy disk.
type DiskFaults struct {
	// Read and Write make reads and writes fail with EIO.
	Read  bool `json:"read,omitempty"`
	Write bool `json:"write,omitempty"`
	// Sync makes a sync fail with EIO if there are unsynced changes. These are never written, even by
	// later syncs that succeed, unless the data changes again.
	Sync bool `json:"sync,omitempty"`
	// Full makes calls that need space fail with ENOSPC. With Copies, overwriting needs space, too,
	// as on copy-on-write file systems.
	Full   bool `json:"full,omitempty"`
	Copies bool `json:"copies,omitempty"`
	// Reverts makes a failed sync discard the unwritten changes immediately. Otherwise they can still
	// be read until the power fails.
	Reverts bool `json:"reverts,omitempty"`
	// SyncDelay is added to the duration of each fsync; see also [Stall].
	SyncDelay time.Duration `json:"sync_delay_ns,omitempty"`
	// IgnoresSync makes syncs succeed without making anything durable. No store can survive that, so
	// only a positive control sets it.
	IgnoresSync bool `json:"ignores_sync,omitempty"`
}

// Stall is the SyncDelay of a disk on which no fsync returns until the disk is healed.
const Stall = 24 * time.Hour

// DiskResult is the state of a disk. Its counts only grow.
type DiskResult struct {
	// Ills holds the active faults.
	Ills DiskFaults `json:"ills"`
	// The numbers of writes, syncs, injected errors and delayed syncs.
	Writes  uint64 `json:"writes"`
	Syncs   uint64 `json:"syncs"`
	Errors  uint64 `json:"errors"`
	Delayed uint64 `json:"delayed"`
}

// The file systems that a disk can imitate when the power fails.
const (
	Ext4  = "ext4"
	XFS   = "xfs"
	Btrfs = "btrfs"
)

// FileSystems lists the file systems that a disk can imitate.
func FileSystems() []string { return []string{Ext4, XFS, Btrfs} }

// CrashArgs describe when and how the power fails.
type CrashArgs struct {
	// Patience is the timeout of the wait for unsynced changes, which gives the power failure
	// something to lose. When it expires, the power fails anyway.
	Patience time.Duration `json:"patience_ns"`
	// Torn waits for a write instead; only a part of it, chosen from Seed, reaches the disk.
	Torn bool   `json:"torn,omitempty"`
	Seed uint64 `json:"seed,omitempty"`
	// Names waits until a file was created, renamed or removed, and then for After more calls that
	// change or sync something.
	Names bool `json:"names,omitempty"`
	After int  `json:"after,omitempty"`
	// Sync waits until the node syncs a file. That sync takes this long, and the power fails at its
	// end.
	Sync time.Duration `json:"sync_ns,omitempty"`
	// FileSystem is one of [FileSystems]; empty for ext4. They differ in which names of files a sync
	// makes durable.
	FileSystem string `json:"fs,omitempty"`
}

// CrashResult describes what a power failure undid. The node's processes were killed.
type CrashResult struct {
	// Bytes counts the unsynced bytes in Files files, and Entries the unsynced changes of
	// directories. All were undone. Torn is the number of bytes left of a torn write.
	Bytes   int64 `json:"bytes"`
	Files   int   `json:"files"`
	Entries int   `json:"entries"`
	Torn    int   `json:"torn,omitempty"`
	// Killed is the number of processes that were killed.
	Killed int `json:"killed"`
	// Took is the time from the power failure until the disk was ready again.
	Took time.Duration `json:"took_ns"`
	// SyncfsUnseen is set if the agent could not observe calls of sync and syncfs, so that such calls
	// made nothing durable.
	SyncfsUnseen bool `json:"syncfs_unseen,omitempty"`
}

// DiskCopy is a point-in-time copy of all files of a node, in the agent's own format.
type DiskCopy struct {
	Packed []byte `json:"packed"`
}

// MaxCopy bounds the length of Packed, so that it fits into a line.
const MaxCopy = MaxMessage / 2

// DamageArgs describe how to damage a node's files. Kind is "flip" (one bit), "truncate" (one
// file), "empty" (remove all files) or "replace" (with the files in Copy). Seed chooses the file
// and the offset.
type DamageArgs struct {
	Kind string    `json:"kind"`
	Seed uint64    `json:"seed"`
	Copy *DiskCopy `json:"copy,omitempty"`
}

// DamageResult describes the damage to a file. If all files were removed or replaced, its name is
// ".", and Offset is the size of the new files.
type DamageResult struct {
	File   string `json:"file"`
	Offset int64  `json:"offset"`
	Size   int64  `json:"size_bytes"`
}

// DiskOpen creates a disk on top of the backing directory, and copies the launcher there. If the
// machine does not support disk faults, the node uses the plain directory, and later calls that
// inject disk faults return the reason.
func (c *Client) DiskOpen(ctx context.Context, args DiskArgs) error {
	return c.Call(ctx, OpDiskOpen, args, nil)
}

// DiskMount mounts the disk at the node's data directory, for its next start or while its launcher
// waits. If the machine does not support disk faults, the node sees the plain directory.
func (c *Client) DiskMount(ctx context.Context, args DiskArgs) error {
	return c.Call(ctx, OpDiskMount, args, nil)
}

// DiskSet replaces the faults of the disk.
func (c *Client) DiskSet(ctx context.Context, faults DiskFaults) (DiskResult, error) {
	return call[DiskResult](ctx, c, OpDiskSet, faults)
}

// Disk returns the state of the disk.
func (c *Client) Disk(ctx context.Context) (DiskResult, error) {
	return call[DiskResult](ctx, c, OpDisk, nil)
}

// DiskCrash kills the node and undoes its unsynced changes.
func (c *Client) DiskCrash(ctx context.Context, args CrashArgs) (CrashResult, error) {
	return call[CrashResult](ctx, c, OpDiskCrash, args)
}

// DiskCopy copies all files of a node, which may be running.
func (c *Client) DiskCopy(ctx context.Context) (DiskCopy, error) {
	return call[DiskCopy](ctx, c, OpDiskCopy, nil)
}

// DiskDamage damages a file of a stopped node, or replaces all its files.
func (c *Client) DiskDamage(ctx context.Context, args DamageArgs) (DamageResult, error) {
	return call[DamageResult](ctx, c, OpDiskDamage, args)
}

// DiskRestore undoes the damage, and everything that the node has changed since.
func (c *Client) DiskRestore(ctx context.Context) (DiskResult, error) {
	return call[DiskResult](ctx, c, OpDiskRestore, nil)
}
