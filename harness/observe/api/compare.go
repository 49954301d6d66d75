package api

import (
	"cmp"
	"slices"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/internal/stdext/collect"
)

// Comparison is the result of comparing responses. They are the same only if it is neither
// different nor has a reason.
type Comparison struct {
	// Fields has the paths of all differences, and First is the first of them.
	Fields []string
	First  Field
	// NotCompared says why some responses could not be compared.
	NotCompared Reason
}

// Differs reports whether a difference was seen.
func (c Comparison) Differs() bool { return len(c.Fields) > 0 }

// Reason says why a response was not compared. It completes the sentence "... since".
type Reason string

// The reasons that follow from the responses alone.
const (
	TooLarge   Reason = "the response is too large"
	NewRead    Reason = "the old build always refused it"
	MayBeAdded Reason = "the new build has added a field that the old build showed only elsewhere"
	NoResponse Reason = "no node answered it"
)

// LateWrite is a reason both of checkpoints and of reference runs.
const LateWrite Reason = "a write without a known outcome may have taken effect late"

// Comparisons says how the replies of one [Reading] compare.
type Comparisons struct {
	// Between compares the nodes with each other.
	Between Comparison
	// Across compares the leader's response with that at the previous checkpoint. It is zero unless
	// Previous is set, which is the reading of that checkpoint if no write has followed it.
	Across   Comparison
	Previous *Reading
	// Errors has the [ErrorField] if a node gave an error although it had to respond.
	Errors Comparison
}

// Fields returns the paths of all differences.
func (c Comparisons) Fields() []string {
	return slices.Concat(c.Between.Fields, c.Across.Fields, c.Errors.Fields)
}

// OfNodes returns the paths of the differences between nodes. Once such a difference has lasted,
// the later checkpoints of the run do not wait for it again.
func (c Comparisons) OfNodes() []string { return slices.Concat(c.Between.Fields, c.Errors.Fields) }

// Comparer compares the readings of successive checkpoints. The run uses it to decide which reads
// to repeat, and the checkers use it again on the history.
type Comparer struct {
	// previous has the readings of the previous checkpoint by their IDs, unless writes have followed.
	previous, current      map[string]*Reading
	previousLeader, leader string
	// worked has the names of the reads that got a response at an earlier checkpoint. failed has the
	// names of the reads that got only errors there. A read is in both if its result varied with the
	// checkpoint or with its arguments.
	worked, failed map[string]bool
	words          dataWords
	old            map[string]*oldRead // by name
}

// NewComparer returns a comparer for a run that has not begun.
func NewComparer() *Comparer {
	return &Comparer{worked: map[string]bool{}, failed: map[string]bool{}, words: dataWords{},
		old: map[string]*oldRead{}}
}

// Learn takes note of a completed operation. upgraded says that some node has been upgraded.
func (c *Comparer) Learn(done *history.Op, r Result, upgraded bool) {
	for _, arg := range r.Args {
		c.words.add(Decode(arg))
	}
	for _, ids := range r.Captured {
		c.words.add(Decode(encode(ids)))
	}
	if done.F == Read && done.Type == history.Ok && !upgraded {
		c.oldRead(r.Name).add(r.Response)
	}
}

// LearnReading takes note of a reading, which need not belong to a checkpoint.
func (c *Comparer) LearnReading(r *Reading) {
	for _, reply := range r.Responses() {
		if !reply.Upgraded {
			c.oldRead(r.Name).add(reply.Response)
		}
	}
}

func (c *Comparer) oldRead(name string) *oldRead {
	if c.old[name] == nil {
		c.old[name] = &oldRead{}
	}
	return c.old[name]
}

// Begin begins a checkpoint.
func (c *Comparer) Begin(at Checkpoint) {
	for _, r := range c.current {
		if len(r.Responses()) > 0 {
			c.worked[r.Name] = true
		} else {
			c.failed[r.Name] = true
		}
	}
	c.previous, c.current = c.current, map[string]*Reading{}
	c.previousLeader, c.leader = c.leader, at.Leader
	if !at.NoWrites {
		c.previous = nil
	}
}

