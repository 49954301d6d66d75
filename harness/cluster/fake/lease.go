package fake

import (
	"context"
	"time"
)

// lease is the time to live of a key. The key also serves as the ID of the lease. The zero value
// never expires.
type lease struct {
	ttl     time.Duration
	renewed time.Time
}

func (l lease) expired() bool { return l.ttl > 0 && time.Since(l.renewed) > l.ttl }

// putWithLease writes a key whose time to live begins now.
func (b *batch) putWithLease(key string, ttl time.Duration) {
	b.savePrevious(key)
	b.data[key] = entry{version: b.version, lease: lease{ttl, time.Now()}}
}

// Grant implements [sut.Leaser].
func (c *conn) Grant(
	ctx context.Context, key string, ttl time.Duration,
) (id string, granted time.Duration, err error) {
	id, err = write(ctx, c, func(b *batch) (string, error) {
		b.putWithLease(key, ttl)
		return key, nil
	})
	return id, ttl, err
}

// Renew implements [sut.Leaser].
func (c *conn) Renew(ctx context.Context, id string) (existed bool, err error) {
	return write(ctx, c, func(b *batch) (bool, error) {
		exists := b.get(id).Present
		if exists {
			b.putWithLease(id, b.data[id].ttl)
		}
		return exists, nil
	})
}

// Revoke implements [sut.Leaser].
func (c *conn) Revoke(ctx context.Context, id string) (existed bool, err error) {
	return c.Delete(ctx, id)
}
