package damagedruns

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// fullStore adds to the fake store what the workloads watch, log and whole-api need. Even the reads
// that may be stale are not.
type fullStore struct {
	*fake.Store
	bug storeBug

	mu     sync.Mutex // guards the fields below, and is held during a versioned write
	events []sut.Event
	items  int // how many "add" requests were accepted
}

// storeBug is a bug of a [fullStore].
type storeBug string

const (
	correct     storeBug = ""
	nodeDiffers storeBug = "a node responds differently"
	losesState  storeBug = "a restart loses the state"
)

// storeBugs has the rows of the workloads whose damages come from a buggy store. An edit of their
// histories would not do, since the harness itself compares responses, and asks again.
func storeBugs() map[string][]storeBug {
	return map[string][]storeBug{api.Workload: {nodeDiffers, losesState}}
}

// Status carries out the bug [losesState], if it finds all nodes down.
func (s *fullStore) Status(ctx context.Context, n sut.Node) (sut.Status, error) {
	status, err := s.Store.Status(ctx, n)
	if err == nil || s.bug != losesState {
		return status, err
	}
	for _, id := range []sut.NodeID{"n1", "n2", "n3"} {
		if _, otherErr := s.Store.Status(ctx, sut.Node{ID: id}); otherErr == nil {
			return status, err
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.items = 0
	return status, err
}

func (s *fullStore) Abilities() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleVersions, sut.AbleWatch, sut.AbleVersionedDelete,
		sut.AbleStale, sut.AbleAll("log"), sut.AbleAll(api.Workload)}
}

func (s *fullStore) Fill(c *capability.Set) {
	c.API = &api.Description{Writes: []api.Template{{Name: "add", Weight: 100}},
		Reads: []api.Template{{Name: "size"}}}
}

func (s *fullStore) Dial(ctx context.Context, n sut.Node) (sut.Conn, error) {
	conn, err := s.Store.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return fullConn{conn.(fakeConn), s, n}, nil
}

type fakeConn interface {
	sut.KV
	sut.VersionedWriter
	sut.Transactor
}

type fullConn struct {
	fakeConn
	store *fullStore
	node  sut.Node
}

func (c fullConn) GetStale(ctx context.Context, key string) (sut.Value, error) {
	return c.Get(ctx, key)
}

func (c fullConn) PutVersioned(ctx context.Context, key, value string) (uint64, error) {
	return c.change(ctx, sut.Step{Do: sut.StepPut, Key: key, Value: value})
}

func (c fullConn) DeleteVersioned(ctx context.Context, key string) (uint64, error) {
	return c.change(ctx, sut.Step{Do: sut.StepDelete, Key: key})
}

func (c fullConn) change(ctx context.Context, step sut.Step) (uint64, error) {
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	res, err := c.Txn(ctx, sut.Txn{Then: []sut.Step{step}})
	if err == nil {
		value := sut.Value{Data: step.Value, Present: step.Do == sut.StepPut, Version: res.Version}
		c.store.events = append(c.store.events, sut.Event{Item: sut.Item{Key: step.Key, Value: value}})
	}
	return res.Version, err
}

func (c fullConn) Watch(
	ctx context.Context, _ string, after uint64, ready func(), each func(sut.Event),
) error {
	if _, err := c.Get(ctx, ""); err != nil {
		return err
	}
	ready()
	for ; ctx.Err() == nil; time.Sleep(99 * time.Millisecond) {
		c.store.mu.Lock()
		events := slices.Clip(c.store.events)
		c.store.mu.Unlock()
		for _, e := range events {
			if e.Version > after {
				after = e.Version
				each(e)
			}
		}
	}
	return nil
}

// Do carries out the operations of the workload log. A log is a key with a list of messages.
func (c fullConn) Do(
	ctx context.Context, _, f, key string, value json.RawMessage,
) (json.RawMessage, error) {
	if f == "append" {
		res, err := c.Txn(ctx, sut.Txn{Then: []sut.Step{{Do: sut.StepGet, Key: key},
			{Do: sut.StepAppend, Key: key, Value: string(value) + " "}}})
		if err != nil {
			return nil, err
		}
		return fmt.Append(nil, len(strings.Fields(res.Values[0].Data))), nil
	}
	log, getErr := c.Get(ctx, key)
	from, err := strconv.Atoi(string(value))
	var entries []string
	for offset, message := range strings.Fields(log.Data) {
		if offset >= from {
			entries = append(entries, fmt.Sprintf("[%d,%s]", offset, message))
		}
	}
	return []byte("[" + strings.Join(entries, ",") + "]"), errors.Join(getErr, err)
}

// SendRequest serves the store's own API. A node answers reads alone, and forwards writes.
func (c fullConn) SendRequest(ctx context.Context, r api.Request) (api.Result, error) {
	status, err := c.store.Status(ctx, c.node)
	if err == nil && r.Name == "add" && status.Leader == "" {
		err = errors.New("no leader")
	}
	if err != nil {
		return api.Result{}, sut.Failed(err)
	}
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	if r.Name == "add" {
		c.store.items++
	}
	size := c.store.items
	if c.store.bug == nodeDiffers && c.node.ID == "n3" {
		size /= 2
	}
	return api.Result{Request: r, Sent: "GET /" + r.Name, Response: api.Response{Status: 200,
		Body: fmt.Appendf(nil, `{"size":%d}`, size)}}, nil
}
