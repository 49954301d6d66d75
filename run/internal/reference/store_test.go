package reference

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/raftcheck/raftcheck/harness/history"
	"github.com/raftcheck/raftcheck/harness/observe/api"
)

// traits are the ways in which a correct store may differ from another of its kind.
type traits struct {
	ids        string // "counter", "number", "gaps", "numbers with gaps", "index" or "random"
	showsTerm  bool
	timeFormat string // of the time at which an item was added, or ""
	showsIndex bool   // the position in the log at which an item was added
	showsCount bool   // a new item comes with the number of all items
	showsNoise bool
	keysByID   bool // the list is an object
	expires    bool
	popsAny    bool // "pop" takes a random item
	tagsProxy  bool // followers add a field
}

func randomTraits(rng *rand.Rand) traits {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	ids := []string{"counter", "number", "gaps", "numbers with gaps", "index", "random"}
	formats := []string{"", time.RFC3339Nano, "2006-01-02T15:04", "Jan 2, 3 PM", "Monday"}
	return traits{ids: ids[rng.IntN(len(ids))],
		timeFormat: formats[rng.IntN(len(formats))], showsTerm: oneIn(2), showsIndex: oneIn(2),
		showsCount: oneIn(2), showsNoise: oneIn(2), keysByID: oneIn(2), expires: oneIn(6),
		popsAny: oneIn(6), tagsProxy: oneIn(2)}
}

// listStore keeps a list of items, and a set of names that no read shows.
type listStore struct {
	traits
	rng                  *rand.Rand
	term, index, counter int
	items                []item
	names                map[string]bool
	followersRefuse      bool
	skew                 time.Duration // of its clock
}

type item struct {
	id, title string
	added     time.Time
	index     int
}

const lifetime = 3 * time.Second

var listAPI = &api.Description{
	Pools: map[string][]json.RawMessage{"name": {[]byte(`"a"`), []byte(`"b"`), []byte(`"c"`)}},
	Writes: []api.Template{
		{Name: "add", Weight: 100, Captures: []string{"id"},
			Params: []api.Param{{Name: api.UniquePool, Pool: api.UniquePool}}},
		{Name: "remove", Weight: 30, Params: []api.Param{{Name: "id", Pool: "id"}}},
		{Name: "pop", Weight: 30},
		{Name: "register", Weight: 30, Params: []api.Param{{Name: "name", Pool: "name"}}}},
	Reads: []api.Template{{Name: "list"},
		{Name: "get", Params: []api.Param{{Name: "id", Pool: "id"}}}}}

func newListStore(t traits, rng *rand.Rand) *listStore {
	return &listStore{traits: t, rng: rng, names: map[string]bool{}}
}

// changeLeader does what an election does.
func (s *listStore) changeLeader() {
	s.term, s.index = s.term+1, s.index+1
	if strings.HasSuffix(s.ids, "gaps") && s.counter > 0 {
		s.counter += 30
	}
}

func (s *listStore) newID() string {
	s.counter++
	switch s.ids {
	case "number", "numbers with gaps":
		return fmt.Sprint(s.counter)
	case "index":
		return fmt.Sprint(s.index)
	case "random":
		return fmt.Sprintf(`"%x-x"`, s.rng.Uint64())
	}
	return fmt.Sprintf(`"i-%d"`, s.counter)
}

func (s *listStore) show(it item) map[string]any {
	shown := map[string]any{"id": json.RawMessage(it.id), "title": it.title}
	if s.timeFormat != "" {
		shown["added"] = it.added.Add(s.skew).UTC().Format(s.timeFormat)
	}
	if s.showsIndex {
		shown["position"] = it.index
	}
	return shown
}

func (s *listStore) apply(r api.Request) (status int, body map[string]any, newID string) {
	s.items = slices.DeleteFunc(s.items,
		func(it item) bool { return s.expires && time.Since(it.added) > lifetime })
	i := slices.IndexFunc(s.items, func(it item) bool { return it.id == string(r.Args["id"]) })
	switch r.Name {
	case "add":
		it := item{s.newID(), "item " + string(r.Args[api.UniquePool]) + "th", time.Now(), s.index}
		s.items, body = append(s.items, it), s.show(it)
		if s.showsCount {
			body["count"] = len(s.items)
		}
		return 201, body, it.id
	case "register":
		name := string(r.Args["name"])
		defer func() { s.names[name] = true }()
		return map[bool]int{false: 201, true: 409}[s.names[name]], map[string]any{}, ""
	case "list":
		byID := map[string]any{}
		for _, it := range s.items {
			byID[api.Text([]byte(it.id))] = s.show(it)
		}
		if s.keysByID {
			return 200, map[string]any{"items": byID}, ""
		}
		return 200, map[string]any{"items": slices.AppendSeq([]any{}, maps.Values(byID))}, ""
	case "pop":
		if i = len(s.items) - 1; s.popsAny && i > 0 {
			i = s.rng.IntN(i + 1)
		}
	}
	if i < 0 {
		return 404, map[string]any{"error": "there is no item " + api.Text(r.Args["id"])}, ""
	}
	body = s.show(s.items[i])
	if r.Name != "get" {
		s.items = slices.Delete(s.items, i, i+1)
	}
	return 200, body, ""
}

func (s *listStore) do(r api.Request, isWrite, viaFollower bool) api.Result {
	if isWrite {
		s.index++
	}
	status, body, id := s.apply(r)
	if s.showsTerm {
		body["term"] = s.term
	}
	if s.showsNoise {
		body["trace"] = s.rng.Int64N(1 << 20)
	}
	if s.tagsProxy && viaFollower {
		body["forwarded"] = true
	}
	result := api.Result{Request: r, Response: api.Response{Status: status, Refused: status >= 400}}
	result.Body, _ = json.Marshal(body)
	if id != "" {
		result.Captured = map[string][]json.RawMessage{"id": {[]byte(id)}}
	}
	return result
}

func (s *listStore) Send(_ context.Context, op history.Op, toFollower bool) history.Op {
	r, _ := api.ResultOf(&op)
	if toFollower && s.followersRefuse {
		r.Response = api.Response{Status: 409, Refused: true}
	} else {
		r = s.do(r.Request, !op.OnlyReads(), toFollower)
	}
	op.Type = history.Ok
	op.Value, _ = json.Marshal(r)
	return op
}
