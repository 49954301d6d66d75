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

type rangeAnswer struct {
	KVs  []keyValue `json:"kvs"`
	More bool       `json:"more"`
}

// value returns the result of a range over a single key. Its version is the revision of the whole
// store at the last change of the key, which increases with each change of the key.
func (a rangeAnswer) value() sut.Value {
	if len(a.KVs) == 0 {
		return sut.Value{}
	}
	return a.KVs[0].item().Value
}

func (kv keyValue) item() sut.Item {
	return sut.Item{Key: string(kv.Key), Value: sut.Value{
		Data: string(kv.Value), Present: true, Version: uint64(kv.ModRevision),
	}}
}

// Get implements [sut.KV].
func (c *Conn) Get(ctx context.Context, key string) (sut.Value, error) {
	var a rangeAnswer
	err := c.call(ctx, "kv/range", object{"key": text(key), "serializable": c.serializable}, &a)
	if err != nil {
		return sut.Value{}, err
	}
	return a.value(), nil
}

// GetAt implements [sut.OldReader].
func (c *Conn) GetAt(ctx context.Context, key string, version uint64) (sut.Value, error) {
	var a rangeAnswer
	err := c.call(ctx, "kv/range", object{"key": text(key), "revision": fmt.Sprint(version)}, &a)
	if refusedWith(err, "required revision has been compacted") {
		err = sut.CompactedError{Version: version}
	}
	return a.value(), err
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
	from, end := prefix, text(prefixEnd(prefix))
	for {
		var a rangeAnswer
		err := c.call(ctx, "kv/range", object{
			"key": text(from), "range_end": end, "limit": keys, "serializable": c.serializable,
		}, &a)
		if err != nil {
			return nil, err
		}
		for _, kv := range a.KVs {
			items = append(items, kv.item())
		}
		if !a.More || len(a.KVs) == 0 {
			return items, nil
		}
		from = items[len(items)-1].Key + "\x00"
	}
}

// writeAnswer is the response to a write.
type writeAnswer struct {
	Header  answerHeader `json:"header"`
	Deleted number       `json:"deleted"`
}

// Put implements [sut.KV].
func (c *Conn) Put(ctx context.Context, key, value string) error {
	_, err := c.PutVersioned(ctx, key, value)
	return err
}

// PutVersioned implements [sut.VersionedWriter].
func (c *Conn) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	var a writeAnswer
	err := c.call(ctx, "kv/put", object{"key": text(key), "value": text(value)}, &a)
	return uint64(a.Header.Revision), err
}

// Delete implements [sut.Deleter].
func (c *Conn) Delete(ctx context.Context, key string) (bool, error) {
	version, err := c.DeleteVersioned(ctx, key)
	return version > 0, err
}

// DeleteVersioned implements [sut.VersionedDeleter].
func (c *Conn) DeleteVersioned(ctx context.Context, key string) (uint64, error) {
	var a writeAnswer
	err := c.call(ctx, "kv/deleterange", object{"key": text(key)}, &a)
	if a.Deleted == 0 {
		return 0, err
	}
	return uint64(a.Header.Revision), err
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
