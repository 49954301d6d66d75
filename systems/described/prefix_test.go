package described

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/sqltest"
	"github.com/raftcheck/raftcheck/systems/described/internal/sqlclient"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
	"github.com/raftcheck/raftcheck/systems/described/internal/tmpl"
)

// sharedFile describes a [sharedStore]. Its argument is the list of endpoints.
const sharedFile = `attach: {endpoints: [%s]}
get: {path: "/get/{{.Key}}", answers: &ok [{status: 200, is: ok}]}
put: {method: PUT, path: "/put/{{.Key}}", answers: *ok}
errors: [{status: 421, is: fail}]
operations:
  delete:
    {method: PUT, path: "/delete/{{.Key}}",
     answers: [{status: 200, is: ok}, {status: 404, is: absent}]}
  open_session: {method: PUT, path: /put/session, session: session, answers: *ok}
  close_session: {method: PUT, path: "/delete/{{.Session}}", answers: *ok}
  range:
    {path: "/list/{{.Prefix}}", items: "{{.Body}}", item: {key: "{{.Item}}", value: v},
     answers: *ok}
headers: {Seq: "{{.Seq}}"}
`

// sharedStore is a set of keys. Its first node refuses all requests.
type sharedStore struct {
	mu   sync.Mutex
	keys map[string]bool
	file string
}

func newSharedStore(t *testing.T) *sharedStore {
	s := &sharedStore{keys: map[string]bool{"k0": true, "s0/private": true}}
	leader := httptest.NewServer(s)
	follower := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusMisdirectedRequest)
	}))
	t.Cleanup(leader.Close)
	t.Cleanup(follower.Close)
	s.file = fmt.Sprintf(sharedFile,
		fmt.Sprintf("%q, %q", follower.Listener.Addr(), leader.Listener.Addr()))
	return s
}

func (s *sharedStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f, key, _ := strings.Cut(r.URL.Path[1:], "/")
	if f == "list" {
		_ = json.NewEncoder(w).Encode(s.list(key))
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch f {
	case "put":
		if s.keys[key] = true; strings.HasSuffix(key, "unknown") {
			w.WriteHeader(http.StatusGatewayTimeout)
		}
	case "delete":
		delete(s.keys, key)
	}
}

func (s *sharedStore) list(prefix string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.keys)), func(key string) bool {
		return !strings.HasPrefix(key, prefix)
	})
}

// beginRun returns the system of a run and a client of the leader.
func (s *sharedStore) beginRun(t *testing.T, abort func(error)) (*System, *client) {
	t.Helper()
	run, err := open(t, s.file, nil).forRun(abort)
	if err != nil {
		t.Fatal(err)
	}
	system := run.(*System)
	system.Acquaint([]sut.Node{{ID: "n1"}, {ID: "n2"}})
	return system, dial(t, system, sut.Node{ID: "n2"}).(*client)
}

func TestEachRunHasANewPrefix(t *testing.T) {
	s := open(t, newSharedStore(t).file, nil)
	seen := map[string]bool{s.scope.prefix: true}
	for range 2 {
		run, err := s.forRun(nil)
		if err != nil {
			t.Fatal(err)
		}
		p := run.(*System).Attached().Prefix
		if seen[p] || !regexp.MustCompile(`^raftcheck_[a-z0-9]{12}_$`).MatchString(p) {
			t.Errorf("got the prefix %q after %v", p, seen)
		}
		seen[p] = true
	}
}

func TestARunSeesAndRemovesOnlyItsOwnKeys(t *testing.T) {
	store := newSharedStore(t)
	before := store.list("")
	s, c := store.beginRun(t, nil)
	var want []sut.Item
	for _, key := range []string{"k0", "s0/1", "unknown"} {
		if err := c.Put(t.Context(), key, "v"); (err != nil) != (key == "unknown") {
			t.Fatalf("put %s: %v", key, err)
		}
		want = append(want, sut.Item{Key: key, Value: sut.Value{Data: "v", Present: true}})
	}
	if _, err := c.Once(t.Context()); err != nil {
		t.Fatal(err)
	}
	got, err := c.Range(t.Context(), "")
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("all keys: %v\n%s", err, diff)
	}
	err = s.backend.removeData(t.Context())
	if diff := cmp.Diff(before, store.list("")); err != nil || diff != "" {
		t.Errorf("after the removal: %v\n%s", err, diff)
	}
}

