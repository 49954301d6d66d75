package apirun

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// acceptance follows whether the store accepts its own writes.
type acceptance struct {
	latest time.Duration // when the latest accepted write began
	// isInDoubt says, by name, whether the store has accepted a write, and none since it first refused
	// one. wasRefused has the names of all writes that it has refused.
	isInDoubt, wasRefused map[string]bool
}

// add takes note of a write that got a response.
func (a *acceptance) add(r api.Result, began time.Duration) {
	_, wasAccepted := a.isInDoubt[r.Name]
	switch {
	case !r.Refused:
		a.latest, a.isInDoubt[r.Name] = began, false
	case wasAccepted && !a.wasRefused[r.Name]:
		a.isInDoubt[r.Name] = true
	}
	a.wasRefused[r.Name] = a.wasRefused[r.Name] || r.Refused
}

// maxFinalRequests bounds the requests of [requests.FinishWrites].
const maxFinalRequests = 200

// FinishWrites goes on after the final heal until writes are accepted, since a refusal does not
// show that the store works. If the last checkpoint will watch for expiring objects, it sends all
// its requests, to create some.
func (c *requests) FinishWrites(ctx context.Context) error {
	if c.Client != nil {
		return nil
	}
	a := &c.acceptance
	isDone := func() bool {
		accepts := a.latest > c.State().HealedAt &&
			!slices.Contains(slices.Collect(maps.Values(a.isInDoubt)), true)
		return c.TooManyCrashed() || accepts && c.quiet.suspects == nil
	}
	return c.Work(ctx, maxFinalRequests, isDone)
}
