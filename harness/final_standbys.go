package harness

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/standby"
	"github.com/raftcheck/raftcheck/harness/timing"
	"github.com/raftcheck/raftcheck/internal/text/phrase"
)

// compareStandbys repeats the final reads on each standby until it has returned the primary's
// results or is stuck, and records a [standby.Comparison] for it.
func (r *run) compareStandbys(ctx context.Context, in *interpreter) error {
	if !r.system.ReadsStandbys || !r.system.OnlyLeader || in.tooManyCrashed() {
		return nil
	}
	limit := in.finalWaitLimit(r.times().CatchUpWait())
	if !r.rights().SoleUser { // a longer wait could not prove that such a standby is stuck
		limit = min(limit, r.times().RecoveryLimit)
	}
	r.Stopwatch.Doing(timing.Waiting(limit, "the standbys to have the primary's data"))
	c := standbyComparer{in: in, reads: r.Final(), reader: in.readerOfNodes(),
		stallLimit: timing.StallLimit(r.times().RecoveryLimit)}
	err := in.compareUntil(ctx, r.now()+limit, func() bool { return c.round(ctx) })
	if err != nil || ctx.Err() != nil {
		return err
	}
	for _, node := range slices.Sorted(maps.Keys(c.standbys)) {
		if err := in.observe(standby.Observation, node, c.standbys[node].Comparison); err != nil {
			return err
		}
	}
	return nil
}

// standbyComparer holds the state of [run.compareStandbys].
type standbyComparer struct {
	in         *interpreter
	reads      []history.Op
	stallLimit time.Duration
	reader     DirectReader
	primary    string
	standbys   map[string]*standbyProgress
}

// standbyProgress is the state of the comparison of one standby.
type standbyProgress struct {
	standby.Comparison
	matched   map[int]bool       // by index of the read
	results   map[int]resultPair // the latest results, by index of the read
	changedAt time.Duration      // when a result last changed, or a read last failed
}

// resultPair has the results of the same read on two nodes.
type resultPair struct{ standby, primary string }

// round compares each standby once, and reports whether all have converged or are stuck.
func (c *standbyComparer) round(ctx context.Context) (done bool) {
	if primary := string(c.in.servingLeader("")); primary != "" && primary != c.primary {
		c.primary, c.standbys = primary, map[string]*standbyProgress{}
		for _, node := range namesOf(c.in.serving) {
			c.standbys[node] = &standbyProgress{matched: map[int]bool{}, results: map[int]resultPair{}}
		}
		delete(c.standbys, primary)
	}
	done = c.primary != ""
	for node, s := range c.standbys {
		began := c.in.now()
		s.Comparison = standby.Comparison{Keys: len(c.reads)}
		if err := c.compare(ctx, node, s); err != nil {
			s.Error = err.Error()
			s.Unmatched = s.Keys - len(s.matched)
			s.changedAt = c.in.now()
		}
		s.Unchanged = max(0, began-s.changedAt)
		isStuck := s.Unchanged >= c.stallLimit || c.in.crashed[node]
		done = done && (s.Unmatched == 0 || isStuck)
	}
	return done
}

// compare repeats the unmatched reads of a standby. It reads the primary again too, since a write
// with an unknown outcome may still take effect. A timeout ends the comparison. After any other
// error it skips the key, and returns that error only if no other key differs.
func (c *standbyComparer) compare(ctx context.Context, node string, s *standbyProgress) error {
	var refusal error
	for i, op := range c.reads {
		if s.matched[i] {
			continue
		}
		began := c.in.now()
		want, primaryErr := c.read(ctx, c.primary, op)
		got, err := c.read(ctx, node, op)
		if err := cmp.Or(primaryErr, err); err != nil {
			if c.in.now()-began > time.Second/2 { // a timeout, which each further key would repeat
				return err
			}
			refusal = cmp.Or(refusal, err)
			continue
		}
		results := resultPair{standby: got, primary: want}
		if earlier, ok := s.results[i]; !ok || results != earlier {
			s.results[i], s.changedAt = results, c.in.now()
		}
		if got == want {
			s.matched[i] = true
			continue
		}
		s.Unmatched++
		if s.Example == "" {
			s.Example = fmt.Sprintf("%s was %s on %s, and %s on the primary %s", op.Key,
				phrase.Inline(got), node, phrase.Inline(want), c.primary)
		}
	}
	if s.Unmatched > 0 {
		return nil
	}
	return refusal
}

// read returns the result of op on a node.
func (c *standbyComparer) read(ctx context.Context, node string, op history.Op) (string, error) {
	op = c.reader.Read(ctx, node, op)
	if node != c.primary && op.Type == history.Ok {
		c.standbys[node].Writable = true // a read-only standby completes its reads with Fail
	}
	if op.Type == history.Ok || standby.IsRead(&op) && node != c.primary {
		return string(op.Value), nil
	}
	return "", fmt.Errorf("read %s on %s: %.200s", op.Key, node, op.Error)
}
