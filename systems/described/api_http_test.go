package described

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/observe/api"
	"github.com/raftcheck/raftcheck/harness/sut"
)

// serveWith starts a node of s that handles requests with h, and connects to it.
func serveWith(t *testing.T, s *System, h http.HandlerFunc) sut.KV {
	t.Helper()
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	addr := netip.MustParseAddrPort(server.Listener.Addr().String())
	s.spec.Ports = []uint16{addr.Port()}
	return dial(t, s, sut.Node{ID: "n1", Addr: addr.Addr()})
}

// serveScript is like serveWith for a node that gives the responses in turn. Each has the form
// "STATUS LOCATION BODY", or is "drop". The function returns the requests so far.
func serveScript(t *testing.T, s *System, responses ...string) (sut.KV, func() []string) {
	t.Helper()
	var mu sync.Mutex
	var asked []string
	soFar := func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(asked)
	}
	return serveWith(t, s, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		asked = append(asked, strings.TrimSpace(fmt.Sprint(r.Method, " ", r.URL, " ",
			r.Header["X-Tag"], r.Header["Content-Type"], " ", string(body))))
		var status int
		var location, text string
		if n, _ := fmt.Sscan(responses[len(asked)-1], &status, &location, &text); n == 0 {
			panic(http.ErrAbortHandler)
		}
		w.Header().Set("Location", strings.TrimPrefix(location, "-"))
		w.Header().Set("ETag", `"v/1"`)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, text)
	}), soFar
}

func TestHeadersFormsAndTypes(t *testing.T) {
	const boundary = "raftcheck-form-5c1e7b90d3a2"
	for _, c := range []struct{ keys, args, want string }{
		{`headers: {X-Tag: $name?}`, `{"name":"a b"}`, `[a b] []`},
		{`headers: {X-Tag: $name?}`, `{}`, `[] []`},
		{`form: {n: $name, s: [$size?, 2], t: $size2?}`, `{"name":"a&{{b}}","size":1}`,
			`[] [application/x-www-form-urlencoded] n=a%26%7B%7Bb%7D%7D&s=1&s=2`},
		{`form: {n: $name, s: $size?}, type: multipart/form-data`, `{"name":"a&b"}`,
			"[] [multipart/form-data; boundary=" + boundary + "] --" + boundary +
				"\r\nContent-Disposition: form-data; name=\"n\"\r\n\r\na&b\r\n--" + boundary + "--"},
		{`json: {n: null}, type: application/merge-patch+json`, `{}`,
			`[] [application/merge-patch+json] {"n":null}`},
		{`json: $name?`, `{}`, `[] []`},
	} {
		s := open(t, apiFile("{method: PUT, path: /q, "+c.keys+"}"), nil)
		conn, asked := serveScript(t, s, "200")
		sendWrite(t, conn, c.args)
		if diff := cmp.Diff(asked(), []string{"PUT /q " + c.want}); diff != "" {
			t.Errorf("%s with %s (-got +want):\n%s", c.keys, c.args, diff)
		}
	}
}

func TestAHeaderWithALineBreakIsNotSent(t *testing.T) {
	s := open(t, apiFile("{method: PUT, path: /q, headers: {X-Tag: $name}}"), nil)
	conn, asked := serveScript(t, s, "200")
	if got := sendWrite(t, conn, `{"name":"a\r\nX-Other: b"}`); got != "fail" || asked() != nil {
		t.Errorf("got %s after the requests %q", got, asked())
	}
}

