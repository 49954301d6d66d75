package described

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// ableFile has requests for the answers that a program gives in [ableProgram].
const ableFile = `
name: able
port: 1
headers: {Seq: "{{.Seq}}"}
features: [versions, delete_version, late_retry]
get: {path: /, value: "{{.JSON.value}}", answers: [{is: ok}]}
put: {method: POST, path: /, body: "{{.Key}} {{.Session}} {{.Seq}} {{.Ack}}", answers: [{is: ok}]}
cas:
  method: POST
  path: /
  value: "{{.JSON.value}}"
  answers:
    - {when: "{{.JSON.swapped}}", is: ok}
    - {when: "{{not .JSON.value}}", is: absent}
    - {is: other}
versions: {get: "{{.JSON.version}}", put: "{{.JSON.version}}", cas: "{{.JSON.version}}"}
operations:
  delete:
    {method: POST, path: /, version: "{{.JSON.version}}",
     answers: [{when: "{{.JSON.existed}}", is: ok}, {is: absent}]}
  increment:
    {method: POST, path: /, body: "{{.Delta}}", value: "{{.JSON.value}}", answers: [{is: ok}]}
  get_at:
    {path: "/{{.Version}}", value: "{{.JSON.value}}", version: "{{.JSON.version}}",
     answers: [{when: "{{eq (print .JSON.compacted) \"4\"}}", is: compacted}, {is: ok}]}
  range:
    {path: "/{{.Prefix}}-{{.PrefixEnd}}", items: "{{json .JSON.items}}", more: "{{.JSON.more}}",
     item: {key: "{{.Item.key}}", value: "{{.Item.value}}"}, answers: [{is: ok}]}
  page:
    {path: "/{{path .Start}}/{{.Limit}}", items: "{{json .JSON.items}}", more: "{{.JSON.more}}",
     item: {key: "{{.Item.key}}", value: "{{.Item.value}}"}, answers: [{is: ok}]}
  txn:
    {method: POST, path: /, items: "{{json .JSON.items}}",
     body: "{{range .Txn.If}}{{.Is}} {{end}}{{range .Txn.Else}}{{.Op}} {{end}}",
     item: {found: "{{not (not .Item.value)}}", value: "{{.Item.value}}"},
     answers: [{when: "{{.JSON.succeeded}}", is: ok}, {is: other}]}
  grant:
    {method: POST, path: "/{{.TTLSeconds}}", lease: "{{.JSON.lease}}", ttl_ms: "{{.JSON.ttl_ms}}",
     answers: [{is: ok}]}
  renew: {method: POST, path: "/{{.Lease}}", answers: [{is: absent}]}
  revoke: {method: POST, path: "/{{.Lease}}", answers: [{is: absent}]}
  open_session: {method: POST, path: /, session: "{{.JSON.session}}", answers: [{is: ok}]}
`

// ableProgram returns a client whose program answers every request with the given fields, and a
// function that returns the requests so far.
func ableProgram(t *testing.T, fields string) (*System, *client, func() []string) {
	t.Helper()
	log := filepath.Join(t.TempDir(), "requests")
	command, _ := json.Marshal([]string{"sh", "-c", `while read -r line; do n=$((n+1))
		printf '%s\n' "$line" >>"$0"; printf '{"id":%d,%s}\n' $n "$1"; done`, log, fields})
	s := open(t, fmt.Sprintf("name: p\nfeatures: [versions, delete_version, late_retry]\n"+
		"program: {command: %s, operations: [%s], maintenance: [compact], transfer: true, "+
		"leader_hint: true}",
		command, strings.Join(sysfile.OperationNames(sysfile.ExtraOperations()), ", ")), nil)
	return s, dial(t, s, sut.Node{ID: "n1"}).(*client), func() []string {
		text, _ := os.ReadFile(log) // without the file, no request matches
		return strings.Split(strings.TrimSpace(string(text)), "\n")
	}
}

