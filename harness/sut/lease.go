package sut

import (
	"context"
	"time"
)

// Leaser creates keys that the store removes unless their lease is renewed in time. Its errors have
// the same meaning as those of [KV], whose Get finds such a key as long as the lease lasts.
type Leaser interface {
	// Grant creates key with a lease of its own, and returns the lease's ID and its time to live. The
	// granted time may differ from ttl, since stores have limits.
	Grant(ctx context.Context, key string, ttl time.Duration) (id string, granted time.Duration,
		err error)
	// Renew restarts the time to live of a lease. It reports whether the lease still existed.
	Renew(ctx context.Context, id string) (existed bool, err error)
	// Revoke ends a lease and removes its key. It reports whether the lease still existed.
	Revoke(ctx context.Context, id string) (existed bool, err error)
}
