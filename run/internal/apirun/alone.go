package apirun

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// aloneReads finds out which reads followers answer from their own state. A follower that forwards
// a read always agrees with the leader, so it must first answer it while it is cut off.
type aloneReads struct {
	node string // the follower that is being asked
	// stop ends the reads, and returns their results by name. It is nil while none are under way.
	stop     func() map[string]bool
	answered map[string]bool // by name
}

// maxReadsAlone is how many reads a follower gets at once. It may hold those that it forwards.
const maxReadsAlone = 8

// faultEnded takes note of the result of an injection or a heal.
func (c *requests) faultEnded(op *history.Op) {
	var f timeline.FaultRecord
	if !f.Decode(op.Value, &f.Action, &f.Outcome, &f.Effects) {
		return
	}
	if f.Action == "heal" {
		c.quiet.healed(op.Time)
	}
	if f.Action != "inject" || f.Outcome != "installed" || c.State().IsActing || c.IsTrial {
		return
	}
	leader := c.State().Leader
	voters, _, survivors := c.Nodes()
	for _, node := range survivors {
		e := f.Effects[node]
		reachesNoLeader := topology.Of(voters).IsMajority(e.CutFrom) &&
			(leader == "" || slices.Contains(e.CutFrom, leader))
		if reachesNoLeader && !e.Repeated && !e.NoClients && e.Process == "" {
			c.readAlone(node)
			return
		}
	}
}

// readAlone begins to send a node the reads that no follower has answered alone yet.
func (c *requests) readAlone(node string) {
	byName := map[string][]api.Request{}
	for _, r := range c.API.CheckpointReads() {
		if c.goesToFollowers(r.Name) && !c.alone.answered[r.Name] {
			byName[r.Name] = append(byName[r.Name], r)
		}
	}
	names := make(chan string, len(byName))
	for _, name := range collect.SortedKeys(byName) {
		names <- name
	}
	close(names)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	var mu sync.Mutex
	results := map[string]bool{} // guarded by mu
	for range min(len(byName), maxReadsAlone) {
		reader := c.NewReader(node)
		running.Go(func() {
			for name := range names {
				if ctx.Err() == nil {
					answered := acceptsAny(ctx, reader, node, byName[name])
					mu.Lock()
					results[name] = answered
					mu.Unlock()
				}
			}
		})
	}
	c.alone.node, c.alone.stop = node, func() map[string]bool {
		cancel()
		running.Wait()
		return results
	}
}

// acceptsAny reports whether a node itself accepts one of the reads before it gives an error. A
// refusal proves nothing, since it may say that the node has no leader.
func acceptsAny(
	ctx context.Context, d harness.DirectReader, node string, reads []api.Request,
) bool {
	for _, r := range reads {
		done := d.Read(ctx, node, r.Op(api.Read))
		if done.Type != history.Ok || done.ServedBy != "" && done.ServedBy != node {
			return false
		}
		if result, _ := api.ResultOf(&done); !result.Refused {
			return true
		}
	}
	return false
}

// stopReadingAlone ends the reads of a follower that is cut off, and records their results. It must
// come before the next action of the nemesis, which may end the partition.
func (c *requests) stopReadingAlone() (err error) {
	if c.alone.stop == nil {
		return nil
	}
	results := c.alone.stop()
	c.alone.stop = nil
	for _, name := range collect.SortedKeys(results) {
		c.alone.answered[name] = results[name]
		record := api.Alone{Name: name, Answered: results[name]}
		err = errors.Join(err, c.Observe(api.AloneObservation, c.alone.node, record))
	}
	return err
}
