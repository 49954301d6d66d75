package fake

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Abilities implements [sut.Able].
func (*Store) Abilities() []sut.Ability {
	return []sut.Ability{
		sut.AbleKV, sut.AbleDelete, sut.AbleAppend, sut.AbleIncrement, sut.AbleRange, sut.AblePages,
		sut.AbleTxn, sut.AbleRetry, sut.AbleStale, sut.AbleVersions, sut.AbleText, sut.AbleLease,
	}
}

// AtomicRanges implements [sut.AtomicRanger].
func (*Store) AtomicRanges() bool { return true }

// read calls do with the leader's data, or with the node's own data if stale is set or the
// [Behaviour] allows a local read. A local read on a follower misses the latest write request.
func (c *conn) read(ctx context.Context, stale bool, do func(map[string]entry)) error {
	return c.request(ctx, func(n *node) error {
		lags := c.store.behaviour.LaggingReads && time.Since(n.lastWriteAt) < time.Second/2
		readsLocally := stale || c.store.behaviour.LocalReads || lags
		readLimit := c.store.behaviour.Deaf
		switch {
		case n.ID == "n1" && readLimit > 0 && c.store.n1Requests > readLimit:
			return sut.Failed(errors.New("overloaded"))
		case c.store.behaviour.FlakyReads && c.store.flaky.Uint64()%3 == 0:
			do(n.dataBefore(slices.Collect(maps.Keys(n.previous))))
		case readsLocally && n == n.leader:
			do(n.data)
		case readsLocally:
			do(n.dataBefore(n.lastKeys))
		case n.leader == nil || n != n.leader && !connected(n, n.leader):
			return sut.Failed(errors.New("no_leader"))
		default:
			do(n.leader.data)
		}
		return nil
	})
}

// dataBefore returns the data of the node without the last change of each of the keys.
func (n *node) dataBefore(keys []string) map[string]entry {
	data := maps.Clone(n.data)
	for _, key := range keys {
		if old := n.previous[key]; old.version > 0 {
			data[key] = old
		} else {
			delete(data, key)
		}
	}
	return data
}

// batch applies the changes of a request to the leader's data.
type batch struct {
	data     map[string]entry
	previous map[string]entry // the previous value of each key
	version  uint64
	changed  []string
}

func (b *batch) put(key, text string) {
	b.savePrevious(key)
	b.data[key] = entry{text: text, version: b.version}
}

func (b *batch) delete(key string) {
	b.savePrevious(key)
	delete(b.data, key)
}

// savePrevious records the old value of a key that is about to change.
func (b *batch) savePrevious(key string) {
	if !slices.Contains(b.changed, key) {
		b.previous[key] = b.data[key]
		b.changed = append(b.changed, key)
	}
}

func (b *batch) get(key string) sut.Value {
	v, present := b.data[key]
	if v.expired() {
		return sut.Value{}
	}
	return sut.Value{Data: v.text, Present: present, Version: v.version}
}

// write calls do on the leader's data, and copies the changes to all nodes that the leader can talk
// to. It caches the responses to requests that may be retried.
func write[T any](
	ctx context.Context, c *conn, do func(*batch) (T, error),
) (response T, err error) {
	err = c.request(ctx, func(n *node) error {
		if err := c.checkCanWrite(n); err != nil {
			return err
		}
		id := requestID{c.sessionID, c.requestSeq}
		if old, isRetry := n.responses[id]; isRetry && !c.store.behaviour.TwiceApplied {
			response = old.(T)
			return nil
		}
		n.lastWriteAt = time.Now()
		b := &batch{data: n.data, previous: n.previous, version: n.applied + 1}
		if response, err = do(b); err != nil {
			return err
		}
		if c.requestSeq > 0 {
			n.responses[id] = response
		}
		n.replicateKeys(b.changed)
		return nil
	})
	return response, err
}

// replicateKeys copies the changed keys of the leader n to all nodes that it can talk to.
func (n *node) replicateKeys(changed []string) {
	if len(changed) == 0 {
		return
	}
	n.applied++
	n.lastKeys = changed
	for _, o := range n.nodes {
		if o == n || n != n.leader || !connected(n, o) {
			continue
		}
		o.applied = n.applied
		for _, key := range changed {
			if v, exists := n.data[key]; exists {
				o.data[key] = v
			} else {
				delete(o.data, key)
			}
		}
	}
}

// Get implements [sut.KV].
func (c *conn) Get(ctx context.Context, key string) (v sut.Value, err error) {
	err = c.read(ctx, false, func(data map[string]entry) { v = (&batch{data: data}).get(key) })
	return v, err
}

// GetStale implements [sut.StaleReader].
func (c *conn) GetStale(ctx context.Context, key string) (v sut.Value, err error) {
	err = c.read(ctx, true, func(data map[string]entry) { v = (&batch{data: data}).get(key) })
	return v, err
}

// Range implements [sut.Ranger].
func (c *conn) Range(ctx context.Context, prefix string) (items []sut.Item, err error) {
	err = c.read(ctx, false, func(data map[string]entry) {
		for key, v := range data {
			if strings.HasPrefix(key, prefix) {
				found := sut.Value{Data: v.text, Present: true, Version: v.version}
				items = append(items, sut.Item{Key: key, Value: found})
			}
		}
	})
	slices.SortFunc(items, func(a, b sut.Item) int { return strings.Compare(a.Key, b.Key) })
	return items, err
}

