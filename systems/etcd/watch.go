package etcd

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/web"
)

type watchResponse struct {
	Result struct {
		Created      bool   `json:"created"`
		Canceled     bool   `json:"canceled"`
		CancelReason string `json:"cancel_reason"`
		Compacted    number `json:"compact_revision"`
		Events       []struct {
			Type string   `json:"type"`
			KV   keyValue `json:"kv"`
		} `json:"events"`
	} `json:"result"`
	Error json.RawMessage `json:"error"`
}

// Watch implements [sut.Watcher].
func (c *Conn) Watch(
	ctx context.Context, prefix string, after uint64, ready func(), each func(sut.Event),
) error {
	body, err := json.Marshal(object{"create_request": object{
		"key": toBase64(prefix), "range_end": toBase64(prefixEnd(prefix)),
		"start_revision": fmt.Sprint(int64(after + 1)), // etcd's revisions are signed
	}})
	if err != nil {
		return sut.Failed(err)
	}
	status, stream, err := c.web.Stream(ctx, web.Request{
		Method: "POST", Path: "/v3/watch", Type: "application/json", Body: body,
	})
	if err != nil {
		return watchError(ctx, err)
	}
	defer stream.Close()
	if status != 200 {
		return fmt.Errorf("status %d to a watch", status)
	}
	dec := json.NewDecoder(stream)
	for {
		var resp watchResponse
		if err := dec.Decode(&resp); err != nil {
			return watchError(ctx, err)
		}
		r := resp.Result
		switch {
		case resp.Error != nil:
			return fmt.Errorf("watch: %.200s", resp.Error)
		case r.Compacted > 0:
			// The change with this revision is the first that can still be watched.
			return sut.CompactedError{Version: uint64(r.Compacted) - 1}
		case r.Canceled:
			return fmt.Errorf("the watch was cancelled: %s", r.CancelReason)
		case r.Created:
			ready()
		}
		for _, e := range r.Events {
			item := e.KV.item()
			item.Present = e.Type != "DELETE"
			each(sut.Event{Item: item})
		}
	}
}

// watchError returns the error of a watch that has ended: nil if ctx is done, whatever err is.
func watchError(ctx context.Context, err error) error {
	if ctx.Err() == nil {
		return fmt.Errorf("watch: %w", err)
	}
	return nil
}
