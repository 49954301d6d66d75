package survey

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// Follower says what a follower does with a read.
type Follower string

// What a follower does. The zero value means that the survey has not found out.
const (
	// Answers means that it answers while all other nodes are down.
	Answers Follower = "answers"
	// NeedsLeader means that it forwards the read, or asks the leader how far to catch up first.
	NeedsLeader Follower = "needs the leader"
	// Declines means that it gives an error or a redirect even in a healthy cluster.
	Declines Follower = "declines"
)

// Argument is the value of a parameter.
type Argument struct {
	Param string
	Value json.RawMessage
}

// maxModes is the most values that a parameter can have if it selects who answers a read.
const maxModes = 4

// mayBeMode reports whether an argument may select who answers a read. What writes store does not.
func (s *surveyor) mayBeMode(p api.Param, value json.RawMessage) bool {
	isStored := slices.ContainsFunc(s.generator.Writes, func(t api.Template) bool {
		return slices.ContainsFunc(t.Params, func(other api.Param) bool { return other.Pool == p.Pool })
	})
	isFlag := string(value) == "true" || string(value) == "false"
	return isFlag || !isStored && len(s.generator.Pools[p.Pool]) <= maxModes
}

// variantsOf returns the first read of a kind that the leader accepts, and the first with each
// argument that may select who answers. A refusal would show nothing: a follower that finds no
// leader may refuse too.
func (s *surveyor) variantsOf(
	ctx context.Context, t api.Template, all []api.Request,
) (some []api.Request) {
	isAccepted := func(read api.Request) bool {
		r, ok := s.ask(ctx, read, s.nodes[0])
		return ok && !r.Refused
	}
	i := slices.IndexFunc(all, func(r api.Request) bool { return r.Name == t.Name && isAccepted(r) })
	if i < 0 {
		return nil
	}
	plain := api.Request{Name: t.Name, Args: maps.Clone(all[i].Args)}
	for _, p := range t.Params {
		if p.Optional && len(s.generator.Pools[p.Pool]) > 0 {
			delete(plain.Args, p.Name)
		}
	}
	if some = []api.Request{plain}; !isAccepted(plain) {
		return all[i : i+1]
	}
	for _, p := range t.Params {
		for _, value := range s.generator.Pools[p.Pool] {
			variant := api.Request{Name: t.Name, Args: map[string]json.RawMessage{}}
			maps.Copy(variant.Args, plain.Args)
			variant.Args[p.Name] = value
			if s.mayBeMode(p, value) && variant.ID() != plain.ID() && isAccepted(variant) {
				some = append(some, variant)
			}
		}
	}
	return some
}

// askAlone finds out what a follower does with each read. written has the responses of a healthy
// cluster. It kills all other nodes.
func (s *surveyor) askAlone(ctx context.Context, c cluster.Cluster, written look) error {
	if !s.hasLeader || len(s.nodes) < 2 {
		return nil
	}
	follower := s.nodes[1]
	var reads []api.Request
	for _, t := range s.generator.Reads {
		reads = append(reads, s.variantsOf(ctx, t, written.reads)...)
	}
	for _, n := range c.Nodes() {
		if string(n.ID) == follower {
			continue
		}
		if err := c.Host(n.ID).Signal(ctx, cluster.Kill); err != nil {
			return fmt.Errorf("kill %s: %w", n.ID, err)
		}
	}
	isAnswered := make([]bool, len(reads))
	var running sync.WaitGroup // a forwarded read may take until its timeout
	for i, read := range reads {
		running.Go(func() {
			done := s.send(ctx, read.CheckpointOp(), follower, len(s.nodes)+i)
			result, _ := api.ResultOf(&done)
			isAnswered[i] = done.Type == history.Ok && !result.Refused
		})
	}
	running.Wait()
	var plain api.Request
	for i, read := range reads {
		row := s.rows[read.Name]
		if row.Follower == "" {
			plain, row.Follower = read, NeedsLeader
			if isAnswered[i] {
				row.Follower = Answers
			} else if !s.generator.IsLeaderOnly(read.Name) && !written.hasFollowerResponse(read.Name) {
				row.Follower = Declines
			}
		}
		for name, value := range read.Args {
			isMode := !slices.Equal(value, plain.Args[name])
			if isAnswered[i] && isMode && row.Follower != Answers && row.AloneWith == nil {
				row.AloneWith = &Argument{name, value}
			}
		}
	}
	return nil
}

// hasFollowerResponse reports whether a follower has given an ordinary response to a read without
// optional arguments, which is the first of its kind.
func (l look) hasFollowerResponse(name string) bool {
	first := l.reads[slices.IndexFunc(l.reads, func(r api.Request) bool { return r.Name == name })]
	return slices.ContainsFunc(l.views, func(v view) bool {
		_, has := v.responses[first.ID()]
		return has && v.node != v.leader
	})
}
