package described

import (
	"context"
	"encoding/pem"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/observe/exchange"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/systems/described/internal/sysfile"
)

// serveNodes serves the nodes n1 and n2 of s, which share an address, with one handler.
func serveNodes(t *testing.T, s *System, handle http.HandlerFunc) []sut.Node {
	t.Helper()
	server := httptest.NewServer(handle)
	t.Cleanup(server.Close)
	first := nodeAt(s, server.Listener.Addr())
	nodes := []sut.Node{first, {ID: "n2", Addr: first.Addr}}
	s.Acquaint(nodes)
	return nodes
}

// record returns a context that appends the node and the request of each exchange to lines.
func record(t *testing.T, lines *[]string) context.Context {
	return exchange.WithObserver(t.Context(), func(e exchange.Exchange) {
		*lines = append(*lines, e.Node+" "+e.Request)
	})
}

func TestInitLeavesOutNodesThatJoinLater(t *testing.T) {
	s := open(t, file+"init: [{for: all, path: /unseal, answers: [{status: [200], is: ok}]}]\n", nil)
	s.requests.setup.initialNodes = 1
	nodes := serveNodes(t, s, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "{}")
	})
	var got []string
	if _, err := s.Status(record(t, &got), nodes[0]); err != nil || len(got) != 2 {
		t.Errorf("got the requests %q and %v, want one step and the status", got, err)
	}
}

func TestInitContinuesWhereItStoppedAndKeepsValues(t *testing.T) {
	s := open(t, file+`
headers: {Token: "{{.Kept.token}}"}
init:
  - {path: /init, answers: [{status: [200], is: ok}], keep: {key: "{{.JSON.key}}"}}
  - path: /login/{{.Kept.key}}
    answers: [{status: [200], is: ok}]
    keep: {token: "{{.Headers.token}}"}
  - {for: others, at: first, path: "/join/{{.Node.ID}}", answers: [{status: [200], is: ok}]}
  - {for: all, path: /unseal, answers: [{status: [200], is: ok}]}
`, nil)
	var logins atomic.Int32
	nodes := serveNodes(t, s, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/init":
			_, _ = io.WriteString(w, `{"key":"k1"}`)
		case r.URL.Path == "/login/k1" && logins.Add(1) > 1:
			w.Header().Set("Token", "t1")
		case r.Header.Get("Token") != "t1":
			w.WriteHeader(http.StatusForbidden)
		default:
			_, _ = io.WriteString(w, "{}")
		}
	})
	var got []string
	ctx := record(t, &got)
	for i, succeeds := range []bool{false, true, true} {
		if _, err := s.Status(ctx, nodes[0]); (err == nil) != succeeds {
			t.Errorf("status %d: got %v", i, err)
		}
	}
	want := []string{
		"n1 GET /init", "n1 GET /login/k1", "n1 GET /login/k1", "n1 GET /join/n2", "n1 GET /unseal",
		"n2 GET /unseal", "n1 GET /status", "n1 GET /status",
	}
	if diff := cmp.Diff(got, want); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
	if err := dial(t, s, nodes[1]).Put(ctx, "k", "1"); err != nil {
		t.Errorf("a client does not send the token: %v", err)
	}
}

func TestInitWorksBesideAProgram(t *testing.T) {
	s := open(t, `
name: store
port: 80
program: {binary: client}
init: {method: POST, path: /init, answers: [{status: [200], is: ok}]}
`, nil)
	n, asked := serve(t, s, 500, "")
	if _, err := s.Status(t.Context(), n); err == nil || *asked != "POST /init" ||
		!strings.Contains(err.Error(), "initialise the cluster: dir/store.yaml:5") {
		t.Errorf("asked %q, got %v, want the error of init", *asked, err)
	}
}

func TestCASByVersion(t *testing.T) {
	s := open(t, strings.Replace(file, "  path: /cas\n", `  path: /cas/{{.Kept.version}}
  before:
    - {path: /read, prepares: true, answers: [{is: ok}], keep: {version: "{{.JSON.version}}"}}
`, 1), nil)
	n, asked := serve(t, s, 200, `{"version":7}`)
	got, err := dial(t, s, n).CAS(t.Context(), "k", "1", "2")
	if !got.Swapped || *asked != "POST /cas/7 k 1 2" {
		t.Errorf("asked %q, got %v, %v", *asked, got, err)
	}
	n, asked = serve(t, s, 200, `{}`)
	if _, err = dial(t, s, n).CAS(t.Context(), "k", "1", "2"); !sut.Definite(err) ||
		!sut.IsUnreadable(err) || *asked != "GET /read" {
		t.Errorf("an answer without a version: asked %q, got %v", *asked, err)
	}
}

