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
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// BeginWork records the responses before the first write, since the first few writes may already
// bring a small store into its final state.
func (c *requests) BeginWork(ctx context.Context) (err error) {
	if c.IsTrial {
		return nil
	}
	_, serving, _ := c.Nodes()
	reads, leader := c.reads(), cmp.Or(c.State().Leader, serving[0])
	for i, reply := range c.readNode(ctx, c.Reader(), leader, true, reads) {
		reply.Response = reply.Limit(api.MaxOperationBody)
		reading := api.Reading{Request: reads[i].Request, Replies: []api.Reply{reply.Reply}}
		c.comparer.LearnReading(&reading)
		err = errors.Join(err, c.Observe(api.EmptyObservation, "", reading))
	}
	return err
}

func (c *requests) Compare(
	ctx context.Context, began time.Duration, settle func() (bool, error),
) error {
	if !c.workIsOver && (c.unsettled || len(c.Crashed()) > 0) {
		return c.compare(ctx, began, false)
	}
	settled, err := settle()
	if err != nil || ctx.Err() != nil {
		return err
	}
	c.unsettled = !settled
	return c.compare(ctx, began, settled)
}

// reads returns the reads of a checkpoint.
func (c *requests) reads() (all []*repeatedRead) {
	for _, request := range c.API.CheckpointReads() {
		if !c.dropped[request.Name] {
			all = append(all, &repeatedRead{Reading: api.Reading{Request: request,
				MustBeAnswered: c.API.MustBeAnswered(request), Rules: c.API.RulesOf(request.Name)},
				varied: api.Variation{}})
		}
	}
	return all
}

// compare records the responses of a checkpoint that began at the time began.
func (c *requests) compare(ctx context.Context, began time.Duration, settled bool) error {
	record := api.Checkpoint{Began: began, NoWrites: c.State().LastWrite == c.lastWrite,
		Leader: c.State().Leader, Unsettled: !settled || c.TooManyCrashed(),
		Settle: c.quiet.settle, Installed: c.Installed()}
	c.lastWrite = c.State().LastWrite
	c.comparer.Begin(record)
	if record.Unsettled {
		return c.Observe(api.CheckpointObservation, "", record)
	}
	reads := c.reads()
	if err := c.readUntilStable(ctx, reads, !record.NoWrites); err != nil || ctx.Err() != nil {
		return err
	}
	var err error
	for _, read := range reads {
		err = errors.Join(err, c.record(read.Reading))
		if read.isDecided {
			c.decided[read.ID()] = read
			c.lasting[read.Name] = collect.Distinct(append(c.lasting[read.Name], read.OfNodes()...))
		}
		isRestless := !read.isDecided && read.Changed != ""
		if isRestless || read.IsRepeat && c.Proofs.HasFailed(read.Name) {
			c.dropped[read.Name] = true
		}
	}
	c.updateQuietTime(reads, !record.NoWrites)
	return errors.Join(err, c.Observe(api.CheckpointObservation, "", record))
}

// record writes a reading to the history, after those of its large bodies that the history lacks.
func (c *requests) record(r api.Reading) (err error) {
	r.Replies = slices.Clone(r.Replies)
	for i, reply := range r.Replies {
		short := reply.Limit(api.MaxOperationBody)
		if short.Digest != reply.Digest && !c.stored[short.Digest] {
			c.stored[short.Digest] = true
			body := api.StoredBody{Digest: short.Digest, Body: reply.Body}
			err = errors.Join(err, c.Observe(api.BodyObservation, "", body))
		}
		r.Replies[i].Response = short
	}
	return errors.Join(err, c.Observe(api.ReadingObservation, "", r))
}

// repeatedRead is a read that a checkpoint repeats until its result is certain.
type repeatedRead struct {
	api.Reading
	api.Comparisons
	firstAt   time.Duration // when the first round ended
	changedAt time.Duration // when the replies last changed
	nextAt    time.Duration // before this time, another round could not decide it
	hasAgreed bool          // some round has shown no difference
	isDecided bool
	varied    api.Variation // in all rounds
}

// noticeableWait is the time from which a run explains why a checkpoint repeats a read.
const noticeableWait = 2 * time.Second

// stallLimit returns how long a difference must last before a lagging replica cannot explain it.
func (c *requests) stallLimit() time.Duration {
	limit := timing.StallLimit(c.Times.RecoveryLimit)
	if c.IsTrial {
		return min(limit, cmp.Or(c.System.ElectionTimeout, time.Second))
	}
	return limit
}

// readUntilStable repeats each read until two rounds in a row agree, or its replies have been wrong
// in the same way for the [requests.stallLimit].
func (c *requests) readUntilStable(
	ctx context.Context, reads []*repeatedRead, followsWrites bool,
) error {
	if err := c.awaitQuiet(ctx); err != nil {
		return err
	}
	began, limit, pending := c.Now(), c.Times.CatchUpWait(), slices.Clone(reads)
	return c.RepeatUntil(ctx, began+limit, func() bool {
		now := c.Now()
		isEarly := func(r *repeatedRead) bool { return now < r.nextAt }
		c.round(ctx, slices.DeleteFunc(slices.Clone(pending), isEarly), followsWrites)
		for _, r := range pending {
			if waited := c.Now() - began; waited >= noticeableWait && len(r.varied) > 0 {
				r.Waited, r.Varied = waited, r.varied
			}
		}
		pending = slices.DeleteFunc(pending, func(r *repeatedRead) bool {
			return r.isDecided && (len(r.Fields()) == 0 || r.Unchanged == 0 || r.IsRepeat)
		})
		i := slices.IndexFunc(pending, func(r *repeatedRead) bool { return !r.isDecided })
		if i >= 0 {
			c.Stopwatch.Doing(timing.Waiting(limit, awaited(pending[i:])))
		}
		crashedBeforeHeal := len(c.Crashed()) > 0 && !c.State().Healed
		return i < 0 || crashedBeforeHeal
	})
}

