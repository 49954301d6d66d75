package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Grant implements [sut.Leaser] with two requests. If the first request fails, the key does not
// exist.
func (c *Conn) Grant(
	ctx context.Context, key string, ttl time.Duration,
) (id string, granted time.Duration, err error) {
	var a struct {
		ID  string
		TTL number
	}
	seconds := int64((ttl + time.Second - 1) / time.Second)
	if err := c.call(ctx, "lease/grant", object{"TTL": seconds}, &a); err != nil {
		return "", 0, sut.Failed(err)
	}
	err = c.call(ctx, "kv/put", object{"key": text(key), "value": text(a.ID), "lease": a.ID},
		&struct{}{})
	return a.ID, time.Duration(a.TTL) * time.Second, err
}

// Renew implements [sut.Leaser]. The method is a stream, so its errors come with the status 200.
// The response for a lease that does not exist has no time to live.
func (c *Conn) Renew(ctx context.Context, id string) (existed bool, err error) {
	var a struct {
		Result *struct{ TTL number }
		Error  json.RawMessage
	}
	if err := c.call(ctx, "lease/keepalive", object{"ID": id}, &a); err != nil {
		return false, err
	}
	if a.Result == nil {
		return false, fmt.Errorf("renew: %.200s", a.Error)
	}
	return a.Result.TTL > 0, nil
}

// Revoke implements [sut.Leaser].
func (c *Conn) Revoke(ctx context.Context, id string) (existed bool, err error) {
	err = c.call(ctx, "lease/revoke", object{"ID": id}, &struct{}{})
	if refusedWith(err, "requested lease not found") {
		return false, nil
	}
	return err == nil, err
}
