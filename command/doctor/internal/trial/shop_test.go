package trial

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/raftcheck/raftcheck/command/scaffold/apidraft"
	"github.com/raftcheck/raftcheck/harness"
	"github.com/raftcheck/raftcheck/harness/clientdriver"
	"github.com/raftcheck/raftcheck/harness/cluster"
	"github.com/raftcheck/raftcheck/harness/config"
	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/capability"
	"github.com/raftcheck/raftcheck/run/catalog"
)

// description understates what the shop needs, and names its IDs in a misleading way.
const description = `openapi: 3.0.0
paths:
  /shelves/{which}/items:
    post: {operationId: stock, requestBody: {content: {application/json: {schema: {properties:
      {note: {}, kind: {}, amount: {type: integer}, legacy: {type: boolean}}}}}}}
  /shelves:
    get: {operationId: listShelves}
    post: {operationId: openShelf, requestBody: {content: {application/json: {schema: {properties:
      {label: {}}}}}}}
  /shelves/{which}: {delete: {operationId: closeShelf}}
  /inventory: {post: {operationId: inventory}}
  /tickets: {get: {operationId: ticket}}
  /tidy:
    post: {operationId: tidy, parameters: [{name: level, in: query, schema: {type: integer}}]}
`

// shop is a store with one node that counts. tidy is what the request with that name does.
type shop struct {
	harness.Clients
	cluster.Cluster
	tidy     func(s *shop, level string)
	exits    chan cluster.Exit
	index    uint64
	term     uint64
	shelves  map[string]int // the amount on each
	labels   map[string]string
	tickets  int
	isLocked bool // the login no longer works
	isStuck  bool // no write gets a response
	hangs    bool // the current request gets no response
}

func (s *shop) Exits() <-chan cluster.Exit { return s.exits }

func (s *shop) Members(context.Context, sut.NodeID) ([]sut.NodeID, error) {
	return nil, errors.ErrUnsupported
}

func (s *shop) Status(context.Context, sut.NodeID) (sut.Status, error) {
	return sut.Status{Role: "leader", Term: s.term, Commit: s.index}, nil
}

func (s *shop) Do(_ context.Context, op history.Op) clientdriver.Done {
	time.Sleep(time.Millisecond)
	result, _ := api.ResultOf(&op)
	var body any
	s.hangs = s.isStuck && op.F == api.Write
	if !s.isLocked && !s.hangs {
		result.Status, body = s.serve(result.Request)
	}
	result.Body, _ = json.Marshal(body) // it has only JSON's types
	result.Refused, op.Type = result.Status != 200, history.Ok
	op.Value, _ = json.Marshal(result)
	if s.isLocked {
		op.Type, op.Error = history.Info, "status 401: who are you?"
	} else if s.hangs {
		time.Sleep(3 * time.Second)
		op.Type, op.Error, op.Value = history.Info, "context deadline exceeded", nil
	}
	return clientdriver.Done{Op: op}
}

func (s *shop) serve(r api.Request) (status int, response any) {
	var first string // the parameter of the path or the query
	var body struct {
		Label, Kind string
		Amount      *int
		Legacy      *bool
	}
	for _, arg := range r.Args {
		if json.Unmarshal(arg, &body) != nil {
			first = api.Text(arg)
		}
	}
	_, exists := s.shelves[first]
	switch {
	case r.Name == "list-shelves":
		return 200, []any{s.shelves, s.tickets}
	case r.Name == "inventory":
		return 200, s.shelves
	case r.Name == "ticket":
		s.tickets++
	case r.Name == "tidy":
		s.tidy(s, first)
	case r.Name == "open-shelf" && (body.Label == "" || s.labels[body.Label] != ""):
		return 400, "bad request"
	case r.Name == "open-shelf":
		id := fmt.Sprintf("s%x", s.index*7919)
		s.shelves[id], s.labels[body.Label] = 0, id
		response = map[string]any{"id": "request-1", "outcome": map[string]any{"handle": id}}
	case !exists:
		return 404, nil
	case r.Name == "close-shelf":
		delete(s.shelves, first)
	case body.Kind != "box" && body.Kind != "bag":
		return 400, `kind must be "box" or "bag"`
	case body.Amount != nil && *body.Amount < 1:
		return 400, "the amount is too small"
	case body.Legacy != nil:
		return 400, "bad request"
	default:
		s.shelves[first]++
	}
	s.index++
	return 200, response
}

// result is what the trials of a shop have found.
type result struct {
	*Trials
	text     string
	clusters int
}

// tryShop drafts the description, lets edit change the file, and makes the trials.
func tryShop(t *testing.T, edit *strings.Replacer, tidy func(*shop, string)) (got result) {
	t.Helper()
	dir := t.TempDir()
	load := func(text string) *api.Description {
		cfg := config.Default()
		cfg.System, cfg.SystemSpec = filepath.Join(dir, "store.yaml"), text
		_, system, err := (catalog.Catalog{}).ChooseSystem(&cfg)
		if err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		return capability.Of(system).API
	}
	if err := os.WriteFile(filepath.Join(dir, "api.yaml"), []byte(description), 0o600); err != nil {
		t.Fatal(err)
	}
	draft, err := apidraft.From([]string{filepath.Join(dir, "api.yaml")}, dir)
	if err != nil {
		t.Fatal(err)
	}
	text := edit.Replace("name: shop\nport: 80\n" + draft.Status + draft.Section)
	section, err := apidraft.Open(filepath.Join(dir, "store.yaml"), text, load(text))
	if err != nil {
		t.Fatal(err)
	}
	load(section.TrialText())
	got.Trials = New(section)
	synctest.Test(t, func(t *testing.T) {
		for isDone := false; !isDone && got.clusters < 20; got.clusters++ {
			s := &shop{tidy: tidy, exits: make(chan cluster.Exit, 1000), index: 1,
				shelves: map[string]int{}, labels: map[string]string{}}
			isDone = got.Continue(t.Context(), s, s, []sut.Node{{ID: "n1"}})
		}
	})
	got.Conclude()
	got.text = section.Text()
	load(got.text)
	return got
}