func TestRedirectsStayInTheCluster(t *testing.T) {
	const rule = `{status: [307], is: fail, redirect: "{{.Headers.location}}"}, `
	for _, c := range []struct {
		rule, location string
		redirects      int32
		want           string
		is             sysfile.Meaning
	}{
		{rule, "http://n2:9/other?a=b", 1, "n1 /put,n2 /other?a=b", sysfile.MeansOK},
		{rule, "n2:9", 1, "n1 /put,n2 /put", sysfile.MeansOK},
		{rule, "/other", 1, "n1 /put,n1 /other", sysfile.MeansOK},
		{rule, "http://n3/put", 1, "n1 /put", sysfile.MeansFail},
		{rule, "", 1, "n1 /put", sysfile.MeansFail},
		{rule, "n2", 100, "n1 /put" + strings.Repeat(",n2 /put", maxRedirects), sysfile.MeansFail},
		{"", "/other", 1, "n1 /put", sysfile.MeansUnknown},
	} {
		s := open(t, strings.Replace(file, "{status: [200, 204]", c.rule+"{status: [200]", 1), nil)
		var requests atomic.Int32
		nodes := serveNodes(t, s, func(w http.ResponseWriter, _ *http.Request) {
			if requests.Add(1) <= c.redirects {
				w.Header().Set("Location", c.location)
				w.WriteHeader(http.StatusTemporaryRedirect)
			}
		})
		var lines []string
		err := dial(t, s, nodes[0]).Put(record(t, &lines), "k", "1")
		got := strings.NewReplacer("PUT ", "", ` {"k":"k","v":"1"}`, "").Replace(strings.Join(lines, ","))
		if got != c.want || sysfile.MeaningOfError(err) != c.is {
			t.Errorf("%q: got %v after %q, want %s after %q", c.location, err, got, c.is, c.want)
		}
	}
}

func TestSharedRedirectRuleDoesNotApplyToTheStatus(t *testing.T) {
	s := open(t, `
node: {args: [x]}
port: 1
get: {path: /get, value: "{{.Body}}", answers: [{status: [200], is: ok}]}
put: {method: PUT, path: /put, answers: [{status: [200], is: ok}]}
status: {path: /status, role: "{{.Body}}", answers: [{status: [200], is: ok}]}
errors: [{status: [421], is: fail, redirect: n2}]`, nil)
	nodes := serveNodes(t, s, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusMisdirectedRequest)
	})
	var status, put []string
	_, err := s.Status(record(t, &status), nodes[0])
	_ = dial(t, s, nodes[0]).Put(record(t, &put), "k", "1") // only its requests matter
	if err == nil || len(status) != 1 || len(put) != 1+maxRedirects {
		t.Errorf("the status returned %v after %q; the put sent %q", err, status, put)
	}
}

// An [http.Transport] repeats a GET if a connection that it has used before is closed.
func TestHTTPRequestIsNeverSentTwice(t *testing.T) {
	s := open(t, file, nil)
	var requests atomic.Int32
	nodes := serveNodes(t, s, func(w http.ResponseWriter, _ *http.Request) {
		if requests.Add(1) == 2 {
			panic(http.ErrAbortHandler)
		}
		_, _ = io.WriteString(w, `{"found":false}`)
	})
	kv := dial(t, s, nodes[0])
	for i, want := range []string{"absent", "unknown", "absent"} {
		v, err := kv.Get(t.Context(), "k")
		if describeGet(v, err) != want || int(requests.Load()) != i+1 {
			t.Errorf("get %d: got %v, %v after %d requests, want %s", i, v, err, requests.Load(), want)
		}
	}
}

func TestTLSVerifiesTheNode(t *testing.T) {
	calls := grpcHandler(func(_, _ string) (string, string) { return "0", "" })
	both := func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/put" {
			calls(w, r)
		}
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(both))
	server.EnableHTTP2, server.Config.ErrorLog = true, log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	files := protoFiles()
	files["ca.pem"] = string(pem.EncodeToMemory(
		&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	for _, text := range []string{file, grpcFile + "protos: kv.proto\n"} {
		noCA := openWithFiles(t, text+"tls: {}", files)
		kv := dial(t, noCA, nodeAt(noCA, server.Listener.Addr()))
		if err := kv.Put(t.Context(), "k", "1"); err != nil {
			t.Errorf("without a CA: %v", err)
		}
		for name, valid := range map[string]bool{"": true, "example.com": true, "{{.Node.ID}}": false} {
			s := openWithFiles(t, text+"tls: {ca: ca.pem, server_name: '"+name+"'}", files)
			err := dial(t, s, nodeAt(s, server.Listener.Addr())).Put(t.Context(), "k", "1")
			if valid && err != nil || !valid && (!sut.Definite(err) || !sut.IsHopeless(err)) {
				t.Errorf("the name %q: got %v, want it to be valid: %v", name, err, valid)
			}
		}
	}
	s := openWithFiles(t, file+`tls: {ca: ca.pem}
transfer: {path: /lead, plaintext: true, answers: [{status: [200], is: ok}]}`, files)
	n, _ := serve(t, s, 200, "")
	if err := s.Transfer(t.Context(), n, n); err != nil {
		t.Errorf("a request without TLS: %v", err)
	}
}

func TestEachOperationHasItsOwnRequestID(t *testing.T) {
	ids := make(chan string, 4)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		ids <- r.Header.Get("Id")
	}))
	defer server.Close()
	s := open(t, `port: 1
headers: {Id: "{{.RequestID}}"}
get: &get {path: /, answers: [{is: ok}]}
put: {before: [*get], method: PUT, path: /, answers: [{is: ok}]}`, nil)
	for range 2 {
		c := dial(t, s, nodeAt(s, server.Listener.Addr()))
		if err := c.Put(t.Context(), "k", "1"); err != nil {
			t.Fatal(err)
		}
	}
	if a, b, c, d := <-ids, <-ids, <-ids, <-ids; a != b || c != d || a == c {
		t.Errorf("two operations of two requests each had the IDs %s, %s, %s, %s", a, b, c, d)
	}
}
