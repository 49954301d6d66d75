package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Grant implements [sut.Leaser] with two requests: one creates the lease, and the other creates the
// key. Any error of the first request is definite, because the key is then never created.
func (c *Conn) Grant(
	ctx context.Context, key string, ttl time.Duration,
) (id string, granted time.Duration, err error) {
	var resp struct {
		ID  string
		TTL number
	}
	seconds := int64((ttl + time.Second - 1) / time.Second)
	if err := c.call(ctx, "lease/grant", object{"TTL": seconds}, &resp); err != nil {
		return "", 0, sut.Failed(err)
	}
	err = c.call(ctx, "kv/put", object{"key": toBase64(key), "value": toBase64(resp.ID),
		"lease": resp.ID}, &struct{}{})
	return resp.ID, time.Duration(resp.TTL) * time.Second, err
}

// Renew implements [sut.Leaser]. The method is a stream, so its errors come with the status 200.
// The response for a lease that does not exist has no time to live.
func (c *Conn) Renew(ctx context.Context, id string) (existed bool, err error) {
	var resp struct {
		Result *struct{ TTL number }
		Error  json.RawMessage
	}
	if err := c.call(ctx, "lease/keepalive", object{"ID": id}, &resp); err != nil {
		return false, err
	}
	if resp.Result == nil {
		return false, fmt.Errorf("renew: %.200s", resp.Error)
	}
	return resp.Result.TTL > 0, nil
}

// Revoke implements [sut.Leaser].
func (c *Conn) Revoke(ctx context.Context, id string) (existed bool, err error) {
	err = c.call(ctx, "lease/revoke", object{"ID": id}, &struct{}{})
	if refusedWith(err, "requested lease not found") {
		return false, nil
	}
	return err == nil, err
}
