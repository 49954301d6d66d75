package raftkv

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/raftcheck/raftcheck/harness/finding/cause"
	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/internal/testkit/testenv"
	"github.com/raftcheck/raftcheck/systems/described"
)

// client has the methods of a connection that the tests use.
type client interface {
	sut.Conn
	sut.KV
	sut.Deleter
	sut.Appender
	sut.Incrementer
	sut.Ranger
	sut.Pager
	sut.Transactor
	sut.Retrier
	sut.Repeater
	sut.StaleReader
	Leader() sut.NodeID
}

// systemAt returns the system of the embedded file, with its only node at addr.
func systemAt(t testing.TB, addr netip.AddrPort) (sut.System, sut.Node) {
	t.Helper()
	text := strings.Replace(file, "\nport: 7000\n", fmt.Sprintf("\nport: %d\n", addr.Port()), 1)
	s, err := described.New(sut.Ref{Name: Name, Spec: text})
	if err != nil || text == file {
		t.Fatalf("change the port in the file: %v", err)
	}
	t.Cleanup(s.CloseIdle)
	n := sut.Node{ID: "n1", Addr: addr.Addr()}
	s.Acquaint([]sut.Node{n})
	return s, n
}

// listen starts a node that answers every request with handler.
func listen(t testing.TB, handler http.HandlerFunc) netip.AddrPort {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return netip.MustParseAddrPort(server.Listener.Addr().String())
}

func dial(t testing.TB, addr netip.AddrPort) client {
	t.Helper()
	s, n := systemAt(t, addr)
	conn, err := s.Dial(t.Context(), n)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn.(client)
}

// serve returns a client of a node that answers every request with handler.
func serve(t testing.TB, handler http.HandlerFunc) client {
	t.Helper()
	return dial(t, listen(t, handler))
}

func answering(status int, body string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write([]byte(body))
	}
}

// operations returns a function for each kind of request that clients send.
func operations(ctx context.Context) map[string]func(client) error {
	errOf := func(_ any, err error) error { return err }
	return map[string]func(client) error{
		"get":       func(c client) error { return errOf(c.Get(ctx, "k")) },
		"get_stale": func(c client) error { return errOf(c.GetStale(ctx, "k")) },
		"put":       func(c client) error { return c.Put(ctx, "k", "1") },
		"cas":       func(c client) error { return errOf(c.CAS(ctx, "k", "1", "2")) },
		"delete":    func(c client) error { return errOf(c.Delete(ctx, "k")) },
		"append":    func(c client) error { return c.Append(ctx, "k", "1") },
		"increment": func(c client) error { return errOf(c.Increment(ctx, "k", 1)) },
		"range":     func(c client) error { return errOf(c.Range(ctx, "k")) },
		"page":      func(c client) error { return errOf(c.Pages(ctx, "k", 2)) },
		"session":   func(c client) error { return errOf(c.Once(ctx)) },
		"txn": func(c client) error {
			return errOf(c.Txn(ctx, sut.Txn{Then: []sut.Step{{Do: sut.StepPut, Key: "k", Value: "1"}}}))
		},
	}
}

func hangUp(w http.ResponseWriter, _ *http.Request) {
	conn, _, err := w.(http.Hijacker).Hijack()
	if err == nil {
		_ = conn.Close()
	}
}

func TestErrorIsDefiniteOnlyIfNodeSaysSo(t *testing.T) {
	for _, c := range []struct {
		name     string
		handler  http.HandlerFunc
		definite bool
	}{
		{"the node says that nothing happened",
			answering(421, `{"error":"no","code":"not_leader","definite":true,"leader":"n2"}`), true},
		{"the node says that it does not know",
			answering(503, `{"error":"lost","code":"leadership_lost","definite":false}`), false},
		{"the node does not say", answering(503, `{"error":"?","code":"x"}`), false},
		{"an error without our body", answering(500, `oops`), false},
		{"a foreign body that claims to be definite", answering(502, `{"definite":true}`), false},
		{"a claim that is not a boolean", answering(503, `{"code":"x","definite":"no"}`), false},
		{"a body that is a list", answering(503, `[true]`), false},
		{"an answer that is cut short", answering(200, `{"version":`), false},
		{"the connection is closed", hangUp, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			conn := serve(t, c.handler)
			for name, send := range operations(t.Context()) {
				if err := send(conn); err == nil || sut.Definite(err) != c.definite {
					t.Errorf("%s: got %v, want an error with definite=%v", name, err, c.definite)
				}
			}
		})
	}
}

func TestASuccessThatIsNotJSONIsReported(t *testing.T) {
	conn := serve(t, answering(200, `{"version":`))
	for name, send := range operations(t.Context()) {
		if err := send(conn); !sut.IsUnreadable(err) {
			t.Errorf("%s: got %v, want an unreadable response", name, err)
		}
	}
}