// Pages implements [sut.Pager]. All pages show the same state.
func (c *conn) Pages(ctx context.Context, prefix string, _ int) ([]sut.Item, error) {
	return c.Range(ctx, prefix)
}

// Put implements [sut.KV].
func (c *conn) Put(ctx context.Context, key, value string) error {
	_, err := c.PutVersioned(ctx, key, value)
	return err
}

// PutVersioned implements [sut.VersionedWriter].
func (c *conn) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	return write(ctx, c, func(b *batch) (uint64, error) {
		b.put(key, value)
		return b.version, nil
	})
}

// casResponse is the response to a compare-and-set.
type casResponse struct {
	sut.CASResult
	version uint64
}

// CAS implements [sut.KV].
func (c *conn) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	res, _, err := c.CASVersioned(ctx, key, old, new)
	return res, err
}

// CASVersioned implements [sut.VersionedWriter].
func (c *conn) CASVersioned(
	ctx context.Context, key, old, new string,
) (sut.CASResult, uint64, error) {
	res, err := write(ctx, c, func(b *batch) (casResponse, error) {
		if v := b.get(key); !v.Present || v.Data != old {
			return casResponse{CASResult: sut.CASResult{Found: &v}}, nil
		}
		b.put(key, new)
		return casResponse{sut.CASResult{Swapped: true}, b.version}, nil
	})
	return res.CASResult, res.version, err
}

// Delete implements [sut.Deleter].
func (c *conn) Delete(ctx context.Context, key string) (bool, error) {
	return write(ctx, c, func(b *batch) (bool, error) {
		exists := b.get(key).Present
		if exists {
			b.delete(key)
		}
		return exists, nil
	})
}

// Append implements [sut.Appender].
func (c *conn) Append(ctx context.Context, key, text string) error {
	_, err := write(ctx, c, func(b *batch) (bool, error) {
		b.put(key, b.data[key].text+text)
		return true, nil
	})
	return err
}

// Increment implements [sut.Incrementer].
func (c *conn) Increment(ctx context.Context, key string, delta int64) (int64, error) {
	return write(ctx, c, func(b *batch) (int64, error) {
		v := b.get(key)
		n, err := strconv.ParseInt(v.Data, 10, 64)
		if v.Present && err != nil {
			return 0, sut.Failed(fmt.Errorf("%q is not a number", v.Data))
		}
		b.put(key, strconv.FormatInt(n+delta, 10))
		return n + delta, nil
	})
}

// Txn implements [sut.Transactor].
func (c *conn) Txn(ctx context.Context, t sut.Txn) (sut.TxnResult, error) {
	return write(ctx, c, func(b *batch) (res sut.TxnResult, err error) {
		res.Succeeded = true
		for _, condition := range t.If {
			v := b.get(condition.Key)
			valueHolds := condition.Value == nil || v.Present && v.Data == *condition.Value
			versionHolds := condition.Version == nil || v.Version == *condition.Version
			existenceHolds := condition.Exists == nil || v.Present == *condition.Exists
			res.Succeeded = res.Succeeded && valueHolds && versionHolds && existenceHolds
		}
		steps := t.Then
		if !res.Succeeded {
			steps = t.Else
		}
		for i, s := range steps {
			res.Values = append(res.Values, c.step(b, s, i))
		}
		if len(b.changed) > 0 {
			res.Version = b.version
		}
		return res, nil
	})
}

// step runs the step at position i of a transaction.
func (c *conn) step(b *batch, s sut.Step, i int) (v sut.Value) {
	switch s.Do {
	case sut.StepGet:
		isTorn := c.store.behaviour.TornReads && i == 1 && b.version%8 == 0
		if isTorn {
			v = (&batch{data: b.previous}).get(s.Key)
			v.Present = v.Version > 0
			return v
		}
		return b.get(s.Key)
	case sut.StepPut:
		b.put(s.Key, s.Value)
	case sut.StepAppend:
		b.put(s.Key, b.data[s.Key].text+s.Value)
	case sut.StepDelete:
		b.delete(s.Key)
	}
	return v
}

// Once implements [sut.Retrier].
func (c *conn) Once(context.Context) (sut.Conn, error) {
	c.lastSeq++
	if c.sessionID == 0 {
		c.sessionID = c.store.sessions.Add(1)
	}
	view := *c
	view.requestSeq = c.lastSeq
	return &view, nil
}

// Lasting implements [sut.Repeater].
func (c *conn) Lasting(ctx context.Context) (sut.Conn, string, error) {
	view, err := c.Once(ctx)
	return view, fmt.Sprintf("%d/%d", c.sessionID, c.lastSeq), err
}

// Repeat implements [sut.Repeater].
func (c *conn) Repeat(request string) (sut.Conn, error) {
	view := *c
	_, err := fmt.Sscanf(request, "%d/%d", &view.sessionID, &view.requestSeq)
	return &view, err
}
