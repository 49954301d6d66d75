package run

import (
	"fmt"
	"slices"

	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/faultinfo/faultname"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
	"github.com/raftcheck/raftcheck/report/runreport"
	"github.com/raftcheck/raftcheck/run/settings"
)

const (
	// A run with fewer than manyWrites acknowledged writes gets no warning.
	manyWrites = 200
	// syncSlack is the factor by which a voter may sync less often than the clients' writes need. It
	// allows for writes that changed nothing, and for times in which the voter was down.
	syncSlack = 4
	// minEntryBytes is the least that a voter stores for a write. A voter that wrote less was down.
	minEntryBytes = 10
)

// describeUnsynced returns a warning if voters have hardly synced their disks while the cluster
// acknowledged many writes, or "". Each client waits for its write, so one sync can cover at most
// one write of each client. It also warns if the nodes have hardly written to their disks.
func describeUnsynced(h *history.History, r *runreport.Report) string {
	var writes, mostSyncs int64
	for op := range h.Ops.All() {
		isAcknowledged := op.Process.IsClient() && op.Type == history.Ok && !op.FromRead
		if isAcknowledged && !op.OnlyReads() {
			writes++
		}
	}
	if writes < manyWrites || h.Header.Planted != "" {
		return ""
	}
	if written, isKnown := totalWritten(r); isKnown && written < minEntryBytes*writes {
		return fmt.Sprintf("The nodes wrote only %s to node.data while the cluster acknowledged %d "+
			"writes. If the store keeps its log elsewhere, disk faults have missed it; raftcheck doctor "+
			"shows where the nodes write.", phrase.Count(int(written), "byte"), writes)
	}
	var nodes []string
	for _, u := range r.Usage {
		isVoter := slices.Contains(h.Header.Nodes, u.Node) && h.Header.Kinds.Of(u.Node).Votes
		tookPart := u.Written != nil && *u.Written >= minEntryBytes*writes
		hardlySynced := u.Syncs != nil && *u.Syncs*syncSlack*int64(r.Run.Concurrency) < writes
		if isVoter && tookPart && hardlySynced {
			nodes = append(nodes, u.Node)
			mostSyncs = max(mostSyncs, *u.Syncs)
		}
	}
	if nodes == nil {
		return ""
	}
	proof := settings.OnlySystem(settingsOf(h.Header))
	if h.Header.Kinds != nil {
		proof.Nodes = config.Default().Nodes // the file sets the number
	}
	proof.Faults = []string{faultname.DiskPower + ":target=all"}
	return fmt.Sprintf("%s hardly synced: %s while the cluster acknowledged %d writes. "+
		"A power failure may lose acknowledged writes. To find out: raftcheck test %s",
		phrase.List(nodes), phrase.Count(int(mostSyncs), "sync"), writes, settings.Arguments(proof))
}

// totalWritten returns how many bytes all nodes wrote to their data directories. That is known only
// in a run with disk faults.
func totalWritten(r *runreport.Report) (total int64, isKnown bool) {
	for _, u := range r.Usage {
		if u.Written != nil {
			total, isKnown = total+*u.Written, true
		}
	}
	return total, isKnown
}