// Record makes r the current reading of its read.
func (c *Comparer) Record(r *Reading) {
	c.current[r.ID()] = r
	c.LearnReading(r)
}

// Compare compares a reading of the current checkpoint.
func (c *Comparer) Compare(r *Reading) (all Comparisons) {
	responses := r.Responses()
	for i, a := range responses {
		for _, b := range responses[:i] {
			c.add(&all.Between, r, b, a)
		}
		if a.Digest == Unread {
			all.Between.NotCompared = TooLarge
		}
	}
	all.Between.NotCompared = cmp.Or(r.UnreadPages(), all.Between.NotCompared)
	all.Previous = c.previous[r.ID()]
	before, didRespond := all.Previous.ResponseOf(c.previousLeader)
	now, responds := r.ResponseOf(c.leader)
	if didRespond && responds {
		c.add(&all.Across, r, before, now)
	} else if all.Previous != nil {
		all.Across.NotCompared = NoResponse
	}
	if !responds {
		all.Between.NotCompared = NoResponse
	}
	hadToRespond := responds || r.MustBeAnswered || didRespond || c.failsEverywhere(r.Name)
	if len(responses) < len(r.Replies) && hadToRespond {
		all.Errors.Fields = []string{ErrorField}
	}
	return all
}

// ResponseOf returns the response of a node, or else that of any node. r may be nil.
func (r *Reading) ResponseOf(node string) (_ Reply, ok bool) {
	if r == nil || len(r.Responses()) == 0 {
		return Reply{}, false
	}
	all := r.Responses()
	i := slices.IndexFunc(all, func(reply Reply) bool { return slices.Contains(reply.Nodes, node) })
	return all[max(i, 0)], true
}

// add compares two responses to r, and adds the result to sum.
func (c *Comparer) add(sum *Comparison, r *Reading, a, b Reply) {
	mixesBuilds, unread := a.Upgraded != b.Upgraded, cmp.Or(a.Unread, b.Unread)
	sum.NotCompared = cmp.Or(unread, sum.NotCompared) // the pages that were read may still differ
	switch {
	case a.Digest == Unread, b.Digest == Unread:
		sum.NotCompared = cmp.Or(unread, TooLarge)
		return
	case mixesBuilds && !c.oldRead(r.Name).accepted:
		sum.NotCompared = NewRead
		return
	case mixesBuilds && a.Status == b.Status && a.Digest != b.Digest:
		sum.NotCompared = TooLarge // a digest cannot show whether only fields were added
		return
	case mixesBuilds:
		a.Body, b.Body = withoutNewHeaders(a.Body, b.Body)
		a, b = c.AsOldBuild(r, a), c.AsOldBuild(r, b)
	}
	first, differ := Diff(a.Response, b.Response)
	if !differ {
		return
	}
	// A value that the old build has never shown may be a default, or data that should be gone.
	if mixesBuilds && c.asOldBuild(r, a, true).equals(c.asOldBuild(r, b, true)) {
		sum.NotCompared = MayBeAdded
		return
	}
	if !sum.Differs() {
		sum.First = first
	}
	sum.Fields = collect.Distinct(append(sum.Fields, c.words.fields(a.Response, b.Response)...))
}

// AsOldBuild returns a reply to r without the fields that an upgrade has added.
func (c *Comparer) AsOldBuild(r *Reading, reply Reply) Reply {
	return c.asOldBuild(r, reply, false)
}

func (c *Comparer) asOldBuild(r *Reading, reply Reply, byValue bool) Reply {
	if reply.Upgraded {
		reply.Response = c.oldRead(r.Name).withoutNewFields(reply.Response, r.Rules, c.words, byValue)
	}
	return reply
}

// failsEverywhere reports whether a kind of read that always worked now fails with all arguments.
// Errors for only some arguments prove nothing: some stores respond to a missing object with 500.
func (c *Comparer) failsEverywhere(name string) bool {
	for _, r := range c.current {
		if r.Name == name && len(r.Responses()) > 0 {
			return false
		}
	}
	return c.worked[name] && !c.failed[name]
}
