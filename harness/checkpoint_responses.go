package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/observe/api"
	"github.com/raftcheck/raftcheck/internal/timing"
)

// responseComparer sends the store's own reads at checkpoints, and records the responses.
type responseComparer struct {
	*run
	in       *interpreter
	comparer api.Comparer
	// lastWrite is the time of the latest write when the previous checkpoint was made; -1 before the
	// first checkpoint.
	lastWrite time.Duration
	// abandoned has the names of the reads that never agreed at an earlier checkpoint. They are not
	// sent again.
	abandoned map[string]bool
	// unsettled is set if the cluster failed to settle at a checkpoint. All later checkpoints but the
	// last are then skipped.
	unsettled bool
}

// planCheckpoints lets the plan ask for checkpoints, if the run sends the store's own requests.
func (r *run) planCheckpoints(in *interpreter, w *watcher) {
	if r.API == nil {
		return
	}
	c := &responseComparer{run: r, in: in, lastWrite: -1, abandoned: map[string]bool{}}
	r.responses = c
	in.script = r.API.Script
	in.checkpoints.compareNodes = func(ctx context.Context) error {
		if c.unsettled || len(in.crashedMembers()) > 0 {
			return nil
		}
		began := r.now()
		settled, err := r.settle(ctx, in, w, began, r.times().QuiescenceWait(), false)
		if err != nil || ctx.Err() != nil {
			return err
		}
		return c.compare(ctx, began, settled)
	}
}

// compare records the responses of a checkpoint that began at the time began.
func (c *responseComparer) compare(ctx context.Context, began time.Duration, settled bool) error {
	in := c.in
	record := api.Checkpoint{Began: began, NoWrites: in.lastWrite == c.lastWrite && !in.hasLeases,
		Leader: string(in.servingLeader(""))}
	c.lastWrite = in.lastWrite
	c.unsettled = !settled
	c.comparer.Begin(record.NoWrites)
	if !settled || in.tooManyCrashed() {
		record.Unsettled = true
		return in.observe(api.CheckpointObservation, "", record)
	}
	var reads []*repeatedRead
	for _, request := range c.API.CheckpointReads() {
		if !c.abandoned[request.Name] {
			reading := api.Reading{Request: request, MustBeAnswered: c.API.MustBeAnswered(request)}
			reads = append(reads, &repeatedRead{Reading: reading})
		}
	}
	if err := c.readUntilStable(ctx, reads); err != nil || ctx.Err() != nil {
		return err
	}
	var errs []error
	for _, read := range reads {
		errs = append(errs, in.observe(api.ReadingObservation, "", read.Reading))
		if !read.agrees {
			c.abandoned[read.Name] = true
		}
	}
	return errors.Join(append(errs, in.observe(api.CheckpointObservation, "", record))...)
}

// repeatedRead is a read that a checkpoint repeats until its result is certain.
type repeatedRead struct {
	api.Reading
	changedAt time.Duration // when the replies last changed
	agrees    bool          // two rounds in a row had the same replies, and nothing is wrong
}

// readUntilStable repeats each read until its replies agree, or have been wrong in the same way for
// so long that a lagging replica cannot explain it.
func (c *responseComparer) readUntilStable(ctx context.Context, reads []*repeatedRead) error {
	in, limit := c.in, c.times().CatchUpWait()
	mayBeComparedAgain := in.checkpoints.holdsWrites || in.script != nil
	// Let the store finish its background work, or the next checkpoint would report that as a change.
	if mayBeComparedAgain && c.API.Settle > 0 {
		end := in.lastWrite + c.API.Settle
		c.Stopwatch.Doing(timing.Waiting(c.API.Settle, "the store's background work"))
		if err := in.compareUntil(ctx, end, func() bool { return false }); err != nil {
			return err
		}
	}
	pending := slices.Clone(reads)
	stallLimit := timing.StallLimit(c.times().RecoveryLimit)
	if c.IsTrial {
		stallLimit = min(stallLimit, cmp.Or(c.system.ElectionTimeout, time.Second))
	}
	return in.compareUntil(ctx, in.now()+limit, func() bool {
		c.round(ctx, pending)
		pending = slices.DeleteFunc(pending, func(read *repeatedRead) bool { return read.agrees })
		i := slices.IndexFunc(pending, func(r *repeatedRead) bool { return r.Unchanged < stallLimit })
		if i >= 0 {
			c.Stopwatch.Doing(timing.Waiting(limit, "the responses to "+pending[i].Name+" to settle"))
		}
		crashedBeforeHeal := len(in.crashedMembers()) > 0 && !in.healed
		return i < 0 || crashedBeforeHeal
	})
}

