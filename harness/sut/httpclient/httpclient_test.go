package httpclient

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
)

// send sends a request and reads the whole response.
func send(t *testing.T, c *Client, base string, r Request) error {
	t.Helper()
	req, err := NewRequest(t.Context(), base, r)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := c.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, err = io.ReadAll(resp.Body)
	return err
}

func TestOnlyReadsAreRepeated(t *testing.T) {
	for _, c := range []struct {
		name       string
		retryReads bool
		request    Request
		want       int32
	}{
		{"a write", true, Request{Method: "POST", Body: []byte("x")}, 1},
		{"a write without a body", true, Request{Method: "DELETE"}, 1},
		{"a write that net/http would repeat", true,
			Request{Method: "PUT", Headers: map[string]string{"Idempotency-Key": "1"}}, 1},
		{"a GET that may be a write", false, Request{Method: "GET"}, 1},
		{"a GET that is a read", true, Request{Method: "GET"}, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			var received atomic.Int32
			server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/drop" {
					received.Add(1)
					panic(http.ErrAbortHandler)
				}
			}))
			defer server.Close()
			client := &Client{RetryReads: c.retryReads}
			defer client.Close()
			// Requests are repeated only after a failure on a connection that was kept open.
			if err := send(t, client, server.URL, Request{Path: "/"}); err != nil {
				t.Fatal(err)
			}
			c.request.Path = "/drop"
			if err := send(t, client, server.URL, c.request); err == nil || sut.Definite(err) {
				t.Errorf("got %v, want an indefinite error", err)
			}
			if got := received.Load(); got != c.want {
				t.Errorf("the server received the request %d times, want %d", got, c.want)
			}
		})
	}
}

func TestAConnectionIsReusedUntilClose(t *testing.T) {
	var opened atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(
		func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.URL.RawQuery) }))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			opened.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	var client Client
	for round := range int32(2) {
		for _, path := range []string{"/?body", "/", "/?body"} {
			if err := send(t, &client, server.URL, Request{Path: path}); err != nil {
				t.Fatal(err)
			}
		}
		client.Close()
		if got := opened.Load(); got != round+1 {
			t.Errorf("got %d connections, want %d", got, round+1)
		}
	}
}
