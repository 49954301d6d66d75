package etcd

import (
	"context"
	"fmt"
	"strconv"

	"github.com/raftcheck/raftcheck/harness/sut"
)

type txnResponse struct {
	Header    responseHeader `json:"header"`
	Succeeded bool           `json:"succeeded"`
	Responses []struct {
		Range rangeResponse `json:"response_range"`
	} `json:"responses"`
}

// CAS implements [sut.KV].
func (c *Conn) CAS(ctx context.Context, key, old, new string) (sut.CASResult, error) {
	res, _, err := c.CASVersioned(ctx, key, old, new)
	return res, err
}

// CASVersioned implements [sut.VersionedWriter].
func (c *Conn) CASVersioned(
	ctx context.Context, key, old, new string,
) (sut.CASResult, uint64, error) {
	resp, err := c.txn(ctx, sut.Txn{
		If:   []sut.Condition{{Key: key, Value: &old}},
		Then: []sut.Step{{Do: sut.StepPut, Key: key, Value: new}},
		Else: []sut.Step{{Do: sut.StepGet, Key: key}},
	})
	if err != nil {
		return sut.CASResult{}, 0, err
	}
	if resp.Succeeded {
		return sut.CASResult{Swapped: true}, uint64(resp.Header.Revision), nil
	}
	found := resp.Responses[0].Range.value()
	return sut.CASResult{Found: &found}, 0, nil
}

// Txn implements [sut.Transactor]. etcd rejects two writes of the same key with a definite error.
func (c *Conn) Txn(ctx context.Context, t sut.Txn) (sut.TxnResult, error) {
	resp, err := c.txn(ctx, t)
	if err != nil {
		return sut.TxnResult{}, err
	}
	res := sut.TxnResult{Succeeded: resp.Succeeded}
	for _, r := range resp.Responses {
		res.Values = append(res.Values, r.Range.value())
	}
	if hasWrites(t, resp.Succeeded) {
		res.Version = uint64(resp.Header.Revision)
	}
	return res, nil
}

// hasWrites reports whether the steps that ran change anything.
func hasWrites(t sut.Txn, succeeded bool) bool {
	steps := t.Else
	if succeeded {
		steps = t.Then
	}
	for _, s := range steps {
		if s.Do != sut.StepGet {
			return true
		}
	}
	return false
}

// txn runs t, and checks that there is a response for each step that ran.
func (c *Conn) txn(ctx context.Context, t sut.Txn) (resp txnResponse, err error) {
	var errs [2]error
	body := object{"compare": encodeConditions(t.If)}
	body["success"], errs[0] = encodeSteps(t.Then)
	body["failure"], errs[1] = encodeSteps(t.Else)
	for _, err := range errs {
		if err != nil {
			return resp, sut.Failed(err)
		}
	}
	if err := c.call(ctx, "kv/txn", body, &resp); err != nil {
		return resp, err
	}
	want := len(t.Else)
	if resp.Succeeded {
		want = len(t.Then)
	}
	if len(resp.Responses) != want {
		return resp, fmt.Errorf("%d responses to %d steps", len(resp.Responses), want)
	}
	return resp, nil
}

func encodeConditions(all []sut.Condition) []object {
	list := []object{}
	for _, c := range all {
		o := object{"key": toBase64(c.Key), "result": "EQUAL"}
		switch {
		case c.Value != nil: // false if the key is absent
			o["target"], o["value"] = "VALUE", toBase64(*c.Value)
		case c.Version != nil: // an absent key has 0
			o["target"], o["mod_revision"] = "MOD", strconv.FormatUint(*c.Version, 10)
		case c.Exists != nil:
			o["target"], o["version"] = "VERSION", "0"
			if *c.Exists {
				o["result"] = "GREATER"
			}
		}
		list = append(list, o)
	}
	return list
}

func encodeSteps(all []sut.Step) ([]object, error) {
	list := []object{}
	for _, s := range all {
		key := object{"key": toBase64(s.Key)}
		switch s.Do {
		case sut.StepGet:
			list = append(list, object{"request_range": key})
		case sut.StepFail:
			key["revision"] = "9223372036854775807" // there is no such revision yet
			list = append(list, object{"request_range": key})
		case sut.StepPut:
			key["value"] = toBase64(s.Value)
			list = append(list, object{"request_put": key})
		case sut.StepDelete:
			list = append(list, object{"request_delete_range": key})
		default:
			return nil, fmt.Errorf("etcd does not support the transaction step %q", s.Do)
		}
	}
	return list, nil
}

// guardRepeats is how often the condition on the prefix is repeated, so that it takes etcd
// noticeable time.
const guardRepeats = 4

// PutGuarded implements [sut.Guarder]. Its condition, that every version under the prefix is below
// the maximum, always holds. etcd evaluates it key by key, which widens the gap between its
// decision to write and the write.
func (c *Conn) PutGuarded(ctx context.Context, prefix, key, value string) (bool, error) {
	absent := false
	compare := encodeConditions([]sut.Condition{{Key: key, Exists: &absent}})
	for range guardRepeats {
		compare = append(compare, object{
			"key": toBase64(prefix), "range_end": toBase64(prefixEnd(prefix)),
			"target": "VERSION", "result": "LESS", "version": "9223372036854775807",
		})
	}
	var resp txnResponse
	err := c.call(ctx, "kv/txn", object{
		"compare": compare,
		"success": []object{{"request_put": object{"key": toBase64(key), "value": toBase64(value)}}},
	}, &resp)
	return resp.Succeeded, err
}
