package fake

import (
	"context"
	"time"
)

// lease is the lease of a key; its ID is the key. The zero value is none.
type lease struct {
	ttl     time.Duration
	renewed time.Time
}

func (l lease) expired() bool { return l.ttl > 0 && time.Since(l.renewed) > l.ttl }

// lease writes a key whose time to live begins now.
func (b *batch) lease(key string, ttl time.Duration) {
	b.change(key)
	b.data[key] = cell{version: b.version, lease: lease{ttl, time.Now()}}
}

// Grant implements [sut.Leaser].
func (c *conn) Grant(
	ctx context.Context, key string, ttl time.Duration,
) (id string, granted time.Duration, err error) {
	id, err = write(ctx, c, func(b *batch) (string, error) {
		b.lease(key, ttl)
		return key, nil
	})
	return id, ttl, err
}

// Renew implements [sut.Leaser].
func (c *conn) Renew(ctx context.Context, id string) (existed bool, err error) {
	return write(ctx, c, func(b *batch) (bool, error) {
		there := b.get(id).Present
		if there {
			b.lease(id, b.data[id].ttl)
		}
		return there, nil
	})
}

// Revoke implements [sut.Leaser].
func (c *conn) Revoke(ctx context.Context, id string) (existed bool, err error) {
	return c.Delete(ctx, id)
}