func TestKeysThatRemainAreReported(t *testing.T) {
	s, c := newSharedStore(t).beginRun(t, nil)
	if err := c.Put(t.Context(), "k0", "v"); err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if err := s.backend.removeData(ended); !strings.Contains(fmt.Sprint(err), s.scope.prefix+"k0") {
		t.Errorf("without time: got %v", err)
	}
	delete(s.spec.Client.Operations, "delete")
	if err := s.backend.removeData(t.Context()); !strings.Contains(fmt.Sprint(err), `"delete"`) {
		t.Errorf("without delete: got %v", err)
	}
}

func TestAForeignKeyEndsTheRunAndIsNotQuoted(t *testing.T) {
	store := newSharedStore(t)
	store.file = strings.Replace(store.file, "/list/", "/list/s0?ignored=", 1)
	var aborted error
	_, c := store.beginRun(t, func(err error) { aborted = err })
	items, err := c.Range(t.Context(), "s0/")
	if !sut.IsOwn(err) || aborted == nil || strings.Contains(fmt.Sprint(items, err), "private") {
		t.Errorf("got %v, %v, and the run ended with %v", items, err, aborted)
	}
}

// recordingCaller keeps the latest request.
type recordingCaller struct {
	caller
	question tmpl.RequestData
}

func (b *recordingCaller) call(
	_ context.Context, _ sysfile.Operation, q tmpl.RequestData,
) (outcome, error) {
	b.question = q
	return absentKey{}, nil
}

func (b *recordingCaller) Do(
	_ context.Context, _, _, key string, value json.RawMessage,
) (json.RawMessage, error) {
	b.question = tmpl.RequestData{Key: key, Value: string(value)}
	return nil, nil
}

// eachText calls f for each string in v, and gives empty slices an element first.
func eachText(name string, v reflect.Value, f func(name string, text reflect.Value)) {
	switch v.Kind() {
	case reflect.String:
		f(name, v)
	case reflect.Slice:
		v.Grow(1)
		v.SetLen(1)
		eachText(name, v.Index(0), f)
	case reflect.Struct:
		for field, value := range v.Fields() {
			eachText(field.Name, value, f)
		}
	}
}

// A new argument fails this test until it gets the prefix, or is listed as no key.
func TestEveryKeyOfEveryOperationGetsThePrefix(t *testing.T) {
	noKeys := []string{"Value", "Is", "Op", "Lease", "Session"}
	keyless := []string{"open_session", "close_session", "renew", "revoke", "events", "unwatch", "txn",
		"plain_txn"}
	var sent recordingCaller
	b := prefixCaller{caller: &sent, scope: &scope{prefix: "own_"}}
	for _, op := range slices.Concat(sysfile.BasicOperations(), sysfile.ExtraOperations()) {
		var q tmpl.RequestData
		_, _ = b.call(t.Context(), op, q)
		if (sent.question.Key+sent.question.Prefix == "") != slices.Contains(keyless, op.Name) {
			t.Errorf("%s with empty arguments: sent %+v", op.Name, sent.question)
		}
		eachText("", reflect.ValueOf(&q.Arguments).Elem(), func(_ string, text reflect.Value) {
			text.SetString("x")
		})
		_, _ = b.call(t.Context(), op, q)
		sentArguments := reflect.ValueOf(&sent.question.Arguments).Elem()
		eachText("", sentArguments, func(name string, v reflect.Value) {
			if strings.HasPrefix(v.String(), "own_") == slices.Contains(noKeys, name) {
				t.Errorf("%s: sent %q as %s", op.Name, v, name)
			}
		})
	}
	const steps = `[["append","a1",5],["r","a2",null]]`
	for workload, all := range sysfile.NativeOperations() {
		b.capabilities = []sut.Ability{sut.AbleAll(workload)}
		want := steps
		if workload == "append" {
			want = `[["append","own_a1",5],["r","own_a2",null]]`
		}
		for _, op := range all {
			_, err := b.Do(t.Context(), workload, op.Name, "k", []byte(steps))
			if q := sent.question; err != nil || q.Key != "own_k" || q.Value != want {
				t.Errorf("%s of %s: sent %s and %s, %v", op.Name, workload, q.Key, q.Value, err)
			}
		}
		if _, err := b.Do(t.Context(), workload, "purge", "k", nil); !sut.IsOwn(err) {
			t.Errorf("an unknown operation of %s: got %v, want a refusal", workload, err)
		}
	}
}

