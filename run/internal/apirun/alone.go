package apirun

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut/topology"
	"github.com/raftcheck/raftcheck/harness/timeline"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// aloneReads finds out which reads followers answer from their own state. A follower that forwards
// a read should agree with the leader whatever its state is, so it must answer it while it is cut
// off. Of the reads that only the leader answers, it finds those that followers may forward.
type aloneReads struct {
	node string // the follower that is being asked
	// stop ends the reads, and returns their results by name. It is nil while none are under way.
	stop    func() map[string]aloneTrial
	results map[string]aloneResult // by name
}

// aloneResult is what a follower has done with a read while it was cut off.
type aloneResult int

const (
	undecided   aloneResult = iota
	answered                // it has accepted the read
	needsLeader             // it has given an error, or has waited for at least minForwardWait
)

// aloneTrial is a result with its record for the history.
type aloneTrial struct {
	result aloneResult
	api.Alone
}

// aloneRead is a read for a follower that is cut off.
type aloneRead struct {
	api.Request
	// want is the follower's response at the latest checkpoint, or nil if writes have followed it.
	want *api.Response
}

// minForwardWait is longer than a node takes to answer a read from its own state.
const minForwardWait = 300 * time.Millisecond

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
	if f.Action != "inject" || f.Outcome != "installed" || c.State().IsActing {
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

// readAlone begins to send a node the reads that no follower has answered alone yet, and those
// whose responses are known. A trial needs no evidence, so it only finds out which reads followers
// forward.
func (c *requests) readAlone(node string) {
	byName := map[string][]aloneRead{}
	for _, r := range c.API.CheckpointReads() {
		read := aloneRead{Request: r}
		isWanted := c.API.IsLeaderOnly(r.Name) && !c.System.OnlyLeader
		if c.goesToFollowers(r.Name) && !c.IsTrial {
			isWanted, read.want = true, c.knownResponse(r, node)
		}
		if isWanted && c.alone.results[r.Name] != answered || read.want != nil {
			byName[r.Name] = append(byName[r.Name], read)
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
	results := map[string]aloneTrial{} // guarded by mu
	for range min(len(byName), maxReadsAlone) {
		reader := c.NewReader(node)
		running.Go(func() {
			for name := range names {
				if ctx.Err() == nil {
					result := tryAlone(ctx, reader, node, byName[name])
					mu.Lock()
					results[name] = result
					mu.Unlock()
				}
			}
		})
	}
	c.alone.node, c.alone.stop = node, func() map[string]aloneTrial {
		cancel()
		running.Wait()
		return results
	}
}

// knownResponse returns the response of a node at the latest checkpoint, or nil if its state may
// have changed since. Unless writes are held, or the plan has them, one may be in flight.
func (c *requests) knownResponse(r api.Request, node string) *api.Response {
	read := c.decided[r.ID()]
	if read == nil || !c.holdsWrites && c.Client == nil || c.State().LastWrite > read.firstAt {
		return nil
	}
	reply, _ := read.ResponseOf(node)
	if !slices.Contains(reply.Nodes, node) || reply.Upgraded != c.upgraded[node] {
		return nil
	}
	return &reply.Response
}

// tryAlone finds out whether a node answers reads of one kind, and compares those whose responses
// are known.
func tryAlone(
	ctx context.Context, d harness.DirectReader, node string, reads []aloneRead,
) (t aloneTrial) {
	t.result, t.Latency = probeAlone(ctx, d, node, reads)
	t.Name, t.Answered = reads[0].Name, t.result == answered
	for _, r := range reads {
		if !t.Answered || t.Differs || r.want == nil {
			continue
		}
		done := d.Read(ctx, node, r.CheckpointOp())
		if done.Type != history.Ok || cmp.Or(done.ServedBy, node) != node {
			break
		}
		result, _ := api.ResultOf(&done)
		got := result.Limit(api.MaxCheckpointBody)
		if _, t.Differs = api.Diff(*r.want, got); !t.Differs && got.Unread == "" {
			t.Same = append(t.Same, r.Request)
		}
	}
	return t
}

// probeAlone sends a node the reads until it accepts one or gives an error. A refusal proves
// nothing, since it may say that the node has no leader.
func probeAlone(
	ctx context.Context, d harness.DirectReader, node string, reads []aloneRead,
) (_ aloneResult, latency time.Duration) {
	for _, r := range reads {
		began := time.Now()
		done := d.Read(ctx, node, r.Op(api.Read))
		switch result, _ := api.ResultOf(&done); {
		case done.Type != history.Ok && (ctx.Err() == nil || time.Since(began) >= minForwardWait):
			return needsLeader, 0
		case done.Type != history.Ok, done.ServedBy != "" && done.ServedBy != node:
			return undecided, 0
		case !result.Refused:
			return answered, done.Time - done.Start
		}
	}
	return undecided, 0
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
		c.alone.results[name] = cmp.Or(results[name].result, c.alone.results[name])
		err = errors.Join(err, c.Observe(api.AloneObservation, c.alone.node, results[name].Alone))
	}
	return err
}
