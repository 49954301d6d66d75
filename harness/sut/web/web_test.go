package web

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"

	"github.com/raftcheck/raftcheck/harness/sut"
	"github.com/raftcheck/raftcheck/harness/sut/httpbody"
)

func TestAWriteIsSentOnceWhateverHappens(t *testing.T) {
	var writes atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			return
		}
		writes.Add(1)
		conn, _, err := w.(http.Hijacker).Hijack()
		if err == nil {
			_ = conn.Close()
		}
	}))
	defer server.Close()
	c := New(netip.MustParseAddrPort(server.Listener.Addr().String()))
	defer c.Close()
	for i, r := range []Request{{}, {Body: []byte("x")},
		{Headers: map[string]string{"Idempotency-Key": "1"}},
		{Headers: map[string]string{"x-idempotency-key": "1"}},
	} {
		// net/http retries requests only on connections that were kept open.
		if _, _, err := c.Do(t.Context(), Request{Method: "GET", Path: "/"}); err != nil {
			t.Fatal(err)
		}
		r.Method, r.Path = "PUT", "/"
		_, _, err := c.Do(t.Context(), r)
		if err == nil || sut.Definite(err) || err.Error() != `Put "`+server.URL+`/": EOF` {
			t.Errorf("got %v", err)
		}
		if got := writes.Load(); got != int32(i+1) {
			t.Errorf("%d writes arrived, want %d", got, i+1)
		}
	}
}

func TestNoRedirectIsFollowed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/elsewhere" {
			t.Error("it went elsewhere")
		}
		http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
	}))
	defer server.Close()
	c := New(netip.MustParseAddrPort(server.Listener.Addr().String()))
	defer c.Close()
	status, _, err := c.Do(t.Context(), Request{Method: "PUT", Path: "/", Body: []byte("x")})
	if err != nil || status != http.StatusTemporaryRedirect {
		t.Errorf("got %d, %v", status, err)
	}
}

func TestACompressedResponseIsDecoded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		packed := gzip.NewWriter(w)
		defer packed.Close()
		_, _ = io.WriteString(packed, r.Header.Get("Accept-Encoding"))
	}))
	defer server.Close()
	c := New(netip.MustParseAddrPort(server.Listener.Addr().String()))
	defer c.Close()
	if _, body, err := c.Do(t.Context(), Request{Path: "/"}); string(body) != "identity" {
		t.Errorf("Do: got %q, %v", body, err)
	}
	_, stream, err := c.Stream(t.Context(), Request{Path: "/"})
	if err != nil {
		t.Fatal(err)
	}
	defer stream.Close()
	if body, err := io.ReadAll(stream); string(body) != "identity" {
		t.Errorf("Stream: got %q, %v", body, err)
	}
}

func TestAResponseIsNeverCutShort(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(make([]byte, httpbody.MaxBytes+1))
	}))
	defer server.Close()
	c := New(netip.MustParseAddrPort(server.Listener.Addr().String()))
	defer c.Close()
	_, body, err := c.Do(t.Context(), Request{Method: "GET", Path: "/"})
	if err == nil || sut.Definite(err) {
		t.Errorf("got %d bytes and %v", len(body), err)
	}
}