func TestRequestsThatCouldTouchOtherDataAreRefused(t *testing.T) {
	const put = `path: "/put/{{.Key}}"`
	for _, c := range []struct{ name, old, new, want string }{
		{"a fixed key", "/put/{{.Key}}", "/{{.Value}}.Key{{/* .Key */}}", "must use .Key,"},
		{"a range without an end", "{{.Prefix}}", "{{.Start}}", "must use .Prefix"},
		{"all sessions", "{{.Session}}", "all", "must use .Session"},
		{"a fixed write first", put, put + ", before: [{path: /flush, answers: *ok}]", "prepares"},
		{"a setting of the server", put, put + ", before: [{resp: [config, set, a, b], " +
			"prepares: true, answers: [{is: ok}]}]", "the whole running cluster"},
		{"a commit", put, "path: /commit, before: [{" + put + ", answers: *ok}]", ""},
		{"a step that forms the cluster", "errors:",
			"init: {path: /init, keep: {token: x}, answers: *ok}\nerrors:", "never initialised"},
		{"a login", "errors:", "init: {path: /login, keep: {token: x}, answers: *ok}\nerrors:", ""},
	} {
		text := strings.Replace(fmt.Sprintf(sharedFile, `"127.0.0.1:1"`), c.old, c.new, 1)
		_, err := New(sut.Ref{Name: "store.yaml", Spec: text})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestAWorkloadWithAFixedObjectIsLeftOut(t *testing.T) {
	s := open(t, newSharedStore(t).file+`workloads:
  queue:
    enqueue: &own {method: POST, path: "/{{.Key}}", answers: *ok}
    dequeue: {method: POST, path: /orders, answers: *ok}
  counter: {add: *own, read: *own}`, nil)
	missing := sut.Missing(s, []sut.Ability{sut.AbleAll("queue"), sut.AbleAll("counter")})
	why := s.KeysForWorkload("queue", nil)
	if fmt.Sprint(missing) != "[workload queue]" || !strings.Contains(why, "store.yaml:18") {
		t.Errorf("%v is missing, because the file needs %s", missing, why)
	}
}

func TestARunHasItsOwnTable(t *testing.T) {
	server, n := sqltest.Postgres(t), sut.Node{ID: "n1"}
	text := fmt.Sprintf("attach: {endpoints: [%q]}\ntls: {skip_verify: true}\npostgres:\n"+
		"  user: %s\n  password: %q\n  database: %s\n",
		server.Addr, server.User, server.Password, server.Database)
	_, err := New(sut.Ref{Name: "store.yaml", Spec: text + "  table: DROP TABLE users"})
	if !strings.Contains(fmt.Sprint(err), "must name the table") {
		t.Errorf("a statement about another table: got %v", err)
	}
	s := open(t, text, nil)
	s.Acquaint([]sut.Node{n})
	c := dial(t, s, n).(*sqlclient.Client)
	query := func(statement, want string) {
		t.Helper()
		if got, err := c.Query(t.Context(), statement); err != nil || fmt.Sprint(got.Rows) != want {
			t.Fatalf("%s: got %v, %v, want %s", statement, got.Rows, err, want)
		}
	}
	query("CREATE TABLE raftcheck AS SELECT 'k0' AS k, 'other' AS v", "[]")
	if _, err := s.Status(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	if err := c.Put(t.Context(), "k0", "own"); err != nil {
		t.Fatal(err)
	}
	query("SELECT v FROM "+s.scope.table(), "[[own]]")
	if err := s.backend.removeData(t.Context()); err != nil {
		t.Error(err)
	}
	query("SELECT tablename, v FROM pg_tables, raftcheck WHERE schemaname = 'public'",
		"[[raftcheck other]]")
}
