package run

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/raftcheck/raftcheck/harness/cluster/fake"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
)

// listStore adds requests of its own to the fake store: a list of numbers. The fake store decides
// whether a node can serve.
type listStore struct {
	*fake.Store
	settle, latency time.Duration
	serves          string
	weight          int // of each write; 0 for high weights
	answersLast     api.Responders
	// respond returns the response of a node, given the correct response. It may be nil. mu is held.
	respond func(s *listStore, c listCall) (any, error)
	// delay returns the further latency of a request. It may be nil.
	delay func(c listCall) time.Duration

	mu     sync.Mutex
	items  []listItem
	faults []string // those that have been active, such as "kill n3"
}

type listItem struct {
	Number int
	added  time.Time
}

// listCall is a request to a node of a [listStore].
type listCall struct {
	api.Request
	node      sut.NodeID
	isLeader  bool
	hasLeader bool // the node reaches the leader
	correct   any
}

// errRefused makes a node refuse a request.
var errRefused = errors.New("refused")

// errTimeout makes a node fail after two seconds, without saying what has become of the request.
var errTimeout = errors.New("timed out")

func (s *listStore) Fill(c *capability.Set) { c.API = s.api() }

// api has such high weights that the runs of the tests leave out no write.
func (s *listStore) api() *api.Description {
	return &api.Description{Settle: s.settle,
		Pools: map[string][]json.RawMessage{"flag": {[]byte("true")}},
		Writes: []api.Template{
			{Name: "add", Weight: cmp.Or(s.weight, 100), Captures: []string{"id"},
				Params: []api.Param{{Name: "urgent", Pool: "flag", Optional: true},
					{Name: api.UniquePool, Pool: api.UniquePool, Optional: true}}},
			{Name: "touch", Weight: cmp.Or(s.weight, 50), Params: []api.Param{{Name: "id", Pool: "id"}}},
			{Name: "forbidden", Weight: cmp.Or(s.weight, 100)}},
		Reads: []api.Template{{Name: "last", AnsweredBy: s.answersLast},
			{Name: "size", AnsweredBy: api.OnlyLeader}, {Name: "version"}}}
}

func (s *listStore) Serves() string { return s.serves }

func (s *listStore) Abilities() []sut.Ability {
	return []sut.Ability{sut.AbleKV, sut.AbleAll(api.Workload)}
}

func (s *listStore) Dial(ctx context.Context, n sut.Node) (sut.Conn, error) {
	conn, err := s.Store.Dial(ctx, n)
	if err != nil {
		return nil, err
	}
	return listConn{conn.(sut.KV), s, n}, nil
}

// watch records the active faults.
func (s *listStore) watch(e Event) {
	if e.Progress == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = append(s.faults, e.Progress.Broken...)
}

func (s *listStore) had(fault string) bool { return slices.Contains(s.faults, fault) }

type listConn struct {
	sut.KV
	store *listStore
	node  sut.Node
}

func (c listConn) SendRequest(ctx context.Context, r api.Request) (api.Result, error) {
	result, err := c.send(ctx, r)
	if errors.Is(err, errTimeout) {
		time.Sleep(2 * time.Second)
	}
	return result, err
}

func (c listConn) send(ctx context.Context, r api.Request) (api.Result, error) {
	status, err := c.store.Status(ctx, c.node)
	if err != nil {
		return api.Result{}, sut.Failed(err)
	}
	s := c.store
	call := listCall{Request: r, node: c.node.ID, isLeader: status.Role == "leader",
		hasLeader: status.Leader != ""}
	if time.Sleep(s.latency); s.delay != nil {
		time.Sleep(s.delay(call))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	result := api.Result{Request: r, Sent: "GET /" + r.Name, Response: api.Response{Status: 200}}
	switch r.Name {
	case "last":
		call.correct = map[string]any{"items": s.items[max(len(s.items)-2, 0):]}
	case "size":
		call.correct = map[string]any{"size": len(s.items)}
	case "forbidden":
		err = errRefused
	}
	body := call.correct
	if s.respond != nil && err == nil {
		body, err = s.respond(s, call)
	}
	switch {
	case errors.Is(err, errRefused):
		result.Status, result.Refused = 409, true
	case err != nil:
		return api.Result{}, err
	case r.Name == "add":
		s.add()
		result.Captured = map[string][]json.RawMessage{"id": {fmt.Append(nil, len(s.items))}}
	}
	if _, isPart := body.(firstPage); isPart {
		result.Unread = api.NextPageUnknown
	}
	result.Body, err = json.Marshal(body)
	return result, err
}

func (s *listStore) add() { s.items = append(s.items, listItem{len(s.items) + 1, time.Now()}) }