// round sends each read to the nodes once, and compares the replies.
func (c *responseComparer) round(ctx context.Context, reads []*repeatedRead) {
	began, nodes := c.now(), c.in.survivors(c.in.serving)
	leader := string(c.in.servingLeader(""))
	if !slices.Contains(nodes, leader) && len(nodes) > 0 {
		leader = nodes[0] // the leader is unknown, so this node must forward the leader-only reads
	}
	replies := make([][]nodeReply, len(nodes)) // by node and read
	reader := c.in.readerOfNodes()
	var running sync.WaitGroup
	for i, node := range nodes {
		running.Go(func() { replies[i] = c.readNode(ctx, reader, node, leader, reads) })
	}
	running.Wait()
	for k, read := range reads {
		next := read.Reading
		next.Replies = nil
		for i := range nodes {
			if reply := replies[i][k]; reply.Nodes != nil {
				next.Add(reply.Reply)
				next.Sent, next.HTTP = cmp.Or(next.Sent, reply.sent), cmp.Or(next.HTTP, reply.http)
			}
		}
		switch change := next.ChangeSince(&read.Reading); {
		case read.changedAt == 0: // the first round
			read.changedAt = c.now()
		case change != "":
			read.changedAt, next.Changed = c.now(), change
		}
		next.Unchanged = max(began-read.changedAt, 0)
		read.Reading = next
		c.comparer.Record(&read.Reading)
	}
	for _, read := range reads {
		kind, _ := c.comparer.Compare(&read.Reading)
		read.agrees = kind == api.Agrees && read.Unchanged > 0
	}
}

// nodeReply is the reply of one node. It is zero if the node was not asked.
type nodeReply struct {
	api.Reply
	sent string
	http *api.HTTP
}

// slowError is the latency from which an error is probably a timeout.
const slowError = time.Second

// readNode sends the reads to a node. Calls for different nodes may overlap.
func (c *responseComparer) readNode(
	ctx context.Context, reader directReader, node, leader string, reads []*repeatedRead,
) []nodeReply {
	replies := make([]nodeReply, len(reads))
	onlyLeaderServes := c.system.OnlyLeader && !c.system.ReadsStandbys
	timeouts := map[string]history.Op{} // by name; the read would time out with other arguments too
	for k, read := range reads {
		if node != leader && !c.API.AnsweredBy(read.Name).HasFollowers(onlyLeaderServes) {
			continue
		}
		done, timedOut := timeouts[read.Name]
		if !timedOut {
			done = reader.read(ctx, c.in.clients, node, read.CheckpointOp())
		}
		if done.Type != history.Ok && done.Time-done.Start >= slowError {
			timeouts[read.Name] = done
		}
		// After a redirect, the response is that of another node.
		responder := cmp.Or(done.ServedBy, node)
		reply := api.Reply{Nodes: []string{responder}, Upgraded: c.in.upgraded[responder]}
		result, _ := api.ResultOf(&done)
		reply.Response = result.Response
		if done.Type != history.Ok {
			reply.Error = cmp.Or(done.Error, "no response")
		}
		replies[k] = nodeReply{reply, result.Sent, result.HTTP}
	}
	return replies
}
