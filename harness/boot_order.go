package harness

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// startFirst starts a node that has never served.
func startFirst(ctx context.Context, host cluster.Host) error {
	if h, ok := host.(cluster.Pod); ok {
		return h.StartFirst(ctx)
	}
	return host.Start(ctx)
}

// startDue starts the nodes that have waited for other nodes, once these are ready. A voter is
// ready when it has a leader, and any other node when it responds.
func (b *bootExits) startDue(ctx context.Context, statuses map[sut.NodeID]sut.Status) error {
	r := b.run
	isReady := func(id sut.NodeID) bool {
		st, responded := statuses[id]
		needsLeader := !r.system.Leaderless && r.system.Kinds.Of(id).Votes
		return responded && (st.Leader != "" || !needsLeader)
	}
	for _, n := range b.nodes {
		if n.awaits == nil {
			continue
		}
		if slices.ContainsFunc(n.awaits, func(id sut.NodeID) bool { return !isReady(id) }) {
			continue
		}
		n.awaits = nil
		err := startFirst(ctx, r.cluster.Host(n.id))
		if _, exited := errors.AsType[endedError](err); err != nil && !exited { // see bootExits.restart
			return err
		}
	}
	return nil
}

// started returns the reachable nodes, except those that still wait for others before they start.
func (b *bootExits) started() []sut.Node {
	return slices.DeleteFunc(b.run.system.Reachable(b.run.cluster.Nodes()), func(n sut.Node) bool {
		return slices.ContainsFunc(b.nodes, func(o *bootingNode) bool {
			return o.id == n.ID && o.awaits != nil
		})
	})
}

// cannotConnect matches the last log lines of a node that could not reach another node.
var cannotConnect = regexp.MustCompile(
	`(?i)connect|\bdial|unreachable|no servers? available|no such host`)

// withOrderAdvice adds advice to the error of a failed boot, if a node seems to have exited because
// a node of another kind was not up yet.
func withOrderAdvice(err error, spec cluster.Spec) error {
	boot, ok := errors.AsType[*BootError](err)
	kinds := capability.Of(spec.System).Kinds
	exitedWithoutPeer := ok && boot.Ended && cannotConnect.MatchString(boot.Tail)
	if !exitedWithoutPeer || len(kinds) < 2 {
		return err
	}
	advice := fmt.Sprintf("\nIf the kind %s can start only after another kind is ready, give it "+
		"\"after: [KIND]\" in the system file.", kinds.Of(boot.Node).Name)
	err = fmt.Errorf("%w%s", err, advice)
	boot.Text += advice // findings quote the BootError without its wrappers
	return err
}