// Regression files and known issues name an outage by the words of its refusals.
func TestARefusalIsNamedByItsMessage(t *testing.T) {
	conn := serve(t, answering(429,
		`{"error":"too much is in flight","code":"overloaded","definite":true}`))
	err := conn.Put(t.Context(), "k", "1")
	if got := cause.StableRefusal(fmt.Sprint(err), nil); got != "too much is in flight" {
		t.Errorf("got %q for %v", got, err)
	}
}

func TestATimeoutIsIndefinite(t *testing.T) {
	release := make(chan struct{})
	defer close(release)
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	conn := serve(t, func(http.ResponseWriter, *http.Request) {
		cancel(context.DeadlineExceeded) // the time is up once the node has the request
		<-release
	})
	if err := conn.Put(ctx, "k", "1"); err == nil || sut.Definite(err) {
		t.Errorf("got %v", err)
	}
}

func TestSomeRequestsSayHowLongTheNodeMayTake(t *testing.T) {
	limited := 0
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		var req struct {
			Key     string `json:"key"`
			Timeout int    `json:"timeout_ms"`
		}
		if err := json.NewDecoder(r.Body).Decode(&req); err != nil || req.Key != "k" {
			t.Errorf("got %+v, %v", req, err)
		}
		if req.Timeout > 0 {
			limited++
		}
		answering(http.StatusOK, `{"version":1}`)(w, r)
	})
	for range 10 {
		if err := conn.Put(t.Context(), "k", "1"); err != nil {
			t.Fatal(err)
		}
	}
	if limited != 2 {
		t.Errorf("%d of 10 requests have a limit, want 2", limited)
	}
}

func TestARefusedConnectionIsDefinite(t *testing.T) {
	c := dial(t, testenv.ReservePort(t))
	if err := c.Put(t.Context(), "k", "1"); !sut.Definite(err) {
		t.Errorf("got %v", err)
	}
}

func TestNothingIsEverSentTwice(t *testing.T) {
	var requests atomic.Int64
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) > 1 {
			hangUp(w, r) // on a connection that was used before
			return
		}
		answering(200, `{"version":1}`)(w, r)
	})
	if err := conn.Put(t.Context(), "k", "1"); err != nil {
		t.Fatal(err)
	}
	if err := conn.Put(t.Context(), "k", "2"); err == nil {
		t.Error("a request without answer has succeeded")
	}
	if n := requests.Load(); n != 2 {
		t.Errorf("the node saw %d requests of 2 operations", n)
	}
}

func TestRequestsShareAConnection(t *testing.T) {
	var clientAddrs []string
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		clientAddrs = append(clientAddrs, r.RemoteAddr)
		answering(200, `{"version":1}`)(w, r)
	})
	for range 6 {
		if err := conn.Put(t.Context(), "k", "1"); err != nil {
			t.Fatal(err)
		}
	}
	if n := len(slices.Compact(clientAddrs)); n != 1 {
		t.Errorf("%d connections for 6 requests in a row", n)
	}
}

func TestARedirectIsNotFollowed(t *testing.T) {
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/elsewhere") {
			t.Error("it was followed")
		}
		u := url.URL{Path: "/elsewhere"}
		http.Redirect(w, r, u.String(), http.StatusTemporaryRedirect)
	})
	if err := conn.Put(t.Context(), "k", "1"); err == nil || sut.Definite(err) {
		t.Errorf("got %v", err)
	}
}

func TestResponsesAreUnderstood(t *testing.T) {
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/v1/get":
			answering(200, `{"found":true,"value":"17","version":9}`)(w, r)
		case "/v1/cas":
			answering(200, `{"swapped":false,"found":true,"value":"18","version":9}`)(w, r)
		}
	})
	v, err := conn.Get(t.Context(), "k")
	if want := (sut.Value{Data: "17", Present: true, Version: 9}); err != nil || v != want {
		t.Errorf("get: %+v, %v", v, err)
	}
	res, err := conn.CAS(t.Context(), "k", "1", "2")
	if err != nil || res.Swapped || res.Found == nil || res.Found.Data != "18" {
		t.Errorf("cas: %+v, %v", res, err)
	}
	refusing := serve(t, answering(421,
		`{"error":"no","code":"not_leader","definite":true,"leader":"n2"}`))
	if err := refusing.Put(t.Context(), "k", "1"); err == nil || refusing.Leader() != "n2" {
		t.Errorf("leader %q, %v", refusing.Leader(), err)
	}
}

func TestSomeReadsGoThroughTheLog(t *testing.T) {
	const logReadEvery = 11
	modes := map[string]int{}
	conn := serve(t, func(w http.ResponseWriter, r *http.Request) {
		var req struct{ Mode string }
		if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
			t.Error(err)
		}
		modes[req.Mode]++
		answering(200, `{"found":true,"value":"1","version":1}`)(w, r)
	})
	for range 2 * logReadEvery {
		if _, err := conn.Get(t.Context(), "k"); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(map[string]int{"": 2*logReadEvery - 2, "log": 2}, modes); diff != "" {
		t.Error(diff)
	}
}