func TestFilesAndProgramsAgreeOnOperations(t *testing.T) {
	ctx := t.Context()
	show := func(v any, err error) string {
		if gone, ok := errors.AsType[sut.CompactedError](err); ok {
			return fmt.Sprint("compacted ", gone.Version)
		}
		if err != nil {
			return fmt.Sprint("error, definite: ", sut.Definite(err))
		}
		return fmt.Sprint(v)
	}
	const unknown = "error, definite: false"
	get := func(c *client) string { return show(c.Get(ctx, "k")) }
	cas := func(c *client) string {
		res, version, err := c.CASVersioned(ctx, "k", "1", "2")
		return show(fmt.Sprint(res.Swapped, res.Found, version), err)
	}
	remove := func(c *client) string { return show(c.DeleteVersioned(ctx, "k")) }
	add := func(c *client) string { return show(c.Increment(ctx, "k", 2)) }
	list := func(c *client) string { return show(c.Range(ctx, "a")) }
	pages := func(c *client) string { return show(c.Pages(ctx, "a", 1)) }
	txn := func(c *client) string {
		return show(c.Txn(ctx, sut.Txn{If: []sut.Condition{{Key: "k", Version: new(uint64)}},
			Else: []sut.Step{{Do: sut.StepGet, Key: "k"}, {Do: sut.StepGet, Key: "l"}}}))
	}
	putIn := func(view sut.Conn, err error) string {
		if err == nil {
			err = view.(sut.KV).Put(ctx, "k", "1")
		}
		return show("done", err)
	}
	const items = `"items":[{"key":"a1","value":"x"}]`
	for _, c := range []struct {
		name   string
		do     func(*client) string
		answer string
		want   string
		// The last request, and a part of the last message.
		request, message string
	}{
		{"a read has a version", get, `"value":"x","version":7`, "{x true 7}", "GET /", `"f":"get"`},
		{"a read lacks its version", get, `"value":"x"`, unknown, "", ""},
		{"a cas swaps", cas, `"swapped":true,"version":7`, "true <nil> 7", "", `"old":"1","new":"2"`},
		{"a cas finds a value", cas, `"swapped":false,"value":"x","version":7`, "false &{x true 7} 0", "", ""},
		{"a cas finds no key", cas, `"swapped":false,"value":null`, "false &{ false 0} 0", "", ""},
		{"a delete finds the key", remove, `"existed":true,"version":7`, "7", "", `"f":"delete"`},
		{"a delete finds no key", remove, `"existed":false,"version":7`, "0", "", ""},
		{"an increment", add, `"value":3`, "3", "POST / 2", `"delta":2`},
		{"an increment returns no number", add, `"value":"x"`, unknown, "", ""},
		{"a range", list, items + `,"more":false`, "[{a1 {x true 0}}]", "GET /a-b", `"prefix":"a"`},
		{"a range is incomplete", list, items + `,"more":true`, unknown, "", ""},
		{"a missing list is not an empty list", list, `"more":false`, unknown, "", ""},
		{"a last page", pages, items + `,"more":false`, "[{a1 {x true 0}}]", "GET /a/1", `"limit":1`},
		{"pages do not advance", pages, items + `,"more":true`, unknown, "GET /a1%00/1", `"a1\u0000"`},
		{"a transaction takes its else", txn, `"succeeded":false,"items":[{"value":"x"},{"value":null}]`,
			"{false [{x true 0} { false 0}] 0}", "POST / absent get get", `"is":"absent"`},
		{"a transaction lacks a result", txn, `"succeeded":false,` + items, unknown, "", ""},
		{"a version is gone", func(c *client) string { return show(c.GetAt(ctx, "k", 4)) },
			`"compacted":4`, "compacted 4", "GET /4", `"version":4`},
		{"a grant", func(c *client) string {
			id, ttl, err := c.Grant(ctx, "k", 1500*time.Millisecond)
			return show(id+" "+ttl.String(), err)
		}, `"lease":"7f","ttl_ms":2000`, "7f 2s", "POST /2", `"ttl_ms":1500`},
		{"a lease is gone", func(c *client) string { return show(c.Renew(ctx, "7f")) },
			`"existed":false`, "false", "POST /7f", `"lease":"7f"`},
		{"the second request of a session", func(c *client) string {
			putIn(c.Once(ctx))
			return putIn(c.Once(ctx))
		}, `"session":9`, "done", "POST / k 9 2 2", `"session":"9","seq":2,"ack":2}`},
		{"a late repeat", func(c *client) string {
			_, request, _ := c.Lasting(ctx)
			putIn(c.Once(ctx))
			return putIn(c.Repeat(request))
		}, `"session":9`, "done", "POST / k 9 1 0", `"session":"9","seq":1}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := open(t, ableFile, nil)
			n, request := serve(t, s, 200, "{"+c.answer+"}")
			got := c.do(dial(t, s, n).(*client))
			if got != c.want || c.request != "" && *request != c.request {
				t.Errorf("file: got %q after %q, want %q after %q", got, *request, c.want, c.request)
			}
			_, program, messages := ableProgram(t, c.answer)
			got = c.do(program)
			if all := messages(); got != c.want || !strings.Contains(all[len(all)-1], c.message) {
				t.Errorf("program: got %q after %s, want %q after %s", got, all, c.want, c.message)
			}
		})
	}
}

func TestAProgramWatches(t *testing.T) {
	_, c, messages := ableProgram(t,
		`"items":[{"key":"a1","value":"x","version":5},{"key":"a1","value":null,"version":6}]`)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var got []any
	err := c.Watch(ctx, "a", 4, func() { got = append(got, "ready") }, func(e sut.Event) {
		got = append(got, e.Value)
		cancel()
	})
	want := []any{"ready", sut.Value{Data: "x", Present: true, Version: 5}, sut.Value{Version: 6}}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	first := []string{`{"id":1,"f":"watch","prefix":"a","version":4}`, `{"id":2,"f":"events"}`}
	if diff := cmp.Diff(first, messages()[:2]); diff != "" {
		t.Error(diff)
	}
}

func TestARefusalNamesTheLeader(t *testing.T) {
	const refusal = `"error":{"code":11,"leader":"n2"}`
	s := open(t, file+"leader_hint: '{{.JSON.error.leader}}'", nil)
	n, _ := serve(t, s, 421, "{"+refusal+"}")
	_, program, _ := ableProgram(t, refusal)
	for _, c := range []*client{dial(t, s, n).(*client), program} {
		if err := c.Put(t.Context(), "k", "1"); !sut.Definite(err) || c.Leader() != "n2" {
			t.Errorf("%T: got %v and the leader %q, want a refusal and n2", c.caller, err, c.Leader())
		}
	}
}

func TestAProgramMaintainsAndTransfers(t *testing.T) {
	s, _, messages := ableProgram(t, `"text":"done"`)
	n := sut.Node{ID: "n1"}
	err := errors.Join(s.Maintain(t.Context(), n, "compact"),
		s.Transfer(t.Context(), n, sut.Node{ID: "n2", Addr: netip.MustParseAddr("127.0.0.2")}))
	want := []string{`{"id":1,"f":"maintain","task":"compact"}`,
		`{"id":1,"f":"transfer","to":{"id":"n2","addr":"127.0.0.2"}}`}
	if diff := cmp.Diff(want, messages()); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

func TestAFileCarriesOutWholeOperations(t *testing.T) {
	const text = `
name: queue
port: 1
status: {path: /, answers: [{is: ok}]}
workloads:
  queue:
    enqueue: {method: POST, path: "/{{.Key}}", body: "{{.Value}}", answers: [{is: ok}]}
    dequeue:
      {method: POST, path: /, value: "{{json .JSON.head}}",
       answers: [{status: 404, is: absent}, {is: ok}]}
  lease:
    grant:
      {method: POST, path: "/{{.TTLMillis}}", lease: "{{.JSON.head}}", ttl_ms: "2000",
       answers: [{is: ok}]}
    renew: {method: POST, path: "/{{.Lease}}", answers: [{status: 404, is: absent}, {is: ok}]}
    revoke: {method: POST, path: /, answers: [{is: absent}]}
    read: {path: /, answers: [{is: absent}]}
`
	for _, c := range []struct {
		workload, f, value  string
		status              int
		body, want, request string // want is empty for an error
	}{
		{"queue", "enqueue", "17", 200, "", "true", "POST /k 17"},
		{"queue", "dequeue", "", 200, `{"head":17}`, "17", "POST /"},
		{"queue", "dequeue", "", 404, "", "null", "POST /"},
		{"queue", "dequeue", "", 200, `{"first":17}`, "", "POST /"},
		{"lease", "grant", `{"ttl_ms":1000}`, 200, `{"head":7}`, `{"id":"7","ttl_ms":2000}`, "POST /1000"},
		{"lease", "renew", `"7"`, 200, "", "true", "POST /7"},
		{"lease", "renew", `"7"`, 404, "", "false", "POST /7"},
	} {
		s := open(t, text, nil)
		n, request := serve(t, s, c.status, c.body)
		got, err := dial(t, s, n).(sut.Doer).Do(t.Context(), c.workload, c.f, "k", []byte(c.value))
		if string(got) != c.want || (err != nil) != (c.want == "") || *request != c.request {
			t.Errorf("%+v: got %s, %v after %q", c, got, err, *request)
		}
	}
}

func TestAFailedCASMeansTheSameWhateverElseTheFileHas(t *testing.T) {
	const text = `
name: s
port: 1
get: {path: /, answers: [{is: ok}]}
put: {method: PUT, path: /, answers: [{is: ok}]}
cas: {method: PUT, path: /, value: "{{.JSON.own}}", answers: [{is: other}], before: [%s]}
%s`
	const read = "path: /, prepares: true, answers: "
	for before, want := range map[string]*sut.Value{
		read + "[{is: ok}]":                             {Data: "1", Present: true},
		read + "[{is: other}], value: '{{.JSON.read}}'": {Data: "2", Present: true},
		read + "[{is: other}]":                          nil,
	} {
		for _, unrelated := range []string{"", "leader_hint: n1"} {
			s := open(t, fmt.Sprintf(text, "{"+before+"}", unrelated), nil)
			n, _ := serve(t, s, 200, `{"own":"1","read":"2"}`)
			got, err := dial(t, s, n).CAS(t.Context(), "k", "3", "4")
			if diff := cmp.Diff(sut.CASResult{Found: want}, got); err != nil || diff != "" {
				t.Errorf("%s, with %q: %v\n%s", before, unrelated, err, diff)
			}
		}
	}
}