// awaited says what a checkpoint waits for. The first of reads is undecided.
func awaited(reads []*repeatedRead) string {
	for _, r := range reads {
		if !r.isDecided && r.Waited > 0 {
			return r.Name + " to settle: " + r.Varied.String()
		}
	}
	return "the responses to " + reads[0].Name + " to settle"
}

// round sends each read to the nodes once, and compares the replies.
func (c *requests) round(ctx context.Context, reads []*repeatedRead, followsWrites bool) {
	_, _, nodes := c.Nodes()
	began, leader := c.Now(), c.State().Leader
	if !slices.Contains(nodes, leader) && len(nodes) > 0 {
		leader = nodes[0] // the leader is unknown, so this node must forward the leader-only reads
	}
	replies := make([][]nodeReply, len(nodes)) // by node and read
	reader := c.Reader()
	var running sync.WaitGroup
	for i, node := range nodes {
		running.Go(func() { replies[i] = c.readNode(ctx, reader, node, node == leader, reads) })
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
			read.changedAt = c.Now()
			read.firstAt = read.changedAt
		case change != "":
			read.changedAt, next.Changed = c.Now(), change
			if read.hasAgreed && followsWrites && change != api.OtherResponders {
				next.Drift = c.Now() - c.lastWrite
			}
		}
		if read.changedAt >= began { // the replies are new
			c.comparer.AddVariation(read.varied, &read.Reading, &next, c.State().Leader)
		}
		next.Unchanged = max(began-read.changedAt, 0)
		read.Reading = next
		c.comparer.Record(&read.Reading)
	}
	for _, read := range reads {
		read.Comparisons = c.comparer.Compare(&read.Reading)
		c.decide(read, followsWrites)
	}
}

// decide finds out whether the latest round has made the result of a read certain.
func (c *requests) decide(read *repeatedRead, followsWrites bool) {
	fields := read.Fields()
	if len(fields) == 0 && !read.hasAgreed {
		read.hasAgreed = true
		c.Proofs.AddLag(read.changedAt - read.firstAt)
	}
	wait := c.watchTime(read, followsWrites)
	read.IsRepeat, read.nextAt = false, 0
	if !collect.ContainsAll(c.lasting[read.Name], fields) {
		short, isProved := c.Proofs.Wait(read.Name, fields, c.API.Sent(),
			max(c.System.ElectionTimeout, time.Second))
		if isProved && !read.Errors.Differs() && short < c.stallLimit() {
			wait = max(wait, short)
			read.IsRepeat, read.nextAt = read.Unchanged >= wait, read.changedAt+short
		} else {
			wait = c.stallLimit()
		}
	}
	if earlier := c.decided[read.ID()]; wait == 0 && len(fields) == 0 && read.Unchanged == 0 &&
		read.Changed == "" && earlier != nil && read.ChangeSince(&earlier.Reading) == "" {
		read.Unchanged = read.changedAt - earlier.changedAt // that checkpoint stands for a round
	}
	isIrrelevant := c.IsTrial && read.Name != c.API.LastRead // it is sent only for its effects
	read.isDecided = isIrrelevant || read.Unchanged > 0 && read.Unchanged >= wait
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
func (c *requests) readNode(
	ctx context.Context, reader harness.DirectReader, node string, isLeader bool,
	reads []*repeatedRead,
) []nodeReply {
	replies := make([]nodeReply, len(reads))
	timeouts := map[string]history.Op{} // by name; the read would time out with other arguments too
	for k, read := range reads {
		mustForward := !isLeader && !c.goesToFollowers(read.Name)
		if mustForward && c.alone.results[read.Name] != needsLeader {
			continue
		}
		done, timedOut := timeouts[read.Name]
		if !timedOut {
			done = reader.Read(ctx, node, read.CheckpointOp())
		}
		if done.Type != history.Ok && done.Time-done.Start >= slowError {
			timeouts[read.Name] = done
		}
		// After a redirect, the response is that of another node.
		responder := cmp.Or(done.ServedBy, node)
		reply := api.Reply{Nodes: []string{responder}, Upgraded: c.upgraded[responder]}
		result, _ := api.ResultOf(&done)
		reply.Response = result.Limit(api.MaxCheckpointBody) // escapes have made it longer
		if done.Type != history.Ok {
			reply.Error = cmp.Or(done.Error, "no response")
		}
		if !mustForward || reply.Error == "" && !reply.Refused { // a follower may decline to forward
			replies[k] = nodeReply{reply, result.Sent, result.HTTP}
		}
	}
	return replies
}

// goesToFollowers reports whether followers get the named read.
func (c *requests) goesToFollowers(name string) bool {
	return c.API.AnsweredBy(name).HasFollowers(c.System.OnlyLeader && !c.System.ReadsStandbys)
}