func TestIDsFromHeadersAndPolling(t *testing.T) {
	const location, byID = `capture: {id: "header:Location"}`, `poll: {}, capture: {id: id}`
	const task = `poll: {path: "/$name/{{.JSON.task}}", until: "{{.JSON.done}}"}`
	for _, c := range []struct{ keys, responses, want, polled string }{
		{location, "201 http://n2/q/a%2Fb/?c=d", `ok "" map[id:["a/b"]]`, ""},
		{location, "201", `ok ""`, ""},
		{location, "202 /t", `ok "" map[id:["t"]]`, ""},
		{`capture: {id: "header:etag"}`, "200", `ok "" map[id:["\"v/1\""]]`, ""},
		{byID, "201 /t", `ok ""`, ""},
		{byID, "202", `ok ""`, ""},
		{byID, `202 http://other.invalid/t?a=1 {"id":1}|202|200 - {"id":2}`,
			`ok {"id":2} map[id:[2]]`, "/t?a=1 /t?a=1"},
		{byID, `202 t {"id":1}|200`, `ok "" map[id:[1]]`, "/q/t"},
		{byID, `202 /t {"id":1}|409`, "unknown", "/t"},
		{byID + ", answers: [{status: [409], is: refused}]", "202 /t|409", `refused 409 ""`, "/t"},
		{byID, `202 /t|404|200 - {"state":"RUNNING"}|200 - {"done":false}|200 - {"state":"done"}`,
			`ok {"state":"done"}`, "/t /t /t /t"},
		{"poll: {}, " + location, "202 /t|200 - queued|303 /q/7", `ok "" map[id:["7"]]`, "/t /t"},
		{location, "303 /q/7", `ok "" map[id:["7"]]`, ""},
		{location, "303 http://n2/q/r", "unknown", ""},
		{byID, "202 /t|drop", "unknown", "/t"},
		{byID, "202 /t|307 /u", "unknown", "/t"},
		{byID + ", answers: [{status: [503], is: fail}]", "202 /t|503", "unknown", "/t"},
		{byID, "202 x:@other.invalid", "unknown", ""},
		{task, `202 /t {"task":7}|200 - {}|200 - {"done":true}`, `ok {"done":true}`, "/a/7 /a/7"},
		{task, "202 /t {}", "ok {}", ""},
	} {
		s := open(t, apiFile("{method: PUT, path: /q/r, headers: {X-Tag: $name}, json: 1, "+c.keys+"}"),
			nil)
		conn, asked := serveScript(t, s, strings.Split(c.responses, "|")...)
		got := sendWrite(t, conn, `{"name":"a"}`)
		want := []string{"PUT /q/r [a] [application/json] 1"}
		for path := range strings.FieldsSeq(c.polled) {
			want = append(want, "GET "+path+" [a] []")
		}
		if diff := cmp.Diff(append(asked(), got), append(want, c.want)); diff != "" {
			t.Errorf("%s after %s (-got +want):\n%s", c.keys, c.responses, diff)
		}
	}
}

func TestAWriteThatIsPolledUntilItsEndIsUnknown(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s := open(t, apiFile("{method: PUT, path: /q, poll: {}}"), nil)
	conn := serveWith(t, s, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			cancel()
		}
		w.Header().Set("Location", "/t")
		w.WriteHeader(http.StatusAccepted)
	})
	r, err := conn.(api.Sender).SendRequest(ctx, api.Request{Name: "w"})
	if err == nil || sut.Definite(err) || r.Sent != "PUT /q" {
		t.Errorf("got the error %v for %q, want an unknown outcome of the write", err, r.Sent)
	}
}

func TestOnlyAGuessAboutATaskIsDoubted(t *testing.T) {
	for _, c := range []struct {
		poll, polled string
		want         api.Reason
	}{
		{"{}", `200 - {"status":"queued"}`, api.TaskUnclear},
		{"{}", "404", api.TaskUnclear},
		{"{}", "202", ""},
		{`{until: "{{.JSON.done}}"}`, `200 - {"status":"queued"}`, ""},
	} {
		s := open(t, apiFile("{method: PUT, path: /q, poll: "+c.poll+"}"), nil)
		conn, _ := serveScript(t, s, "202 /t", c.polled, "drop", "drop")
		_, err := conn.(api.Sender).SendRequest(t.Context(), api.Request{Name: "w"})
		if err == nil || api.DoubtOf(err.Error()) != c.want {
			t.Errorf("%s after %s: got %v, want the doubt %q", c.poll, c.polled, err, c.want)
		}
	}
}

func TestAResultHasWhatCurlNeeds(t *testing.T) {
	s := open(t, apiFile(`{method: PUT, path: /q, poll: {until: "{{.Body}}"},
      headers: {A: "<$name>", B: $size?, C: secret, D: "$name {{.Node.ID}}"}}`), nil)
	conn, _ := serveScript(t, s, "202 /t", "200 - done")
	r, err := conn.(api.Sender).SendRequest(t.Context(),
		api.Request{Name: "w", Args: map[string]json.RawMessage{"name": api.Quote("a")}})
	want := &api.HTTP{Port: s.spec.Ports[0], Headers: []string{"A", "B", "C", "D"},
		Arguments: map[string]string{"A": "<a>", "B": ""}, Polled: "/t", Until: "{{.Body}}"}
	if diff := cmp.Diff(r.HTTP, want); err != nil || diff != "" {
		t.Errorf("got the error %v, and (-got +want):\n%s", err, diff)
	}
}
