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
	"github.com/raftcheck/raftcheck/harness/sut"
)

// fullStore adds to the fake store what the workloads watch and log need. Even the reads that
// may be stale are not.
type fullStore struct {
	*fake.Store

	mu     sync.Mutex // guards events, and is held during a versioned write
	events []sut.Event
}

func (s *fullStore) Abilities() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleVersions, sut.AbleWatch, sut.AbleVersionedDelete,
		sut.AbleStale, sut.AbleAll("log")}
}

func (s *fullStore) Dial(ctx context.Context, n sut.Node) (sut.Conn, error) {
	conn, err := s.Store.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return fullConn{conn.(fakeConn), s}, nil
}

type fakeConn interface {
	sut.KV
	sut.VersionedWriter
	sut.Transactor
}

type fullConn struct {
	fakeConn
	store *fullStore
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
