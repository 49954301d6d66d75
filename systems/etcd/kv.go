package etcd

import (
	"context"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// object is a message of the gateway.
type object map[string]any

type keyValue struct {
	Key         []byte `json:"key"`
	Value       []byte `json:"value"`
	ModRevision number `json:"mod_revision"`
}

type rangeResponse struct {
	KVs  []keyValue `json:"kvs"`
	More bool       `json:"more"`
}

// value returns the result of a range over a single key. Its version is the revision of the whole
// store at the last change of the key, which increases with each change of the key.
func (resp rangeResponse) value() sut.Value {
	if len(resp.KVs) == 0 {
		return sut.Value{}
	}
	return resp.KVs[0].item().Value
}

func (kv keyValue) item() sut.Item {
	return sut.Item{Key: string(kv.Key), Value: sut.Value{
		Data: string(kv.Value), Present: true, Version: uint64(kv.ModRevision),
	}}
}

// Get implements [sut.KV].
func (c *Conn) Get(ctx context.Context, key string) (sut.Value, error) {
	var resp rangeResponse
	err := c.call(ctx, "kv/range", object{"key": toBase64(key), "serializable": c.serializable}, &resp)
	if err != nil {
		return sut.Value{}, err
	}
	return resp.value(), nil
}

// GetAt implements [sut.OldReader].
func (c *Conn) GetAt(ctx context.Context, key string, version uint64) (sut.Value, error) {
	var resp rangeResponse
	err := c.call(ctx, "kv/range", object{"key": toBase64(key), "revision": fmt.Sprint(version)},
		&resp)
	if refusedWith(err, "required revision has been compacted") {
		err = sut.CompactedError{Version: version}
	}
	return resp.value(), err
}

// GetStale implements [sut.StaleReader].
func (c *Conn) GetStale(ctx context.Context, key string) (sut.Value, error) {
	stale := *c
	stale.serializable = true
	return stale.Get(ctx, key)
}

// AtomicRanges implements [sut.AtomicRanger]: a range reads one revision.
func (*System) AtomicRanges() bool { return true }

// Range implements [sut.Ranger] in one request.
func (c *Conn) Range(ctx context.Context, prefix string) ([]sut.Item, error) {
	return c.Pages(ctx, prefix, 0)
}

// Pages implements [sut.Pager]. If keys is 0, there is a single page.
func (c *Conn) Pages(
	ctx context.Context, prefix string, keys int,
) (items []sut.Item, err error) {
	from, end := prefix, toBase64(prefixEnd(prefix))
	for {
		var resp rangeResponse
		err := c.call(ctx, "kv/range", object{
			"key": toBase64(from), "range_end": end, "limit": keys, "serializable": c.serializable,
		}, &resp)
		if err != nil {
			return nil, err
		}
		for _, kv := range resp.KVs {
			items = append(items, kv.item())
		}
		if !resp.More || len(resp.KVs) == 0 {
			return items, nil
		}
		from = items[len(items)-1].Key + "\x00"
	}
}

// writeResponse is the response to a write.
type writeResponse struct {
	Header  responseHeader `json:"header"`
	Deleted number         `json:"deleted"`
}

// Put implements [sut.KV].
func (c *Conn) Put(ctx context.Context, key, value string) error {
	_, err := c.PutVersioned(ctx, key, value)
	return err
}

// PutVersioned implements [sut.VersionedWriter].
func (c *Conn) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	var resp writeResponse
	err := c.call(ctx, "kv/put", object{"key": toBase64(key), "value": toBase64(value)}, &resp)
	return uint64(resp.Header.Revision), err
}

// Delete implements [sut.Deleter].
func (c *Conn) Delete(ctx context.Context, key string) (bool, error) {
	version, err := c.DeleteVersioned(ctx, key)
	return version > 0, err
}

// DeleteVersioned implements [sut.VersionedDeleter].
func (c *Conn) DeleteVersioned(ctx context.Context, key string) (uint64, error) {
	var resp writeResponse
	err := c.call(ctx, "kv/deleterange", object{"key": toBase64(key)}, &resp)
	if resp.Deleted == 0 {
		return 0, err
	}
	return uint64(resp.Header.Revision), err
}

// prefixEnd returns the end of the range of all keys with a non-empty prefix: the prefix with its
// last byte incremented.
func prefixEnd(prefix string) string {
	end := []byte(prefix)
	for i := len(end) - 1; i >= 0; i-- {
		if end[i] < 0xff {
			end[i]++
			return string(end[:i+1])
		}
	}
	return "\x00" // to the end of all keys
}
