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
	var resp valueResponse
	err := c.post(ctx, "put", keyRequest{Key: key, Value: value}, &resp)
	return resp.Version, err
}

// CASVersioned implements [sut.VersionedWriter].
func (c *Conn) CASVersioned(
	ctx context.Context, key, old, new string,
) (sut.CASResult, uint64, error) {
	var resp valueResponse
	req := struct {
		Key string `json:"key"`
		Old string `json:"old"`
		New string `json:"new"`
	}{key, old, new}
	if err := c.post(ctx, "cas", req, &resp); err != nil {
		return sut.CASResult{}, 0, err
	}
	if resp.Swapped {
		return sut.CASResult{Swapped: true}, resp.Version, nil
	}
	found := resp.value()
	return sut.CASResult{Found: &found}, 0, nil
}

// Delete implements [sut.Deleter].
func (c *Conn) Delete(ctx context.Context, key string) (bool, error) {
	var resp struct {
		Deleted bool `json:"deleted"`
	}
	err := c.post(ctx, "delete", keyRequest{Key: key}, &resp)
	return resp.Deleted, err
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
	var resp valueResponse
	if err := c.post(ctx, "increment", req, &resp); err != nil {
		return 0, err
	}
	n, err := strconv.ParseInt(resp.Value, 10, 64)
	if err != nil {
		return 0, sut.Unreadable(
			fmt.Errorf("increment of %s: the node answers %.40q", key, resp.Value))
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
		var resp struct {
			Items []struct {
				Key     string `json:"key"`
				Value   string `json:"value"`
				Version uint64 `json:"version"`
			} `json:"items"`
			More bool `json:"more"`
		}
		if err := c.post(ctx, "list", req, &resp); err != nil {
			return nil, err
		}
		for _, it := range resp.Items {
			v := sut.Value{Data: it.Value, Present: true, Version: it.Version}
			items = append(items, sut.Item{Key: it.Key, Value: v})
		}
		if !resp.More || len(resp.Items) == 0 {
			return items, nil
		}
		req.Start = resp.Items[len(resp.Items)-1].Key + "\x00"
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

func encodeSteps(from []sut.Step) []step {
	out := make([]step, len(from))
	for i, s := range from {
		if s.Do == sut.StepFail {
			s.Do = sut.StepIncrement // fails, because the key of a StepFail does not hold a number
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
	}{Then: encodeSteps(t.Then), Else: encodeSteps(t.Else)}
	for _, cond := range t.If {
		if cond.Version != nil && *cond.Version == 0 {
			cond.Version, cond.Exists = nil, new(bool)
		}
		req.If = append(req.If, condition(cond))
	}
	var resp struct {
		Succeeded bool            `json:"succeeded"`
		Results   []valueResponse `json:"results"`
	}
	if err := c.post(ctx, "txn", req, &resp); err != nil {
		return res, err
	}
	stepsRun := t.Then
	if !resp.Succeeded {
		stepsRun = t.Else
	}
	if len(resp.Results) != len(stepsRun) {
		return res, sut.Unreadable(fmt.Errorf("txn: the node answers %d results to %d steps",
			len(resp.Results), len(stepsRun)))
	}
	res.Succeeded = resp.Succeeded
	for i, r := range resp.Results {
		res.Values = append(res.Values, r.value())
		if stepsRun[i].Do != sut.StepGet {
			res.Version = max(res.Version, r.Version)
		}
	}
	return res, nil
}
