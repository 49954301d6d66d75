package raftkv

import (
	"context"
	"fmt"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// Abilities implements [sut.Able].
func (System) Abilities() []sut.Ability {
	return []sut.Ability{
		sut.AbleKV, sut.AbleDelete, sut.AbleAppend, sut.AbleIncrement, sut.AbleRange, sut.AblePages,
		sut.AbleTxn, sut.AbleRetry, sut.AbleStale, sut.AbleVersions, sut.AbleTxnCount,
		sut.AbleTxnFail,
		sut.AbleText,
	}
}

// GetStale implements [sut.StaleReader]: it returns what this node has applied.
func (c *Conn) GetStale(ctx context.Context, key string) (sut.Value, error) {
	return c.get(ctx, key, "stale")
}

// PutVersioned implements [sut.VersionedWriter].
func (c *Conn) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	var a valueAnswer
	err := c.post(ctx, "put", keyRequest{Key: key, Value: value}, &a)
	return a.Version, err
}

// CASVersioned implements [sut.VersionedWriter].
func (c *Conn) CASVersioned(
	ctx context.Context, key, old, new string,
) (sut.CASResult, uint64, error) {
	var a valueAnswer
	req := struct {
		Key string `json:"key"`
		Old string `json:"old"`
		New string `json:"new"`
	}{key, old, new}
	if err := c.post(ctx, "cas", req, &a); err != nil {
		return sut.CASResult{}, 0, err
	}
	if a.Swapped {
		return sut.CASResult{Swapped: true}, a.Version, nil
	}
	found := a.value()
	return sut.CASResult{Found: &found}, 0, nil
}

// Delete implements [sut.Deleter].
func (c *Conn) Delete(ctx context.Context, key string) (bool, error) {
	var a struct {
		Deleted bool `json:"deleted"`
	}
	err := c.post(ctx, "delete", keyRequest{Key: key}, &a)
	return a.Deleted, err
}

// Append implements [sut.Appender].
func (c *Conn) Append(ctx context.Context, key, text string) error {
	return c.post(ctx, "append", keyRequest{Key: key, Value: text}, &struct{}{})
}

// Increment implements [sut.Incrementer].
func (c *Conn) Increment(ctx context.Context, key string, delta int64) (int64, error) {
	req := struct {
		Key   string `json:"key"`
		Delta int64  `json:"delta"`
	}{key, delta}
	var a valueAnswer
	if err := c.post(ctx, "increment", req, &a); err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(a.Value, 10, 64)
	if err != nil {
		return 0, sut.Unreadable(
			fmt.Errorf("increment of %s: the node answers %.40q", key, a.Value))
	}
	return n, nil
}

// maxListed is the largest number of keys that one request lists.
const maxListed = 10_000

// AtomicRanges implements [sut.AtomicRanger]. It holds for up to maxListed keys.
func (System) AtomicRanges() bool { return true }

// Range implements [sut.Ranger].
func (c *Conn) Range(ctx context.Context, prefix string) ([]sut.Item, error) {
	return c.list(ctx, prefix, "", maxListed)
}

// Pages implements [sut.Pager]. The first page has an explicit start, like the other pages.
func (c *Conn) Pages(ctx context.Context, prefix string, keys int) ([]sut.Item, error) {
	return c.list(ctx, prefix, prefix, keys)
}

func (c *Conn) list(
	ctx context.Context, prefix, start string, keys int,
) (items []sut.Item, err error) {
	req := struct {
		Prefix string `json:"prefix"`
		Start  string `json:"start,omitempty"`
		Limit  int    `json:"limit"`
	}{Prefix: prefix, Start: start, Limit: keys}
	for {
		var a struct {
			Items []struct {
				Key     string `json:"key"`
				Value   string `json:"value"`
				Version uint64 `json:"version"`
			} `json:"items"`
			More bool `json:"more"`
		}
		if err := c.post(ctx, "list", req, &a); err != nil {
			return nil, err
		}
		for _, it := range a.Items {
			v := sut.Value{Data: it.Value, Present: true, Version: it.Version}
			items = append(items, sut.Item{Key: it.Key, Value: v})
		}
		if !a.More || len(a.Items) == 0 {
			return items, nil
		}
		req.Start = a.Items[len(a.Items)-1].Key + "\x00"
	}
}

// condition and step have the JSON format of the node.
type condition struct {
	Key     string  `json:"key"`
	Value   *string `json:"value,omitempty"`
	Version *uint64 `json:"version,omitempty"`
	Exists  *bool   `json:"exists,omitempty"`
}

type step struct {
	Op    sut.StepKind `json:"op"`
	Key   string       `json:"key"`
	Value string       `json:"value,omitempty"`
}

func steps(from []sut.Step) []step {
	out := make([]step, len(from))
	for i, s := range from {
		if s.Do == sut.StepFail {
			s.Do = sut.StepIncrement
		}
		out[i] = step{s.Do, s.Key, s.Value}
	}
	return out
}

// Txn implements [sut.Transactor].
func (c *Conn) Txn(ctx context.Context, t sut.Txn) (res sut.TxnResult, err error) {
	req := struct {
		If   []condition `json:"compare"`
		Then []step      `json:"then"`
		Else []step      `json:"else"`
	}{Then: steps(t.Then), Else: steps(t.Else)}
	for _, w := range t.If {
		if w.Version != nil && *w.Version == 0 {
			w.Version, w.Exists = nil, new(bool)
		}
		req.If = append(req.If, condition(w))
	}
	var a struct {
		Succeeded bool          `json:"succeeded"`
		Results   []valueAnswer `json:"results"`
	}
	if err := c.post(ctx, "txn", req, &a); err != nil {
		return res, err
	}
	done := t.Then
	if !a.Succeeded {
		done = t.Else
	}
	if len(a.Results) != len(done) {
		return res, sut.Unreadable(fmt.Errorf("txn: the node answers %d results to %d steps",
			len(a.Results), len(done)))
	}
	res.Succeeded = a.Succeeded
	for i, r := range a.Results {
		res.Values = append(res.Values, r.value())
		if done[i].Do != sut.StepGet {
			res.Version = max(res.Version, r.Version)
		}
	}
	return res, nil
}
